/** Which things were in which containers, and when. Void events are ignored. */

import type { Hash, Millis } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { containments } from '../items/containers.ts';
import { DEPTH_MAX } from '../items/contents.ts';
import { isVoid } from '../record.ts';
import { segment, type Thing, thingOfPath, uriOfSegment } from '../state-keys.ts';
import { ALWAYS, addPeriod, FOR_EVER, type Period, periodsWithin } from './periods.ts';
import { keysUnder, LOOKUPS_PER_STEP, type Reader, SKIPPED_PER_STEP } from './reader.ts';
import { type Family, keysDuring } from './timelines.ts';

/** A thing in a container, both given by their ids. */
export interface Containment {
  readonly thing: string;
  readonly container: string;
  readonly from: Millis;
  /** Not before `from`. `Number.MAX_SAFE_INTEGER` while the thing is still inside. */
  readonly until: Millis;
  /** The event that put the thing into the container. */
  readonly record: Hash;
}

function readContainment(reader: Reader, thing: Thing, container: string, record: Hash): Containment | undefined {
  const entry = isVoid(reader, record) ? null : containments.get(reader, thing, container, record);
  if (entry === null) return undefined;
  const until = entry.until === null || isVoid(reader, entry.until.record) ? FOR_EVER : entry.until.at;
  // A claim can take an item with an event from before it was packed. That must not hide the packing from recalls.
  return { thing: thing.uri, container, from: entry.from, until: Math.max(entry.from, until), record };
}

function* keysOf(reader: Reader, family: Family, uri: string, periods: readonly Period[]): Coroutine<Iterable<string>> {
  return (yield* keysDuring(reader, family, uri, periods)) ?? keysUnder(reader, `supply/${family}/${segment(uri)}/`);
}

/**
 * Every container that a thing was in during `periods`, and perhaps others, except those that `isSkipped` names. Yields
 * undefined for entries of void events, and now and then for skipped ones, so that callers can count all work.
 */
export function* containmentsOf(
  reader: Reader,
  uri: string,
  periods = ALWAYS,
  isSkipped?: (container: string) => boolean,
): Generator<Containment | undefined, void> {
  let skipped = 0;
  for (const rest of yield* keysOf(reader, 'stay', uri, periods)) {
    const parts = rest.split('/');
    const [containerSegment, record] = parts.splice(-2) as [string, Hash];
    const container = uriOfSegment(containerSegment);
    if (!isSkipped?.(container))
      yield readContainment(reader, thingOfPath([segment(uri), ...parts].join('/')), container, record);
    else if (skipped++ % SKIPPED_PER_STEP === 0) yield;
  }
}

/**
 * Everything that was in a container, in the same form as {@link containmentsOf}. A crate that has circulated for years
 * has held thousands of things.
 */
export function* containmentsIn(
  reader: Reader,
  container: string,
  periods: readonly Period[],
): Generator<Containment | undefined, void> {
  for (const rest of yield* keysOf(reader, 'guest', container, periods)) {
    const [record, ...path] = rest.split('/') as [Hash, ...string[]];
    yield readContainment(reader, thingOfPath(path.join('/')), container, record);
  }
}

interface WalkOptions {
  /** Selects the containments to follow, by default all. */
  readonly counts?: (containment: Containment) => boolean;
  /** Names containers that a walk `around` neither reads nor follows. */
  readonly isSkipped?: (container: string) => boolean;
  /**
   * The periods for which earlier calls have visited each thing. They are not visited again, which matters when a
   * thousand bottles were on one pallet.
   */
  readonly followed?: Map<string, Period[]>;
}

/**
 * Finds what was inside the given things, or around them, during the given periods of each: through all levels, nearest
 * first. The periods in the results are cut to the time in which they apply to the given things. Yields undefined for
 * each entry that it reads, so that callers can bound and interrupt the work.
 */
export function* walkContainments(
  reader: Reader,
  start: ReadonlyMap<string, readonly Period[]>,
  direction: 'inside' | 'around',
  { counts = () => true, isSkipped, followed }: WalkOptions = {},
): Generator<Containment | undefined, void> {
  let level = start;
  let visited = 0;
  // The bound on the depth also ends a walk through things that were recorded inside each other at the same moment.
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const nextLevel = new Map<string, Period[]>();
    for (const [uri, periods] of level) {
      if (++visited % LOOKUPS_PER_STEP === 0) yield;
      const all =
        direction === 'inside' ? containmentsIn(reader, uri, periods) : containmentsOf(reader, uri, periods, isSkipped);
      for (const containment of all) {
        yield;
        if (containment === undefined || !counts(containment)) continue;
        const found = direction === 'inside' ? containment.thing : containment.container;
        for (const common of periodsWithin(periods, [containment.from, containment.until])) {
          if (followed && !addPeriod(followed, found, common)) continue;
          addPeriod(nextLevel, found, common);
          yield { ...containment, from: common[0], until: common[1] };
        }
      }
    }
    level = nextLevel;
  }
}
