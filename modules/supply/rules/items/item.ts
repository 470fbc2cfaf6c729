import { entry } from '../../../../ledger/module/entry.ts';
import type { ModuleState, Refusal } from '../../../../ledger/module/operation.ts';
import { DELIVERIES_KEPT } from '../../../../ledger/rules-version.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { assert } from '../../../../ledger/types/assert.ts';
import { bool, type Codec, list, oneOf, option, struct, text } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type Millis, timestamp } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { noteDelivery } from '../custody/deliveries.ts';
import { ID_BYTES_MAX } from '../epcis/epc-id.ts';
import { isVoid } from '../record.ts';
import { refusal } from '../refusals.ts';
import { segment, type Thing, thingPath } from '../state-keys.ts';
import { DEPTH_MAX } from './contents.ts';
import { type Place, place, placePath } from './place.ts';

/**
 * How the ledger came to know an id: commissioned here, admitted as opening stock, or `external`, which is registered
 * when an event first uses it, because no member has registered its prefix. Shown with the item in all answers.
 */
export const ORIGINS = ['commissioned', 'admitted', 'external'] as const;
export type Origin = (typeof ORIGINS)[number];

const origin = oneOf(ORIGINS);

/** One instance, under its canonical id. */
export interface Item {
  readonly origin: Origin;
  readonly place: Place;
  /** Id of the lot that it belongs to. */
  readonly lot: string | null;
  /** The record that changed it last. */
  readonly changed: Hash;
  /**
   * Event time of the last change that orders events: the item cannot change at an earlier time. Setting its lot, or
   * taking one item out of it for a sale or a claim, updates only `changed`.
   */
  readonly changedAt: Millis;
}

export const item: Codec<Item> = struct<Item>({
  origin,
  place,
  lot: option(text(ID_BYTES_MAX)),
  changed: hash,
  changedAt: timestamp,
});

/** A lot that is known because an amount of it was brought in, or an instance that belongs to it. */
export interface Lot {
  readonly origin: Origin;
  /** The first records that commissioned some of the lot. Those that are void are dropped when another is added. */
  readonly commissionings: readonly Hash[];
}

/** Several are kept, so that voiding one of them does not open the lot for opening stock while another is valid. */
const COMMISSIONINGS_MAX = 4;

export const items = entry(item, (uri: string) => `supply/item/${segment(uri)}`);
export const lots = entry(
  struct<Lot>({ origin, commissionings: list(hash, COMMISSIONINGS_MAX) }),
  (uri: string) => `supply/class/${segment(uri)}`,
);
/** Instances that belonged to a lot from the time they became known. */
export const lotMembers = entry(bool, (lot: string, uri: string) => `supply/lot/${segment(lot)}/${segment(uri)}`);
/**
 * Instances that later records assigned to a lot. There is an entry per record, so that each can be reverted without
 * affecting the others.
 */
export const assignedLotMembers = entry(
  bool,
  (lot: string, uri: string, record: Hash) => `${lotMembers.path(lot, uri)}/${record}`,
);
/** The same assignments by instance. The entry of the instance itself has only one lot. */
export const assignedLots = entry(
  bool,
  (uri: string, lot: string, record: Hash) => `supply/lots/${segment(uri)}/${segment(lot)}/${record}`,
);
/** The lot of an instance as stated by commissioning events, for instances whose own entry has none. */
export const reportedLots = entry(text(ID_BYTES_MAX), (uri: string) => `supply/lotOf/${segment(uri)}`);
/** Index of the things that a member holds and of those in transit to it. */
export const thingsByPlace = entry(bool, (path: string, thing: Thing) => `supply/${path}/${thingPath(thing)}`);

export const placeOf = (state: StateReader, uri: string): Place | null => items.get(state, uri)?.place ?? null;

/** The containers around a place with their items, innermost first. */
export function containersAround(state: StateReader, place: Place): readonly (readonly [string, Item])[] {
  const around: [string, Item][] = [];
  let at = place;
  while (at.type === 'inside') {
    assert(around.length <= DEPTH_MAX, 'containers nested without end');
    const container = items.get(state, at.container);
    assert(container !== null, 'inside a container that is not known');
    around.push([at.container, container]);
    at = container.place;
  }
  return around;
}

