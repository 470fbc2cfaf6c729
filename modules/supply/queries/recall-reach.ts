/**
 * What all recalls of a ledger lead to. It may be too much, but never too little: the search reads hardly any values,
 * so it also follows ended recalls and void events, and ignores when things were in a container, unless that
 * circulates.
 */

import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';
import { isItemOf, transformationsOf } from '../rules/recall/links.ts';
import { ALL_TIME, isAllTime, type Period } from '../rules/recall/periods.ts';
import { isListed, type Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';
import { groupsUnder, guestsOf, type IdGroup } from './id-groups.ts';
import { idAfter, idsOf } from './keys.ts';
import { PERIODS_READ_MAX } from './timelines.ts';

/** What recalls lead to within one class. */
export interface ReachedIds {
  /** Whether the class itself is recalled, and with it all its lots and items. */
  readonly isWhole: boolean;
  readonly ids: ReadonlySet<string>;
  /** Those of `ids` to which the recall of another thing leads. */
  readonly indirect: ReadonlySet<string>;
  /** The lots among `ids`. Their items are reached too, but need not be among `ids`. */
  readonly lots: ReadonlySet<string>;
}

/** Reads what recalls lead to within a class; null if nothing. */
export type RecallReach = (kind: string) => Coroutine<ReachedIds | null>;

/** Key families that lead from a thing to others: what was made from it, and what was in it. */
const FAMILIES = ['use', 'guest'] as const;

export const isLot = (id: string): boolean => /^\d+~[^~]+~10~/.test(segment(id));

/** The items of lots, some of them more than once. */
export function* itemsOfLots(reader: Reader, lots: Iterable<string>): Generator<string, void> {
  for (const lot of lots) for (const group of groupsUnder(reader, `supply/lot/${segment(lot)}/`)) yield* group.ids();
}

/** The items of a lot among `ids`, which `has` tells from others. Reads both in turns, until the shorter list ends. */
export function* itemsAmong(
  reader: Reader,
  lot: string,
  ids: Iterable<string>,
  has: (id: string) => boolean,
): Coroutine<ReadonlySet<string>> {
  const found = new Set<string>();
  const items = itemsOfLots(reader, [lot]);
  for (const id of ids) {
    const item = items.next();
    if (item.done) break;
    if (has(item.value)) found.add(item.value);
    if (isItemOf(reader, lot, id)) found.add(id);
    yield;
  }
  return found;
}

/**
 * Follows all recalls, and tells `onGroup` what they lead to. The result is true for every container, input and
 * transformation through which a recall concerns something else. Yields after every few look-ups.
 */
export function* followRecalls(
  reader: Reader,
  onGroup?: (group: IdGroup, isRecalled: boolean) => void,
): Coroutine<(name: string) => boolean> {
  const recalledClasses = new Set<string>();
  const queue = new Set<string>();
  const transformations = new Set<string>();
  /** How often each thing of `queue` was reached, if that was for a period the first time. */
  const periodCounts = new Map<string, number>();
  const packingsRead = new Set<string>();
  const unopened: (readonly [container: string, period: Period])[] = [];

  function* add(groups: Iterable<IdGroup | undefined>, isRecalled = false): Coroutine<void> {
    for (const group of groups) {
      yield;
      if (group === undefined) continue;
      const { kind } = group;
      if (isRecalled) recalledClasses.add(kind);
      onGroup?.(group, isRecalled);
      // Bottles are not made into anything, and nothing is packed into them. They are read when somebody asks.
      if (FAMILIES.every(family => idAfter(reader, family, segment(kind), null) === null)) continue;
      yield* enqueue(group.ids(), group.periodOf);
    }
  }

  function* enqueue(ids: Iterable<string>, periodOf: IdGroup['periodOf'] = () => ALL_TIME): Coroutine<void> {
    for (const id of ids) {
      yield;
      const count = periodCounts.get(id) ?? (queue.has(id) ? Number.POSITIVE_INFINITY : 0);
      if (count > PERIODS_READ_MAX) continue;
      queue.add(id);
      const period = count < PERIODS_READ_MAX ? periodOf(id) : ALL_TIME;
      if (count === 0 && isAllTime(period)) continue;
      periodCounts.set(id, isAllTime(period) ? Number.POSITIVE_INFINITY : count + 1);
      unopened.push([id, period]);
    }
  }

  yield* add(groupsUnder(reader, 'supply/recalled/'), true);
  for (const kind of recalledClasses) {
    // Things that were made from the class, without a lot number, may have been made from what is recalled of it.
    yield* add([{ kind, ids: () => [kind] }]);
    if (isListed(reader, 'recalled', kind)) for (const family of FAMILIES) yield* enqueue(idsOf(reader, family, kind));
  }
  for (const id of queue) {
    yield;
    if (isLot(id))
      for (const family of FAMILIES) {
        const leads = (each: string) => isListed(reader, family, each);
        yield* enqueue(yield* itemsAmong(reader, id, idsOf(reader, family, classUriOf(id)), leads));
      }
    for (const [transformation] of transformationsOf(reader, 'use', id)) {
      yield;
      if (transformations.has(transformation)) continue;
      transformations.add(transformation);
      yield* add(groupsUnder(reader, `supply/output/${transformation}/`));
    }
    if (!periodCounts.has(id)) yield* add(guestsOf(reader, id));
    for (const [container, period] of unopened) {
      yield;
      yield* add(guestsOf(reader, container, period, packingsRead));
    }
    unopened.length = 0;
  }
  return name => queue.has(name) || transformations.has(name);
}

/** Like {@link followRecalls}, but also keeps the things that lead no further. That takes several times the memory. */
export function* findRecallReach(reader: Reader): Coroutine<RecallReach> {
  const groupsByClass = new Map<string, IdGroup[]>();
  const direct = new Set<IdGroup>();
  yield* followRecalls(reader, (group, isRecalled) => {
    groupsByClass.getOrInsertComputed(group.kind, () => []).push(group);
    if (isRecalled) direct.add(group);
  });
  const known = new Map<string, ReachedIds>();
  return function* (kind) {
    const groups = groupsByClass.get(kind);
    if (groups === undefined) return null;
    if (known.has(kind)) return known.get(kind)!;
    const ids = new Set<string>();
    const indirect = new Set<string>();
    const lots = new Set<string>();
    for (const group of groups)
      for (const id of group.ids()) {
        ids.add(id);
        if (!direct.has(group)) indirect.add(id);
        if (isLot(id)) lots.add(id);
        yield;
      }
    const reached = { isWhole: isListed(reader, 'recalled', kind), ids, indirect, lots };
    known.set(kind, reached);
    return reached;
  };
}
