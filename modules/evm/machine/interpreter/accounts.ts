/** The instructions that read accounts and their code. */
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from '../../rules/addresses.ts';
import { NATIVE_CODE } from '../../rules/port.ts';
import { wordAt } from '../words.ts';
import type { Frame } from './frame.ts';
import { type Account, NATIVE_ACCOUNT } from './substate.ts';
import { codeWeight, codeWeightMax } from './weights.ts';

export const WARM_GAS = 100;
export const COLD_ACCOUNT_GAS = 2_600;
const NO_CODE_HASH = wordAt(keccak256(EMPTY), 0);
const NATIVE_BYTES = bytesOf(NATIVE_CODE);

/** Pays for an access (EIP-2929). */
export function access(frame: Frame, account: Account): Account {
  frame.useGas(frame.context.substate.warmUp(account) ? COLD_ACCOUNT_GAS : WARM_GAS);
  return account;
}

/** Each distinct code is weighed once in a run. */
export function codeOf(frame: Frame, account: Account): Bytes {
  const { substate, world, codes, environment } = frame.context;
  const record = substate.recordOf(account);
  const { codeHash } = record;
  if (codeHash === null) return EMPTY;
  if (record === NATIVE_ACCOUNT) return NATIVE_BYTES;
  let code = codes.get(codeHash);
  if (code === undefined) {
    // Its size is not known before it is read, and a callee must not leave that to its caller to pay.
    frame.checkAffordable(codeWeightMax(environment.codeBytesMax));
    code = world.code(codeHash);
    codes.set(codeHash, code);
    frame.settle(codeWeight(code.length));
  }
  return code;
}

/** The account whose code runs in place of this one's (EIP-7702), if there is one. */
export function delegateOf(frame: Frame, account: Account): Account | null {
  const { substate, environment } = frame.context;
  const code = codeOf(frame, account);
  const isDelegation = environment.fork === 'osaka' && code.length === 23 && hexOf(code).startsWith('0xef0100');
  return isDelegation ? substate.account(hexOf(code.subarray(3))) : null;
}

export const balanceOf = ({ context }: Frame, account: Account): bigint => context.world.balance(account.address);

export function codeHashOf({ context }: Frame, account: Account): bigint {
  const record = context.substate.recordOf(account);
  if (record.codeHash !== null) return BigInt(record.codeHash);
  return context.substate.isEmpty(account) ? 0n : NO_CODE_HASH;
}
