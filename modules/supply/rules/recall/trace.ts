/** Provenance: what a thing was made from, and what was made from it, by which traces and recalls find things. */

import { sha256Text } from '#crypto';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../conflicts/conflict.ts';
import { isClass } from '../epcis/epc-id.ts';
import { declaredBefore } from '../error-declarations.ts';
import { itemLot, items, lots } from '../items/item.ts';
import { transformationOfPath } from '../items/transformations.ts';
import { attestations, declarationRecords, eventRecords } from '../record.ts';
import { segment, uriOfSegment } from '../state-keys.ts';
import { type Containment, walkContainments } from './containments.ts';
import { ALWAYS } from './periods.ts';
import { firstIdOf, idsOf, keysUnder, type Page, type Reader, SKIPPED_PER_STEP } from './reader.ts';

export type Direction = 'upstream' | 'downstream';

/** A thing that a trace has reached, and how. */
export interface TraceStep {
  readonly id: string;
  /** Number of steps from the start, which has 0. */
  readonly depth: number;
  /** The thing from which it was reached; null at the start. */
  readonly reachedFrom: string | null;
  /**
   * `transformed`: through a transformation. `lot`: as an item of a lot, as the lot of an item, or as a lot or item of
   * a class. `inside`: it was in the other thing. `around`: the other thing was built into it, by an association event.
   */
  readonly relation: 'start' | 'transformed' | 'lot' | 'inside' | 'around';
  /** Its transformationID, or the hash of its only event. */
  readonly transformation: string | null;
  /** The event at the far end of the transformation, or the one that put one thing into the other. */
  readonly event: Hash | null;
  /** Whether it was reached only through void events. Such a thing is shown, but not followed. */
  readonly void: boolean;
  /** Whether every way to it has a flagged event. */
  readonly unconfirmed: boolean;
}

/** How many things a walk reaches at most. It keeps about 150 bytes for each. */
export const THINGS_MAX = 1_000_000;

/** Yielded repeatedly at the end of a walk that stopped because it had reached its limit. */
export const TRUNCATED = Symbol('truncated');

/**
 * The results of a walk. Yields undefined whenever it has read an entry without finding a result, so that callers can
 * bound and interrupt the work.
 */
export type Findings<T> = Generator<T | typeof TRUNCATED | undefined, void>;

type Edge = Omit<TraceStep, 'depth' | 'reachedFrom'> & { readonly reachedFrom: string };

/** The height from which the outputs of an event exist; Infinity if the event is void. */
export function outputsSince(reader: Reader, event: Hash): number {
  const { height, void: declaration } = eventRecords.get(reader, event)!;
  return declaration === null ? height : Number.POSITIVE_INFINITY;
}

/**
 * The height up to which outputs count as made from the inputs of an event; Infinity if the event is valid. All events
 * of a transformation have common inputs, so a member could hide delivered products from a recall by declaring an event
 * with a bad input an error. Products that were recorded by then are therefore still made from that input, unless an
 * administrator of another member has declared the error.
 */
export function inputsUntil(reader: Reader, event: Hash): number {
  const { member, void: declaration } = eventRecords.get(reader, event)!;
  if (declaration === null) return Number.POSITIVE_INFINITY;
  const declared = declarationRecords.get(reader, event, declaration)!;
  const isDecisive = declared.administrator && declared.member !== member;
  if (isDecisive || declaredBefore(reader, event, member) !== null) return 0;
  return (attestations.get(reader, event, declaration, member) ?? declared).height;
}

/**
 * The links to and from a transformation. An input and an output are connected if `outputsSince` of the output is below
 * `inputsUntil` of the input. Upstream both are negated, so that `start` of the far event is below `end` of the near
 * one in either direction.
 */
const FAMILIES = {
  upstream: {
    near: 'making',
    far: 'input',
    end: (reader: Reader, event: Hash) => -outputsSince(reader, event),
    start: (reader: Reader, event: Hash) => -inputsUntil(reader, event),
  },
  downstream: { near: 'use', far: 'output', end: inputsUntil, start: outputsSince },
} as const;

