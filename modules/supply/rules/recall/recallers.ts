/** Who states that a thing is recalled, and who has taken that back. */

import type { Hash, MemberId, Millis, TransactionId } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { recalls } from '../custody/recalls.ts';
import { isVoidedByRecorder } from '../error-declarations.ts';
import { declarationRecords, eventRecords } from '../record.ts';
import { segment } from '../state-keys.ts';
import { firstIdOf, keysUnder, type Reader, SKIPPED_PER_STEP } from './reader.ts';

/**
 * The members that state that an event happened: they recorded it, and did not declare it an error. An administrator's
 * declaration applies to all of them.
 */
function* recordersOf(reader: Reader, event: Hash): Coroutine<readonly MemberId[]> {
  const record = eventRecords.get(reader, event)!;
  if (record.void !== null && !isVoidedByRecorder(reader, event)) return [];
  const recorders = record.void === null ? [record.member] : [];
  for (const member of keysUnder(reader, `supply/attestation/${event}/event/`)) {
    recorders.push(member as MemberId);
    yield;
  }
  return recorders;
}

/** The latest event in which a member has ended the recall of a thing after a time; null if there is none. */
function* endAfter(reader: Reader, id: string, member: MemberId, eventTime: Millis): Coroutine<Hash | null> {
  for (const rest of keysUnder(reader, `supply/recallEnded/${segment(id)}/${member}/`, null, 'listBack')) {
    yield;
    const [time, end] = rest.split('/') as [string, Hash];
    if (Number(time) <= eventTime) return null;
    if ((yield* recordersOf(reader, end)).includes(member)) return end;
  }
  return null;
}

/** The members that recorded this event and still state that the thing is recalled. */
export function* recallersOf(reader: Reader, id: string, event: Hash): Coroutine<readonly MemberId[]> {
  const { eventTime } = eventRecords.get(reader, event)!;
  const recallers: MemberId[] = [];
  for (const member of yield* recordersOf(reader, event))
    if ((yield* endAfter(reader, id, member, eventTime)) === null) recallers.push(member);
  return recallers;
}

/** The member that recorded this event, if nobody states that recall any more. */
export function* formerRecallersOf(reader: Reader, id: string, event: Hash): Coroutine<readonly MemberId[]> {
  return (yield* recallersOf(reader, id, event)).length > 0 ? [] : [eventRecords.get(reader, event)!.member];
}

export interface RecallEnd {
  /** `declaredError`: the recall was a mistake. */
  readonly how: 'ended' | 'declaredError';
  readonly member: MemberId;
  /** The event time of the end, or when the declaration was recorded. */
  readonly time: Millis;
  readonly transaction: TransactionId;
}

/** How the recall in an event has ended; null if its recorder still states it. */
export function* endOf(reader: Reader, id: string, event: Hash): Coroutine<RecallEnd | null> {
  const { member, eventTime, void: declaration } = eventRecords.get(reader, event)!;
  if (declaration !== null) {
    const { member, recordTime, transaction } = declarationRecords.get(reader, event, declaration)!;
    return { how: 'declaredError', member, time: recordTime, transaction };
  }
  const end = yield* endAfter(reader, id, member, eventTime);
  if (end === null) return null;
  const { eventTime: time, transaction } = eventRecords.get(reader, end)!;
  return { how: 'ended', member, time, transaction };
}

export interface RecallCount {
  readonly inForce: number;
  readonly ended: number;
  /** The time of the last end; null if there is none. */
  readonly endedAt: Millis | null;
}

/** For how many of these things the recall in an event stands. Null if it has recalled none of them. */
export function* countRecalled(reader: Reader, event: Hash, things: readonly string[]): Coroutine<RecallCount | null> {
  const { eventTime } = eventRecords.get(reader, event)!;
  let inForce = 0;
  let ended = 0;
  let endedAt: Millis | null = null;
  for (const id of new Set(things)) {
    if (recalls.get(reader, id, eventTime, event) === null) continue;
    const end = (yield* recallersOf(reader, id, event)).length > 0 ? null : yield* endOf(reader, id, event);
    if (end === null) inForce += 1;
    else [ended, endedAt] = [ended + 1, Math.max(endedAt ?? end.time, end.time)];
  }
  return inForce + ended === 0 ? null : { inForce, ended, endedAt };
}

/** The things that an event has recalled, and that it still recalls. The state lists recalls only by thing. */
export function* thingsRecalledBy(reader: Reader, event: Hash): Coroutine<readonly string[]> {
  const things: string[] = [];
  let read = 0;
  for (const rest of keysUnder(reader, 'supply/recalled/')) {
    if (++read % SKIPPED_PER_STEP === 0) yield;
    if (!rest.endsWith(event)) continue;
    const id = firstIdOf(rest);
    if ((yield* recallersOf(reader, id, event)).length > 0) things.push(id);
  }
  return things;
}
