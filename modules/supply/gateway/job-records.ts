/** The capture jobs of EPCIS 2.0, by which senders learn what became of their documents. */

import { isDeepStrictEqual } from 'node:util';
import { type CaptureResult, captureAlertText, type EventResult } from '../capture/results.ts';
import type { AcceptedDocument, ErrorBehaviour } from './accepted-documents.ts';

/** An error of one event, in the form of RFC 7807. */
interface Problem {
  readonly type: string;
  readonly title: string;
  readonly detail: string | null;
  readonly position?: number;
  readonly eventID?: string | null;
}

export interface CaptureJob {
  readonly captureID: string;
  readonly createdAt: string;
  readonly finishedAt?: string;
  /** How long the events in `errors` are tried again, while the job runs. */
  readonly retriedUntil?: string;
  readonly running: boolean;
  readonly success: boolean;
  readonly captureErrorBehaviour: ErrorBehaviour;
  readonly errors: readonly Problem[];
  /** The first few; the log has all. */
  readonly warnings?: readonly string[];
}

/** A document with its job, until that ends. */
export interface Queued {
  readonly job: CaptureJob;
  readonly document: AcceptedDocument;
  /** What was left out of the document before it was accepted. */
  readonly notices: readonly string[];
  /** What became of its events so far, if it is captured again because not all were recorded in time. */
  readonly events: readonly EventResult[];
  /** The states of what earlier refusals concerned, before this attempt; null if they were not known. */
  readonly states: readonly string[] | null;
  /** When it was captured for the first time since the gateway started. */
  readonly firstTriedAt?: number;
}

/**
 * Called when a job has ended, and when other errors than before are left while it runs. `refusedPath` is where the
 * document of a job with errors is kept after its end.
 */
export type OnResult = (job: CaptureJob, captured: CaptureResult | null, refusedPath: string | null) => void;

export interface EndedJob {
  readonly job: CaptureJob;
  readonly captured: CaptureResult | null;
}

/** Jobs kept after their end, for senders that ask minutes later. Those with errors take more memory. */
const SUCCEEDED_KEPT = 50_000;
const FAILED_KEPT = 1_000;
/** Errors kept for each job. Every event of a document may have one. */
const ERRORS_KEPT = 100;
/** Few and short, because jobs that succeed have them, too. */
const WARNINGS_KEPT = 5;
const TEXT_LENGTH_MAX = 300;
const AGAIN = 'correct those above, and send the document again';
/** Refusals that say nothing about the event, only that the network did not record it in time. */
export const NOT_IN_TIME: ReadonlySet<string | null> = new Set(['EXPIRED', 'OUTCOME_UNKNOWN', 'AFTER_NOT_RECORDED']);

/** Copies the text, because a part of a string keeps the whole in memory. */
const shortened = (text: string): string => Buffer.from(text.slice(0, TEXT_LENGTH_MAX)).toString();

const problemOf = ({ position, eventID, code, concerns, hint }: EventResult): Problem => ({
  type: 'epcisException:ValidationException',
  title: `event ${position}: ${code}${concerns ? ` (${concerns})` : ''}`,
  detail: hint,
  position,
  eventID,
});

/** Lists the errors of a document. Events that failed because an earlier one did come last. */
export function problemsOf({ events, masterData }: CaptureResult): readonly Problem[] {
  const type = 'epcisException:ValidationException';
  const ofEvents = events
    .filter(({ code, outcome }) => code !== null && (outcome === 'refused' || outcome === 'unknown'))
    .toSorted((a, b) => Number(NOT_IN_TIME.has(a.code)) - Number(NOT_IN_TIME.has(b.code)));
  const ofIds = masterData?.refused ?? [];
  const rest = ({ length }: readonly unknown[], what: string): readonly Problem[] =>
    length > ERRORS_KEPT ? [{ type, title: `${length - ERRORS_KEPT} more ${what} were refused`, detail: AGAIN }] : [];
  return [
    ...ofEvents.slice(0, ERRORS_KEPT).map(problemOf),
    ...rest(ofEvents, 'events'),
    ...ofIds.slice(0, ERRORS_KEPT).map(({ id, code, concerns, hint }) => {
      return { type, title: shortened(`master data of ${id}: ${code} (${concerns})`), detail: hint };
    }),
    ...rest(ofIds, 'descriptions'),
  ];
}

