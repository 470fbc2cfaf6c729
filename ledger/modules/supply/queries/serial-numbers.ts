/** Finds items by their serial number alone, without the GTIN of their product. */
import type { Coroutine } from '../../../types/coroutine.ts';
import { CANONICAL_DOMAIN, canonicalUri } from '../epcis/epc-id.ts';
import { isListed, LAST, type Page, type Reader } from './reader.ts';

/** Products that are tried for one page. Without this limit, a member could make it take any time by naming new ones. */
const PRODUCTS_READ_MAX = 10_000;

const PRODUCTS = 'supply/history/01~';
const GTIN_DIGITS = 14;

/**
 * The ids of items with this serial number. It skips from product to product, so the number of items does not matter. A
 * page can be short or empty without being the last.
 */
export function* itemsWith(
  reader: Reader,
  serial: string,
  cursor: string | null,
  limit: number,
): Coroutine<Page<string>> {
  const items: string[] = [];
  let gtin = cursor;
  for (let products = 0; products < PRODUCTS_READ_MAX && items.length < limit; products++) {
    yield;
    const [row] = reader.list(PRODUCTS, gtin ? PRODUCTS + gtin + LAST : null, 1);
    if (row === undefined) return { items, next: null };
    gtin = row.key.slice(PRODUCTS.length, PRODUCTS.length + GTIN_DIGITS);
    const id = canonicalUri(`${CANONICAL_DOMAIN}01/${gtin}/21/${encodeURIComponent(serial)}`);
    if (isListed(reader, 'history', id)) items.push(id);
  }
  return { items, next: gtin };
}
