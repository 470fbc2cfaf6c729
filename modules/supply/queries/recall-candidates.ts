/**
 * Narrows down where recalls have to be looked up: in which containers, and for which items of a lot. It starts from
 * the recalls, because they lead to few things compared with a warehouse, or a lot of a million bottles. It may leave
 * too much, but never too little. Callers check the rest themselves.
 */

import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { classUriOf, isClass } from '../rules/epcis/epc-id.ts';
import { DEPTH_MAX } from '../rules/items/contents.ts';
import { items } from '../rules/items/item.ts';
import { insideOf, placePath } from '../rules/items/place.ts';
import { isItemOf } from '../rules/recall/links.ts';
import type { Lookups } from '../rules/recall/lookups.ts';
import { ALL_TIME, covers, isAllTime, type Period } from '../rules/recall/periods.ts';
import { firstIdOf, isListed, keysUnder, type Reader, uncountedPrefix } from '../rules/recall/reader.ts';
import { segment, uriOfSegment } from '../rules/state-keys.ts';
import { groupsUnder, guestsOf, type IdGroup } from './id-groups.ts';
import { indexLookups } from './index-lookups.ts';
import { idAfter, idsOf, LOOKUPS_PER_STEP, SKIPPED_PER_STEP, thingsOfClass } from './keys.ts';
import {
  findRecallReach,
  followRecalls,
  isLot,
  itemsAmong,
  itemsOfLots,
  type ReachedIds,
  type RecallReach,
} from './recall-reach.ts';

export interface RecallCandidates {
  /**
   * Containers and lots that no recall concerns, nor anything that was inside them during a period. There may be
   * others.
   */
  readonly unconcerned: ReadonlyMap<string, Period>;
  /**
   * True only if, at the first call, no recall concerned anything through this container, input or transformation.
   * Learns more with each call.
   */
  readonly isUnreached: (name: string) => boolean;
  /**
   * Items of a lot, including all that a recall concerns other than one of the item itself or one that concerns the
   * whole lot. For a class, the same of its lots and items. An id is missing if there was too much to read.
   */
  readonly itemsByLot: ReadonlyMap<string, readonly string[]>;
}

export function isRuledOut(unconcerned: RecallCandidates['unconcerned'], id: string, period = ALL_TIME): boolean {
  const known = unconcerned.get(id);
  return known !== undefined && covers(known, period);
}

/** Items of a lot that are checked before uncertain recalls are reported. The others may be more than can be read. */
const ITEMS_FIRST = 2_000;

/** Leaves out entries, and yields undefined now and then instead, so that callers can count that work. */
function* without<T>(entries: Iterable<T | undefined>, isSkipped: (entry: T) => boolean): Generator<T | undefined> {
  let skipped = 0;
  for (const entry of entries)
    if (entry === undefined || !isSkipped(entry)) yield entry;
    else if (++skipped % SKIPPED_PER_STEP === 0) yield;
}

/** The look-ups of a search that reads only the candidates. */
export function lookupsWith(reader: Reader, { unconcerned, isUnreached, itemsByLot }: RecallCandidates): Lookups {
  const all = indexLookups(reader);
  return {
    ...all,
    containmentKeys(_, family, uri, periods) {
      const keys = all.containmentKeys(reader, family, uri, periods);
      // These keys end with the container and the event.
      return family === 'stay' ? without(keys, rest => isUnreached(uriOfSegment(rest.split('/').at(-2)!))) : keys;
    },
    upstream: {
      ...all.upstream,
      near: uri => without(all.upstream.near(uri), ([transformation]) => isUnreached(transformation)),
      far: transformation => without(all.upstream.far(transformation), ([input]) => isUnreached(input)),
    },
    isRuledOut: (id, period) => isRuledOut(unconcerned, id, period),
    itemsOfLot(lot) {
      const found = itemsByLot.get(lot);
      return found === undefined ? all.itemsOfLot(lot) : [found.slice(0, ITEMS_FIRST), found.slice(ITEMS_FIRST)];
    },
    thingsOfClass: kind => itemsByLot.get(kind) ?? all.thingsOfClass(kind),
  };
}

/** Steps for one answer. Each reads a few keys, which nodes keep in memory, and one value at most. */
const STEPS_MAX = 300_000;
/** So many things are sooner checked one by one than all recalls are followed. */
const FEW = 100;
/** Bounds the memory of an answer that is kept for its next page. It could not check more items anyway. */
const ITEMS_MAX = 50_000;

