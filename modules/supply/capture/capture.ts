/**
 * Records the events of EPCIS documents in the ledger, one transaction for each. The documents keep their order, and
 * the events of each come in the order in which they happened: what happens to a pallet concerns its contents, which no
 * event has to name. Error declarations come first, beginning with the newest: an event can only be declared an error
 * after the events that depend on it. Capturing a document again is safe: events that are recorded already are reported
 * as such.
 */

import { setImmediate } from 'node:timers/promises';
import type { FinalReceipt } from '../../../client/api.ts';
import { sendChain } from '../../../client/transactions/batches.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash, TransactionId } from '../../../ledger/types/ids.ts';
import { isJsonObject, parseJson } from '../../../ledger/types/json.ts';
import type { SplitDocument, SplitEvent } from '../client/epcis-document.ts';
import { findTakenEventIds } from '../client/event-ids.ts';
import { unitHint } from '../client/units.ts';
import { capturedHashes } from '../queries/captured-events.ts';
import { EVENT_BYTES_MAX } from '../rules/capture.ts';
import { type EpcisEvent, readEvent } from '../rules/epcis/event.ts';
import { hashUri } from '../rules/epcis/event-hash.ts';
import { adaptiveBatchSize } from './batch-size.ts';
import { commissioningWarnings } from './commissioning-checks.ts';
import { createCorrectionLookup, type DeclaredError, declaredErrorIn } from './corrections.ts';
import { UNCONVERTED } from './documents/epcis-xml.ts';
import { chunkCostlyEvent, chunkEvent } from './documents/event-chunks.ts';
import { type ReadOptions, readDocument } from './documents/read-document.ts';
import { fetchEarlierRecords } from './earlier-records.ts';
import { supplyHint } from './hints.ts';
import { keepsMasterData, type MasterDataResult, masterDataNotices, recordMasterData } from './master-data/record.ts';
import { type CapturePorts, captureOperation, signWith } from './ports.ts';
import { shipmentWarnings } from './shipment-warnings.ts';
import { createUnitExplainer, mistakenUnitIn } from './unit-checks.ts';

/** `flagged`: recorded as a claim, without effect. `unknown`: the event may be recorded, or may still be. */
export type Outcome = 'recorded' | 'alreadyRecorded' | 'attested' | 'flagged' | 'refused' | 'unknown';

/** A possible error: what the ledger noticed about the thing `id`, and the member to ask about it. */
interface CaptureAlert {
  readonly id: string;
  readonly reason: string;
  readonly member: string;
}

/** What looked wrong to the ledger about an event that it has just recorded. */
export const captureAlertText = ({ id, reason, member }: CaptureAlert): string =>
  `alert ${reason}: ${refusalText(reason)} (${id}; ask ${member})`;

/** What became of one event. */
export interface EventResult {
  /** Position in the document, from 1. All parts of a divided event have the same position. */
  readonly position: number;
  readonly eventTime: string | null;
  /** The hash of the event in the form of CBV 2.0; null if the event could not be read. */
  readonly eventID: string | null;
  readonly outcome: Outcome;
  /** The block in which it is recorded. */
  readonly height: number | null;
  /**
   * The transaction that recorded it, of which `quorate tx proof` makes a proof; or the one that the ledger refused.
   */
  readonly transaction: TransactionId | null;
  /** If it was refused or flagged, or its outcome is unknown: the code, what that concerns, and what to do. */
  readonly code: string | null;
  readonly concerns: string | null;
  readonly hint: string | null;
  /** What looked wrong to the ledger about an event that it recorded. */
  readonly alerts: readonly CaptureAlert[];
}

