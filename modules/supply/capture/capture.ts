/**
 * Records the events of EPCIS documents in the ledger, one transaction for each. The documents keep their order, and
 * the events of each come in the order in which they happened: what happens to a pallet concerns its contents, which no
 * event has to name. Error declarations come first, beginning with the newest: an event can only be declared an error
 * after the events that depend on it. Capturing a document again is safe: events that are recorded already are reported
 * as such.
 */

import { setImmediate } from 'node:timers/promises';
import { sendChain } from '../../../client/transactions/batches.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import { isJsonObject, parseJson } from '../../../ledger/types/json.ts';
import type { SplitDocument, SplitEvent } from '../client/epcis-document.ts';
import { findTakenEventIds } from '../client/event-ids.ts';
import { unitHint } from '../client/units.ts';
import { EVENT_BYTES_MAX } from '../rules/capture.ts';
import { type EpcisEvent, readEvent } from '../rules/epcis/event.ts';
import { commissioningWarnings } from './commissioning-checks.ts';
import { createCorrectionLookup, type DeclaredError, declaredErrorIn } from './corrections.ts';
import { UNCONVERTED } from './documents/epcis-xml.ts';
import { chunkCostlyEvent, chunkEvent } from './documents/event-chunks.ts';
import { type ReadOptions, readDocument } from './documents/read-document.ts';
import { type EarlierRecord, fetchEarlierRecords } from './earlier-records.ts';
import { supplyHint } from './hints.ts';
import { keepsMasterData, masterDataNotices, recordMasterData } from './master-data/record.ts';
import { type CapturePorts, captureOperation, signWith } from './ports.ts';
import { accepted, type CaptureResult, countsOf, type EventResult, failed, type Outcome, resultOf } from './results.ts';
import { shipmentWarnings } from './shipment-warnings.ts';
import { createUnitExplainer, mistakenUnitIn } from './unit-checks.ts';

export type { CapturePorts };

/** How many documents to capture together. With more, the first would wait longer for the last. */
export const TOGETHER_MAX = 500;
/** How long they may be together. Without this bound, many long documents would take gigabytes when they are read. */
export const TOGETHER_BYTES_MAX = 4 * 1024 * 1024;

/** An event of a document, or a part of one that is too long. */
interface Part {
  /** Position among the parts of all documents, from 0. */
  readonly index: number;
  /** Position of the document, from 0. */
  readonly document: number;
  readonly position: number;
  readonly split: SplitEvent;
}

interface Readable extends Part {
  readonly event: EpcisEvent;
}

/** An event that the ledger has. `refusal` is set if it must not count as recorded before. */
type Repeated = { readonly part: Readable; readonly earlier: EarlierRecord; readonly refusal: EventResult | null };

/** A document whose events are divided and read. */
interface ReadDocument {
  readonly parts: readonly Part[];
  readonly notices: readonly string[];
  readonly readable: readonly Readable[];
  /** The events that are declared an error, even if the declaration itself cannot be read. */
  readonly declared: readonly (DeclaredError & Part)[];
  /** The results of the events that no node would accept, by the index of their part. */
  readonly refused: ReadonlyMap<number, EventResult>;
}

/** The events of documents that are captured together, in the order of capture, and their results so far. */
export class Capture {
  /** These are sent first. */
  readonly declarations: readonly Readable[];
  /** All that are no error declarations. */
  readonly events: readonly Readable[];
  /** The hashes of the events that these documents declare an error. */
  readonly declaredHere: ReadonlySet<Hash>;
  /** By the index of the part. */
  readonly results: Map<number, EventResult>;
  readonly #documents: readonly ReadDocument[];
  readonly #partCount: number;
  readonly #ports: CapturePorts;

