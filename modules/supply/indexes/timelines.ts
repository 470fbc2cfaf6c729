/** Derives the keys of `queries/timelines.ts` from the state. */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { segmentAfter, segmentsUnder } from '../queries/keys.ts';
import { completeKey, timelinePrefix, widestPeriod } from '../queries/timelines.ts';
import { containmentEntry } from '../rules/items/containers.ts';
import { FOR_EVER, type Period } from '../rules/recall/periods.ts';
import { keysUnder, type Reader } from '../rules/recall/reader.ts';
import { sortableTime } from '../rules/record.ts';

/** A container counts as reused once more events than this have put something into it. */
const PACKINGS_FEW = 8;

/** Listed once new containments of a thing go into its timelines. */
const reusedKey = (idSegment: string): string => `timeline/reused/${idSegment}/`;
/**
 * Followed by `<container>/<hash>/<thing>` for the containments that an event has ended, until it is declared an error.
 */
const endedPrefix = (event: string): string => `timeline/ended/${event}/`;

function periodPath([from, until]: Period): string {
  const duration = String(until - from);
  return `${duration.length.toString(36)}/${sortableTime(from)}/${duration}/`;
}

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
