import { eventIdempotencyName, isCoveredByIdempotencyName } from '../../ledger/system/kv/idempotency.ts';
import { isAddress } from '../../ledger/types/address.ts';
import type { ReceiptEvent } from '../api.ts';

/**
 * Pairs each event with the idempotency name that it was done under, such as an invoice number, or null if it has none.
 * That is how a payee learns what a payment is for.
 *
 * In a receipt, the event that sets an idempotency key comes before the events that it covers. It is left out of the
 * result, unless it covers no other event. Give the `sender` of the transaction: without it, only a key below an
 * address tells which payments are between others.
 */
export function withIdempotencyNames(
  events: readonly ReceiptEvent[],
  sender: string | null = null,
): readonly (readonly [ReceiptEvent, name: string | null])[] {
  let name: string | null = null;
  let writer = sender;
  return events.flatMap((event, i) => {
    const own = eventIdempotencyName(event);
    if (own === null) return [[event, isCoveredByIdempotencyName(event, writer) ? name : null]];
    name = own;
    const under = event.attributes.key!.split('/', 1)[0]!;
    writer = sender ?? (isAddress(under) ? under : null);
    const next = events.find(
      (later, j) => j > i && (isCoveredByIdempotencyName(later, writer) || eventIdempotencyName(later) !== null),
    );
    return next === undefined || eventIdempotencyName(next) !== null ? [[event, null]] : [];
  });
}
