/** Finds the recalls that concern a thing, directly or through other things. This is the reverse of `recall.ts`. */

import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import { isUnconfirmed } from '../conflicts/conflict.ts';
import { classUriOf, digitsOf, isClass } from '../epcis/epc-id.ts';
import { eachContent } from '../items/contents.ts';
import { beganInLot, lotMembers } from '../items/item.ts';
import { insideOf, placePath } from '../items/place.ts';
import { issuerOf } from '../items/registration.ts';
import { eventRecords } from '../record.ts';
import { segment, uriOfSegment } from '../state-keys.ts';
import { walkContainments } from './containments.ts';
import { ALWAYS, FOR_EVER, type Period } from './periods.ts';
import { firstIdOf, isListed, keysUnder, LOOKUPS_PER_STEP, type Reader } from './reader.ts';
import { introducedAt } from './recall.ts';
import { isRuledOut, type RecallCandidates } from './recall-candidates.ts';
import { isItemOf } from './recall-reach.ts';
import { recallersOf } from './recallers.ts';
import { thingsOfClass } from './things-of-class.ts';
import { isPart, lotEdges, REACH, type Reach, transformationEdges } from './trace.ts';
import { uncountedPrefix, uncountedUnder } from './uncounted.ts';

/** How a recalled thing is related to the queried thing. */
export const CONCERNS = [
  'itself',
  'itsLot',
  'itsClass',
  'wasIn',
  'madeFrom',
  'contains',
  // It was packed into the queried thing. The member that unpacked it may still have it.
  'contained',
  // The queried thing is a lot or a class, and one of the above applies to an item or a lot of it.
  'itemsOfIt',
  // The same for a lot that consists of items, if a recall concerns each of them.
  'allItems',
  // It is of the same class as something that the queried thing was made from. No event tells whether it is the same lot
  // or item.
  'perhaps',
] as const;
export type Concern = (typeof CONCERNS)[number];

/** These do not decide whether the thing itself is recalled: a lot is not recalled because one bottle of it was. */
export const UNDECIDED: readonly Concern[] = ['perhaps', 'itemsOfIt'];

/** A search that leaves out flagged events. */
export interface ConfirmedOnly {
  /** Whether it has met one, so that a search with them may find more. */
  hasSkipped: boolean;
}

/** Whether a search follows a link. `isFlagged` is not called for a search with all events, whose `only` is null. */
function follows(only: ConfirmedOnly | null, isFlagged: () => boolean): boolean {
  if (only === null || !isFlagged()) return true;
  only.hasSkipped = true;
  return false;
}

/** Items of a lot that are checked before uncertain recalls are reported. The others may be more than can be read. */
const ITEMS_FIRST = 2_000;

/** Events that are read of one recall. Beyond this, somebody repeats it to keep others from learning of any recall. */
const REPEATED_MAX = 1_000;

/** A thing whose recall concerns the queried thing. */
interface Cause {
  readonly id: string;
  readonly concern: Concern;
  readonly reach: Reach;
  /**
   * Time of the event that used it as an input. If it is a class, without a lot or serial number, only lots and items
   * that existed by then can have been used.
   */
  readonly usedAt: Millis;
}

const NEVER_USED = Number.MAX_SAFE_INTEGER;

/**
 * What was followed already, shared by all causes of one answer. The bottles of a lot were made, packed and shipped
 * together, so their common history is followed only once.
 */
interface Followed extends Pick<RecallCandidates, 'unconcerned' | 'isUnreached'> {
  readonly only: ConfirmedOnly | null;
  readonly reached: Map<string, Reach>;
  /** Transformations, see {@link transformationEdges}. */
  readonly through: Map<string, number>;
  /** Containers, see {@link walkContainments}. */
  readonly around: Map<string, Period[]>;
}

/**
 * Yields the things whose recall includes `first`: what it was made from, and the containers that it and its inputs
 * were in.
 */
function* causes(
  reader: Reader,
  first: Cause,
  { reached, through, around, isUnreached, only }: Followed,
): Generator<Cause | undefined, void> {
  const queue = [first];
  // A lot may have been made in thousands of runs from the same inputs. Only for a class does the time of use matter.
  const inputs = new Set<string>();
  for (const cause of queue) {
    yield cause;
    const { id, reach } = cause;
    if ((reached.get(id) ?? REACH.void) >= reach) continue;
    reached.set(id, reach);
    const isSame = cause.concern === 'itself' || cause.concern === 'itsLot';
    const add = (concern: Concern, to: Pick<Cause, 'id' | 'reach'>, usedAt = NEVER_USED): void => {
      if (usedAt !== NEVER_USED || (reached.get(to.id) ?? REACH.void) < to.reach)
        queue.push({ id: to.id, reach: to.reach, concern: isSame ? concern : cause.concern, usedAt });
    };
    for (const edge of lotEdges(reader, id, 'upstream', 'verified')) {
      if (edge !== undefined && follows(only, () => edge.unconfirmed)) add('itsLot', { id: edge.id, reach });
      yield;
    }
    for (const edge of transformationEdges(reader, id, 'upstream', 'verified', through, isUnreached)) {
      if (edge?.event && !edge.void && !inputs.has(edge.id) && follows(only, () => edge.unconfirmed)) {
        if (classUriOf(edge.id) !== edge.id) inputs.add(edge.id);
        add('madeFrom', { id: edge.id, reach: REACH.all }, eventRecords.get(reader, edge.event)!.eventTime);
      }
      yield;
    }
    // The outer containers of a container were found together with it.
    if (reach < REACH.all) continue;
    for (const containment of walkContainments(reader, new Map([[id, ALWAYS]]), 'around', {
      counts: each => !isPart(reader, each) && follows(only, () => isUnconfirmed(reader, each.record)),
      isSkipped: isUnreached,
      followed: around,
    })) {
      if (containment !== undefined) add('wasIn', { id: containment.container, reach: REACH.inside });
      yield;
    }
  }
}