/** The transformations that used or made a thing, as {@link transformationPath} writes them, with each event. */
export function* transformationsOf(
  reader: Reader,
  family: 'use' | 'making',
  uri: string,
): Generator<readonly [transformation: string, record: Hash]> {
  for (const rest of keysUnder(reader, `supply/${family}/${segment(uri)}/`)) yield rest.split('/') as [string, Hash];
}

/** The inputs or outputs of a transformation, with the event that names each. */
export function* thingsOf(
  reader: Reader,
  family: 'input' | 'output',
  transformation: string,
): Generator<readonly [uri: string, record: Hash]> {
  for (const rest of keysUnder(reader, `supply/${family}/${transformation}/`)) {
    const [thing, record] = rest.split('/') as [string, Hash];
    yield [uriOfSegment(thing), record];
  }
}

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

/** No transformation begins with it. */
const UNCONFIRMED = '?';

/**
 * What a thing was made from, or what was made from it. `followed` contains the transformations that this walk has
 * followed, with the `end` up to which it did. A thousand things may have gone through one transformation together, and
 * the first of them has led to everything that the others lead to. `isSkipped` names transformations and things to
 * leave out.
 */
export function* transformationEdges(
  reader: Reader,
  from: string,
  direction: Direction,
  trust: Trust,
  followed: Map<string, number>,
  isSkipped?: (name: string) => boolean,
): Generator<Edge | undefined> {
  const { near, far, end, start } = FAMILIES[direction];
  const isLot = direction === 'downstream' && lots.get(reader, from) !== null;
  const holders = isLot ? yield* holdersOf(reader, from) : null;
  // Several events can name this thing in one transformation. The one that connects it with the most others counts.
  const endByTransformation = new Map<string, number>();
  let skipped = 0;
  for (const [transformation, record] of transformationsOf(reader, near, from)) {
    if (isSkipped?.(transformation)) {
      if (++skipped % SKIPPED_PER_STEP === 0) yield;
      continue;
    }
    yield;
    const isVerified = holders === null || holders.has(ownerOf(reader, transformation, record));
    if (isVerified !== (trust === 'verified')) continue;
    // A flagged event must not stand in for a confirmed one of the same transformation.
    const link = isUnconfirmed(reader, record) ? UNCONFIRMED + transformation : transformation;
    const before = endByTransformation.get(link) ?? Number.NEGATIVE_INFINITY;
    endByTransformation.set(link, Math.max(before, end(reader, record)));
  }
  for (const [link, nearEnd] of endByTransformation) {
    const before = followed.get(link);
    if (before !== undefined && before >= nearEnd) continue;
    followed.set(link, nearEnd);
    const transformation = link.startsWith(UNCONFIRMED) ? link.slice(UNCONFIRMED.length) : link;
    for (const [id, event] of thingsOf(reader, far, transformation)) {
      if (isSkipped?.(id)) {
        if (++skipped % SKIPPED_PER_STEP === 0) yield;
        continue;
      }
      yield {
        id,
        reachedFrom: from,
        relation: 'transformed',
        transformation: transformationOfPath(transformation).id,
        event,
        void: start(reader, event) >= nearEnd,
        unconfirmed: link !== transformation || isUnconfirmed(reader, event),
      };
    }
  }
}

/**
 * Downstream, a lot leads to its items. Upstream, an item leads to its lot, or to several if its maker assigned it to
 * them.
 */
