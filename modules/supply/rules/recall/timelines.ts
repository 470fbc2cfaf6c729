/**
 * The containments of reused containers by time (docs/decisions/supply.md). Each node derives
 * these keys from the state. They only tell queries which entries to leave unread.
 *
 * Containments are grouped by the number of digits of their duration, their scale, and ordered by their beginning. One
 * that overlaps a period begins at most 10^scale ms before it, so each scale has one range of keys to read.
 */
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { type ContainmentEntry, containmentEntry } from '../items/containers.ts';
import { sortableTime } from '../record.ts';
import { segment } from '../state-keys.ts';
import { FOR_EVER, isAllTime, type Period, periodsWithin } from './periods.ts';
import { keysUnder, type Reader, SKIPPED_PER_STEP, segmentAfter, segmentsUnder } from './reader.ts';

/** The key family for what was inside a thing, and that for the containers around it. */
export type Family = 'guest' | 'stay';

/** A container counts as reused once more events than this have put something into it. */
const PACKINGS_FEW = 8;
/** A case that was filled bottle by bottle has timelines too, but has not been packed more often than this. */
const TRIPS_FEW = 4;
/** After so many periods, a search reads a container as a whole. Each period could have the same thousand things. */
export const PERIODS_READ_MAX = 8;
/** Bounds the keys that are kept and sorted for one look-up. */
const FOUND_MAX = 10_000;

/** Followed by `<scale>/<from>/<duration>/`, and by what follows the id in the key of the entry. */
const timelinePrefix = (family: Family, idSegment: string): string => `timeline/${family}/${idSegment}/`;
/** Listed once new containments of a thing go into its timelines. */
const reusedKey = (idSegment: string): string => `timeline/reused/${idSegment}/`;
/** Listed once both timelines of a thing have all its earlier containments. */
const completeKey = (idSegment: string): string => `timeline/complete/${idSegment}/`;
/**
 * Followed by `<container>/<hash>/<thing>` for the containments that an event has ended, until it is declared an error.
 */
const endedPrefix = (event: string): string => `timeline/ended/${event}/`;

function periodPath([from, until]: Period): string {
  const duration = String(until - from);
  return `${duration.length.toString(36)}/${sortableTime(from)}/${duration}/`;
}

/** Includes the period of a containment, whoever has declared its end an error, and with whatever effect. */
export function widestPeriod(reader: Reader, { from, until }: ContainmentEntry): Period {
  const isOpen = until === null || reader.list(`supply/declaration/${until.record}/`, null, 1).length > 0;
  return [from, isOpen ? FOR_EVER : Math.max(from, until.at)];
}

export const hasTimelines = (reader: Reader, uri: string): boolean =>
  reader.list(completeKey(segment(uri)), null, 1).length > 0;

/** Whether most of what a container has held is likely to be from other trips than a given one. */
export const circulates = (reader: Reader, uri: string): boolean =>
  hasTimelines(reader, uri) &&
  reader.list(timelinePrefix('stay', segment(uri)), null, TRIPS_FEW + 1).length > TRIPS_FEW;

type ListKeys = (reader: Reader, prefix: string, start: string) => Iterable<string>;

/** The keys of a timeline that may overlap the periods, after their scale. Yields undefined for each look-up. */
function* keysNear(
  reader: Reader,
  timeline: string,
  periods: readonly Period[],
  list: ListKeys,
): Generator<string | undefined, void> {
  // Longest first: a containment that ends meanwhile moves to a scale that is still to be read.
  for (let [row] = reader.listBack(timeline, null, 1); row !== undefined;) {
    const scale = row.key[timeline.length]!;
    const prefix = `${timeline}${scale}/`;
    let unread = 0;
    for (const [from, until] of periods) {
      yield;
      const first = Math.max(unread, from - 10 ** Number.parseInt(scale, 36));
      for (const key of list(reader, prefix, prefix + sortableTime(first))) {
        if (Number.parseInt(key, 10) > until) break;
        yield key;
      }
      unread = until + 1;
    }
    [row] = reader.listBack(timeline, prefix, 1);
  }
}

/**
 * What follows the id in the keys of a thing's containments that may overlap the periods, in key order. Null if all
 * keys have to be read.
 */
export function* keysDuring(
  reader: Reader,
  family: Family,
  uri: string,
  periods: readonly Period[],
  list: ListKeys = keysUnder,
): Coroutine<readonly string[] | null> {
  if (periods.some(isAllTime) || !hasTimelines(reader, uri)) return null;
  const found = new Set<string>();
  let count = 0;
  for (const key of keysNear(reader, timelinePrefix(family, segment(uri)), periods, list)) {
    if (++count % SKIPPED_PER_STEP === 0) yield;
    if (key === undefined) continue;
    const [from, duration, ...rest] = key.split('/');
    if (periodsWithin(periods, [Number(from), Number(from) + Number(duration)]).length > 0) found.add(rest.join('/'));
    if (found.size > FOUND_MAX) return null;
  }
  return [...found].sort();
}