/** Like {@link guestsOf}, and all that was ever put into the container without an amount. */
function* contentsOf(reader: Reader, container: string, period = ALL_TIME): Generator<IdGroup | undefined, void> {
  yield* guestsOf(reader, container, period);
  yield* groupsUnder(reader, uncountedPrefix(placePath(insideOf(container))));
}

/** Whether more than `few` things were inside the given ones together, at any depth. */
function* haveManyContents(reader: Reader, uris: readonly string[], few: number): Coroutine<boolean> {
  const queue = [...uris];
  for (const container of queue) {
    yield;
    for (const group of contentsOf(reader, container))
      for (const id of group?.ids() ?? []) if (queue.push(id) > uris.length + few) return true;
  }
  return false;
}

/** Trying so many lots takes about as long as reading the entry of an item, which may be on disk. */
const LOTS_TRIED_MAX = 4;

/**
 * An item that was assigned to a lot later can be in any number of them, and is left to the caller if there are many.
 */
function mayBeItemOf(reader: Reader, lots: ReadonlySet<string>, id: string): boolean {
  if (lots.size <= LOTS_TRIED_MAX) return [...lots].some(lot => isItemOf(reader, lot, id));
  const prefix = `supply/lots/${segment(id)}/`;
  const assigned = reader.list(prefix, null, LOTS_TRIED_MAX + 1).map(({ key }) => firstIdOf(key.slice(prefix.length)));
  return (
    assigned.length > LOTS_TRIED_MAX || [items.get(reader, id)?.lot, ...assigned].some(lot => lot && lots.has(lot))
  );
}

/** `unconcerned` is filled on the way, and is valid whenever the search is given up. */
function createSearch(reader: Reader, reachedIn: RecallReach, unconcerned: Map<string, Period>) {
  const opened = new Set<string>();
  const openedInPart = new Set<string>();

  function* isReached(id: string, reached: ReachedIds | null): Coroutine<boolean> {
    yield;
    if (reached === null) return false;
    return reached.isWhole || reached.ids.has(id) || mayBeItemOf(reader, reached.lots, id);
  }

  /** Whether a recall may concern a thing, or something that was inside it during a period. */
  function* mayConcern(id: string, depth = 0, period = ALL_TIME): Coroutine<boolean> {
    let isConcerned = yield* isReached(id, yield* reachedIn(classUriOf(id)));
    // Over time, things can have been inside each other, and in chains of any length. Those are left to the caller.
    if (opened.has(id) || depth > DEPTH_MAX) return !isRuledOut(unconcerned, id);
    const isWhole = isAllTime(period);
    if (!isWhole) openedInPart.add(id);
    for (const group of contentsOf(reader, id, period)) {
      yield;
      if (isWhole) opened.add(id);
      // Goes on after the first, so that callers need not open the other cases on a pallet.
      if (group !== undefined && (yield* mayConcernAny(group, depth + 1))) isConcerned = true;
    }
    if (!isConcerned && (!isWhole || opened.has(id))) unconcerned.set(id, period);
    return isConcerned;
  }

  function* mayConcernAny({ kind, ids, periodOf }: IdGroup, depth: number): Coroutine<boolean> {
    if (hasContainers(reader, kind)) {
      let isConcerned = false;
      for (const id of ids()) {
        // A crate that is met twice is likely to be met again and again.
        const period = opened.has(id) || openedInPart.has(id) ? ALL_TIME : periodOf?.(id);
        if (yield* mayConcern(id, depth, period)) isConcerned = true;
      }
      return isConcerned;
    }
    const reached = yield* reachedIn(kind);
    // A lot is mostly the only one of its class in a packing, and the first id takes no look-up.
    const [first] = ids();
    if (isLot(first!)) yield* ruleOutLot(first!, reached);
    if (reached !== null) for (const id of ids()) if (yield* isReached(id, reached)) return true;
    return false;
  }

  /** Spares callers following a lot into each of its other crates. Recalls of its items would concern it, too. */
  function* ruleOutLot(lot: string, reached: ReachedIds | null): Coroutine<void> {
    if (!unconcerned.has(lot) && !isListed(reader, 'lot', lot) && !(yield* isReached(lot, reached)))
      unconcerned.set(lot, ALL_TIME);
  }

  function* candidatesOf(lot: string): Coroutine<readonly string[]> {
    const kind = classUriOf(lot);
    const { indirect = new Set<string>(), lots = [] } = (yield* reachedIn(kind)) ?? {};
    const found = new Set(yield* itemsAmong(reader, lot, indirect, id => indirect.has(id)));
    // A recall of something inside an item concerns the item too.
    const isContainer = (id: string) => !contentsOf(reader, id).next().done;
    for (const id of yield* itemsAmong(reader, lot, containersOf(reader, kind), isContainer))
      if (yield* mayConcern(id)) found.add(id);
    // No index has all items of two lots: a maker can commission in one lot what others have recorded in another.
    const others = new Set<string>();
    let checked = 0;
    for (const each of lots) {
      if (++checked % LOOKUPS_PER_STEP === 0) yield;
      if (each !== lot && isListed(reader, 'lot', each)) others.add(each);
    }
    for (const id of yield* itemsAmong(reader, lot, itemsOfLots(reader, others), id => mayBeItemOf(reader, others, id)))
      found.add(id);
    return [...found];
  }

  function* candidatesOfClass(kind: string): Coroutine<readonly string[]> {
    const found = new Set((yield* reachedIn(kind))?.ids);
    for (const id of containersOf(reader, kind)) if (classUriOf(id) === kind && (yield* mayConcern(id))) found.add(id);
    found.delete(kind);
    return [...found];
  }

  return { mayConcern, candidatesOf, candidatesOfClass };
}

