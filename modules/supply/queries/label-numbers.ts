/** Finds items and lots by their number alone, or by as much of it as a damaged label shows. */

import type { Page } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { CANONICAL_DOMAIN, canonicalUri, classUriOf } from '../rules/epcis/epc-id.ts';
import { isListed, type Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';
import { lotNumberOf } from './barcode.ts';
import { idAfter, LAST, thingsOfClass } from './keys.ts';

/**
 * Products that are tried for one page. Without this limit, a member could make it take any time by naming new ones.
 */
const PRODUCTS_READ_MAX = 10_000;

const GTIN_DIGITS = 14;

/**
 * Returns a search for the ids with a number. It skips from product to product in the keys that begin with `prefix`, so
 * it does not matter how many things each has. A page can be short or empty without being the last.
 */
const searchOfProducts = (prefix: string, ai: string, isRecorded: (reader: Reader, id: string) => boolean) =>
  function* (reader: Reader, number: string, cursor: string | null, limit: number): Coroutine<Page<string>> {
    const items: string[] = [];
    let gtin = cursor;
    for (let products = 0; products < PRODUCTS_READ_MAX && items.length < limit; products++) {
      yield;
      const [row] = reader.list(prefix, gtin ? prefix + gtin + LAST : null, 1);
      if (row === undefined) return { items, next: null };
      gtin = row.key.slice(prefix.length, prefix.length + GTIN_DIGITS);
      const id = canonicalUri(`${CANONICAL_DOMAIN}01/${gtin}/${ai}/${encodeURIComponent(number.toWellFormed())}`);
      if (isRecorded(reader, id)) items.push(id);
    }
    return { items, next: gtin };
  };

/** The ids of items with a serial number. */
export const itemsWith = searchOfProducts('supply/history/01~', '21', (reader, id) => isListed(reader, 'history', id));

/** The ids of lots with exactly this number. */
export const lotsNumbered = searchOfProducts('supply/history/01~', '10', (reader, id) =>
  ['history', 'lot'].some(family => isListed(reader, family, id)),
);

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
