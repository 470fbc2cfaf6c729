/**
 * Message queues do not always keep the order. So a document with events that were refused for the lack of others is
 * kept, and captured again when somebody has recorded something about the same things.
 */

import { isDeepStrictEqual } from 'node:util';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { pause } from '../../../client/rpc/timer.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { CaptureResult } from '../capture/results.ts';
import type { RefusalCode } from '../rules/refusals.ts';
import { type JobRecords, keptWarnings, problemsOf, type Queued } from './job-records.ts';

/** Documents kept to be captured again. If there are more, the oldest is refused, so that they do not fill the disk. */
const REFUSED_MAX = 5_000;
const REFUSED_BYTES_MAX = 256 * 1024 * 1024;
/** How long after its acceptance a document is captured again. */
const RETRY_PERIOD_MS = 24 * 60 * 60 * 1000;
/** After a longer outage, what a document lacks may still be in the queue. */
const RETRY_DELAYS_MIN = 200;
/** Some changes do not show in the state of a thing, such as those of its contents. */
const RETRY_ANYWAY_MS = 60 * 60 * 1000;
/**
 * How long a document waits at least between two attempts, as a part of the time for which it has been tried. Each one
 * is a transaction, and some lots change all the time.
 */
const RETRY_PAUSE_RATIO = 0.1;
/** Things of a document whose state is watched. Every event may concern another one. */
const THINGS_MAX = 20;
/** Nodes limit the calls per second. */
const PAUSE_PER_DOCUMENT_MS = 10;
/** Refusals because of where things were, or how much of them. Other events can change that, also those of partners. */
const CURED_BY_OTHERS: ReadonlySet<string | null> = new Set<RefusalCode>([
  'NOT_COMMISSIONED',
  // Of a lot, if its first part is recorded later than the second.
  'EVENT_OUT_OF_ORDER',
  'NOT_HOLDER',
  'IN_TRANSIT',
  'SOLD',
  'NOT_ADDRESSED_TO_YOU',
  'NOT_SHIPPED',
  'INSIDE_CONTAINER',
  'NOT_INSIDE',
  'CONTAINER_NOT_EMPTY',
  'CONTAINER_FULL',
  'CONTAINER_TOO_DEEP',
  'CONTAINER_CYCLE',
  'INSUFFICIENT_QUANTITY',
  'TOO_MANY_SHIPPERS',
  'EVENT_HAS_DEPENDANTS',
]);

/** A document with events that may be accepted once others are recorded. */
interface Refused extends Queued {
  readonly captured: CaptureResult;
  /** What the refusals concern. */
  readonly things: readonly string[];
  readonly firstTriedAt: number;
  readonly lastTriedAt: number;
}

/** Returns what the refusals concern that other events can cure; nothing if there is none. */
function thingsMissing({ events }: CaptureResult): readonly string[] {
  const curable = events.filter(({ outcome, code }) => outcome !== 'flagged' && CURED_BY_OTHERS.has(code));
  return [...new Set(curable.map(({ concerns }) => concerns ?? ''))].slice(0, THINGS_MAX);
}

/** Answers about something that is not recorded, and about what is no id of a thing, such as the hash of an event. */
const STATELESS: readonly string[] = ['NOT_FOUND', 'BAD_ID'];

/** Returns what is recorded about each thing, as a text that changes when the thing moves or some of it is added. */
export async function thingStates(rpc: Rpc, things: readonly string[]): Promise<readonly string[]> {
  const params = things.map(epc => ({ epc }));
  return (await rpc.callMany('supply_getItem', params)).map(answer => {
    if (answer.ok) return JSON.stringify(answer.value);
    if (STATELESS.includes(answer.error.code)) return answer.error.code;
    throw new FaultError(answer.error);
  });
}

interface RetryPorts {
  readonly jobs: JobRecords;
  statesOf(things: readonly string[]): Promise<readonly string[]>;
  enqueue(queued: Queued): void;
  readonly delayMs: number;
  readonly signal: AbortSignal;
}

export class Retries {
  readonly #ports: RetryPorts;
  /** Those that were captured longest ago come first. */
  readonly #refused = new Set<Refused>();
  #isWatching = false;

  constructor(ports: RetryPorts) {
    this.#ports = ports;
  }

  /** How many documents wait for others. */
  get count(): number {
    return this.#refused.size;
  }

  /** Ends the job of a document that was captured, unless other documents can cure its errors. */
  settle(queued: Queued, done: CaptureResult): void {
    const { jobs, delayMs } = this.#ports;
    const { job } = queued;
    const errors = problemsOf(done);
    const captured = { ...done, notices: [...queued.notices, ...done.notices] };
    const tried = { ...queued, job: { ...job, success: errors.length === 0, errors, ...keptWarnings(job, captured) } };
    // A sender that asks for a rollback takes a refusal as final.
    const things = job.captureErrorBehaviour === 'rollback' ? [] : thingsMissing(captured);
    const lastTriedAt = Date.now();
    const { firstTriedAt = lastTriedAt } = queued;
    const until = Math.max(Date.parse(job.createdAt) + RETRY_PERIOD_MS, firstTriedAt + RETRY_DELAYS_MIN * delayMs);
    if (things.length === 0 || lastTriedAt >= until) {
      jobs.end(tried, captured);
      return;
    }
    const waiting = { ...tried.job, retriedUntil: new Date(until).toISOString() };
    jobs.update(waiting, captured);
    // What was recorded of it need not be reported again.
    const rest = { ...captured, events: [], notices: [] };
    this.#keep({ ...tried, job: waiting, events: [], captured: rest, things, firstTriedAt, lastTriedAt });
  }

  #giveUp(waiting: Refused): void {
    this.#refused.delete(waiting);
    this.#ports.jobs.end(waiting, waiting.captured);
  }

  #keep(waiting: Refused): void {
    this.#refused.add(waiting);
    const bytes = [...this.#refused].reduce((sum, { document }) => sum + document.length, 0);
    if (this.#refused.size > REFUSED_MAX || bytes > REFUSED_BYTES_MAX)
      this.#giveUp(this.#refused.values().next().value!);
    if (!this.#isWatching)
      this.#watch().catch(error => {
        if (!this.#ports.signal.aborted) throw error;
      });
  }

  /** Captures refused documents again when what they lacked may have been recorded, until none is left. */
  async #watch(): Promise<void> {
    const { statesOf, enqueue, delayMs, signal } = this.#ports;
    this.#isWatching = true;
    while (this.#refused.size > 0) {
      await pause(Math.max(delayMs, this.#refused.size * PAUSE_PER_DOCUMENT_MS), signal);
      const watched = [...this.#refused];
      const things = [...new Set(watched.flatMap(({ things }) => things))];
      const found = await statesOf(things).catch(() => null);
      const stateOf = new Map(found?.map((state, i) => [things[i]!, state]));
      for (const waiting of watched.filter(earlier => this.#refused.has(earlier))) {
        const states = found && waiting.things.map(thing => stateOf.get(thing)!);
        const hasChanged = states !== null && !isDeepStrictEqual(states, waiting.states);
        const pauseMs = hasChanged ? RETRY_PAUSE_RATIO * (waiting.lastTriedAt - waiting.firstTriedAt) : RETRY_ANYWAY_MS;
        const isOver = Date.now() >= Date.parse(waiting.job.retriedUntil!);
        if (Date.now() >= waiting.lastTriedAt + pauseMs || (isOver && (hasChanged || states === null))) {
          this.#refused.delete(waiting);
          enqueue({ ...waiting, states });
        } else if (isOver) this.#giveUp(waiting);
      }
    }
    this.#isWatching = false;
  }
}
