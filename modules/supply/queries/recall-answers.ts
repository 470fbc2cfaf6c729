/** What nodes answer about the recalls of a thing: the findings of `rules/recall/search.ts`, marked and within limits. */

import type { Hash, MemberId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { Lookups } from '../rules/recall/lookups.ts';
import { isListed, keysUnder, type Reader } from '../rules/recall/reader.ts';
import { type FoundRecall, findRecalls, isEveryItemRecalled, isUndecided } from '../rules/recall/search.ts';
import { segment } from '../rules/state-keys.ts';
import { type EventAnswer, eventOf } from './events.ts';
import { type Findings, pagedWalk, TRUNCATED, type Walk } from './paged-walk.ts';
import { findRecallCandidates, isRuledOut, lookupsWith, type RecallCandidates } from './recall-candidates.ts';
import { endOf, formerRecallersOf, type RecallEnd } from './recall-ends.ts';

/** The concerns of the search, and `allItems`: like `itemsOfIt`, for a lot of which a recall concerns each item. */
export const CONCERNS = [
  'itself',
  'itsLot',
  'itsClass',
  'wasIn',
  'madeFrom',
  'contains',
  'contained',
  'itemsOfIt',
  'allItems',
  'perhaps',
] as const;
type Concern = (typeof CONCERNS)[number];

interface Found {
  /** The recalled thing. */
  readonly id: string;
  readonly concern: Concern;
  /** The members that still state that it is recalled: its maker first, then those that stated it first. */
  readonly members: readonly MemberId[];
  /** The first event, by event time, in which the first of these members recalled it. */
  readonly event: Hash;
  /** Whether the recall, or every way from it to the thing, has a flagged event. */
  readonly unconfirmed: boolean;
}

export interface RecallAnswer extends Omit<Found, 'event'> {
  readonly event: EventAnswer;
}

export interface EndedRecall extends Pick<RecallAnswer, 'id' | 'concern' | 'event'> {
  readonly end: RecallEnd;
}

/** How the nearest recall concerns a thing. `unconfirmed`: only through a flagged event. */
export type NearestRecall = Concern | 'unconfirmed' | 'none' | 'unknown';

/**
 * Entries that are read for one answer, at about 50 µs each. A pallet takes eight for each thing on it, and more for
 * what those things are made of.
 */
const ENTRIES_MAX = 50_000;

function marked({ id, concern, eventByMember, maker }: FoundRecall, unconfirmed: boolean): Found {
  // Otherwise anybody could make the recall of a maker look like a claim of its own.
  const members = [...eventByMember.keys()].sort((a, b) => Number(b === maker) - Number(a === maker));
  return { id, concern, members, event: eventByMember.get(members[0]!)!, unconfirmed };
}

/** Yields the recalls to which confirmed events lead, and then those that rest on a flagged one. */
function* markedFindings(lookups: Lookups, start: string): Generator<Found | undefined, void> {
  const only = lookups.reader.list('supply/conflict/', null, 1).length === 0 ? null : { hasSkipped: false };
  const confirmed = new Map<string, Concern>();
  for (const found of findRecalls(lookups, start, only)) {
    if (found !== undefined) confirmed.set(found.id, found.concern);
    yield found && marked(found, false);
  }
  if (!only?.hasSkipped) return;
  for (const found of findRecalls(lookups, start, null)) {
    const before = found && confirmed.get(found.id);
    const isNew = before === undefined || (isUndecided(before) && !isUndecided(found!.concern));
    yield found && isNew ? marked(found, true) : undefined;
  }
}

function* bounded<T>(found: Generator<T | undefined, void>): Findings<T> {
  let entriesRead = 0;
  for (const each of found) {
    while (entriesRead === ENTRIES_MAX) yield TRUNCATED;
    entriesRead += 1;
    yield each;
  }
}

function* isWholeLotRecalled(lookups: Lookups, lot: string): Coroutine<boolean> {
  const hasAmounts = ['balance', 'moved'].some(family => isListed(lookups.reader, family, lot));
  return !hasAmounts && (yield* isEveryItemRecalled(lookups, lot, () => true));
}

/** Runs a check for up to `stepsMax` steps. It counts as false if it needs more. */
function* within(check: Coroutine<boolean>, stepsMax: number): Coroutine<[isTrue: boolean, steps: number]> {
  for (let steps = 0; steps < stepsMax; steps++) {
    const { done, value } = check.next();
    if (done) return [value, steps];
    yield;
  }
  return [false, Math.max(0, stepsMax)];
}

const isOfItems = ({ concern, unconfirmed }: Found): boolean => concern === 'itemsOfIt' && !unconfirmed;

/**
 * How the nearest recall concerns each of several things: `none` if there is no recall, `unknown` if the search had to
 * stop. The things share the read limit of one answer. What one of them does not use is left to the others.
 */
export function* nearestRecalls(reader: Reader, uris: readonly string[]): Coroutine<readonly NearestRecall[]> {
  yield;
  if (!hasRecalls(reader)) return uris.map(() => 'none');
  let remaining = ENTRIES_MAX;
  const candidates = yield* findRecallCandidates(reader, uris);
  const lookups = lookupsWith(reader, candidates);
  function* nearest(uri: string, others: number): Coroutine<NearestRecall> {
    const reserved = (remaining / (others + 1)) * others;
    for (const found of markedFindings(lookups, uri)) {
      if (found !== undefined) return found.unconfirmed ? 'unconfirmed' : found.concern;
      if (remaining <= reserved) return 'unknown';
      remaining -= 1;
      yield;
    }
    return 'none';
  }
  const open = [...new Set(uris)].filter(uri => !isRuledOut(candidates.unconcerned, uri));
  const concerns = new Map<string, NearestRecall>();
  function* check(things: readonly string[]): Coroutine<void> {
    for (const [i, uri] of things.entries()) concerns.set(uri, yield* nearest(uri, things.length - 1 - i));
  }
  yield* check(open);
  // The first things were checked before it was known what recalls lead to, and how little the others would need.
  yield* check(open.filter(uri => concerns.get(uri) === 'unknown'));
  for (const lot of open.filter(uri => concerns.get(uri) === 'itemsOfIt')) {
    const [isWhole, steps] = yield* within(isWholeLotRecalled(lookups, lot), remaining);
    remaining -= steps;
    if (isWhole) concerns.set(lot, 'allItems');
  }
  return uris.map(uri => concerns.get(uri) ?? 'none');
}

const hasRecalls = (reader: Reader): boolean => reader.list('supply/recalled/', null, 1).length > 0;

/** All recalls that concern a thing, nearest first. */
export function recallsOf(
  reader: Reader,
  { uri }: Pick<Id, 'uri'>,
  search = findRecallCandidates(reader, [uri]),
): Walk<RecallAnswer> {
  function* all(): Findings<Found> {
    if (!hasRecalls(reader)) return;
    const lookups = lookupsWith(reader, yield* search);
    let isWhole: boolean | undefined;
    for (const found of bounded(markedFindings(lookups, uri))) {
      if (found === undefined || found === TRUNCATED || !isOfItems(found)) {
        yield found;
        continue;
      }
      isWhole ??= (yield* within(isWholeLotRecalled(lookups, uri), ENTRIES_MAX))[0];
      yield isWhole ? { ...found, concern: 'allItems' } : found;
    }
  }
  return pagedWalk(all(), found => ({ ...found, event: eventOf(reader, found.event)! }));
}

/** The last recall of a thing that has ended; null if none has. */
function* lastEnded(reader: Reader, id: string): Coroutine<{ readonly event: Hash; readonly end: RecallEnd } | null> {
  for (const rest of keysUnder(reader, `supply/recalled/${segment(id)}/`, null, 'listBack')) {
    yield;
    const event = rest.split('/')[1] as Hash;
    const end = yield* endOf(reader, id, event);
    if (end !== null) return { event, end };
  }
  return null;
}

/** The recalls that would concern a thing if they had not ended, nearest first. */
export function endedRecallsOf(reader: Reader, { uri }: Pick<Id, 'uri'>): Walk<EndedRecall> {
  type Ended = Omit<EndedRecall, 'event'> & { readonly event: Hash };
  function* ended(candidates: RecallCandidates): Generator<Ended | undefined, void> {
    const lookups: Lookups = {
      ...lookupsWith(reader, candidates),
      recallersOf: (id, event) => formerRecallersOf(reader, id, event),
    };
    for (const found of findRecalls(lookups, uri, { hasSkipped: false })) {
      const last = found && (yield* lastEnded(reader, found.id));
      yield found && last ? { id: found.id, concern: found.concern, ...last } : undefined;
    }
  }
  function* all(): Findings<Ended> {
    if (hasRecalls(reader)) yield* bounded(ended(yield* findRecallCandidates(reader, [uri])));
  }
  return pagedWalk(all(), found => ({ ...found, event: eventOf(reader, found.event)! }));
}