/** What became of a document. */
export interface CaptureResult {
  /** In the order of the document. */
  readonly events: readonly EventResult[];
  /** `flagged` is there only with `onConflict: 'flag'`. */
  readonly counts: Readonly<Record<Exclude<Outcome, 'flagged'>, number>> & { readonly flagged?: number };
  /** Absent if the document has none. Each refusal is among the notices, too. */
  readonly masterData?: MasterDataResult;
  readonly notices: readonly string[];
  /**
   * The first error declaration and the first other event that did not get into a block, if any. Each event waits for
   * the one before it, so all later ones of the same kind failed, too.
   */
  readonly firstUnrecorded: readonly EventResult[];
}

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

/** Sets the result of an event. A later result replaces it. */
type Finish = (part: Part, result: EventResult) => void;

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
  const parts = together.flatMap(read => read.parts);
  const readable = together.flatMap(read => read.readable);
  const declared = together.flatMap(read => read.declared);
  const results = new Map(together.flatMap(read => [...read.refused]));
  const finish: Finish = ({ index }, result) => {
    results.set(index, result);
    ports.onProgress?.(results.size, parts.length);
  };
  ports.onProgress?.(results.size, parts.length);
  const byTime = readable.toSorted(
    (a, b) => a.document - b.document || a.event.time - b.event.time || a.index - b.index,
  );
  const declarations = byTime.filter(part => part.event.declaration !== null).reverse();
  const declaredHere: ReadonlySet<Hash> = new Set(declared.map(part => part.event.hash));
  /** Sets the result of events that the member has recorded before. Returns how many there are. */
  async function finishRepeated(events: readonly Readable[]): Promise<number> {
    let count = 0;
    const repeated = events.map(part => ({ ...part, recordedAt: results.get(part.index)?.height ?? null }));
    for await (const [part, earlier] of fetchEarlierRecords(ports.nodes[0]!, ports.wallet.address, repeated)) {
      const { isOwn, height, transaction, isVoid, conflictingId, isOpen } = earlier;
      // The ledger decides what it means that another member has recorded it.
      if (!isOwn && part.recordedAt === null) continue;
      count++;
      if (isVoid && !declaredHere.has(part.event.hash)) finish(part, failed(part, 'DECLARED_ERROR', '', transaction));
      else if (conflictingId !== null) finish(part, failed(part, 'SAME_CONTENT', conflictingId));
      else if (isVoid || !isOpen) finish(part, accepted(part, 'alreadyRecorded', height, transaction));
    }
    return count;
  }

  /** A fault must not end the capture here: no later attempt would tell the alerts of the other events. */
  async function compareRecorded(events: readonly Readable[]): Promise<void> {
    const before = events.map(({ index }) => results.get(index));
    try {
      await finishRepeated(events);
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      const reason = `${NOT_COMPARED} (${error.message})`;
      const uncompared = events.filter(({ index }, i) => results.get(index) === before[i]);
      for (const part of uncompared) finish(part, failed(part, 'OUTCOME_UNKNOWN', reason));
    }
  }

  for (const [part, result] of await refuseTakenIds(declarations, new Set(), ports)) finish(part, result);
  const unrefused = declarations.filter(part => !results.has(part.index));
  const stuckDeclaration = await submitInOrder(unrefused, declaredHere, ports, finish);
  const outcomeOf = ({ index }: Part): Outcome => results.get(index)?.outcome ?? 'unknown';
  const isStalled = stuckDeclaration !== null && outcomeOf(stuckDeclaration) === 'unknown';
  // Hold back the corrections of events that still count.
  const correctedBy = createCorrectionLookup(declared.filter(part => ['refused', 'unknown'].includes(outcomeOf(part))));
  const others = (isStalled ? [] : byTime).filter(part => {
    if (part.event.declaration !== null) return false;
    const error = correctedBy(part.event);
    if (error !== null) finish(part, failed(part, 'ERROR_STANDS', `event ${error} of the file`));
    return error === null;
  });
  // Events are recorded in order. So after an interruption, the ledger has the first ones.
  for (let from = 0, count = LOOKUP_COUNT; from < others.length; count *= 2) {
    if ((await finishRepeated(others.slice(from, from + count))) === 0) break;
    from += count;
  }
  const withdrawn = new Set(declared.filter(part => outcomeOf(part) !== 'refused').map(part => part.event.hash));
  for (const [part, result] of await refuseTakenIds(others, withdrawn, ports))
    if (!results.has(part.index)) finish(part, result);
  const unsent = others.filter(part => !results.has(part.index));
  const stuckEvent = await submitInOrder(unsent, declaredHere, ports, finish);
  for (const part of readable)
    if (!results.has(part.index)) results.set(part.index, failed(part, 'OUTCOME_UNKNOWN', ''));
  await compareRecorded(unsent.filter(part => outcomeOf(part) === 'alreadyRecorded'));
  const explainUnit = createUnitExplainer(ports.nodes[0]!);
  for (const { index, event } of unsent) {
    const result = results.get(index)!;
    const hint = result.code === 'INSUFFICIENT_QUANTITY' ? await explainUnit(event, result.concerns!) : null;
    if (hint !== null) results.set(index, { ...result, hint });
  }
  const stuck = [stuckDeclaration, stuckEvent].filter(part => part !== null);
  const isRecorded = (part: Part): boolean => ['recorded', 'alreadyRecorded'].includes(outcomeOf(part));
  const tried = together.slice(0, stuck[0] && stuck[0].document + 1);
  const recorded = tried.map((_, i) => others.filter(part => part.document === i && isRecorded(part)));
  const warnings = await shipmentWarnings(
    ports.nodes[0]!,
    recorded.map(list => list.map(({ event }) => event)),
  );
  const isNew = (part: Readable): boolean => outcomeOf(part) === 'recorded' && !declaredHere.has(part.event.hash);
  const ofAdded = await commissioningWarnings(
    ports.nodes[0]!,
    recorded.map(list => list.filter(isNew).map(({ event }) => event)),
  );
  return tried.map(({ notices }, i) => {
    const isIn = ({ document }: Part): boolean => document === i;
    const events = parts.filter(isIn).map(({ index }) => results.get(index)!);
    return {
      events,
      counts: countsOf(events, ports),
      ...described[i],
      notices: [...notices, ...described[i]!.notices, ...ofAdded[i]!, ...warnings[i]!],
      firstUnrecorded: stuck.filter(isIn).map(({ index }) => results.get(index)!),
    };
  });
}

