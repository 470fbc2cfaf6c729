/**
 * The queue of documents to be captured, as capture jobs of EPCIS 2.0. Documents are captured in the order in which
 * they came, because events can depend on those of an earlier document; those that wait are captured together. While no
 * node can accept a document, it stays at the head of the queue. Documents that were left when the queue was stopped
 * come first.
 */
import { faultOf, isSystemError } from '../../../cli/module.ts';
import { pause } from '../../../client/rpc/timer.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import { TOGETHER_BYTES_MAX, TOGETHER_MAX } from '../capture/capture.ts';
import type { CaptureResult } from '../capture/results.ts';
import type { SplitDocument } from '../client/epcis-document.ts';
import type { AcceptedDocument, AcceptedDocuments, ErrorBehaviour } from './accepted-documents.ts';
import { expandedBytes } from './document-limits.ts';
import { type CaptureJob, JobRecords, NOT_IN_TIME, type OnResult, type Queued } from './job-records.ts';
import { Retries } from './retries.ts';

/** Thrown by `capture` for a single document, to end its job. After any other fault it is tried again. */
export class DocumentRefused extends FaultError {}

export interface JobPorts {
  readonly documents: AcceptedDocuments;
  /** Reads an accepted document. A fault ends its job, but an error of the operating system does not. */
  parse(document: Bytes): Promise<SplitDocument>;
  /**
   * Captures documents in this order, and returns a result for each. May be called several times for the same one, and
   * must not record its events twice. With `rollback` there is one document.
   */
  capture(
    documents: readonly SplitDocument[],
    signal: AbortSignal,
    behaviour: ErrorBehaviour,
  ): Promise<readonly CaptureResult[]>;
  /** Returns what is recorded about each thing, as a text that changes with it. */
  statesOf(things: readonly string[]): Promise<readonly string[]>;
  readonly onResult: OnResult;
  /** Called before a retry: the document could not be read, no node accepted it, or not all was recorded in time. */
  onDelay(reason: Fault): void;
  readonly delayMs?: number;
}

/** Of the queue on the disk, where each document stays until it is captured. */
const QUEUE_BYTES_MAX = 256 * 1024 * 1024;
/**
 * Those of two hours from a sender of a million a day, while no node answers. Each takes 1 KB of memory, and 50 µs when
 * the gateway starts.
 */
const QUEUE_MAX = 100_000;
const DELAY_MS = 5_000;
/** With these, nodes accept nothing from the account until somebody corrects that or the wallet, or the day ends. */
const ACCOUNT_REFUSED: ReadonlySet<string | null> = new Set([
  'UNKNOWN_SENDER',
  'WRONG_KEYS',
  'NOT_AUTHORISED',
  'OVER_BUDGET',
]);
/** Whether a transaction that failed with this code says nothing against its document. */
export const mayPass = (code: string | null): boolean => NOT_IN_TIME.has(code) || ACCOUNT_REFUSED.has(code);

export class CaptureJobs {
  readonly #ports: JobPorts;
  readonly #jobs: JobRecords;
  readonly #retries: Retries;
  readonly #queue: Queued[] = [];
  readonly #stopped = new AbortController();
  /** How many documents are captured together. Fewer after an attempt that did not capture all. */
  #countMax = TOGETHER_MAX;
  /** Both include documents that are still being received. */
  #documentsHeld = 0;
  #bytesHeld = 0;
  #capturing = Promise.resolve();
  #overBudget: Fault | null = null;

  constructor(ports: JobPorts) {
    const { documents, statesOf, onResult, delayMs = DELAY_MS } = ports;
    this.#ports = ports;
    this.#jobs = new JobRecords(onResult);
    const enqueue = (queued: Queued): void => this.#enqueue(queued);
    this.#retries = new Retries({ jobs: this.#jobs, statesOf, enqueue, delayMs, signal: this.#stopped.signal });
    for (const document of documents.left) this.#accept(document, []);
  }

  /** Set while the queue waits because the budget of the member is spent. */
  get overBudget(): Fault | null {
    return this.#overBudget;
  }

  /** Reserves capacity for a document that is being received, until {@link release}. Returns false if there is none. */
  reserve(bytes: number): boolean {
    if (this.#bytesHeld + bytes > QUEUE_BYTES_MAX || this.#documentsHeld >= QUEUE_MAX) return false;
    this.#hold(bytes);
    return true;
  }

  release(bytes: number): void {
    this.#documentsHeld -= 1;
    this.#bytesHeld -= bytes;
  }

  /**
   * Adds a received document to the queue, and returns once it is on the disk. Reserve capacity for the document until
   * then. `notices` is what was left out of it before.
   */
  async add(document: Bytes, notices: readonly string[] = [], behaviour?: ErrorBehaviour): Promise<CaptureJob> {
    return this.#accept(await this.#ports.documents.add(document, behaviour), notices);
  }

  readonly get: JobRecords['get'] = captureID => {
    const job = this.#jobs.get(captureID);
    return job && this.#withBudget(job);
  };
  /** Returns the jobs, the last one first. */
  readonly list: JobRecords['list'] = () => this.#jobs.list().map(job => this.#withBudget(job));
  readonly ended: JobRecords['ended'] = captureID => this.#jobs.ended(captureID);

  /** Stops capturing. Returns how many documents are left for the next time. */
  async stop(): Promise<number> {
    this.#stopped.abort();
    await this.#capturing;
    await this.#jobs.removed();
    return this.#documentsHeld + this.#retries.count;
  }

  /** It is a warning, because the job still succeeds once there is a budget again. */
  #withBudget(job: CaptureJob): CaptureJob {
    if (this.#overBudget === null || !job.running) return job;
    return { ...job, warnings: [...(job.warnings ?? []), `waiting: OVER_BUDGET: ${this.#overBudget.message}`] };
  }

  #delay(reason: Fault): void {
    this.#overBudget = reason.code === 'OVER_BUDGET' ? reason : null;
    this.#ports.onDelay(reason);
  }

