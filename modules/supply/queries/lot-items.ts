/** Where the items of a lot are. They are not in its stock, which has only amounts without serial numbers. */

import type { Whereabouts } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { itemLot, items } from '../rules/items/item.ts';
import { placePath } from '../rules/items/place.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { itemsOfLots } from './recall-reach.ts';
import { whereabouts } from './whereabouts.ts';

export interface ItemCount extends Whereabouts {
  readonly count: number;
}

export interface LotItems {
  /** By who is responsible for them, in whichever container. */
  readonly items: readonly ItemCount[];
  readonly itemsIncomplete: boolean;
}

/** About half a second of work. */
const ITEMS_MAX = 20_000;

/** Where the items of a lot are. They are not in its stock, which has only amounts without serial numbers. */
export function* countItems(reader: Reader, lot: string): Coroutine<LotItems> {
  const counts = new Map<string, ItemCount>();
  const places = new Map<string, Whereabouts>();
  const seen = new Set<string>();
  for (const id of itemsOfLots(reader, [lot])) {
    yield;
    if (seen.has(id)) continue;
    seen.add(id);
    if (seen.size > ITEMS_MAX) break;
    const item = items.get(reader, id);
    // As in the summary of a recall, an item counts for the lot on its label.
    if (item === null || (item.lot ?? itemLot(reader, id)) !== lot) continue;
    const where = places.getOrInsertComputed(placePath(item.place), () => whereabouts(reader, item.place));
    const name = `${where.status} ${where.member} ${where.to}`;
    counts.set(name, { ...where, container: null, count: (counts.get(name)?.count ?? 0) + 1 });
  }
  return { items: [...counts.values()], itemsIncomplete: seen.size > ITEMS_MAX };
}
