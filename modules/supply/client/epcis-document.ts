/**
 * Splits EPCIS documents into bare events, each with the `@context` that it needs. Clients do this before they sign
 * anything.
 */

import { type Bytes, fromUtf8, utf8 } from '../../../ledger/types/bytes.ts';
import { err, ok, type Result } from '../../../ledger/types/errors.ts';
import {
  isJsonArray,
  isJsonObject,
  type Json,
  type JsonObject,
  jsonErrorText,
  parseJson,
  writeJson,
} from '../../../ledger/types/json.ts';
import { elementsIn } from '../queries/master-data/vocabularies.ts';
import { isEventType } from '../rules/epcis/fields.ts';
import { readContext, type Terms } from '../rules/epcis/json-ld-context.ts';
import { tryParse } from '../rules/epcis/parse-error.ts';
import type { VocabularyElement } from '../rules/master-data/describe.ts';

export const EPCIS_CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld';

/** Maximum size of a file, because a document is read as a whole. */
export const DOCUMENT_BYTES_MAX = 64 * 1024 * 1024;
/** What all events together may inherit from their document. Each gets a copy, so a megabyte could become gigabytes. */
const INHERITED_BYTES_MAX = 128 * 1024 * 1024;

/** One event, ready to be captured. */
export interface SplitEvent {
  readonly json: Bytes;
  readonly ignoreFields: readonly string[];
}

export interface SplitDocument {
  readonly events: readonly SplitEvent[];
  /** Absent if the document has none. */
  readonly masterData?: readonly VocabularyElement[];
  /** What was left out and why, as text for the user. */
  readonly notices: readonly string[];
}

export interface DocumentError {
  readonly code: 'XML_NOT_SUPPORTED' | 'BAD_JSON' | 'NOT_EPCIS';
  readonly concerns: string;
}

/** Splits an EPCIS document of events, query results or master data, a bare event or a list of bare events. */
export function splitDocument(bytes: Bytes): Result<SplitDocument, DocumentError> {
  const start = (fromUtf8(bytes.subarray(0, 64)) ?? '').replace(/^[\ufeff\s]+/, '');
  if (start.startsWith('<')) return err({ code: 'XML_NOT_SUPPORTED', concerns: 'it is XML' });
  const json = parseJson(bytes, DOCUMENT_BYTES_MAX);
  if (!json.ok) return err({ code: 'BAD_JSON', concerns: jsonErrorText(json.error, bytes) });
  const document = json.value;
  if (isJsonArray(document) && document.some(isBareEvent)) {
    return ok({ events: document.map(event => ({ json: utf8(writeJson(event)), ignoreFields: [] })), notices: [] });
  }
  if (!isJsonObject(document)) return err({ code: 'NOT_EPCIS', concerns: 'not an object' });
  const type = document.get('type');
  if (isBareEvent(document)) {
    return ok({ events: [{ json: bytes, ignoreFields: [] }], notices: [] });
  }
  const list = LISTS.get(type)?.(document);
  const header = child(document, 'epcisHeader');
  const vocabularies = [child(header, 'epcisMasterData'), list].flatMap(part => part?.get('vocabularyList') ?? []);
  const events = list?.get('eventList') ?? (vocabularies.length > 0 ? [] : undefined);
  if (!isJsonArray(events))
    return err({ code: 'NOT_EPCIS', concerns: 'no EPCIS 2.0 event, document or query document' });
  const envelope = [document, header, body(document), child(body(document), 'queryResults'), results(document)];
  const fields = envelope.flatMap(part => [...(part ?? [])]);
  const ofAll = fields.flatMap(([name, value]) => (IGNORE_FIELDS.test(name) ? namesIn(value) : []));
  if (events.length * writeJson([contexts(document), ofAll]).length > INHERITED_BYTES_MAX)
    return err({ code: 'NOT_EPCIS', concerns: `its @context is too long for ${events.length} events: divide it` });
  const masterData = vocabularies.length === 0 ? [] : elementsIn(vocabularies, termsOf(document));
  return ok({
    // What is no event is refused by itself.
    events: events.map(event => ({
      json: utf8(writeJson(isJsonObject(event) ? withContext(event, document) : event)),
      ignoreFields: [...ofAll, ...(isJsonObject(event) ? namesIn(event.get(EVENT_IGNORE_FIELDS)) : [])],
    })),
    ...(masterData.length === 0 ? {} : { masterData }),
    notices: skippedNotices(
      fields.map(([name]) => name).filter(name => name.includes(':') && !IGNORE_FIELDS.test(name)),
    ),
  });
}

/** The terms of all maps that can be read. Master data needs no context to be understood. */
function termsOf(document: JsonObject): Terms {
  const read = tryParse(() => readContext([EPCIS_CONTEXT, ...contexts(document).filter(isJsonObject)]));
  return read.ok ? read.value : readContext(EPCIS_CONTEXT);
}

function isBareEvent(json: Json): boolean {
  const type = isJsonObject(json) ? json.get('type') : undefined;
  return typeof type === 'string' && isEventType(type);
}

const child = (json: JsonObject | undefined, name: string): JsonObject | undefined => {
  const value = json?.get(name);
  return isJsonObject(value) ? value : undefined;
};

const body = (document: JsonObject): JsonObject | undefined => child(document, 'epcisBody');
const results = (document: JsonObject): JsonObject | undefined =>
  child(child(body(document), 'queryResults'), 'resultsBody');

/** Where each type of document has its events and vocabularies. */
const LISTS = new Map<Json | undefined, typeof body>([
  ['EPCISDocument', body],
  ['EPCISMasterDataDocument', body],
  ['EPCISQueryDocument', results],
]);

/**
 * Describes the parts of a document that are neither events nor master data, such as the transaction statement that the
 * DSCSA requires from sellers of medicine.
 */
export const skippedNotices = (extensions: readonly string[]): readonly string[] =>
  extensions.length === 0
    ? []
    : [
        `only events and master data are recorded: what the document says beside them was skipped (${extensions.join(', ')})`,
      ];

const contexts = (json: JsonObject): readonly Json[] => {
  const context = json.get('@context') ?? [];
  return isJsonArray(context) ? context : [context];
};

/** Returns the event with the document's contexts in front of its own. */
function withContext(event: JsonObject, document: JsonObject): JsonObject {
  const inherited = contexts(document);
  const own = contexts(event).filter(context => typeof context !== 'string' || !inherited.includes(context));
  return new Map<string, Json>([...event, ['@context', [...inherited, ...own]]]);
}

/** Matches the field of a document that applies to all its events, under any prefix that a repository may use. */
const IGNORE_FIELDS = /^(?:[^:]+:)?ignoreFields$/;
/**
 * The namespace of the prefix `quorate`. If a captured event has fields of it, nodes leave them out of their answers.
 */
export const QUORATE_NAMESPACE = 'urn:quorate:epcis:';
/** Names further fields that the hash of one event leaves out. Only documents from Quorate's nodes have it. */
export const EVENT_IGNORE_FIELDS = 'quorate:ignoreFields';

const namesIn = (value: Json = []): readonly string[] =>
  (isJsonArray(value) ? value : [value]).filter(item => typeof item === 'string');
