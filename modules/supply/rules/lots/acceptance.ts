/**
 * Amounts of lots that a member has received and not yet accepted. An `accepting` event uses these up first; anything
 * beyond them counts as another delivery that is still in transit.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import { type Codec, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { addDecimals, type Decimal, decimal, isZero, lesserOf, subtractDecimals, ZERO } from '../epcis/decimal.ts';
import { type Thing, thingPath } from '../state-keys.ts';

interface PendingAcceptance {
  readonly changed: Hash;
  readonly amount: Decimal;
}

export const pendingAcceptance: Codec<PendingAcceptance> = struct<PendingAcceptance>({
  changed: hash,
  amount: decimal,
});

export const pendingAmounts = entry(
  pendingAcceptance,
  (stock: Thing, member: MemberId) => `supply/toAccept/${thingPath(stock)}/${member}`,
);

/** Adds `received` to the amount of a lot that the signer has yet to accept. */
export function addReceived(
  { state, member, recordHash: changed }: SupplyContext,
  stock: Thing,
  received: Decimal,
): void {
  if (isZero(received)) return;
  const pending = pendingAmounts.get(state, stock, member)?.amount ?? ZERO;
  pendingAmounts.set(state, { changed, amount: addDecimals(pending, received) }, stock, member);
}

/**
 * Marks up to `amount` of what the signer received as accepted, wherever it has been moved since. Returns the amount
 * that was marked.
 */
export function acceptReceived(
  { state, member, recordHash: changed }: SupplyContext,
  stock: Thing,
  amount: Decimal,
): Decimal {
  const received = pendingAmounts.get(state, stock, member)?.amount ?? ZERO;
  const accepted = lesserOf(amount, received);
  if (!isZero(accepted))
    pendingAmounts.set(state, { changed, amount: subtractDecimals(received, accepted)! }, stock, member);
  return accepted;
}