/** Refuses the parts of events whose `eventID` names another event. Throws the fault of a node that does not tell. */
export async function refuseTakenIds(
  parts: readonly Readable[],
  withdrawn: ReadonlySet<Hash>,
  { nodes, wallet }: CapturePorts,
): Promise<readonly (readonly [Readable, EventResult])[]> {
  const byEvent = Map.groupBy(parts, ({ document, position }) => `${document} ${position}`);
  const events = [...byEvent.values()].map(ofOne => ofOne.map(({ event }) => event));
  const taken = unwrap(await findTakenEventIds(nodes[0]!, wallet.address, events, withdrawn));
  return parts
    .filter(({ event }) => taken.has(event))
    .map(part => [part, failed(part, 'EVENT_ID_TAKEN', taken.get(part.event)!)]);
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

export function countsOf(events: readonly EventResult[], { onConflict }: Pick<CapturePorts, 'onConflict'>) {
  const flagged = onConflict === 'flag' ? { flagged: 0 } : {};
  const counts = { recorded: 0, alreadyRecorded: 0, attested: 0, ...flagged, refused: 0, unknown: 0 };
  for (const { outcome } of events) counts[outcome] = (counts[outcome] ?? 0) + 1;
  return counts;
}

/** How many events are looked up at first to see whether they are recorded, before anything is sent. */
const LOOKUP_COUNT = 16;

const NOT_COMPARED = 'an event with the same content is recorded, but no node tells whether it is this one';
const CAPTURE_AGAIN = 'capture the document again: no event is recorded twice';

/** Hints for results that are not refusals by the ledger, or that need other advice for an event. */
const HINTS: Readonly<Record<string, string>> = {
  OUTCOME_UNKNOWN: CAPTURE_AGAIN,
  EXPIRED: `the network was too slow: ${CAPTURE_AGAIN}`,
  UNKNOWN_CONTEXT:
    'nodes fetch no contexts: save a copy of this one, and name it with --context URL=FILE; ' +
    'a prefix must be defined in @context, which must also include the EPCIS context',
  TOO_MUCH_WORK: 'divide the event: name fewer things in each part, or use shorter ids',
  ERROR_STANDS:
    'this corrects an event that still counts, because its error declaration was refused: ' +
    'correct the declaration first, and capture the file again; ' +
    'if the product has already moved on, see "Correct a mistake" in modules/supply/README.md',
  DECLARED_ERROR:
    'this event was declared an error, and does not count: if it happened all the same, give it another eventTime, ' +
    'such as a more precise one, or a field of your own; another eventID alone is not enough',
  WAS_CONCEALED:
    'fields of this event were concealed, which this would publish: capture the file that supply conceal has written',
  SAME_CONTENT:
    'an event with the same content is recorded under that eventID, and the two count as one: ' +
    'if it happened twice, give this one a more precise eventTime, or a field of your own that tells them apart',
};

/** How long events are read before the rest of the process has its turn. A long document takes seconds. */
const TURN_MS = 20;
let turnEndsAt = 0;

async function yieldIfDue(): Promise<void> {
  if (performance.now() < turnEndsAt) return;
  await setImmediate();
  turnEndsAt = performance.now() + TURN_MS;
}

/** Reads the first documents that can be captured together. Looks at no more than one of the others. */
export async function readTogether(documents: readonly SplitDocument[], ports: CapturePorts) {
  const together = [];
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

/**
 * Reads the events, and refuses those that no node would accept. `declared` are the events that are declared an error,
 * even if the declaration itself cannot be read.
 */
async function readEvents(parts: readonly Part[], { chainInfo, nodes, wasConcealed }: CapturePorts) {
  const refused = new Map<Part['index'], EventResult>();
  const readable: Readable[] = [];
  const declared: (DeclaredError & Part)[] = [];
  const { eventBytesMax } = chainInfo.limits;
  for (const part of parts) {
    await yieldIfDue();
    const { position, split } = part;
    const { json, ignoreFields } = split;
    const event = readEvent(json, ignoreFields, EVENT_BYTES_MAX);
    const error = event.ok ? event.value.declaration && event.value : declaredErrorIn(json, ignoreFields);
    if (error !== null) declared.push({ ...part, event: error });
    const mistaken = event.ok ? await mistakenUnitIn(nodes[0]!, event.value) : null;
    const unconverted = event.ok ? null : unconvertedIn(json);
    if (unconverted !== null)
      refused.set(part.index, failed({ position, event: null }, 'NOT_EPCIS', unconverted, null, 'correct the XML'));
    else if (event.ok && error === null && wasConcealed?.(split))
      refused.set(part.index, failed({ position, event: null }, 'WAS_CONCEALED', ''));
    else if (mistaken !== null)
      refused.set(
        part.index,
        failed({ position, event: null }, 'BAD_EVENT', `uom: ${mistaken}`, null, unitHint(mistaken)),
      );
    else if (!event.ok) {
      const { code, concerns } = event.error;
      const [, unit] = /\.uom: (.*)$/s.exec(concerns) ?? [];
      const hint = unit === undefined ? supplyHint(code) : unitHint(unit);
      refused.set(part.index, failed({ position, event: null }, code, concerns, null, hint));
    }
    // Refuse it here: no node would accept it, and all later events would wait for it.
    else if (json.length > eventBytesMax)
      refused.set(
        part.index,
        failed({ position, event: event.value }, 'EVENT_TOO_LARGE', `${json.length} of ${eventBytesMax} bytes`),
      );
    else readable.push({ ...part, event: event.value });
  }
  return { readable, declared, refused };
}

/** Why an event of XML could not be converted; null if it is not such an event. */
function unconvertedIn(json: Bytes): string | null {
  const read = parseJson(json, EVENT_BYTES_MAX);
  const reason = read.ok && isJsonObject(read.value) ? read.value.get(UNCONVERTED) : null;
  return typeof reason === 'string' ? reason.slice(0, 200) : null;
}

/** Records events one after the other. Returns the first that did not get into a block; null if all did. */
async function submitInOrder(
  inOrder: readonly Readable[],
  declaredHere: ReadonlySet<Hash>,
  ports: CapturePorts,
  finish: Finish,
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
      finish(part, failed(part, 'EVENT_TOO_LARGE', `${bytes} of ${transactionBytesMax} bytes with its ignoreFields`));
    },
    onOutcome(part, outcome, transaction) {
      if (outcome.ok) unrecorded.delete(part);
      finish(part, resultOf(part, transaction, outcome, declaredHere));
    },
  });
  return inOrder.find(part => unrecorded.has(part)) ?? null;
}

