/**
 * Finds the recalls that concern a thing, directly or through other things. Everything that it reads and yields is
 * charged, and so is a rule of the ledger: ../../spec/recall.md.
 */
import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../conflicts/conflict.ts';
import { classUriOf, digitsOf, isClass } from '../epcis/epc-id.ts';
import { beganInLot, lotMembers, lots } from '../items/item.ts';
import { issuerOf } from '../items/registration.ts';
import { segment } from '../state-keys.ts';
import { CauseFinder, type Causes, type Concern, type ConfirmedOnly, follows, NEVER_USED } from './causes.ts';
import { allItemsOf, isItemOf } from './links.ts';
import type { Lookups } from './lookups.ts';
import { firstIdOf, isListed, keysUnder, type Reader } from './reader.ts';

/** These concerns do not decide whether the thing itself is recalled: a lot is not because one bottle of it was. */
export const isUndecided = (concern: string): boolean => concern === 'perhaps' || concern === 'itemsOfIt';

/** All recalls of one thing that count. */
export interface FoundRecall {
  /** The recalled thing. */
  readonly id: string;
  readonly concern: Concern;
  /** The members that recall it, each with its first event, in the order of their event times. */
  readonly eventByMember: ReadonlyMap<MemberId, Hash>;
  /** The owner of its prefix. */
  readonly maker: MemberId | null;
}

/** Undefined for each step that finds nothing. */
type Recalls = Generator<FoundRecall | undefined, void>;

/** Assignments of one item to a lot that are read. Any member can flag more of them. */
const ASSIGNMENTS_READ_MAX = 16;

/** Whether an item of a lot is one only according to flagged events. */
function isClaimedItem(reader: Reader, lot: string, id: string): boolean {
  const events = [...keysUnder(reader, `${lotMembers.path(lot, id)}/`).take(ASSIGNMENTS_READ_MAX)];
  return (
    events.length > 0 && events.every(event => isUnconfirmed(reader, event as Hash)) && !beganInLot(reader, lot, id)
  );
}

/** Yields the recalls that concern a thing, nearest first. */
export function* findRecalls(lookups: Lookups, start: string, only: ConfirmedOnly | null): Recalls {
  const { reader } = lookups;
  const finder = new CauseFinder(lookups, only);
  const checked = new Set<string>();
  const lastUseByClass = new Map<string, Millis>();

  function* recallOf(id: string, concern: Concern): Recalls {
    if (checked.has(id)) return;
    checked.add(id);
    const eventByMember = new Map<MemberId, Hash>();
    let repeated = 0;
    for (const rest of keysUnder(reader, `supply/recalled/${segment(id)}/`)) {
      yield;
      const event = rest.split('/')[1] as Hash;
      if (!follows(only, () => isUnconfirmed(reader, event))) continue;
      for (const member of yield* lookups.recallersOf(id, event))
        if (!eventByMember.has(member)) eventByMember.set(member, event);
      if (eventByMember.size > 0 && ++repeated === lookups.repeatedMax) break;
    }
    // It is read, and charged, even if there is no recall.
    const maker = issuerOf(reader, { digits: digitsOf(id) });
    if (eventByMember.size > 0) yield { id, concern, eventByMember, maker };
  }

  function* recallsOf(causes: Causes): Recalls {
    for (const cause of causes) {
      yield;
      if (cause === undefined) continue;
      const { id, concern } = cause;
      const kind = classUriOf(id);
      yield* recallOf(id, concern);
      if (kind === id) lastUseByClass.set(id, Math.max(cause.usedAt, lastUseByClass.get(id) ?? 0));
      else yield* recallOf(kind, concern === 'itself' ? 'itsClass' : concern);
    }
  }

  /** The recalled lots and items of a class, some of them more than once. */
  function* recalledOf(kind: string): Generator<string | undefined, void> {
    for (const rest of keysUnder(reader, `supply/recalled/${segment(kind)}`)) {
      const id = firstIdOf(segment(kind) + rest);
      yield id === kind || classUriOf(id) !== kind || checked.has(id) ? undefined : id;
    }
  }

  /**
   * Recalls of the lots and items that existed when their class was used. Runs after the certain relations, so that
   * none of those is reported as `perhaps`.
   */
  function* uncertainRecalls(): Recalls {
    for (const [kind, usedAt] of lastUseByClass)
      for (const id of recalledOf(kind)) {
        yield;
        if (id === undefined) continue;
        if (usedAt === NEVER_USED || (yield* lookups.introducedAt(id)) <= usedAt) yield* recallOf(id, 'perhaps');
      }
    lastUseByClass.clear();
  }

  /** People know a product by its barcode, which names neither a lot nor an item. */
  function* recallsInClass(kind: string): Recalls {
    for (const id of recalledOf(kind))
      if (id === undefined) yield;
      else yield* recallOf(id, 'itemsOfIt');
    for (const id of lookups.thingsOfClass(kind)) yield* recallsOf(finder.causesOf(id, 'itemsOfIt'));
  }

  /** A bottle shows only its lot, so people look up the lot, and must learn of recalls of what its bottles were made from. */
  function* recallsInLot(lot: string): Recalls {
    const counts = (id: string): boolean => follows(only, () => isClaimedItem(reader, lot, id));
    function* recallsThrough(items: Iterable<string | undefined>): Recalls {
      for (const id of items)
        if (id === undefined || !counts(id)) yield;
        else yield* recallsOf(finder.causesOf(id, 'itemsOfIt'));
    }
    for (const id of recalledOf(classUriOf(lot))) {
      yield;
      if (id !== undefined && isItemOf(reader, lot, id) && counts(id)) yield* recallOf(id, 'itemsOfIt');
    }
    const [first, rest] = lookups.itemsOfLot(lot);
    yield* recallsThrough(first);
    yield* uncertainRecalls();
    yield* recallsThrough(rest);
  }

  yield* recallsOf(finder.causesOf(start, null));
  if (isClass(start)) yield* recallsInClass(start);
  else if (isListed(reader, 'lot', start)) yield* recallsInLot(start);
  yield* uncertainRecalls();
}

/** Events that made one item. Of an item with more, nothing is concluded about others. */
const MAKINGS_MAX = 4;

/** Whether confirmed events lead to each item of a lot from a recall that `counts`. */
export function* isEveryItemRecalled(
  lookups: Lookups,
  lot: string,
  counts: (found: FoundRecall) => boolean,
): Coroutine<boolean> {
  const { reader } = lookups;
  // Only its maker knows all items of a lot.
  if (lots.get(reader, lot)?.origin !== 'commissioned' || !isListed(reader, 'lot', lot)) return false;
  // Items that the same events have made share their ingredients.
  const badMakings = new Set<string>();
  function* isRecalled(id: string): Coroutine<boolean> {
    const makings = [...keysUnder(reader, `supply/making/${segment(id)}/`).take(MAKINGS_MAX)];
    if (badMakings.has(makings.join())) return true;
    for (const found of findRecalls(lookups, id, { hasSkipped: false })) {
      yield;
      if (found === undefined || isUndecided(found.concern) || !counts(found)) continue;
      if (found.concern === 'madeFrom' && makings.length > 0 && makings.length < MAKINGS_MAX)
        badMakings.add(makings.join());
      return true;
    }
    return false;
  }
  for (const item of allItemsOf(reader, lot)) {
    if (item === undefined) continue;
    yield;
    if (!item.unconfirmed && !(yield* isRecalled(item.id))) return false;
  }
  return true;
}
