/** What nodes answer about the recalls of a thing: the findings of `recall-lookup.ts`, marked and within limits. */

import type { Hash } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { isListed, keysUnder, type Reader } from '../rules/recall/reader.ts';
import { findRecallCandidates, isRuledOut, type RecallCandidates } from '../rules/recall/recall-candidates.ts';
import { type Concern, type FoundRecall, findings, UNDECIDED } from '../rules/recall/recall-lookup.ts';
import { isEveryItemRecalled } from '../rules/recall/recalled-lot.ts';
import { endOf, formerRecallersOf, type RecallEnd } from '../rules/recall/recallers.ts';
import { type Findings, pagedWalk, TRUNCATED, type Walk } from '../rules/recall/trace.ts';
import { segment } from '../rules/state-keys.ts';
import { type EventAnswer, eventOf } from './events.ts';

interface Found extends FoundRecall {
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

/** Yields the recalls to which confirmed events lead, and then those that rest on a flagged one. */
function* markedFindings(
  reader: Reader,
  start: string,
  candidates: RecallCandidates,
): Generator<Found | undefined, void> {
  const only = reader.list('supply/conflict/', null, 1).length === 0 ? null : { hasSkipped: false };
  const confirmed = new Map<string, Concern>();
  for (const found of findings(reader, start, candidates, only)) {
    if (found !== undefined) confirmed.set(found.id, found.concern);
    yield found && { ...found, unconfirmed: false };
  }
  if (!only?.hasSkipped) return;
  for (const found of findings(reader, start, candidates)) {
    const before = found && confirmed.get(found.id);
    const isNew = before === undefined || (UNDECIDED.includes(before) && !UNDECIDED.includes(found!.concern));
    yield found && isNew ? { ...found, unconfirmed: true } : undefined;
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

function* isWholeLotRecalled(reader: Reader, lot: string, candidates: RecallCandidates): Coroutine<boolean> {
  const hasAmounts = ['balance', 'moved'].some(family => isListed(reader, family, lot));
  return !hasAmounts && (yield* isEveryItemRecalled(reader, lot, candidates));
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
  function* nearest(uri: string, others: number): Coroutine<NearestRecall> {
    const reserved = (remaining / (others + 1)) * others;
    for (const found of markedFindings(reader, uri, candidates)) {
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
    const [isWhole, steps] = yield* within(isWholeLotRecalled(reader, lot, candidates), remaining);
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
    const candidates = yield* search;
    let isWhole: boolean | undefined;
    for (const found of bounded(markedFindings(reader, uri, candidates))) {
      if (found === undefined || found === TRUNCATED || !isOfItems(found)) {
        yield found;
        continue;
      }
      isWhole ??= (yield* within(isWholeLotRecalled(reader, uri, candidates), ENTRIES_MAX))[0];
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
    for (const found of findings(reader, uri, candidates, { hasSkipped: false }, formerRecallersOf)) {
      const last = found && (yield* lastEnded(reader, found.id));
      yield found && last ? { id: found.id, concern: found.concern, ...last } : undefined;
    }
  }
  function* all(): Findings<Ended> {
    if (hasRecalls(reader)) yield* bounded(ended(yield* findRecallCandidates(reader, [uri])));
  }
  return pagedWalk(all(), found => ({ ...found, event: eventOf(reader, found.event)! }));
}
