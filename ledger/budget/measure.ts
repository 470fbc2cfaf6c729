/** How much a recorded transaction counts. It is part of the rules, and must be cheap: nothing is encoded for it. */

import { HASH_LENGTH } from '../types/ids.ts';
import type { LedgerEvent, Receipt } from '../types/receipt.ts';

/** A text counts by its UTF-16 code units, which are known without reading it. */
export function eventBytes({ kind, attributes }: LedgerEvent): number {
  let bytes = kind.length;
  for (const name in attributes) bytes += name.length + attributes[name]!.length;
  return bytes;
}

/** The id and the texts of a receipt. */
export function receiptBytes({ code, concerns, events }: Receipt): number {
  let bytes = HASH_LENGTH + code.length + concerns.length;
  for (let i = 0; i < events.length; i++) bytes += eventBytes(events[i]!);
  return bytes;
}