/** Followed by a container, and a lot of which an unknown amount was put into it. */
const UNCOUNTED_INSIDE = uncountedPrefix('inside');

/** False if nothing ever was inside a thing of this class. */
const hasContainers = (reader: Reader, kind: string): boolean =>
  idAfter(reader, 'guest', segment(kind), null) !== null ||
  reader.list(UNCOUNTED_INSIDE + segment(kind), null, 1).length > 0;

/** The things of a class that ever had contents, some of them more than once, and perhaps others. */
function* containersOf(reader: Reader, kind: string): Generator<string, void> {
  yield* idsOf(reader, 'guest', kind);
  for (const rest of keysUnder(reader, UNCOUNTED_INSIDE + segment(kind))) yield firstIdOf(segment(kind) + rest);
}

/** So many steps from the recalls take about as long as following one container or input. */
const STEPS_PER_QUESTION = 5;
/** Lower than {@link STEPS_MAX}, because what was found stays in memory with an answer that has a next page. */
const FILTER_STEPS_MAX = 100_000;

/**
 * The crates of a pool have each been on hundreds of pallets, and a blend is made from hundreds of lots, but most
 * things have a short history. It is not known beforehand which search is shorter, so the one from the recalls advances
 * a little with each question.
 */
function createFilter(reader: Reader): RecallCandidates['isUnreached'] {
  let isReached: ((name: string) => boolean) | null = null;
  function* search(): Coroutine<void> {
    isReached = yield* followRecalls(reader);
  }
  const steps = search().take(FILTER_STEPS_MAX);
  return name => {
    for (let i = 0; i < STEPS_PER_QUESTION && isReached === null; i++) steps.next();
    return isReached !== null && !isReached(name);
  };
}

/** Searches for all things of one answer. What is not found within the limit is left to the caller. */
export function* findRecallCandidates(reader: Reader, uris: readonly string[], few = FEW): Coroutine<RecallCandidates> {
  const unconcerned = new Map<string, Period>();
  const itemsByLot = new Map<string, readonly string[]>();
  const largeLots = new Set<string>();
  const largeClasses = new Set<string>();
  for (const uri of uris) {
    yield;
    if (isClass(uri)) {
      if (!thingsOfClass(reader, uri).drop(few).next().done) largeClasses.add(uri);
    } else if (reader.list(`supply/lot/${segment(uri)}/`, null, few + 1).length > few) largeLots.add(uri);
    else itemsByLot.set(uri, [...new Set(itemsOfLots(reader, [uri]))]);
  }

  function* searchAll(): Coroutine<void> {
    const search = createSearch(reader, yield* findRecallReach(reader), unconcerned);
    for (const lot of largeLots) {
      const found = yield* search.candidatesOf(lot);
      if (found.length <= ITEMS_MAX) itemsByLot.set(lot, found);
    }
    // An answer cannot check even these, so it never takes them for all.
    for (const kind of largeClasses)
      itemsByLot.set(kind, (yield* search.candidatesOfClass(kind)).slice(0, ITEMS_MAX + 1));
    for (const uri of uris) yield* search.mayConcern(uri);
  }

  if (largeLots.size + largeClasses.size > 0 || (yield* haveManyContents(reader, uris, few))) {
    const steps = searchAll();
    for (let count = 0; count < STEPS_MAX && !steps.next().done; count++) yield;
  }
  return { unconcerned, isUnreached: createFilter(reader), itemsByLot };
}
