/**
 * To which members an item was delivered, for rules that ask later: the item only says where it is now. A container
 * keeps the deliveries for all that is in it, and a thing takes them over when it is taken out. They are not journaled,
 * so a member cannot take a delivery back by declaring its receipt an error.
 */
import { sha256Hex } from '#crypto';
import { entry } from '../../../../ledger/module/entry.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { list, struct } from '../../../../ledger/types/codec.ts';
import {
  type Hash,
  type Height,
  height,
  type MemberId,
  type Millis,
  memberId,
  timestamp,
} from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { custodianOf, type Place } from '../items/place.ts';
import { eventRecords } from '../record.ts';

/** Emptying a container copies so many to each thing in it. */
export const DELIVERIES_MAX = 16;

export interface Delivery {
  readonly member: MemberId;
  readonly height: Height;
  /** Of the event. */
  readonly time: Millis;
}

/** The last delivery to each member, the latest first. */
export const deliveries = entry(
  list(struct<Delivery>({ member: memberId, height, time: timestamp }), DELIVERIES_MAX),
  // With the longest ids in the key, a full container could not be emptied.
  (uri: string) => `supply/deliveries/${sha256Hex(utf8(uri))}`,
);

/** An item, with what the containers around it decide. */
export interface Custody {
  readonly uri: string;
  readonly custodian: MemberId | null;
  readonly deliveries: readonly Delivery[];
}

function latestOf(all: readonly Delivery[]): readonly Delivery[] {
  const sorted = all.toSorted((a, b) => b.height - a.height || b.time - a.time);
  const isLast = (one: Delivery, at: number): boolean => sorted.findIndex(({ member }) => member === one.member) === at;
  return sorted.filter(isLast).slice(0, DELIVERIES_MAX);
}

/** The deliveries of a container since the event that put a thing into it. */
function deliveriesSince(state: StateReader, container: Custody, packing: Hash): readonly Delivery[] {
  const record = container.deliveries.length === 0 ? null : eventRecords.get(state, packing);
  return record === null
    ? []
    : container.deliveries.filter(({ height, time }) => height >= record.height && time >= record.eventTime);
}

type PlaceOf = (state: StateReader, uri: string) => Place | null;

export function custodyOf(state: StateReader, placeOf: PlaceOf, uri: string): Custody {
  const place = placeOf(state, uri);
  const own = deliveries.get(state, uri) ?? [];
  if (place?.type !== 'inside') return { uri, custodian: place && custodianOf(place), deliveries: own };
  const container = custodyOf(state, placeOf, place.container);
  return { ...container, uri, deliveries: latestOf([...own, ...deliveriesSince(state, container, place.since)]) };
}

/** The container of the item that a record has moved last. The next is usually in the same, which is then read once. */
const lastContainers = new WeakMap<SupplyContext, Custody | null>();

/** Call it before an item moves. `from` is null for one that comes from outside the ledger. */
export function noteDelivery(
  context: SupplyContext,
  placeOf: PlaceOf,
  uri: string,
  from: Place | null,
  to: Place,
): void {
  const { state, height, eventTime: time } = context;
  const last = lastContainers.get(context);
  const stay = from?.type === 'inside' ? from : null;
  const container = stay && (last?.uri === stay.container ? last : custodyOf(state, placeOf, stay.container));
  lastContainers.set(context, container);
  const custodian = container?.custodian ?? (from && custodianOf(from));
  const added = container === null ? [] : [...deliveriesSince(state, container, stay!.since)];
  if (to.type === 'held' && to.holder !== custodian) added.unshift({ member: to.holder, height, time });
  if (added.length > 0) deliveries.set(state, latestOf([...added, ...(deliveries.get(state, uri) ?? [])]), uri);
}