export function* lotEdges(
  reader: Reader,
  from: string,
  direction: Direction,
  trust: Trust,
): Generator<Edge | undefined> {
  const edge = { reachedFrom: from, relation: 'lot', transformation: null, event: null, void: false } as const;
  /** `rest` is the other id, and the event if one assigned the lot later. */
  const isClaimed = (rest: string): boolean => rest.includes('/') && isUnconfirmed(reader, rest.split('/')[1] as Hash);
  if (direction === 'upstream') {
    const lot = items.get(reader, from)?.lot ?? null;
    if (lot !== null) yield { ...edge, id: lot, unconfirmed: false };
    for (const rest of keysUnder(reader, `supply/lots/${segment(from)}/`)) {
      const named = firstIdOf(rest);
      yield named === lot ? undefined : { ...edge, id: named, unconfirmed: isClaimed(rest) };
    }
    return;
  }
  let last: string | null = null;
  for (const rest of keysUnder(reader, `supply/lot/${segment(from)}/`)) {
    const id = firstIdOf(rest);
    const isVerified = items.get(reader, id)?.origin !== 'admitted';
    const unconfirmed = isClaimed(rest);
    yield id !== last && isVerified === (trust === 'verified') ? { ...edge, id, unconfirmed } : undefined;
    if (!unconfirmed) last = id;
  }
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

/** Whether a thing was built into the other, and not packed into it. */
export const isPart = (reader: Reader, { record }: Containment): boolean =>
  eventRecords.get(reader, record)!.type === 'AssociationEvent';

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
  for (const containment of walkContainments(reader, new Map([[uri, ALWAYS]]), relation, { counts })) {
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
  yield* transformationEdges(reader, id, direction, trust, followed);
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
): Findings<TraceStep> {
  for (const start of starts) reached.set(start, combine(0, REACH.all));
  const queue = [...starts];
  const followed = new Map<string, number>();
  const voidSteps: TraceStep[] = [];
  /** What flagged events lead to waits until all else is found. Null from then on. */
  let claimed: (readonly [Edge, Reach])[] | null = [];

  function* visit(edge: Edge, reach: Reach): Findings<TraceStep> {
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
  function* followQueue(): Findings<TraceStep> {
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

/** Its checksums tell whether another walk, perhaps of another state, has found the same things up to a cursor. */
interface WalkPage<T> extends Page<T> {
  /** Of the things before the page; null if the walk has not found that many. */
  readonly checksumBefore: number | null;
  /** Of all things found so far. */
  readonly checksumAfter: number;
}

const CHECKSUM_BYTES = 6;

/** What a caller that has read a step relies on: the thing, and whether it is affected. */
interface Identified {
  readonly id: string;
  readonly reason?: string;
  readonly void?: boolean;
}

/** The order of the steps does not matter: whoever has read the same things in another order has missed none. */
function addToChecksum(checksum: number, step: Identified): number {
  const digest = sha256Text(`${step.id} ${step.reason} ${step.void}`);
  let sum = checksum;
  for (let i = 0; i < CHECKSUM_BYTES; i++) sum += digest.charCodeAt(i) * 256 ** i;
  return sum % 256 ** CHECKSUM_BYTES;
}

/** An answer that continues from page to page instead of starting again for each. */
export interface Walk<T> {
  /**
   * Reads the page that starts at a cursor. The cursor must not be before the pages that were read already, and only
   * one page can be read at a time. Returns null if the walk reached its limit before this page. The page ends after
   * the first item for which `isFullWith` returns true, or once `isDue` returns true: a walk can read thousands of
   * links between two items. Such a page can be empty, and have the same cursor as the next one.
   */
  page(
    cursor: string | null,
    limit: number,
    isFullWith?: (item: T) => boolean,
    isDue?: () => boolean,
  ): Coroutine<WalkPage<T> | null>;
}

/** Splits a walk into pages. The cursor is a number of steps. `present` is called only for steps on a page. */
export function pagedWalk<S extends Identified, T>(steps: Findings<S>, present: (step: S) => T): Walk<T> {
  let position = 0;
  let checksum = 0;
  let next = steps.next();
  return {
    *page(cursor, limit, isFullWith = () => false, isDue = () => false) {
      const start = cursor !== null && /^\d{1,7}$/.test(cursor) ? Number(cursor) : 0;
      let end = start + limit;
      const items: T[] = [];
      let checksumBefore = position === start ? checksum : null;
      const pageUntil = (after: string | null) => ({ items, next: after, checksumBefore, checksumAfter: checksum });
      for (; next.done !== true; next = steps.next()) {
        yield;
        if (next.value === undefined) {
          if (!isDue()) continue;
          next = steps.next();
          return pageUntil(String(Math.max(position, start)));
        }
        if (next.value === TRUNCATED) return items.length === 0 ? null : pageUntil(String(position));
        if (position === end) return pageUntil(String(end));
        position += 1;
        checksum = addToChecksum(checksum, next.value);
        if (position === start) checksumBefore = checksum;
        if (position <= start) continue;
        const item = present(next.value);
        items.push(item);
        if (isFullWith(item)) end = position;
      }
      return pageUntil(null);
    },
  };
}
