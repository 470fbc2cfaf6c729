/** Where the items of a lot are. They are not in its stock, which has only amounts without serial numbers. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { itemLot, items } from '../rules/items/item.ts';
import { placePath } from '../rules/items/place.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { itemsOfLots } from './recall-reach.ts';
import { type Whereabouts, whereabouts } from './whereabouts.ts';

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

export function* countItems(reader: Reader, lot: string): Coroutine<LotItems> {
  const counts = new Map<string, ItemCount>();
  const places = new Map<string, Whereabouts>();
  const seen = new Set<string>();
  for (const id of itemsOfLots(reader, [lot])) {
    yield;
    if (seen.has(id)) continue;
    if (seen.add(id).size > ITEMS_MAX) break;
    const item = items.get(reader, id);
    // As in the summary of a recall, an item counts for the lot on its label.
    if (item === null || (item.lot ?? itemLot(reader, id)) !== lot) continue;
    const path = placePath(item.place);
    const where = places.get(path) ?? { ...whereabouts(reader, item.place), container: null };
    places.set(path, where);
    const name = `${where.status} ${where.member} ${where.to}`;
    counts.set(name, { ...where, count: (counts.get(name)?.count ?? 0) + 1 });
  }
  return { items: [...counts.values()], itemsIncomplete: seen.size > ITEMS_MAX };
}
