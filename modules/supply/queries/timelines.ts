/**
 * The containments of reused containers by time (docs/decisions/supply.md). Each node derives these keys from the state.
 * They only tell queries which entries to leave unread.
 *
 * Containments are grouped by the number of digits of their duration, their scale, and ordered by their beginning. One
 * that overlaps a period begins at most 10^scale ms before it, so each scale has one range of keys to read.
 */

import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { ContainmentEntry } from '../rules/items/containers.ts';
import { allKeys, type ContainmentKeys, type Family } from '../rules/recall/containments.ts';
import { FOR_EVER, isAllTime, type Period, periodsWithin } from '../rules/recall/periods.ts';
import { keysUnder, type Reader } from '../rules/recall/reader.ts';
import { sortableTime } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { SKIPPED_PER_STEP, segmentsUnder } from './keys.ts';

/** A case that was filled bottle by bottle has timelines too, but has not been packed more often than this. */
const TRIPS_FEW = 4;
/** After so many periods, a search reads a container as a whole. Each period could have the same thousand things. */
export const PERIODS_READ_MAX = 8;
/** Bounds the keys that are kept and sorted for one look-up. */
const FOUND_MAX = 10_000;

/** Followed by `<scale>/<from>/<duration>/`, and by what follows the id in the key of the entry. */
export const timelinePrefix = (family: Family, idSegment: string): string => `timeline/${family}/${idSegment}/`;
/** Listed once both timelines of a thing have all its earlier containments. */
export const completeKey = (idSegment: string): string => `timeline/complete/${idSegment}/`;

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

/** The keys of a thing's containments, without most of those that its timelines show to be from other times. */
export const keysByTime: ContainmentKeys = function* (reader, family, uri, periods) {
  yield* (yield* keysDuring(reader, family, uri, periods)) ?? allKeys(reader, family, uri);
};
