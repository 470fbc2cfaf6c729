/** What the participants of a distributed transaction agree on before any of them begins. */
import { sha256Hex } from '#crypto';
import { positiveAmount, tokenId } from '../../../ledger/system/tokens/token.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { encode, hex, list, oneOf, struct, text } from '../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../ledger/types/domain-tags.ts';
import { type ChainId, chainId, type Hash, type Millis, timestamp } from '../../../ledger/types/ids.ts';
import { type Payment as DealPayment, PAYMENTS_MAX } from '../../deals/rules/deal.ts';

/** Every vote carries the list, and the first one writes an index entry for each. */
export const PARTICIPANTS_MAX = 16;
/** The latest deadline, from now. Until then a database may have to keep its locks. */
export const COMMIT_MS_MAX = 24 * 60 * 60 * 1000;
export const SALT_BYTES = 16;

export type Protocol = '2pc' | '3pc';
export type Payment = Omit<DealPayment, 'ledger'>;

export interface Terms {
  readonly ledger: ChainId;
  readonly protocol: Protocol;
  /** For people, such as an order number. Every member can read it. */
  readonly name: string;
  /** One account for each database. Under `3pc` the first coordinates until it fails. */
  readonly participants: readonly Address[];
  readonly payments: readonly Payment[];
  /** The deadline for votes. */
  readonly until: Millis;
  /** In hex. It gives otherwise equal terms ids of their own. */
  readonly salt: string;
}

export const termsCodec = struct<Terms>({
  ledger: chainId,
  protocol: oneOf(['2pc', '3pc']),
  name: text(128),
  participants: list(address, PARTICIPANTS_MAX),
  payments: list(struct<Payment>({ from: address, to: address, token: tokenId, amount: positiveAmount }), PAYMENTS_MAX),
  until: timestamp,
  salt: hex(SALT_BYTES),
});

/** The id covers all terms, so participants who were told different ones never commit together. */
export const commitId = (terms: Terms): Hash =>
  sha256Hex(tagPrefix('quorate/commit/terms/1', terms.ledger), encode(termsCodec, terms));

/** Returns the field that makes the terms invalid, or null. */
export function invalidField({ protocol, participants, payments }: Terms): 'participants' | 'payments' | null {
  if (participants.length === 0 || new Set(participants).size < participants.length) return 'participants';
  return payments.every(({ from }) => protocol === '2pc' && participants.includes(from)) ? null : 'payments';
}