/**
 * Everything that is inside a container now, at any depth, with lots of which some may be left there. Yields undefined
 * for entries of void events, and for `unconcerned` containers, which it does not open.
 */
function* contentsNow(
  reader: Reader,
  container: string,
  unconcerned: RecallCandidates['unconcerned'],
): Generator<string | undefined, void> {
  const queue = [container];
  let visited = 0;
  for (const each of queue) {
    if (++visited % LOOKUPS_PER_STEP === 0) yield;
    // Read in one step, because the next block may unpack the container.
    for (const { uri } of [...eachContent(reader, each)]) {
      const isSkipped = isRuledOut(unconcerned, uri, [FOR_EVER, FOR_EVER]);
      if (!isSkipped) queue.push(uri);
      yield isSkipped ? undefined : uri;
    }
    for (const [, lot] of uncountedUnder(reader, uncountedPrefix(placePath(insideOf(each)))))
      yield lot === null ? undefined : uriOfSegment(lot);
  }
}

/**
 * Yields the things whose recall concerns `thing`, because of the thing itself or of what is or was inside it.
 * `concern`, if given, replaces the concern of each of them.
 */
function* causesOf(
  reader: Reader,
  thing: string,
  concern: Concern | null,
  followed: Followed,
): Generator<Cause | undefined, void> {
  const from = (id: string, defaultConcern: Concern): Generator<Cause | undefined, void> =>
    causes(reader, { id, concern: concern ?? defaultConcern, reach: REACH.all, usedAt: NEVER_USED }, followed);
  const { unconcerned, only } = followed;
  if (isRuledOut(unconcerned, thing)) return;
  yield* from(thing, 'itself');
  for (const id of contentsNow(reader, thing, unconcerned))
    if (id === undefined) yield;
    else yield* from(id, 'contains');
  // Former parts are skipped: when a faulty part was replaced, the fault went with it.
  for (const containment of walkContainments(reader, new Map([[thing, ALWAYS]]), 'inside', {
    counts: each =>
      !isRuledOut(unconcerned, each.thing, [each.from, each.until]) &&
      !isPart(reader, each) &&
      follows(only, () => isUnconfirmed(reader, each.record)),
  })) {
    if (containment === undefined) yield;
    else yield* from(containment.thing, 'contained');
  }
}

/** All items of a lot. Those that any member could have added come last. */
function* itemsOf(reader: Reader, lot: string): Generator<string | undefined, void> {
  for (const trust of ['verified', 'unverified'] as const)
    for (const edge of lotEdges(reader, lot, 'downstream', trust)) yield edge?.id;
}

/** Assignments of one item to a lot that are read. Any member can flag more of them. */
const ASSIGNMENTS_READ_MAX = 16;

/** Whether an item of a lot is one only according to flagged events. */
function isClaimedItem(reader: Reader, lot: string, id: string): boolean {
  const events = [...keysUnder(reader, `${lotMembers.path(lot, id)}/`).take(ASSIGNMENTS_READ_MAX)];
  return (
    events.length > 0 && events.every(event => isUnconfirmed(reader, event as Hash)) && !beganInLot(reader, lot, id)
  );
}

/**
 * Yields the things whose recall concerns items of a lot. A bottle shows only its lot, so people look up the lot, and
 * must learn of recalls of what its bottles were made from.
 */
function* causesOfItems(
  reader: Reader,
  lot: string,
  items: Iterable<string | undefined>,
  followed: Followed,
): Generator<Cause | undefined, void> {
  for (const id of items) {
    if (id === undefined || !follows(followed.only, () => isClaimedItem(reader, lot, id))) yield;
    else yield* causesOf(reader, id, 'itemsOfIt', followed);
  }
}

export interface FoundRecall {
  /** The recalled thing. */
  readonly id: string;
  readonly concern: Concern;
  /** The members that still state that it is recalled: its maker first, then those that stated it first. */
  readonly members: readonly MemberId[];
  /** The first event, by event time, in which the first of these members recalled it. */
  readonly event: Hash;
}

