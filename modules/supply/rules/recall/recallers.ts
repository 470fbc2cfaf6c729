/** Who states that a thing is recalled, and who has taken that back. */

import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { isVoidedByRecorder } from '../error-declarations.ts';
import { eventRecords } from '../record.ts';
import { segment } from '../state-keys.ts';
import { keysUnder, type Reader } from './reader.ts';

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
export function* endAfter(reader: Reader, id: string, member: MemberId, eventTime: Millis): Coroutine<Hash | null> {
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
