/** Which things were in which containers, and when. Void events are ignored. */

import type { Hash, Millis } from '../../../../ledger/types/ids.ts';
import { containments } from '../items/containers.ts';
import { DEPTH_MAX } from '../items/contents.ts';
import { eventRecords, isVoid } from '../record.ts';
import { segment, thingOfPath, uriOfSegment } from '../state-keys.ts';
import { addPeriod, FOR_EVER, type Period, periodsWithin } from './periods.ts';
import { keysUnder, type Reader, VISITS_PER_STEP } from './reader.ts';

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

/** `rest` is `<hash>/<thing>` in the family `guest`. In `stay` it is `<container>/<hash>`, after the unit of a lot. */
function readContainment(reader: Reader, family: Family, uri: string, rest: string): Containment | undefined {
  const parts = rest.split('/');
  const isGuest = family === 'guest';
  const record = parts.at(isGuest ? 0 : -1) as Hash;
  const container = isGuest ? uri : uriOfSegment(parts.at(-2)!);
  const thing = thingOfPath((isGuest ? parts.slice(1) : [segment(uri), ...parts.slice(0, -2)]).join('/'));
  const entry = isVoid(reader, record) ? null : containments.get(reader, thing, container, record);
  if (entry === null) return undefined;
  const until = entry.until === null || isVoid(reader, entry.until.record) ? FOR_EVER : entry.until.at;
  // A claim can take an item with an event from before it was packed. That must not hide the packing from recalls.
  return { thing: thing.uri, container, from: entry.from, until: Math.max(entry.from, until), record };
}

/** Whether a thing was built into the other, and not packed into it. */
export const isPart = (reader: Reader, { record }: Containment): boolean =>
  eventRecords.get(reader, record)!.type === 'AssociationEvent';

/** The key family for what was inside a thing, and that for the containers around it. */
export type Family = 'guest' | 'stay';

/**
 * Lists what follows the id in the keys of a thing's containments. It may leave out those outside the periods, and
 * yield undefined for the work that this takes.
 */
export type ContainmentKeys = (
  reader: Reader,
  family: Family,
  uri: string,
  periods: readonly Period[],
) => Iterable<string | undefined>;

export const allKeys = (reader: Reader, family: Family, uri: string): Iterable<string> =>
  keysUnder(reader, `supply/${family}/${segment(uri)}/`);

/**
 * What was inside a thing (`guest`), or the containers that it was in (`stay`). Yields undefined for entries of void
 * events, so that callers can count all work.
 */
export function* containmentsOf(
  reader: Reader,
  family: Family,
  uri: string,
  keys: Iterable<string | undefined> = allKeys(reader, family, uri),
): Generator<Containment | undefined, void> {
  for (const rest of keys) yield rest === undefined ? undefined : readContainment(reader, family, uri, rest);
}

interface WalkOptions {
  readonly keys: ContainmentKeys;
  /** Selects the containments to follow, by default all. */
  readonly counts?: (containment: Containment) => boolean;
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
  { keys, counts = () => true, followed }: WalkOptions,
): Generator<Containment | undefined, void> {
  const family = direction === 'inside' ? 'guest' : 'stay';
  let level = start;
  let visited = 0;
  // The bound on the depth also ends a walk through things that were recorded inside each other at the same moment.
  for (let depth = 0; depth < DEPTH_MAX; depth++) {
    const nextLevel = new Map<string, Period[]>();
    for (const [uri, periods] of level) {
      if (++visited % VISITS_PER_STEP === 0) yield;
      for (const containment of containmentsOf(reader, family, uri, keys(reader, family, uri, periods))) {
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
