/** Turns EPCIS documents into the operations that record them, and reads events from such operations. */

import { operationOf, payloadsOf } from '../../../client/transactions/transaction.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { capture, EVENT_BYTES_MAX, isCapture } from '../rules/capture.ts';
import { type EpcisEvent, readEvent } from '../rules/epcis/event.ts';
import { type SplitDocument, splitDocument } from './epcis-document.ts';

/**
 * Returns the operations that record a document, one for each event, in the order of the document. `document` is an
 * EPCIS 2.0 document, an event or a list of events, as the object that `JSON.parse` returns. Returns the fault
 * NOT_EPCIS if it is something else.
 *
 * The ledger checks the events. A transaction has at most 100 operations, and `limits` of `chain_getStatus` its size.
 */
export function captureOperations(document: object): Result<readonly Operation[], Fault> {
  const split = parseDocument(new TextEncoder().encode(JSON.stringify(document)));
  if (!split.ok) return split;
  const { events } = split.value;
  return ok(
    events.map(({ json: event, ignoreFields }) => operationOf(capture, { type: 'event', event, ignoreFields })),
  );
}

/**
 * Splits an EPCIS document in JSON into its events. Returns the fault XML_NOT_SUPPORTED, BAD_JSON or NOT_EPCIS if it
 * cannot.
 */
export function parseDocument(bytes: Bytes): Result<SplitDocument, Fault> {
  const split = splitDocument(bytes);
  if (split.ok) return split;
  const { code, concerns } = split.error;
  return err({
    code,
    message: `this is not EPCIS 2.0 JSON-LD: ${concerns}`,
    hint:
      code === 'XML_NOT_SUPPORTED'
        ? 'convert it first: quorate supply convert FILE.xml --out FILE.jsonld'
        : 'capture an EPCIS document, a query document, an event or a list of events: ' +
          'see modules/supply/README.md, "Record events"',
  });
}

/** An event in a transaction, whether the ledger recorded it or not. */
export interface SentEvent {
  /** The event as it was captured, in UTF-8. */
  readonly json: Bytes;
  readonly ignoreFields: readonly string[];
  readonly event: EpcisEvent;
}

/** Returns the events in `operations`, in order, without those that the ledger cannot read. */
export const sentEvents = (operations: readonly Operation[]): SentEvent[] =>
  operations
    .filter(isCapture)
    .flatMap(operation => payloadsOf(capture, [{ ...operation, kind: capture.kind }]))
    .flatMap(payload => {
      if (payload.type !== 'event') return [];
      const { event: json, ignoreFields } = payload;
      const read = readEvent(json, ignoreFields, EVENT_BYTES_MAX);
      return read.ok ? [{ json, ignoreFields, event: read.value }] : [];
    });