/** The place that decides custody: that of the outermost container, or `place` itself outside of containers. */
export const outermostPlace = (state: StateReader, place: Place): Place =>
  containersAround(state, place).at(-1)?.[1].place ?? place;

/** The lot on the label of an instance; null: none is known. */
export const itemLot = (state: StateReader, uri: string): string | null =>
  items.get(state, uri)?.lot ?? reportedLots.get(state, uri);

/** Adds a thing to the index of held things and things in transit, or removes it. */
export function indexPlace(state: ModuleState, at: Place, thing: Thing, present: boolean): void {
  if (at.type === 'held' || at.type === 'transit')
    thingsByPlace.set(state, present ? true : null, placePath(at), thing);
}

/** Makes a lot known. It remains known if the record is voided, because there may be other stock of it. */
export function registerLot({ state, recordHash: record }: SupplyContext, uri: string, origin: Origin): void {
  const known = lots.get(state, uri);
  if (origin !== 'commissioned') {
    if (known === null) lots.set(state, { origin, commissionings: [] }, uri);
    return;
  }
  const valid = (known?.commissionings ?? []).filter(other => other !== record && !isVoid(state, other));
  if (valid.length < COMMISSIONINGS_MAX) lots.set(state, { origin, commissionings: [...valid, record] }, uri);
}

/** Whether some of a lot was commissioned on this ledger, so that opening stock of it is refused. */
export const isLotCommissioned = (state: StateReader, lot: string): boolean =>
  lots.get(state, lot)?.commissionings.some(record => !isVoid(state, record)) ?? false;

/**
 * Whether an instance belonged to the lot from the time it became known. Later assignments to the same lot add nothing.
 */
export const beganInLot = (state: StateReader, lot: string, uri: string): boolean =>
  lotMembers.get(state, lot, uri) !== null;

/** Assigns an instance to a lot, in a record after the one that made it known. */
export function joinLot(context: SupplyContext, lot: string, uri: string, origin: Origin): void {
  registerLot(context, lot, origin);
  assignedLotMembers.set(context.state, true, lot, uri, context.recordHash);
  assignedLots.set(context.state, true, uri, lot, context.recordHash);
}

export function createItem(context: SupplyContext, uri: string, origin: Origin, at: Place, lot: string | null): Item {
  const created: Item = { origin, place: at, lot, changed: context.recordHash, changedAt: context.eventTime };
  items.set(context.state, created, uri);
  if (context.rulesVersion >= DELIVERIES_KEPT && origin !== 'commissioned')
    noteDelivery(context, placeOf, uri, null, at);
  indexPlace(context.state, at, { type: 'item', uri }, true);
  if (lot !== null) {
    registerLot(context, lot, origin);
    lotMembers.set(context.state, true, lot, uri);
  }
  return created;
}

/** Moves the item to a place. If it is there already, this only marks it as changed. */
export function moveItem(context: SupplyContext, uri: string, before: Item, at: Place): void {
  if (context.rulesVersion >= DELIVERIES_KEPT && at !== before.place)
    noteDelivery(context, placeOf, uri, before.place, at);
  indexPlace(context.state, before.place, { type: 'item', uri }, false);
  items.set(context.state, { ...before, place: at, changed: context.recordHash, changedAt: context.eventTime }, uri);
  indexPlace(context.state, at, { type: 'item', uri }, true);
}

/** Refuses if the item can no longer change, or was last changed after the time of this event. */
export function changeRefusal(
  context: SupplyContext,
  uri: string,
  { place: at, changed, changedAt }: Item,
): Refusal | null {
  if (at.type === 'decommissioned') return refusal('DECOMMISSIONED', uri);
  if (at.type === 'consumed') return refusal('CONSUMED', uri);
  return context.eventTime < changedAt ? refusal('EVENT_OUT_OF_ORDER', changed) : null;
}
