/**
 * Limits on the memory that a document may take in the gateway. Its length says little about that: `[{},{},…]` takes 70
 * times as much when it is parsed, and every event gets a copy of the `@context`.
 */

import { type Bytes, fromUtf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { isJsonArray, isJsonObject, type Json } from '../../../ledger/types/json.ts';
import { OPERATIONS_MAX, TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { repeatedBytes } from '../capture/documents/event-chunks.ts';
import type { SplitDocument, SplitEvent } from '../client/epcis-document.ts';

/** About 500,000 serial numbers. While a document is parsed, which takes seconds, no other request is answered. */
export const BODY_BYTES_MAX = 50 * 1024 * 1024;
/** An event takes kilobytes of memory while it is captured, however short it is. */
const EVENTS_MAX = 100_000;
/**
 * Estimated memory of a parsed document: enough for 50 MB of ordinary events in JSON, and 25 MB in XML. Without it, one
 * could take gigabytes.
 */
const PARSED_BYTES_MAX = 512 * 1024 * 1024;
/** Of the events of a document, with all that is copied into them. Without it, a megabyte could become gigabytes. */
const EXPANDED_BYTES_MAX = 192 * 1024 * 1024;

export const LIMIT_HEADERS = {
  'gs1-epcis-capture-limit': String(EVENTS_MAX),
  'gs1-epcis-capture-file-size-limit': String(BODY_BYTES_MAX),
};

export const LIMIT_EXCEEDED = 'CAPTURE_LIMIT_EXCEEDED';

const exceeded = (message: string, hint: string): FaultError => new FaultError({ code: LIMIT_EXCEEDED, message, hint });

export const tooLong = (): FaultError =>
  exceeded('the document is too long', `divide it: at most ${BODY_BYTES_MAX} bytes are accepted`);

/** Returns the memory in bytes that each character causes, by its code. */
function costTable(costs: Readonly<Record<string, number>>): Uint16Array {
  // DEL and the C1 controls are escaped one by one when an event is written.
  const table = new Uint16Array(0x1_0000).fill(128, 0x7f, 0xa0);
  for (const [characters, bytes] of Object.entries(costs))
    for (const character of characters) table[character.charCodeAt(0)] = bytes;
  return table;
}

const JSON_COSTS = costTable({ '{[': 256, ',': 96, '\\': 128 });
/** At each character of the last group, the parser or the conversion can begin a new piece of a string. */
const XML_COSTS = costTable({ '<': 256, '=': 512, '&\\"\'\t\n\r\u2028-]?[': 64 });

function memoryOf(text: string, costs: Uint16Array): number {
  let bytes = 0;
  for (let i = 0; i < text.length; i++) bytes += costs[text.charCodeAt(i)]!;
  return bytes;
}

function checkMemory(bytes: number): void {
  if (bytes > PARSED_BYTES_MAX)
    throw exceeded(
      'the document has too many values, elements or escaped characters',
      `divide it into at least ${Math.ceil(bytes / PARSED_BYTES_MAX)} documents`,
    );
}

/** Throws CAPTURE_LIMIT_EXCEEDED if these JSON texts would take too much memory when all of them are parsed. */
export const checkJson = (texts: readonly Bytes[]): void =>
  checkMemory(texts.reduce((sum, text) => sum + memoryOf(fromUtf8(text) ?? '', JSON_COSTS), 0));

/** Throws CAPTURE_LIMIT_EXCEEDED if XML would take too much memory when it is converted. */
export const checkXml = (text: string): void => checkMemory(memoryOf(text, XML_COSTS));

/** Returns the number of characters of all names and strings. */
function textLength(value: Json): number {
  if (isJsonObject(value)) return [...value].reduce((sum, [name, member]) => sum + name.length + textLength(member), 0);
  if (isJsonArray(value)) return value.reduce((sum: number, item) => sum + textLength(item), 0);
  return typeof value === 'string' ? value.length : 0;
}

/** Throws CAPTURE_LIMIT_EXCEEDED if a document has become too long by its conversion, which writes out namespaces. */
export function checkConverted(document: Json): void {
  if (textLength(document) > BODY_BYTES_MAX) throw tooLong();
}

const POINTER_BYTES = 8;

const eventBytes = (event: SplitEvent): number =>
  event.json.length + POINTER_BYTES * event.ignoreFields.length + repeatedBytes(event);

/** Returns the bytes that the events of a document can take, with what they inherit, once the long ones are divided. */
export const expandedBytes = ({ events }: SplitDocument): number =>
  events.reduce((sum, event) => sum + eventBytes(event), 0);

/** Throws CAPTURE_LIMIT_EXCEEDED if the events of a document would take too much memory while they are captured. */
export function checkEvents(document: SplitDocument): void {
  if (document.events.length > EVENTS_MAX)
    throw exceeded('the document has too many events', `divide it: at most ${EVENTS_MAX} events are accepted`);
  if (expandedBytes(document) > EXPANDED_BYTES_MAX)
    throw exceeded(
      'the events are too long with the fields that are repeated in each of them, or in each of their parts',
      'divide the document, and events with very many items',
    );
}

export const ROLLBACK_HINT =
  'only one transaction can be rolled back: divide the document, or send it to /capture with ' +
  'GS1-Capture-Error-Behaviour: proceed';

/** Throws CAPTURE_LIMIT_EXCEEDED if no transaction of any network has the capacity for a document. */
export function checkRollback({ events }: SplitDocument): void {
  if (events.length > OPERATIONS_MAX)
    throw exceeded(`the document has more than ${OPERATIONS_MAX} events`, ROLLBACK_HINT);
  if (events.reduce((sum, { json }) => sum + json.length, 0) > TRANSACTION_BYTES_MAX)
    throw exceeded('the events are too long for one transaction', ROLLBACK_HINT);
}