  constructor(documents: readonly ReadDocument[], ports: CapturePorts) {
    const byTime = documents.flatMap(({ readable }) => readable.toSorted((a, b) => a.event.time - b.event.time));
    this.declarations = byTime.filter(({ event }) => event.declaration !== null).reverse();
    this.events = byTime.filter(({ event }) => event.declaration === null);
    this.declaredHere = new Set(documents.flatMap(({ declared }) => declared.map(({ event }) => event.hash)));
    this.results = new Map(documents.flatMap(({ refused }) => [...refused]));
    this.#documents = documents;
    this.#partCount = documents.reduce((sum, { parts }) => sum + parts.length, 0);
    this.#ports = ports;
    ports.onProgress?.(this.results.size, this.#partCount);
  }

  /** A later result replaces this one. */
  finish({ index }: Part, result: EventResult): void {
    this.results.set(index, result);
    this.#ports.onProgress?.(this.results.size, this.#partCount);
  }

  outcomeOf({ index }: Part): Outcome {
    return this.results.get(index)?.outcome ?? 'unknown';
  }

  unfinished(parts: readonly Readable[] = [...this.declarations, ...this.events]): readonly Readable[] {
    return parts.filter(({ index }) => !this.results.has(index));
  }

  /** Refuses the parts of events whose `eventID` names another event. Throws the fault of a node that does not tell. */
  async refuseTakenIds(parts: readonly Readable[], withdrawn: ReadonlySet<Hash>): Promise<void> {
    const { nodes, wallet } = this.#ports;
    const byEvent = Map.groupBy(parts, ({ document, position }) => `${document} ${position}`);
    const events = [...byEvent.values()].map(ofOne => ofOne.map(({ event }) => event));
    const taken = unwrap(await findTakenEventIds(nodes[0]!, wallet.address, events, withdrawn));
    for (const part of this.unfinished(parts))
      if (taken.has(part.event)) this.finish(part, failed(part, 'EVENT_ID_TAKEN', taken.get(part.event)!));
  }

  /** Yields the events that the member has recorded before, or that the ledger has taken for repeated ones. */
  async *repeated(events: readonly Readable[]): AsyncGenerator<Repeated> {
    const { nodes, wallet } = this.#ports;
    const asked = events.map(part => ({ ...part, recordedAt: this.results.get(part.index)?.height ?? null }));
    for await (const [part, earlier] of fetchEarlierRecords(nodes[0]!, wallet.address, asked)) {
      const { isOwn, transaction, isVoid, conflictingId } = earlier;
      // The ledger decides what it means that another member has recorded it.
      if (!isOwn && part.recordedAt === null) continue;
      if (isVoid && !this.declaredHere.has(part.event.hash))
        yield { part, earlier, refusal: failed(part, 'DECLARED_ERROR', '', transaction) };
      else
        yield { part, earlier, refusal: conflictingId === null ? null : failed(part, 'SAME_CONTENT', conflictingId) };
    }
  }

  /** Call it when all events have a result. The notices in `more` follow those of reading the document. */
  resultFor(document: number, more: Partial<CaptureResult> = {}): CaptureResult {
    const { parts, notices } = this.#documents[document]!;
    const events = parts.map(({ index }) => this.results.get(index)!);
    const counts = countsOf(events, this.#ports);
    const { firstUnrecorded = [], notices: later = [], ...described } = more;
    return { events, counts, ...described, notices: [...notices, ...later], firstUnrecorded };
  }
}

/**
 * Captures a document. Throws BAD_XML, BAD_JSON or NOT_EPCIS if it cannot be read. Refused events are part of
 * the result.
 */
export async function captureDocument(
  bytes: Bytes,
  ports: CapturePorts,
  options?: ReadOptions,
): Promise<CaptureResult> {
  const [result] = await captureDocuments([unwrap(readDocument(bytes, options))], ports);
  return result!;
}

/**
 * Captures the first documents of a list together, at least one, and returns a result for each of these. Capture the
 * others afterwards. Only the last result can have events that did not get into a block, because the events of later
 * documents wait for them. A document with error declarations is captured by itself, because its other events depend on
 * their outcome.
 */
export async function captureDocuments(
  documents: readonly SplitDocument[],
  ports: CapturePorts,
): Promise<readonly CaptureResult[]> {
  const together = await readTogether(documents, ports);
  const described = await describeAll(documents.slice(0, together.length), ports);
  const capture = new Capture(together, ports);
  const { declarations, declaredHere, results } = capture;
  const declared = together.flatMap(read => read.declared);
  await capture.refuseTakenIds(declarations, new Set());
  const stuckDeclaration = await submitInOrder(capture, capture.unfinished(declarations), ports);
  const isStalled = stuckDeclaration !== null && capture.outcomeOf(stuckDeclaration) === 'unknown';
  const events = isStalled ? [] : holdBackCorrections(capture, declared);
  // Events are recorded in order. So after an interruption, the ledger has the first ones.
  for (let from = 0, count = LOOKUP_COUNT; from < events.length; count *= 2) {
    if ((await finishRepeated(capture, events.slice(from, from + count))) === 0) break;
    from += count;
  }
  const withdrawn = declared.filter(part => capture.outcomeOf(part) !== 'refused');
  await capture.refuseTakenIds(events, new Set(withdrawn.map(part => part.event.hash)));
  const unsent = capture.unfinished(events);
  const stuckEvent = await submitInOrder(capture, unsent, ports);
  for (const part of capture.unfinished()) results.set(part.index, failed(part, 'OUTCOME_UNKNOWN', ''));
  await compareRecorded(capture, unsent);
  const rpc = ports.nodes[0]!;
  const explainUnit = createUnitExplainer(rpc);
  for (const { index, event } of unsent) {
    const result = results.get(index)!;
    const hint = result.code === 'INSUFFICIENT_QUANTITY' ? await explainUnit(event, result.concerns!) : null;
    if (hint !== null) results.set(index, { ...result, hint });
  }

  const stuck = [stuckDeclaration, stuckEvent].filter(part => part !== null);
  const tried = stuck[0] === undefined ? together : together.slice(0, stuck[0].document + 1);
  const byDocument = (isWanted: (part: Readable) => boolean) =>
    tried.map((_, i) => events.filter(part => part.document === i && isWanted(part)).map(({ event }) => event));
  const recorded = byDocument(part => ['recorded', 'alreadyRecorded'].includes(capture.outcomeOf(part)));
  const added = byDocument(part => capture.outcomeOf(part) === 'recorded' && !declaredHere.has(part.event.hash));
  const ofShipped = await shipmentWarnings(rpc, recorded);
  const ofAdded = await commissioningWarnings(rpc, added);
  return tried.map((_, i) =>
    capture.resultFor(i, {
      ...described[i],
      notices: [...described[i]!.notices, ...ofAdded[i]!, ...ofShipped[i]!],
      firstUnrecorded: stuck.filter(({ document }) => document === i).map(({ index }) => results.get(index)!),
    }),
  );
}

/** Refuses the corrections of events that still count, as their declaration has failed. Returns the other events. */
function holdBackCorrections(capture: Capture, declared: ReadDocument['declared']): readonly Readable[] {
  const standing = declared.filter(part => ['refused', 'unknown'].includes(capture.outcomeOf(part)));
  const correctedBy = createCorrectionLookup(standing);
  for (const part of capture.events) {
    const error = correctedBy(part.event);
    if (error !== null) capture.finish(part, failed(part, 'ERROR_STANDS', `event ${error} of the file`));
  }
  return capture.unfinished(capture.events);
}

/** Sets the result of events that the member has recorded before. Returns how many there are. */
async function finishRepeated(capture: Capture, events: readonly Readable[]): Promise<number> {
  let count = 0;
  for await (const { part, earlier, refusal } of capture.repeated(events)) {
    const { height, transaction, isVoid, isOpen } = earlier;
    count++;
    if (refusal !== null) capture.finish(part, refusal);
    else if (isVoid || !isOpen) capture.finish(part, accepted(part, 'alreadyRecorded', height, transaction));
  }
  return count;
}

/**
 * Checks the events that the ledger has taken for repeated ones. A fault must not end the capture here: no later attempt
 * would tell the alerts of the other events.
 */
async function compareRecorded(capture: Capture, sent: readonly Readable[]): Promise<void> {
  const events = sent.filter(part => capture.outcomeOf(part) === 'alreadyRecorded');
  const before = events.map(({ index }) => capture.results.get(index));
  try {
    await finishRepeated(capture, events);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    const reason = `${NOT_COMPARED} (${error.message})`;
    const uncompared = events.filter(({ index }, i) => capture.results.get(index) === before[i]);
    for (const part of uncompared) capture.finish(part, failed(part, 'OUTCOME_UNKNOWN', reason));
  }
}

/** Records the master data of documents. That comes before their events, and depends on none. */
async function describeAll(
  documents: readonly SplitDocument[],
  ports: CapturePorts,
): Promise<readonly Pick<CaptureResult, 'masterData' | 'notices'>[]> {
  const lists = documents.map(({ masterData = [] }) => masterData);
  const isKept = lists.some(list => list.length > 0) && (await keepsMasterData(ports));
  const results = isKept ? await recordMasterData(lists, ports) : [];
  return lists.map((list, i) => {
    if (list.length === 0) return { notices: [] };
    if (!isKept) return { notices: ['master data was skipped: the network records it from version 6 of the rules on'] };
    return { masterData: results[i]!, notices: masterDataNotices(results[i]!) };
  });
}

/** How many events are looked up at first to see whether they are recorded, before anything is sent. */
const LOOKUP_COUNT = 16;

const NOT_COMPARED = 'an event with the same content is recorded, but no node tells whether it is this one';

/** How long events are read before the rest of the process has its turn. A long document takes seconds. */
const TURN_MS = 20;
let turnEndsAt = 0;

async function yieldIfDue(): Promise<void> {
  if (performance.now() < turnEndsAt) return;
  await setImmediate();
  turnEndsAt = performance.now() + TURN_MS;
}

/** Reads the first documents that can be captured together. Looks at no more than one of the others. */
export async function readTogether(documents: readonly SplitDocument[], ports: CapturePorts): Promise<ReadDocument[]> {
  const together: ReadDocument[] = [];
  let count = 0;
  for (const [i, document] of documents.entries()) {
    const { parts, notices } = await partsOf(document, i, count, ports);
    count += parts.length;
    ports.onProgress?.(0, count);
    const read = { parts, notices, ...(await readEvents(parts, ports)) };
    if (read.declared.length > 0) return i === 0 ? [read] : together;
    together.push(read);
  }
  return together;
}

async function partsOf({ events, notices }: SplitDocument, document: number, firstIndex: number, ports: CapturePorts) {
  const { eventBytesMax } = ports.chainInfo.limits;
  const parts: Part[] = [];
  const divided: string[] = [];
  for (const [i, event] of events.entries()) {
    const byLength = chunkEvent(event, eventBytesMax);
    const isTooLong = byLength.length > 1;
    const chunks = isTooLong ? byLength : await chunkCostlyEvent(event, ports);
    for (const split of chunks) parts.push({ index: firstIndex + parts.length, document, position: i + 1, split });
    if (chunks.length === 1) continue;
    const limit = isTooLong ? `${eventBytesMax} bytes` : 'too much work for a transaction';
    divided.push(
      `event ${i + 1} names more items than fit into one (${limit}), and was divided into ${chunks.length} events, ` +
        'each with its own hash',
    );
  }
  return { parts, notices: [...notices, ...divided] };
}

/** Reads the events, and refuses those that no node would accept: all later events would wait for them. */
async function readEvents(parts: readonly Part[], { chainInfo, nodes, wasConcealed }: CapturePorts) {
  const refused = new Map<Part['index'], EventResult>();
  const readable: Readable[] = [];
  const declared: (DeclaredError & Part)[] = [];
  const { eventBytesMax } = chainInfo.limits;
  for (const part of parts) {
    await yieldIfDue();
    const { index, position, split } = part;
    const { json, ignoreFields } = split;
    const unread = { position, event: null };
    const read = readEvent(json, ignoreFields, EVENT_BYTES_MAX);
    const error = read.ok ? read.value.declaration && read.value : declaredErrorIn(json, ignoreFields);
    if (error !== null) declared.push({ ...part, event: error });
    if (!read.ok) {
      refused.set(index, unreadable(part, read.error.code, read.error.concerns));
      continue;
    }
    const event = read.value;
    const unit = await mistakenUnitIn(nodes[0]!, event);
    if (error === null && wasConcealed?.(split)) refused.set(index, failed(unread, 'WAS_CONCEALED', ''));
    else if (unit !== null) refused.set(index, failed(unread, 'BAD_EVENT', `uom: ${unit}`, null, unitHint(unit)));
    else if (json.length > eventBytesMax)
      refused.set(index, failed({ position, event }, 'EVENT_TOO_LARGE', `${json.length} of ${eventBytesMax} bytes`));
    else readable.push({ ...part, event });
  }
  return { readable, declared, refused };
}

/** The result of an event that the ledger cannot read. One of XML that could not be converted has the reason in it. */
function unreadable({ position, split }: Part, code: string, concerns: string): EventResult {
  const unread = { position, event: null };
  const json = parseJson(split.json, EVENT_BYTES_MAX);
  const reason = json.ok && isJsonObject(json.value) ? json.value.get(UNCONVERTED) : null;
  if (typeof reason === 'string') return failed(unread, 'NOT_EPCIS', reason.slice(0, 200), null, 'correct the XML');
  const [, unit] = /\.uom: (.*)$/s.exec(concerns) ?? [];
  return failed(unread, code, concerns, null, unit === undefined ? supplyHint(code) : unitHint(unit));
}

/** Records events one after the other. Returns the first that did not get into a block; null if all did. */
async function submitInOrder(
  capture: Capture,
  inOrder: readonly Readable[],
  ports: CapturePorts,
): Promise<Readable | null> {
  const { transactionBytesMax } = ports.chainInfo.limits;
  const unrecorded = new Set(inOrder);
  await sendChain(ports.nodes, inOrder, {
    transactionBytesMax,
    batchSize: adaptiveBatchSize(() => performance.now()),
    timeoutMs: ports.timeoutMs,
    signal: ports.signal,
    sign: ({ split }, after) => signWith(ports, [captureOperation(split, ports)], after),
    onTooLarge(part, bytes) {
      unrecorded.delete(part);
      const size = `${bytes} of ${transactionBytesMax} bytes with its ignoreFields`;
      capture.finish(part, failed(part, 'EVENT_TOO_LARGE', size));
    },
    onOutcome(part, outcome, transaction) {
      if (outcome.ok) unrecorded.delete(part);
      capture.finish(part, resultOf(part, transaction, outcome, capture.declaredHere));
    },
  });
  return inOrder.find(part => unrecorded.has(part)) ?? null;
}

const BATCH_SIZE_MIN = 100;
const BATCH_SIZE_MAX = 400;
/** A batch that takes longer makes the next one smaller. */
const PROMPT_MS = 2_000;

/**
 * Returns a function that says how many events to send at once. Call it when the batch before is final. Each takes at
 * least a round of consensus, so larger ones are faster between distant validators. But on a slow network their last
 * events would expire, and their outcomes come late.
 */
export function adaptiveBatchSize(now: () => Millis): () => number {
  let size = BATCH_SIZE_MIN;
  let beganAt = Number.NEGATIVE_INFINITY;
  return () => {
    size = now() - beganAt < PROMPT_MS ? Math.min(2 * size, BATCH_SIZE_MAX) : Math.max(size / 2, BATCH_SIZE_MIN);
    beganAt = now();
    return size;
  };
}
