/** Which recalls of an event still stand, and how the others have ended. */
import type { Hash, MemberId, Millis, TransactionId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { recalls } from '../rules/custody/recalls.ts';
import { firstIdOf, keysUnder, type Reader } from '../rules/recall/reader.ts';
import { endAfter, recallersOf } from '../rules/recall/recallers.ts';
import { declarationRecords, eventRecords } from '../rules/record.ts';
import { SKIPPED_PER_STEP } from './keys.ts';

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
    else {
      ended += 1;
      endedAt = Math.max(endedAt ?? end.time, end.time);
    }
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
