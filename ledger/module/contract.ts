/**
 * The part of `quorate/module` that built-in modules share with installed ones. Rules that import nothing else, like
 * those of `kv`, can be packed into a bundle as they are.
 */
import type { Context as FullContext } from './operation.ts';

export type { StateReader } from '../state/overlay.ts';
export { memberExists } from '../system/members/member.ts';
export { amount, balanceOf, positiveAmount, tokenId } from '../system/tokens/token.ts';
export { type Address, address, isAddress } from '../types/address.ts';
export { type Bytes, fromHex, fromUtf8, toHex, utf8 } from '../types/bytes.ts';
export {
  bigUint,
  bool,
  bytes,
  type Codec,
  list,
  oneOf,
  option,
  struct,
  type TypeOf,
  text,
  uint,
  uninternedText,
  union,
} from '../types/codec.ts';
export {
  HASH_LENGTH,
  type Hash,
  type Height,
  hash,
  height,
  type MemberId,
  type Millis,
  memberId,
  timestamp,
} from '../types/ids.ts';
export type { LedgerEvent } from '../types/receipt.ts';
export { entry } from './entry.ts';
export { ledgerModule } from './module.ts';
export { done, type ModuleState, type Outcome, operation, type Refusal, refuse } from './operation.ts';

/** What an operation is given. */
export type Context = Pick<
  FullContext,
  'chainId' | 'state' | 'sender' | 'time' | 'height' | 'transaction' | 'operationIndex' | 'emit'
>;
