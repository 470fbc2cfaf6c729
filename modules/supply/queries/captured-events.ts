/** The EPCIS events of a transaction, read from its operations and its receipt. */

import { assert } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { JsonObject } from '../../../ledger/types/json.ts';
import type { LedgerEvent, Receipt } from '../../../ledger/types/receipt.ts';
import type { Operation, TransactionBody } from '../../../ledger/types/transaction.ts';
import { capture, isCapture } from '../rules/capture.ts';
import { contentOf, type EventContent, list, open, uri, word } from '../rules/epcis/event.ts';
import type { EventType } from '../rules/epcis/fields.ts';
import type { Terms } from '../rules/epcis/json-ld-context.ts';
import { tryParse } from '../rules/epcis/parse-error.ts';
import { BUSINESS_TRANSACTION } from '../rules/epcis/vocabulary.ts';

/** An order, an invoice or another business transaction. */
export interface BusinessTransaction {
  /** URI of the CBV, such as `…/BTT-po`; null if the event states none. */
  readonly type: string | null;
  readonly id: string;
}

/** The content of a recorded event, with fields that only queries use. */
export interface RecordedContent extends EventContent {
  readonly transactions: readonly BusinessTransaction[];
}

export interface RecordedEvent {
  readonly bytes: Bytes;
  readonly content: RecordedContent;
  /** The event as captured, with its own `@context`. */
  readonly json: JsonObject;
  /** What the prefixes and terms in `json` stand for. */
  readonly context: Terms;
}

export interface CapturedEvent extends RecordedEvent {
  /** Index of the operation that contains it. */
  readonly operation: number;
  readonly hash: Hash;
  /** The hash of the error declaration; null: this is the event itself. */
  readonly declaration: Hash | null;
  /** The names of the fields that its hash leaves out. */
  readonly ignoreFields: readonly string[];
}

const RECORDED = ['supply.recorded', 'supply.declared', 'supply.flagged'];
const TAKEN_OVER = 'supply.takenOver';
/** Emitted when an event that was recorded before gets its effects, or another member's name. */
export const RECORDED_AGAIN: readonly string[] = [TAKEN_OVER, 'supply.confirmed'];
/**
 * Emitted for an event that was recorded before. Each successful capture emits exactly one event of this list or the
 * one above.
 */
const REPEATED = ['supply.attested', ...RECORDED_AGAIN, 'supply.alreadyRecorded', 'supply.stillFlagged'];

/** The hash of the event of each capture in a transaction that succeeded, in order. */
export const capturedHashes = (events: Receipt['events']): readonly Hash[] =>
  outcomesIn(events).map(({ attributes }) => attributes.hash as Hash);

const isOutcome = ({ kind }: LedgerEvent): boolean => RECORDED.includes(kind) || REPEATED.includes(kind);
const outcomesIn = (events: Receipt['events']): Receipt['events'] => events.filter(isOutcome);

/** Whether a transaction has captured any event, new or not. */
export const hasCaptured = ({ succeeded, events }: Receipt): boolean => succeeded && events.some(isOutcome);

const NONE: readonly CapturedEvent[] = [];

/**
 * The events that a transaction recorded, in order. Each is read only when the iterator reaches it. Events that were
 * recorded before are included only if `more` names the event that their capture emitted.
 */
export const capturedBy = (
  content: Pick<TransactionBody, 'operations'>,
  receipt: Receipt,
  more: readonly string[] = [],
): Iterable<CapturedEvent> =>
  hasCaptured(receipt) ? read(content.operations, receipt.events, [...RECORDED, ...more]) : NONE;

function* read(
  operations: readonly Operation[],
  events: Receipt['events'],
  wanted: readonly string[],
): Generator<CapturedEvent> {
  const outcomes = outcomesIn(events).values();
  for (const [operation, each] of operations.entries()) {
    if (!isCapture(each)) continue;
    const outcome = outcomes.next().value;
    const carried = decodeTrusted(capture.schema, each.payload);
    assert(outcome !== undefined && carried.type === 'event', 'a capture succeeded and emitted nothing');
    if (!wanted.includes(outcome.kind)) continue;
    const { hash, declaration = null } = outcome.attributes as { hash: Hash; declaration?: Hash };
    yield { operation, hash, declaration, ...readRecorded(carried.event), ignoreFields: carried.ignoreFields };
  }
}

const transactions = (json: JsonObject, terms: Terms): readonly BusinessTransaction[] =>
  (list(json, 'bizTransactionList') as readonly JsonObject[]).map(listed => ({
    type: word(listed.get('type'), BUSINESS_TRANSACTION, terms),
    id: uri(listed.get('bizTransaction'), terms),
  }));

/**
 * Reads an event that the ledger has recorded. Skips the checks and the hash, which take most of the time, and throws
 * if the event cannot be read.
 */
export function readRecorded(bytes: Bytes): RecordedEvent {
  const read = tryParse(() => {
    const { json, terms } = open(bytes, bytes.length, true);
    const content = {
      ...contentOf(json.get('type') as EventType, json, terms, true),
      transactions: transactions(json, terms),
    };
    return { bytes, json, context: terms, content };
  });
  assert(read.ok, 'a recorded event cannot be read');
  return read.value;
}
