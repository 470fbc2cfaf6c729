/** What the ledger knows about an item or lot: where it is, its origin and its alerts. */

import type { LotState, Whereabouts } from '../../../client/api.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Alert, alerts } from '../rules/alerts.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { isLocation } from '../rules/items/containers.ts';
import { containersAround, itemLot, items, lots, type Origin } from '../rules/items/item.ts';
import { placePath } from '../rules/items/place.ts';
import { issuerOf } from '../rules/items/registration.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { eventRecords, isVoid } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { idsOf } from './keys.ts';
import { itemsOfLots } from './recall-reach.ts';
import { type LotStock, stockOf, UNKNOWN, whereabouts } from './whereabouts.ts';

export interface ItemAnswer {
  /** Canonical id. */
  readonly id: string;
  readonly type: 'item';
  readonly origin: Origin;
  readonly where: Whereabouts;
  /** The containers around it, innermost first. */
  readonly containers: readonly string[];
  readonly lot: string | null;
  readonly lastEvent: Hash;
  readonly changedAt: Millis;
  /** The last change of the item or of a container around it. */
  readonly lastChange: { readonly event: Hash; readonly time: Millis; readonly container: string | null };
  readonly alerts: readonly Alert[];
}

export interface LotAnswer extends LotStock {
  readonly id: string;
  readonly type: 'lot';
  readonly origin: Origin;
  readonly alerts: readonly Alert[];
}

/** The alerts raised by valid records, newest first. */
const alertsOf = (reader: Reader, uri: string): readonly Alert[] =>
  (alerts.get(reader, uri) ?? []).filter(({ event }) => !isVoid(reader, event));

/** The state of an item or lot. Null if there is none; events may still name the id. */
export function itemOf(reader: Reader, id: Id): ItemAnswer | LotAnswer | null {
  const item = items.get(reader, id.uri);
  if (item !== null) {
    const { origin, changed, changedAt } = item;
    const around = containersAround(reader, item.place);
    const containers = around.map(([uri]) => uri);
    const lastChange = around.reduce<ItemAnswer['lastChange']>(
      (last, [container, { changed: event, changedAt: time }]) =>
        time > last.time ? { event, time, container } : last,
      { event: changed, time: changedAt, container: null },
    );
    return {
      id: id.uri,
      type: 'item',
      origin,
      where: whereabouts(reader, item.place),
      containers,
      lot: itemLot(reader, id.uri),
      lastEvent: changed,
      changedAt,
      lastChange,
      alerts: alertsOf(reader, id.uri),
    };
  }
  const lot = lots.get(reader, id.uri);
  if (lot !== null)
    return {
      id: id.uri,
      type: 'lot',
      origin: lot.origin,
      alerts: alertsOf(reader, id.uri),
      ...stockOf(reader, id.uri),
    };
  return id.level === 'instance' && !isLocation(id) && issuerOf(reader, id) === null
    ? observedItem(reader, id.uri)
    : null;
}

/** An item under an unregistered prefix that was only observed, so that no member has custody of it. */
function observedItem(reader: Reader, uri: string): ItemAnswer | null {
  const [last] = reader.listBack(`supply/history/${segment(uri)}/`, null, 1);
  if (last === undefined) return null;
  const changed = last.key.split('/').at(-1) as Hash;
  const { eventTime: changedAt } = eventRecords.get(reader, changed)!;
  const known = { lot: itemLot(reader, uri), lastEvent: changed, changedAt, alerts: alertsOf(reader, uri) };
  const lastChange = { event: changed, time: changedAt, container: null };
  return { id: uri, type: 'item', origin: 'external', where: UNKNOWN, containers: [], lastChange, ...known };
}

/**
 * Whether the ledger knows anything about an id: an event names it, or it is the lot of an item. For a class, this also
 * applies to its lots and items.
 */
export const isRecorded = (reader: Reader, { uri }: Id): boolean =>
  ['history', 'lot'].some(family => !idsOf(reader, family, uri).next().done);

/** Counted by who is responsible for them, in whichever container. */
type LotItems = Required<Pick<LotState, 'items' | 'itemsIncomplete'>>;

/** About half a second of work. */
const ITEMS_MAX = 20_000;

/** Where the items of a lot are. They are not in its stock, which has only amounts without serial numbers. */
export function* countItems(reader: Reader, lot: string): Coroutine<LotItems> {
  const counts = new Map<string, LotItems['items'][number]>();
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
