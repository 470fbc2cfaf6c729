/** Finds items and lots by their number alone, without the GTIN of their product. */

import type { Page } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { CANONICAL_DOMAIN, canonicalUri } from '../rules/epcis/epc-id.ts';
import { isListed, type Reader } from '../rules/recall/reader.ts';
import { LAST } from './keys.ts';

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
