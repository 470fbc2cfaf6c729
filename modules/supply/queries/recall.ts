/** What to recall because of a bad item or lot, and who has it now. */

import type { RecallStep } from '../../../client/api.ts';
import type { Hash, MemberId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../rules/conflicts/conflict.ts';
import { classUriOf, type Id } from '../rules/epcis/epc-id.ts';
import { itemLot, items } from '../rules/items/item.ts';
import { type Containment, containmentsOf, walkContainments } from '../rules/recall/containments.ts';
import { inputsUntil, outputsSince, thingsOf, transformationsOf } from '../rules/recall/links.ts';
import { ALL_TIME, addPeriod, covers, isAllTime, type Period, periodsWithin } from '../rules/recall/periods.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { introducedAt } from './index-lookups.ts';
import { type Findings, pagedWalk, TRUNCATED, type Walk } from './paged-walk.ts';
import { thingsRecalledBy } from './recall-ends.ts';
import { hasTimelines, keysByTime, PERIODS_READ_MAX } from './timelines.ts';
import { ownerOf, REACH, type Reach, reachIn, SHOWN, THINGS_MAX, type WalkStep, walk } from './trace.ts';
import { stockOf, whereabouts } from './whereabouts.ts';

/**
 * Why a thing is part of a recall, always in relation to the thing `reachedFrom`. `supply_recall` has the consequences.
 */
export const REASONS = [
  // The thing that was asked about.
  'bad',
  // Bad as well, and followed further.
  'madeFrom',
  'belongsTo',
  'wasIn',
  // To be inspected, and not followed: a container around a bad thing, or a product that it is a part of.
  'contained',
  // The same, for what was in one container with a bad thing at the same time.
  'packedWith',
  // A class that an event used without naming a lot or serial number, which may have been the bad one.
  'perhapsStandsFor',
  // What such an event made.
  'perhapsMadeFrom',
] as const;
export type Reason = (typeof REASONS)[number];

type Found = Pick<RecallStep, 'id' | 'reason' | 'reachedFrom' | 'event' | 'void'> & {
  /** Whether things that follow from it were left out. The answer shows that as `stockIncomplete`. */
  readonly isIncomplete?: boolean;
  readonly unconfirmed?: boolean;
};

const BY_RELATION: Readonly<Record<WalkStep['relation'], Reason>> = {
  start: 'bad',
  transformed: 'madeFrom',
  lot: 'belongsTo',
  inside: 'wasIn',
  around: 'contained',
};

/**
 * Reads what was in a container during a period, and perhaps more. It keeps what it has read, without the things that
 * are in the answer by now, because a thousand bad things may have been in the container together.
 */
function createContentsReader(reader: Reader, isShown: (uri: string) => boolean) {
  const known = new Map<string, { period: Period; reads: number; others: Containment[] }>();
  return function* (container: string, period: Period): Coroutine<readonly Containment[]> {
    let contents = known.get(container);
    if (contents === undefined || !covers(contents.period, period)) {
      const reads = (contents?.reads ?? 0) + 1;
      // The cases on a pallet have each a period of its own, and much the same neighbours.
      const overlaps = contents !== undefined && periodsWithin([contents.period], period).length > 0;
      const isPartial = !isAllTime(period) && !overlaps && reads <= PERIODS_READ_MAX && hasTimelines(reader, container);
      contents = { period: isPartial ? period : ALL_TIME, reads, others: [] };
      const keys = keysByTime(reader, 'guest', container, [contents.period]);
      for (const other of containmentsOf(reader, 'guest', container, keys)) {
        if (other !== undefined) contents.others.push(other);
        yield;
      }
      known.set(container, contents);
    }
    contents.others = contents.others.filter(other => !isShown(other.thing));
    return contents.others;
  };
}

/**
 * Finds the containers that bad things were in, what else was in those at the same time, and the outer containers.
 * `isShown` returns true for things that are already in the answer, and `isClaimed` for the unconfirmed ones.
 */
function* companions(
  reader: Reader,
  bad: Iterable<string | undefined>,
  isShown: (uri: string) => boolean,
  isClaimed: (uri: string) => boolean,
): Generator<Found | undefined, void> {
  const othersIn = createContentsReader(reader, isShown);
  const found = (id: string, reason: Reason, reachedFrom: string, event: Hash, via?: Hash): Found => ({
    id,
    reason,
    reachedFrom,
    event,
    void: false,
    unconfirmed: isUnconfirmed(reader, event) || (via !== undefined && isUnconfirmed(reader, via)),
  });
  const containers = new Map<string, Period[]>();
  /** The same for containers that a bad thing was in only according to a flagged event. */
  const claimedContainers = new Map<string, Period[]>();
  for (const uri of bad) {
    yield;
    if (uri === undefined) continue;
    for (const other of yield* othersIn(uri, ALL_TIME)) yield found(other.thing, 'packedWith', uri, other.record);
    for (const containment of containmentsOf(reader, 'stay', uri)) {
      yield;
      if (containment === undefined) continue;
      const { container, from, until } = containment;
      const isFlagged = isClaimed(uri) || isUnconfirmed(reader, containment.record);
      const isRepeated = !addPeriod(isFlagged ? claimedContainers : containers, container, [from, until]);
      yield found(container, 'contained', uri, containment.record);
      if (isRepeated) continue;
      for (const other of yield* othersIn(container, [from, until]))
        if (other.thing !== uri && other.from <= until && from <= other.until)
          yield found(other.thing, 'packedWith', uri, other.record, containment.record);
    }
  }
  for (const containment of walkContainments(reader, containers, 'around', { keys: keysByTime }))
    yield containment && found(containment.container, 'contained', containment.thing, containment.record);
  for (const outer of walkContainments(reader, claimedContainers, 'around', { keys: keysByTime }))
    yield outer && { ...found(outer.container, 'contained', outer.thing, outer.record), unconfirmed: true };
}

/**
 * The part of all things of a recall that one member may fill with products of one class. If a class is used every day
 * without lot numbers, they alone could exhaust the limit of a walk.
 */
const PERHAPS_PART = 0.01;

/**
 * Finds what was perhaps made from bad things: the outputs of events that used the class of a bad thing without a lot
 * or serial number. If a member has more than `productsMax` of them, they are left out, so that they do not hide the
 * products of other members. The class is then marked as incomplete.
 */
function* perhapsMade(
  reader: Reader,
  bad: Iterable<string | undefined>,
  isShown: (uri: string) => boolean,
  productsMax: number,
): Generator<Found | undefined, void> {
  const thingsByClass = new Map<string, string[]>();
  for (const uri of bad) {
    yield;
    if (uri !== undefined) thingsByClass.getOrInsertComputed(classUriOf(uri), () => []).push(uri);
  }
  for (const [kind, things] of thingsByClass) {
    yield;
    if (reader.list(`supply/use/${segment(kind)}/`, null, 1).length === 0 || things.includes(kind)) continue;
    let since = Number.MAX_SAFE_INTEGER;
    for (const uri of things) since = Math.min(since, yield* introducedAt(reader, uri));
    const made = new Map<MemberId, Map<string, Found>>();
    // The outputs are the same for all things of the class that went into one transformation.
    const followed = new Map<string, number>();
    for (const [transformation, record] of transformationsOf(reader, 'use', kind)) {
      yield;
      const until = inputsUntil(reader, record);
      const member = ownerOf(reader, transformation, record);
      const products = made.get(member) ?? new Map<string, Found>();
      if (eventRecords.get(reader, record)!.eventTime < since || until <= (followed.get(transformation) ?? 0)) continue;
      followed.set(transformation, until);
      for (const [id, event] of thingsOf(reader, 'output', transformation)) {
        if (products.size > productsMax) break;
        yield;
        if (outputsSince(reader, event) >= until || isShown(id)) continue;
        const unconfirmed = isUnconfirmed(reader, record) || isUnconfirmed(reader, event);
        products.set(id, { id, reason: 'perhapsMadeFrom', reachedFrom: kind, event, void: false, unconfirmed });
        made.set(member, products);
      }
    }
    const listed = [...made.values()].filter(products => products.size <= productsMax);
    const isIncomplete = listed.length < made.size;
    const unconfirmed = made.values().every(products => products.values().every(product => product.unconfirmed));
    const link = { reachedFrom: things[0]!, event: null, void: false, unconfirmed };
    if (made.size > 0) yield { id: kind, reason: 'perhapsStandsFor', ...link, isIncomplete };
    for (const products of listed) yield* products.values();
  }
}

/**
 * Yields everything that is bad because of the bad thing. Then yields what should be checked: what was perhaps made
 * from it, and what it was packed in and with. Things that were in a bad container are an exception: what they were
 * packed with later was never near that container. Things that only a void event connects with a bad one come last.
 */
function* findings(reader: Reader, starts: readonly string[], thingsMax: number): Findings<Found> {
  const reached = new Map<string, number>();
  const voidOnes: Found[] = [];
  const claimed = new Set<string>();
  for (const step of walk(reader, starts, 'downstream', thingsMax, reached)) {
    if (step === TRUNCATED || step === undefined) {
      yield step;
      continue;
    }
    const { id, reachedFrom, relation, event, unconfirmed } = step;
    const found: Found = { id, reason: BY_RELATION[relation], reachedFrom, event, void: step.void, unconfirmed };
    if (unconfirmed && !step.void) claimed.add(id);
    if (found.void) voidOnes.push(found);
    yield found.void ? undefined : found;
  }
  const isShown = (uri: string): boolean => reachIn(reached.get(uri) ?? REACH.void) !== REACH.void;
  function* followed(least: Reach): Generator<string | undefined, void> {
    for (const [uri, each] of reached) yield reachIn(each) >= least ? uri : undefined;
  }
  function* toCheck(): Generator<Found | undefined, void> {
    yield* perhapsMade(reader, followed(REACH.inside), isShown, PERHAPS_PART * thingsMax);
    yield* companions(reader, followed(REACH.all), isShown, uri => claimed.has(uri));
  }
  for (const found of toCheck()) {
    if (found === undefined || isShown(found.id)) {
      yield;
      continue;
    }
    while (reached.size >= thingsMax) yield TRUNCATED;
    reached.set(found.id, SHOWN);
    if (found.unconfirmed || claimed.has(found.reachedFrom!)) claimed.add(found.id);
    yield { ...found, unconfirmed: claimed.has(found.id) };
  }
  for (const found of voidOnes) yield isShown(found.id) ? undefined : found;
}

export const recall = (reader: Reader, { uri }: Pick<Id, 'uri'>, thingsMax = THINGS_MAX): Walk<RecallStep> =>
  withPlaces(reader, findings(reader, [uri], thingsMax));

/** One recall of all the things that an event recalls. */
export function recallByEvent(reader: Reader, event: Hash): Walk<RecallStep> {
  function* all(): Findings<Found> {
    yield* findings(reader, yield* thingsRecalledBy(reader, event), THINGS_MAX);
  }
  return withPlaces(reader, all());
}

const withPlaces = (reader: Reader, steps: Findings<Found>): Walk<RecallStep> =>
  pagedWalk(steps, ({ isIncomplete = false, unconfirmed = false, ...rest }) => {
    const found = { ...rest, unconfirmed };
    const item = items.get(reader, found.id);
    const lot = itemLot(reader, found.id);
    if (item !== null)
      return { ...found, lot, where: whereabouts(reader, item.place), stock: [], stockIncomplete: false };
    const { stock, stockIncomplete } = stockOf(reader, found.id);
    return { ...found, lot, where: null, stock, stockIncomplete: stockIncomplete || isIncomplete };
  });