  #hold(bytes: number): void {
    this.#documentsHeld += 1;
    this.#bytesHeld += bytes;
  }

  async #captureWaiting(): Promise<void> {
    const { delayMs = DELAY_MS } = this.#ports;
    const { signal } = this.#stopped;
    let isLate = false;
    while (this.#queue.length > 0 && !signal.aborted) {
      isLate = await this.#captureNext(isLate);
      // It rejects when the queue is stopped.
      if (isLate) await pause(delayMs, signal).catch(() => {});
    }
  }

  /** Returns whether no node accepts the document that is now the first, or not all of it was recorded in time. */
  async #captureNext(wasLate: boolean): Promise<boolean> {
    const { parse, capture, statesOf } = this.#ports;
    const { signal } = this.#stopped;
    let read: readonly SplitDocument[] = [];
    let results: readonly CaptureResult[];
    try {
      // Ask for a node first: reading a long document takes seconds, in which no request is answered.
      if (wasLate) await statesOf([]);
      const first = firstTogether(this.#queue.slice(0, this.#countMax));
      read = await readFirst(first, parse, error => this.#fail(error));
      if (read.length === 0) return false;
      results = await capture(read, signal, first[0]!.document.behaviour);
    } catch (error) {
      if (signal.aborted) return true;
      const isTemporary = !(error instanceof DocumentRefused) && (error instanceof FaultError || isSystemError(error));
      if (isTemporary) this.#delay(faultOf(error));
      else if (read.length === 1) this.#fail(error);
      else this.#countMax = 1;
      return isTemporary;
    }
    this.#countMax = results.length < read.length ? results.length : Math.min(2 * this.#countMax, TOGETHER_MAX);
    for (const [i, result] of results.entries()) this.#queue[i] = withEvents(this.#queue[i]!, result);
    for (const result of results) {
      const { events } = this.#queue[0]!;
      const delay = delayOf({ ...result, events });
      if (delay !== null) {
        this.#delay(delay);
        return true;
      }
      this.#retries.settle(this.#takeFirst(), { ...result, events });
    }
    return false;
  }

  #fail(error: unknown): void {
    const queued = this.#takeFirst();
    const { message, hint } = faultOf(error);
    const exception = error instanceof DocumentRefused ? 'Validation' : 'Implementation';
    const errors = [{ type: `epcisException:${exception}Exception`, title: message, detail: hint }];
    this.#jobs.end({ ...queued, job: { ...queued.job, success: false, errors } }, null);
  }

  #takeFirst(): Queued {
    const queued = this.#queue.shift()!;
    this.#overBudget = null;
    this.release(queued.document.length);
    return queued;
  }

  #enqueue(queued: Queued): void {
    this.#hold(queued.document.length);
    if (this.#queue.push(queued) === 1) this.#capturing = this.#capturing.then(() => this.#captureWaiting());
  }

  #accept(document: AcceptedDocument, notices: readonly string[]): CaptureJob {
    const job = this.#jobs.begin(document);
    this.#enqueue({ job, document, notices, events: [], states: null });
    return job;
  }
}

/** A document with `rollback` is captured by itself, after those before it. */
function firstTogether(queue: readonly Queued[]): readonly Queued[] {
  const rollback = queue.findIndex(({ document }) => document.behaviour === 'rollback');
  if (rollback === 0) return queue.slice(0, 1);
  return rollback < 0 ? queue : queue.slice(0, rollback);
}

/** Reads as many documents as are captured together. Calls `fail` if the first one is invalid or withdrawn. */
async function readFirst(
  queue: readonly Queued[],
  parse: JobPorts['parse'],
  fail: (error: unknown) => void,
): Promise<readonly SplitDocument[]> {
  const read: SplitDocument[] = [];
  let bytes = 0;
  for (const { document } of queue) {
    // A short document can have long events.
    if (read.length > 0) bytes += Math.max(queue[read.length - 1]!.document.length, expandedBytes(read.at(-1)!));
    if (read.length > 0 && bytes + document.length > TOGETHER_BYTES_MAX) break;
    try {
      read.push(await parse(document.read()));
    } catch (error) {
      if (read.length > 0) break;
      if (isSystemError(error)) throw error;
      fail(error);
      break;
    }
  }
  return read;
}

/** Keeps the alerts of earlier attempts: only the one that recorded an event tells what looked wrong about it. */
const withEvents = (queued: Queued, { events }: CaptureResult): Queued => ({
  ...queued,
  events: events.map((event, i) => ({ ...event, alerts: [...(queued.events[i]?.alerts ?? []), ...event.alerts] })),
});

/** Returns why a document has to be captured again; null if all its events are decided. */
function delayOf({ events, firstUnrecorded }: CaptureResult): Fault | null {
  // If all events are in blocks, an outcome is only unknown for want of an answer.
  const undecided =
    firstUnrecorded.length > 0 ? firstUnrecorded : events.filter(({ outcome }) => outcome === 'unknown');
  const late = undecided.find(({ code }) => mayPass(code));
  if (late === undefined) return null;
  const hint = ACCOUNT_REFUSED.has(late.code) ? late.hint : 'it will be sent again';
  return { code: late.code!, message: late.concerns ?? '', hint: hint ?? '' };
}
