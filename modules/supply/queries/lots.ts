/** Finds lots by a part of their number, as far as it can be read on a damaged label. */

import type { Page } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';
import { lotNumberOf } from './barcode.ts';
import { idAfter, LAST } from './keys.ts';
import { thingsOfClass } from './things-of-class.ts';

/** Lots that are looked at for one page, at a few microseconds each. */
const LOTS_READ_MAX = 100_000;

/** Also those that only items or flagged events name. Yields undefined between products. */
function* allLots(reader: Reader, after: string | null): Generator<string | undefined, void> {
  let product = after === null ? idAfter(reader, 'history', '01~', null) : after;
  while (product !== null) {
    const kind = classUriOf(product);
    for (const id of thingsOfClass(reader, kind, product === after ? after : null)) {
      if (lotNumberOf(id) === null) break;
      yield id;
    }
    yield;
    product = idAfter(reader, 'history', '01~', segment(kind) + LAST);
  }
}

/** A number without the capitals and the punctuation that people leave out. */
export const plainNumber = (number: string): string => number.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '');

/** The ids of lots whose number contains `part`, in any case and with any punctuation. A page can be short or empty without being the last. */
export function* lotsWith(reader: Reader, part: string, cursor: string | null, limit: number): Coroutine<Page<string>> {
  const wanted = plainNumber(part);
  if (wanted === '') return { items: [], next: null };
  const items: string[] = [];
  let lotsRead = 0;
  for (const lot of allLots(reader, cursor)) {
    yield;
    if (lot === undefined) continue;
    if (plainNumber(lotNumberOf(lot)!).includes(wanted)) items.push(lot);
    if (items.length === limit || ++lotsRead >= LOTS_READ_MAX) return { items, next: lot };
  }
  return { items, next: null };
}
