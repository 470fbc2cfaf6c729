/**
 * Narrows down where recalls have to be looked up: in which containers, and for which items of a lot. It starts from
 * the recalls, because they lead to few things compared with a warehouse, or a lot of a million bottles. It may leave
 * too much, but never too little. Callers check the rest themselves.
 */

import type { Coroutine } from '../../../types/coroutine.ts';
import { DEPTH_MAX } from '../contents.ts';
import { classUriOf } from '../epcis/epc-id.ts';
import { insideOf, placePath } from '../place.ts';
import { segment } from '../state-keys.ts';
import { firstIdOf, groupsUnder, guestsOf, type IdGroup } from './id-groups.ts';
import { idAfter, idsOf, keysUnder, type Reader } from './reader.ts';
import {
  followRecalls,
  isItemOf,
  isListed,
  itemsAmong,
  itemsOfLot,
  type Reached,
  type RecallReach,
} from './recall-reach.ts';
import { uncountedPrefix } from './uncounted.ts';

export interface RecallCandidates {
  /** Containers that no recall concerns, nor anything that ever was inside them. There may be others. */
  readonly unconcerned: ReadonlySet<string>;
  /** Items of a lot, including all that a recall concerns. A lot is missing if there was too much to read. */
  readonly itemsByLot: ReadonlyMap<string, readonly string[]>;
}

/** Steps for one answer. Each reads a few keys, which nodes keep in memory, and no values. */
const STEPS_MAX = 300_000;
/** So many things are sooner checked one by one than all recalls are followed. */
const FEW = 100;
/** Bounds the memory of an answer that is kept for its next page. It could not check more items anyway. */
const ITEMS_MAX = 50_000;

/** Everything that ever was directly inside a container, with or without an amount. */
function* contentsOf(reader: Reader, container: string): Generator<IdGroup, void> {
  yield* guestsOf(reader, container);
  yield* groupsUnder(reader, uncountedPrefix(placePath(insideOf(container))));
}

/** Whether more than `few` things were inside the given ones together, at any depth. */
function* haveManyContents(reader: Reader, uris: readonly string[], few: number): Coroutine<boolean> {
  const queue = [...uris];
  for (const container of queue) {
    yield;
    for (const group of contentsOf(reader, container))
      for (const id of group.ids()) if (queue.push(id) > uris.length + few) return true;
  }
  return false;
}

function* isItemOfAny(reader: Reader, lots: readonly string[], id: string): Coroutine<boolean> {
  for (const lot of lots) {
    if (isItemOf(reader, lot, id)) return true;
    yield;
  }
  return false;
}

/** `unconcerned` is filled on the way, and is valid whenever the search is given up. */
function createSearch(reader: Reader, reach: RecallReach, unconcerned: Set<string>) {
  const opened = new Set<string>();

  function* isReached(id: string, reached: Reached | null): Coroutine<boolean> {
    yield;
    if (reached === null) return false;
    return reached.isWhole || reached.ids.has(id) || (yield* isItemOfAny(reader, reached.lots, id));
  }

  /** Whether a recall may concern a thing, or something that was inside it. */
  function* mayConcern(id: string, depth = 0): Coroutine<boolean> {
    let isConcerned = yield* isReached(id, yield* reach(classUriOf(id)));
    // Over time, things can have been inside each other, and in chains of any length. Those are left to the caller.
    if (opened.has(id) || depth > DEPTH_MAX) return !unconcerned.has(id);
    for (const group of contentsOf(reader, id)) {
      opened.add(id);
      // Goes on after the first, so that callers need not open the other cases on a pallet.
      if (yield* mayConcernAny(group, depth + 1)) isConcerned = true;
    }
    if (opened.has(id) && !isConcerned) unconcerned.add(id);
    return isConcerned;
  }

  function* mayConcernAny({ kind, ids }: IdGroup, depth: number): Coroutine<boolean> {
    yield;
    if (hasContainers(reader, kind)) {
      let isConcerned = false;
      for (const id of ids()) if (yield* mayConcern(id, depth)) isConcerned = true;
      return isConcerned;
    }
    const reached = yield* reach(kind);
    if (reached !== null) for (const id of ids()) if (yield* isReached(id, reached)) return true;
    return false;
  }

  /** Leaves out items that a recall concerns only because of this lot or its class. */
  function* itemsOf(lot: string): Coroutine<readonly string[]> {
    const kind = classUriOf(lot);
    const { ids, lots } = (yield* reach(kind)) ?? { ids: new Set<string>(), lots: [] };
    const items = new Set(yield* itemsAmong(reader, lot, ids, id => ids.has(id)));
    // A recall of something inside an item concerns the item too.
    const isContainer = (id: string) => !contentsOf(reader, id).next().done;
    for (const id of yield* itemsAmong(reader, lot, containersOf(reader, kind), isContainer))
      if (yield* mayConcern(id)) items.add(id);
    // An item can belong to two lots only through a later assignment.
    const others = lots.filter(each => each !== lot);
    if (others.length === 0) return [...items];
    const isAssigned = (id: string) => isListed(reader, 'lots', id);
    for (const id of yield* itemsAmong(reader, lot, idsOf(reader, 'lots', kind), isAssigned))
      if (yield* isItemOfAny(reader, others, id)) items.add(id);
    return [...items];
  }

  return { mayConcern, itemsOf };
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

/** Searches for all things of one answer. What is not found within the limit is left to the caller. */
export function* findRecallCandidates(reader: Reader, uris: readonly string[], few = FEW): Coroutine<RecallCandidates> {
  const unconcerned = new Set<string>();
  const itemsByLot = new Map<string, readonly string[]>();
  const largeLots = new Set<string>();
  for (const uri of uris) {
    yield;
    if (reader.list(`supply/lot/${segment(uri)}/`, null, few + 1).length > few) largeLots.add(uri);
    else itemsByLot.set(uri, [...new Set(itemsOfLot(reader, uri))]);
  }

  function* searchAll(): Coroutine<void> {
    const search = createSearch(reader, yield* followRecalls(reader), unconcerned);
    for (const lot of largeLots) {
      const items = yield* search.itemsOf(lot);
      if (items.length <= ITEMS_MAX) itemsByLot.set(lot, items);
    }
    for (const uri of uris) yield* search.mayConcern(uri);
  }

  if (largeLots.size > 0 || (yield* haveManyContents(reader, uris, few))) {
    const steps = searchAll();
    for (let count = 0; count < STEPS_MAX && !steps.next().done; count++) yield;
  }
  return { unconcerned, itemsByLot };
}