/** Contracts run this too, so what it reads and yields is a rule of the ledger: change that only in a new version. */
export function* findings(
  reader: Reader,
  start: string,
  { unconcerned, isUnreached, itemsByLot }: RecallCandidates,
  only: ConfirmedOnly | null = null,
  membersOf: typeof recallersOf = recallersOf,
): Generator<FoundRecall | undefined, void> {
  const checked = new Set<string>();
  /** All valid recalls of a thing as one. */
  function* recallOf(id: string, concern: Concern): Generator<FoundRecall | undefined, void> {
    if (checked.has(id)) return;
    checked.add(id);
    const eventByMember = new Map<MemberId, Hash>();
    let repeated = 0;
    for (const rest of keysUnder(reader, `supply/recalled/${segment(id)}/`)) {
      yield;
      const event = rest.split('/')[1] as Hash;
      if (!follows(only, () => isUnconfirmed(reader, event))) continue;
      for (const member of yield* membersOf(reader, id, event))
        if (!eventByMember.has(member)) eventByMember.set(member, event);
      if (eventByMember.size > 0 && ++repeated === REPEATED_MAX) break;
    }
    // Otherwise anybody could make the recall of a maker look like a claim of its own.
    const maker = issuerOf(reader, { digits: digitsOf(id) });
    const members = [...eventByMember.keys()].sort((a, b) => Number(b === maker) - Number(a === maker));
    if (members.length > 0) yield { id, concern, members, event: eventByMember.get(members[0]!)! };
  }
  /** The recalled lots and items of a class, some of them more than once. */
  function* recalledOf(kind: string): Generator<string | undefined, void> {
    for (const rest of keysUnder(reader, `supply/recalled/${segment(kind)}`)) {
      const id = firstIdOf(segment(kind) + rest);
      yield id === kind || classUriOf(id) !== kind || checked.has(id) ? undefined : id;
    }
  }
  /** Recalls of lots and items of a class that existed when the class was used. */
  function* recallsIn(kind: string, usedAt: Millis): Generator<FoundRecall | undefined, void> {
    for (const id of recalledOf(kind)) {
      yield;
      if (id === undefined) continue;
      if (usedAt === NEVER_USED || (yield* introducedAt(reader, id)) <= usedAt) yield* recallOf(id, 'perhaps');
    }
  }
  const lastUseByClass = new Map<string, Millis>();
  function* recallsBy(all: Generator<Cause | undefined, void>): Generator<FoundRecall | undefined, void> {
    for (const cause of all) {
      yield;
      if (cause === undefined) continue;
      const { id, concern } = cause;
      const kind = classUriOf(id);
      yield* recallOf(id, concern);
      if (kind === id) lastUseByClass.set(id, Math.max(cause.usedAt, lastUseByClass.get(id) ?? 0));
      else yield* recallOf(kind, concern === 'itself' ? 'itsClass' : concern);
    }
  }
  /** Runs after the certain relations, so that none of those is reported as `perhaps`. */
  function* uncertainRecalls(): Generator<FoundRecall | undefined, void> {
    for (const [kind, usedAt] of lastUseByClass) yield* recallsIn(kind, usedAt);
    lastUseByClass.clear();
  }
  /** The lots and items of a class. People know a product by its barcode, which names neither. */
  function* recallsWithin(kind: string): Generator<FoundRecall | undefined, void> {
    for (const id of recalledOf(kind))
      if (id === undefined) yield;
      else yield* recallOf(id, 'itemsOfIt');
    for (const id of itemsByLot.get(kind) ?? thingsOfClass(reader, kind))
      yield* recallsBy(causesOf(reader, id, 'itemsOfIt', followed));
  }
  /** Items of a lot that were recalled themselves. */
  function* recallsOfItems(lot: string): Generator<FoundRecall | undefined, void> {
    for (const id of recalledOf(classUriOf(lot))) {
      yield;
      if (id !== undefined && isItemOf(reader, lot, id) && follows(only, () => isClaimedItem(reader, lot, id)))
        yield* recallOf(id, 'itemsOfIt');
    }
  }
  const followed: Followed = {
    reached: new Map(),
    through: new Map(),
    around: new Map(),
    unconcerned,
    isUnreached,
    only,
  };
  yield* recallsBy(causesOf(reader, start, null, followed));
  if (isClass(start)) yield* recallsWithin(start);
  else if (isListed(reader, 'lot', start)) {
    yield* recallsOfItems(start);
    const items = itemsByLot.get(start);
    yield* recallsBy(causesOfItems(reader, start, items?.slice(0, ITEMS_FIRST) ?? [], followed));
    yield* uncertainRecalls();
    yield* recallsBy(causesOfItems(reader, start, items?.slice(ITEMS_FIRST) ?? itemsOf(reader, start), followed));
  }
  yield* uncertainRecalls();
}
