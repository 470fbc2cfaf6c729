/**
 * Builds `EPCISQueryDocument`s. Each event is as it was captured, with the hash as its `eventID`, which nobody can give
 * to another event, and with extension fields about its status on the ledger.
 */

import { formatTimestamp } from '../../../../client/text/timestamp.ts';
import { type Json, writeJson } from '../../../../ledger/types/json.ts';
import { EPCIS_CONTEXT, EVENT_IGNORE_FIELDS, QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import { conflicts } from '../../rules/conflicts/conflict.ts';
import { hashUri } from '../../rules/epcis/event-hash.ts';
import { fieldIri } from '../../rules/epcis/json-ld-context.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import { declarationRecords, eventRecords } from '../../rules/record.ts';
import type { FoundEvent } from '../event-search.ts';

/** The prefix of the extension fields that the ledger adds to an event, which only the ledger may use. */
const PREFIX = 'quorate';
export const EXTENSIONS = `${PREFIX}=${QUORATE_NAMESPACE}`;
const RECORDED_BY = `${PREFIX}:recordedBy`;
const VOID = `${PREFIX}:void`;
const CLIENT_ID = `${PREFIX}:clientEventID`;
const CONFLICT = `${PREFIX}:conflict`;
const ADDED_FIELDS = [RECORDED_BY, VOID, CLIENT_ID, CONFLICT, EVENT_IGNORE_FIELDS];

/**
 * Whether an error declaration has voided its event, or waits for it. One that was recorded before the event of another
 * member has no effect. Of a declaration that an administrator has repeated, only the latter counts. True for anything
 * that is not a declaration.
 */
function isInEffect(reader: Reader, { hash, declaration, transaction }: FoundEvent): boolean {
  if (declaration === null) return true;
  const record = eventRecords.get(reader, hash);
  if (record !== null && record.void !== declaration) return false;
  return declarationRecords.get(reader, hash, declaration)?.transaction === transaction;
}

function eventJson(reader: Reader, { json, context, ignoreFields, hash, declaration, recordTime }: FoundEvent): Json {
  const isExtension = (name: string) =>
    name.startsWith(`${PREFIX}:`) || fieldIri(name, context).startsWith(QUORATE_NAMESPACE);
  const ignored = ignoreFields.filter(name => !isExtension(name));
  const fields = [...json].filter(([name]) => name !== 'eventID' && !isExtension(name));
  const record = eventRecords.get(reader, hash);
  const recorded = declaration === null ? record : declarationRecords.get(reader, hash, declaration);
  const clientId = json.get('eventID') ?? null;
  const eventID = hashUri(hash);
  const [claim] = (declaration === null && conflicts.get(reader, hash)) || [];
  return new Map<string, Json>([
    ['eventID', eventID],
    ...fields,
    ['recordTime', formatTimestamp(recordTime)],
    ...(recorded === null ? [] : [[RECORDED_BY, recorded.member] as const]),
    ...(record === null || declaration !== null ? [] : [[VOID, record.void !== null] as const]),
    ...(claim === undefined ? [] : [[CONFLICT, claim.code] as const]),
    ...(clientId === null || clientId === eventID ? [] : [[CLIENT_ID, clientId] as const]),
    ...(ignored.length === 0 ? [] : [[EVENT_IGNORE_FIELDS, ignored] as const]),
  ]);
}

/** Returns an event as a document has it; null for an error declaration without effect. */
export const writeEvent = (reader: Reader, event: FoundEvent): string | null =>
  isInEffect(reader, event) ? writeJson(eventJson(reader, event)) : null;

/** `events` are texts from {@link writeEvent}. */
export const documentOf = (events: readonly string[], creationDate: string): string =>
  JSON.stringify({
    '@context': [EPCIS_CONTEXT, { [PREFIX]: QUORATE_NAMESPACE }],
    type: 'EPCISQueryDocument',
    schemaVersion: '2.0',
    creationDate,
    // So that hashing an event of the document still results in its `eventID`.
    [`${PREFIX}:ignoreFields`]: ADDED_FIELDS,
    epcisBody: { queryResults: { queryName: 'SimpleEventQuery', resultsBody: { eventList: [] } } },
  }).replace('"eventList":[]', () => `"eventList":[${events.join(',')}]`);