/** Like {@link keysDuring}, but only the hashes of the events that filled a container, however much each put in. */
export const packingsDuring = (
  reader: Reader,
  container: string,
  period: Period,
): Coroutine<readonly string[] | null> =>
  keysDuring(reader, 'guest', container, [period], (...range) => segmentsUnder(...range, 3));

type Entries = readonly (readonly [key: string, value: Bytes | null])[];

/** The reader must list the given entries already. */
export interface Timelines {
  /** Takes the next entries of the state, in key order. That puts containments after all that they depend on. */
  load(entries: Entries): void;
  /** Takes the changes of a block, whose values, or newer ones, the reader must return. */
  apply(changes: Entries): void;
}

const STAY = 'supply/stay/';
const GUEST = 'supply/guest/';
const DECLARATION = 'supply/declaration/';

/** Keeps the timelines up to date in `keys`, which `reader` lists. Containments are never deleted from the state. */
export function createTimelines(reader: Reader, keys: Record<'add' | 'delete', (key: string) => void>): Timelines {
  /** Saves two look-ups for each containment on most ledgers. */
  let isAnyReused = false;
  const isReused = (idSegment: string): boolean => reader.list(reusedKey(idSegment), null, 1).length > 0;
  const backfills = new Set<Coroutine<void>>();

  /** `isChange`: the containment may be listed already, as one that has not ended. */
  function index(stayKey: string, value: Bytes, isChange = false): void {
    if (!isAnyReused) return;
    const thing = stayKey.slice(STAY.length).split('/');
    const [container, record] = thing.splice(-2) as [string, string];
    const guest = `${record}/${thing.join('/')}`;
    const places: (readonly [timeline: string, rest: string])[] = [];
    if (isReused(container)) places.push([timelinePrefix('guest', container), guest]);
    if (isReused(thing[0]!))
      places.push([timelinePrefix('stay', thing[0]!), stayKey.slice(`${STAY}${thing[0]}/`.length)]);
    if (places.length === 0) return;
    const entry = decodeTrusted(containmentEntry, value);
    const widest = widestPeriod(reader, entry);
    const period = periodPath(widest);
    for (const [timeline, rest] of places) {
      if (isChange && entry.until !== null) keys.delete(timeline + periodPath([entry.from, FOR_EVER]) + rest);
      keys.add(timeline + period + rest);
    }
    if (entry.until !== null && widest[1] !== FOR_EVER)
      keys.add(`${endedPrefix(entry.until.record)}${container}/${guest}`);
  }

  const indexStored = (stayKey: string): void => index(stayKey, reader.get(stayKey)!);

  /** `path` is `<container>/<hash>/<thing>`. */
  function indexGuest(path: string): void {
    const [container, record, ...thing] = path.split('/');
    indexStored(`${STAY}${thing.join('/')}/${container}/${record}`);
  }

  function* backfill(container: string): Coroutine<void> {
    for (const rest of keysUnder(reader, `${GUEST}${container}/`)) {
      indexGuest(`${container}/${rest}`);
      yield;
    }
    for (const rest of keysUnder(reader, `${STAY}${container}/`)) {
      indexStored(`${STAY}${container}/${rest}`);
      yield;
    }
    keys.add(completeKey(container));
  }

  function advanceBackfills(stepsMax: number): void {
    let steps = 0;
    for (const each of backfills) {
      while (!each.next().done) if (++steps >= stepsMax) return;
      backfills.delete(each);
    }
  }

  function reopen(declaredEvent: string): void {
    const prefix = endedPrefix(declaredEvent);
    for (const path of keysUnder(reader, prefix)) {
      indexGuest(path);
      // Further declarations of the event are cheap to send, and would change nothing.
      keys.delete(prefix + path);
    }
  }

  const hasManyPackings = (container: string): boolean =>
    !segmentsUnder(reader, `${GUEST}${container}/`).drop(PACKINGS_FEW).next().done;

  /** Returns the containers that have become reused. */
  function markReused(entries: Entries): readonly string[] {
    const packed = new Set<string>();
    for (const [key] of entries) if (key.startsWith(GUEST)) packed.add(segmentAfter(GUEST, key));
    const added = [...packed].filter(container => !isReused(container) && hasManyPackings(container));
    for (const container of added) keys.add(reusedKey(container));
    isAnyReused ||= added.length > 0;
    return added;
  }

  return {
    load(entries) {
      for (const container of markReused(entries)) keys.add(completeKey(container));
      for (const [key, value] of entries) if (key.startsWith(STAY)) index(key, value!);
    },
    apply(changes) {
      for (const container of markReused(changes)) backfills.add(backfill(container));
      for (const [key, value] of changes) if (key.startsWith(STAY)) index(key, value!, true);
      // In proportion to the block: a few small events can make containers with very long histories count as reused.
      advanceBackfills(changes.length);
      for (const [key] of changes) if (key.startsWith(DECLARATION)) reopen(segmentAfter(DECLARATION, key));
    },
  };
}
