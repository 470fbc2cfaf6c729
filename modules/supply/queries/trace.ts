/** Provenance: what a thing was made from, and what was made from it, by which traces and recalls find things. */

import type { TraceStep } from '../../../client/api.ts';
import type { Hash, MemberId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../rules/conflicts/conflict.ts';
import { isClass } from '../rules/epcis/epc-id.ts';
import { itemLot, items, lots } from '../rules/items/item.ts';
import { transformationOfPath } from '../rules/items/transformations.ts';
import { type Containment, isPart, walkContainments } from '../rules/recall/containments.ts';
import {
  inputsUntil,
  itemsOf,
  lotsOf,
  outputsSince,
  thingsOf,
  transformationLinks,
  transformationsOf,
  upstream,
  type Way,
} from '../rules/recall/links.ts';
import { ALWAYS } from '../rules/recall/periods.ts';
import { keysUnder, type Reader } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { idsOf } from './keys.ts';
import { type Findings, TRUNCATED } from './paged-walk.ts';
import { keysByTime } from './timelines.ts';

export type Direction = 'upstream' | 'downstream';

/** A thing that a walk has reached, and how. */
export type WalkStep = Omit<TraceStep, 'issuer' | 'alsoReachedFrom'>;

/** How many things a walk reaches at most. It keeps about 150 bytes for each. */
export const THINGS_MAX = 1_000_000;

type Edge = Omit<WalkStep, 'depth' | 'reachedFrom'> & { readonly reachedFrom: string };

/**
 * The member whose transformation it is. An event that others attested belongs to a transformation of each, but its
 * record names only one member.
 */
export const ownerOf = (reader: Reader, transformation: string, record: Hash): MemberId =>
  transformationOfPath(transformation).member ?? eventRecords.get(reader, record)!.member;

/**
 * Whether an edge is based on more than a claim that any member can make. Unverified edges are the items of a lot that
 * were admitted rather than commissioned, and products of a lot by members that never had any of it, as far as is
 * recorded. A walk follows them last, so that a flood of them cannot exhaust its limit before it has found the verified
 * ones.
 */
type Trust = 'verified' | 'unverified';

/** The members that had a counted amount of a lot, or commissioned some without stating an amount. */
function* holdersOf(reader: Reader, lot: string): Coroutine<ReadonlySet<string>> {
  const members = new Set<string>();
  for (const rest of keysUnder(reader, `supply/balance/${segment(lot)}/`)) {
    yield;
    const [, place, member] = rest.split('/');
    if (place === 'held' || place === 'consumed') members.add(member!);
  }
  for (const member of keysUnder(reader, `supply/uncounted/${segment(lot)}/`)) {
    yield;
    members.add(member);
  }
  return members;
}

/** The way to what was made from a thing. Of a lot, it has only the transformations with this trust. */
const downstream = (reader: Reader, trust: Trust): Way => ({
  *near(uri) {
    const holders = lots.get(reader, uri) === null ? null : yield* holdersOf(reader, uri);
    for (const use of transformationsOf(reader, 'use', uri)) {
      const isVerified = holders === null || holders.has(ownerOf(reader, ...use));
      yield isVerified === (trust === 'verified') ? use : undefined;
    }
  },
  far: transformation => thingsOf(reader, 'output', transformation),
  end: event => inputsUntil(reader, event),
  start: event => outputsSince(reader, event),
});

/** What a thing was made from, or what was made from it. For `followed` see {@link transformationLinks}. */
function* transformationEdges(
  reader: Reader,
  from: string,
  way: Way,
  followed: Map<string, number>,
): Generator<Edge | undefined> {
  for (const link of transformationLinks(reader, from, way, followed)) {
    yield link && {
      ...link,
      reachedFrom: from,
      relation: 'transformed',
      transformation: transformationOfPath(link.transformation).id,
    };
  }
}

/** Downstream, a lot leads to its items. Upstream, an item leads to its lots. */
function* lotEdges(reader: Reader, from: string, direction: Direction, trust: Trust): Generator<Edge | undefined> {
  for (const link of direction === 'upstream' ? lotsOf(reader, from) : itemsOf(reader, from, trust === 'unverified'))
    yield link && { ...link, reachedFrom: from, relation: 'lot', transformation: null, event: null, void: false };
}

/** Whether only flagged events name an id. */
function* isOnlyClaimed(reader: Reader, id: string): Coroutine<boolean> {
  if ((items.get(reader, id) ?? lots.get(reader, id)) !== null) return false;
  for (const name of keysUnder(reader, `supply/history/${segment(id)}/`)) {
    if (!isUnconfirmed(reader, name.split('/')[1] as Hash)) return false;
    yield;
  }
  return true;
}

/** The lots of a class, and its items that belong to no lot. Yields undefined for everything else that it reads. */
function* classEdges(reader: Reader, kind: string, trust: Trust): Generator<Edge | undefined> {
  for (const family of ['lot', 'history'])
    for (const id of idsOf(reader, family, kind)) {
      const isVerified = (items.get(reader, id) ?? lots.get(reader, id))?.origin !== 'admitted';
      if (isVerified !== (trust === 'verified') || id === kind || itemLot(reader, id) !== null) {
        yield;
        continue;
      }
      const unconfirmed = yield* isOnlyClaimed(reader, id);
      yield { id, reachedFrom: kind, relation: 'lot', transformation: null, event: null, void: false, unconfirmed };
    }
}

/**
 * What was inside a thing, or what it was inside of, through all levels.
 *
 * Upstream, everything that was inside counts. Downstream, a faulty part affects the machine that it is built into, but
 * a faulty machine does not affect its parts. A pallet that stood in the sun affects the goods on it, but bad goods do
 * not affect the pallet.
 */
function* nestedEdges(
  reader: Reader,
  uri: string,
  relation: 'inside' | 'around',
  direction: Direction,
): Generator<Edge | undefined> {
  const counts = (containment: Containment) =>
    direction === 'upstream' || isPart(reader, containment) === (relation === 'around');
  const confirmed = new Set([uri]);
  for (const containment of walkContainments(reader, new Map([[uri, ALWAYS]]), relation, {
    keys: keysByTime,
    counts,
  })) {
    if (containment === undefined) {
      yield;
      continue;
    }
    const { thing, container, record: event } = containment;
    const [from, id] = relation === 'inside' ? [container, thing] : [thing, container];
    const unconfirmed = !confirmed.has(from) || isUnconfirmed(reader, event);
    if (!unconfirmed) confirmed.add(id);
    yield { id, reachedFrom: from, relation, transformation: null, event, void: false, unconfirmed };
  }
}

/** How far a thing is followed. It is followed again if it is reached later in a way that leads further. */
export const REACH = {
  void: 0,
  /** A bad part is built into it. Nothing is made from it while it has that part, so it is not followed. */
  around: 1,
  /** What was inside it at the relevant time is already found. What was in it at other times is not affected. */
  inside: 2,
  all: 3,
} as const;
export type Reach = (typeof REACH)[keyof typeof REACH];

function reachOf({ relation, void: isVoid }: Edge, before: Reach): Reach {
  if (isVoid) return REACH.void;
  if (relation === 'lot') return before;
  return relation === 'inside' || relation === 'around' ? REACH[relation] : REACH.all;
}

function* edges(
  reader: Reader,
  id: string,
  isStart: boolean,
  reach: Reach,
  direction: Direction,
  trust: Trust,
  followed: Map<string, number>,
): Generator<Edge | undefined> {
  // A class that is reached later stands for an amount whose lot is not known, rather than for all of its lots.
  if (isStart && direction === 'downstream' && isClass(id)) yield* classEdges(reader, id, trust);
  if (trust === 'unverified' && (direction === 'upstream' || lots.get(reader, id) === null)) return;
  // Items of the lot come first, because a member that bought one gram of it can claim to have made anything from that.
  yield* lotEdges(reader, id, direction, trust);
  yield* transformationEdges(
    reader,
    id,
    direction === 'upstream' ? upstream(reader) : downstream(reader, trust),
    followed,
  );
  if (trust === 'unverified') return;
  if (direction === 'downstream') yield* nestedEdges(reader, id, 'around', direction);
  // Upstream, the contents of an input are irrelevant, because it was empty when it was used.
  if (reach === REACH.all && (direction === 'downstream' || isStart))
    yield* nestedEdges(reader, id, 'inside', direction);
}

/**
 * What a walk keeps of each thing: its depth, and how far it was followed in the end. Both are in one number, which
 * takes no memory of its own.
 */
type Reached = number;
const combine = (depth: number, reach: Reach): Reached => 4 * depth + reach;
const depthIn = (reached: Reached): number => Math.floor(reached / 4);
export const reachIn = (reached: Reached): Reach => (reached % 4) as Reach;
/** For things that callers add to those of a walk: they are neither found again nor followed. */
export const SHOWN: Reached = REACH.around;

/**
 * Yields each thing once, after the thing that led to it, and reads no further than the caller asks. Things to which
 * only flagged events lead come late, and those of void events last, because a valid event can still lead to them
 * until then. `reached` is filled with all things found.
 */
export function* walk(
  reader: Reader,
  starts: readonly string[],
  direction: Direction,
  thingsMax: number,
  reached = new Map<string, Reached>(),
): Findings<WalkStep> {
  for (const start of starts) reached.set(start, combine(0, REACH.all));
  const queue = [...starts];
  const followed = new Map<string, number>();
  const voidSteps: WalkStep[] = [];
  /** What flagged events lead to waits until all else is found. Null from then on. */
  let claimed: (readonly [Edge, Reach])[] | null = [];

  function* visit(edge: Edge, reach: Reach): Findings<WalkStep> {
    const known = reached.get(edge.id);
    const further = reachOf(edge, reach);
    if (known !== undefined && reachIn(known) >= further) return yield;
    if (edge.unconfirmed && claimed !== null) {
      // Beyond this, the rest of the walk is truncated in any case.
      if (claimed.length <= thingsMax) claimed.push([edge, reach]);
      return yield;
    }
    while (queue.length >= thingsMax) yield TRUNCATED;
    const isShown = known !== undefined && reachIn(known) !== REACH.void;
    const depth = isShown ? depthIn(known) : depthIn(reached.get(edge.reachedFrom)!) + 1;
    reached.set(edge.id, combine(depth, further));
    queue.push(edge.id);
    const step = { ...edge, depth, unconfirmed: claimed === null };
    if (edge.void) voidSteps.push(step);
    yield isShown || edge.void ? undefined : step;
  }

  let nextVerified = 0;
  let nextUnverified = 0;
  function* followQueue(): Findings<WalkStep> {
    while (nextUnverified < queue.length) {
      const trust: Trust = nextVerified < queue.length ? 'verified' : 'unverified';
      const id = queue[trust === 'verified' ? nextVerified++ : nextUnverified++]!;
      const reach = reachIn(reached.get(id)!);
      yield;
      if (reach <= REACH.around) continue;
      for (const edge of edges(reader, id, depthIn(reached.get(id)!) === 0, reach, direction, trust, followed))
        if (edge === undefined) yield;
        else yield* visit(edge, reach);
    }
  }

  const origin = { depth: 0, reachedFrom: null, transformation: null, event: null };
  for (const id of starts) yield { id, ...origin, relation: 'start', void: false, unconfirmed: false };
  yield* followQueue();
  const waiting = claimed;
  claimed = null;
  for (const [edge, reach] of waiting) yield* visit(edge, reach);
  while (waiting.length > thingsMax) yield TRUNCATED;
  yield* followQueue();
  for (const step of voidSteps) yield reachIn(reached.get(step.id)!) === REACH.void ? step : undefined;
}
