/** How much a recorded transaction counts. It is part of the rules, and must be cheap: nothing is encoded for it. */

import { HASH_LENGTH } from '../types/ids.ts';
import type { Receipt } from '../types/receipt.ts';

/** The id and the texts of a receipt. A text counts by its UTF-16 code units, which are known without reading it. */
export function receiptBytes({ code, concerns, events }: Receipt): number {
  let bytes = HASH_LENGTH + code.length + concerns.length;
  for (let i = 0; i < events.length; i++) {
    const { kind, attributes } = events[i]!;
    bytes += kind.length;
    for (const name in attributes) bytes += name.length + attributes[name]!.length;
  }
  return bytes;
}