/** What was left out of a document, flagged, or recorded although it looks wrong. */
export const warningsOf = ({ notices, events }: CaptureResult): readonly string[] => [
  ...notices.map(notice => `note: ${notice}`),
  ...events.flatMap(({ position, outcome, code, concerns, hint, alerts }) => [
    ...(code !== null && (outcome === 'flagged' || outcome === 'recorded')
      ? [`event ${position}: ${outcome}: ${code} (${concerns || hint})`]
      : []),
    ...alerts.map(alert => `event ${position}: ${captureAlertText(alert)}`),
  ]),
];

/** The first warnings of a job, with those of its earlier attempts. */
export function keptWarnings(job: CaptureJob, captured: CaptureResult): Pick<CaptureJob, 'warnings'> {
  const added = warningsOf(captured).slice(0, WARNINGS_KEPT).map(shortened);
  const warnings = [...new Set([...(job.warnings ?? []), ...added])].slice(0, WARNINGS_KEPT);
  return warnings.length === 0 ? {} : { warnings };
}

export class JobRecords {
  readonly #onResult: OnResult;
  readonly #jobs = new Map<string, CaptureJob>();
  readonly #succeeded: string[] = [];
  readonly #failed: string[] = [];
  readonly #waiters = new Map<string, (ended: EndedJob) => void>();
  #removing = Promise.resolve();

  constructor(onResult: OnResult) {
    this.#onResult = onResult;
  }

  begin({ captureID, createdAt, behaviour: captureErrorBehaviour }: AcceptedDocument): CaptureJob {
    const job = { captureID, createdAt, running: true, success: true, captureErrorBehaviour, errors: [] };
    this.#jobs.set(captureID, job);
    return job;
  }

  /** Replaces a job that goes on with errors, and reports them if they are new. */
  update(job: CaptureJob, captured: CaptureResult): void {
    const before = this.#jobs.get(job.captureID);
    this.#jobs.set(job.captureID, job);
    if (!isDeepStrictEqual(job.errors, before?.errors)) this.#onResult(job, captured, null);
  }

  /** Ends a job. Removes its document, or keeps it to be repaired. */
  end({ job, document }: Queued, captured: CaptureResult | null): void {
    let refusedPath: string | null = null;
    // If the file stays, the next start of the gateway captures it again, which records nothing twice.
    if (job.success) {
      const removed = document.remove().catch(() => {});
      this.#removing = this.#removing.then(() => removed);
    } else
      try {
        refusedPath = document.refuse();
      } catch {}
    const { retriedUntil, ...rest } = job;
    const endedJob = { ...rest, finishedAt: new Date().toISOString(), running: false };
    this.#jobs.set(job.captureID, endedJob);
    const [ended, keptMax] = job.success ? [this.#succeeded, SUCCEEDED_KEPT] : [this.#failed, FAILED_KEPT];
    ended.push(job.captureID);
    if (ended.length > keptMax) this.#jobs.delete(ended.shift()!);
    this.#onResult(endedJob, captured, refusedPath);
    this.#waiters.get(job.captureID)?.({ job: endedJob, captured });
    this.#waiters.delete(job.captureID);
  }

  get(captureID: string): CaptureJob | null {
    return this.#jobs.get(captureID) ?? null;
  }

  list(): readonly CaptureJob[] {
    return [...this.#jobs.values()].reverse();
  }

  /** For one caller, who must call it as soon as the job has begun: results are not kept. */
  async ended(captureID: string): Promise<EndedJob> {
    const job = this.#jobs.get(captureID)!;
    return job.running ? new Promise(resolve => this.#waiters.set(captureID, resolve)) : { job, captured: null };
  }

  /** Resolves when the documents of the jobs that have succeeded are removed. */
  removed(): Promise<void> {
    return this.#removing;
  }
}