export function resultOf(
  sent: Readable,
  transaction: TransactionId,
  outcome: Result<FinalReceipt, Fault>,
  declaredHere: ReadonlySet<Hash>,
): EventResult {
  if (!outcome.ok) {
    const { code, message, hint } = outcome.error;
    return failed(sent, code, message, transaction, hint);
  }
  const { succeeded, code, concerns, events, height } = outcome.value;
  if (!succeeded) return failed(sent, code, concerns, transaction);
  // The ledger may know the event by its former hash.
  const of = { ...sent, event: { ...sent.event, hash: capturedHashes(events)[0] ?? sent.event.hash } };
  const flag = events.find(({ kind }) => kind === 'supply.flagged' || kind === 'supply.stillFlagged')?.attributes;
  if (flag) return { ...failed(of, flag.code!, flag.concerns!, transaction), outcome: 'flagged', height };
  // The event was declared an error before it was recorded.
  if (events.some(event => event.attributes.void === 'true') && !declaredHere.has(sent.event.hash))
    return failed(of, 'DECLARED_ERROR', '', transaction);
  const earlier = events.find(event => event.kind === 'supply.alreadyRecorded');
  const attested = events.some(event => event.kind === 'supply.attested');
  if (earlier) return accepted(of, 'alreadyRecorded', Number(earlier.attributes.height), null);
  const alerts = events.flatMap(({ kind, attributes: { id, reason, member } }) =>
    kind === 'supply.alert' ? [{ id: id!, reason: reason!, member: member! }] : [],
  );
  return { ...accepted(of, attested ? 'attested' : 'recorded', height, transaction), alerts };
}

const accepted = (of: Readable, outcome: Outcome, height: number, transaction: TransactionId | null): EventResult => ({
  ...eventFields(of),
  outcome,
  height,
  transaction,
  code: null,
  concerns: null,
  hint: null,
  alerts: [],
});

const eventFields = ({ position, event }: { readonly position: number; readonly event: EpcisEvent | null }) => ({
  position,
  eventTime: event && new Date(event.time).toISOString(),
  eventID: event && hashUri(event.hash),
});

export function failed(
  of: { readonly position: number; readonly event: EpcisEvent | null },
  code: string,
  concerns: string,
  transaction: TransactionId | null = null,
  otherHint = supplyHint(code),
): EventResult {
  const outcome = code === 'OUTCOME_UNKNOWN' ? 'unknown' : 'refused';
  const hint = HINTS[code] ?? otherHint;
  return { ...eventFields(of), outcome, height: null, transaction, code, concerns, hint, alerts: [] };
}
