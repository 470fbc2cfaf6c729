/**
 * One member's `eventID` names one event. The ledger identifies events by their content, so without this rule an event
 * that is edited and sent again would count twice.
 */

import { sha256Hex } from '#crypto';
import { entry } from '../../../ledger/module/entry.ts';
import type { Context, Refusal } from '../../../ledger/module/operation.ts';
import { EVENT_IDS_UNIQUE } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { type Hash, hash, type MemberId } from '../../../ledger/types/ids.ts';
import { conflicts } from './conflicts/conflict.ts';
import { type EpcisEvent, ownEventId } from './epcis/event.ts';
import { parseEventHash } from './epcis/event-hash.ts';
import { eventRecords, histories, vouchesFor } from './record.ts';
import { refusal } from './refusals.ts';

export const eventsById = entry(
  hash,
  (member: MemberId, eventId: string) => `supply/eventId/${member}/${sha256Hex(utf8(eventId))}`,
);

/** Whether a member has recorded, attested or flagged an event, and has not taken it back. */
export function standsBy(state: StateReader, member: MemberId, event: Hash): boolean {
  const claims = conflicts.get(state, event);
  return claims === null ? vouchesFor(state, member, event) : claims.some(claim => claim.member === member);
}

/** Whether `event` says the same as the recorded one about further items, as the parts of a divided event do. */
function isFurtherPart(state: StateReader, event: EpcisEvent, first: Hash): boolean {
  const { type, action, bizStep, disposition, eventTime } = eventRecords.get(state, first)!;
  return (
    type === 'ObjectEvent' &&
    event.type === type &&
    event.time === eventTime &&
    event.action === action &&
    event.bizStep === bizStep &&
    event.disposition === disposition &&
    event.quantities.length === 0 &&
    event.epcs.length > 0 &&
    event.epcs.every(({ uri }) => histories.get(state, uri, eventTime, first) === null)
  );
}

/** Calls `record`, unless the sender's member has another event under the same `eventID`. */
export function recordUnderEventId(context: Context, event: EpcisEvent, record: () => Refusal | null): Refusal | null {
  const { state, sender, rulesVersion } = context;
  const { member } = sender;
  const eventId = rulesVersion < EVENT_IDS_UNIQUE ? null : ownEventId(event);
  if (eventId === null || standsBy(state, member, event.hash)) return record();
  const first = [eventsById.get(state, member, eventId), parseEventHash(eventId)].find(
    other => other !== null && standsBy(state, member, other),
  );
  if (first) return isFurtherPart(state, event, first) ? record() : refusal('EVENT_ID_TAKEN', first);
  const refused = record();
  if (refused === null) eventsById.set(state, event.hash, member, eventId);
  return refused;
}
