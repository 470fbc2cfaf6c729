/**
 * Serves one subscription. The ledger is its queue: a subscription is only a record time, which advances when the
 * subscriber has taken all events before it. So each event arrives at least once, and in the order of the ledger.
 */
import { CONTENT_TOO_LARGE, checkSameNetwork, NotTaken, WEBHOOK_BACKOFF } from '../../../../cli/module-server.ts';
import { pause, retry } from '../../../../client/rpc/timer.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import { Refusal } from '../http/answer.ts';
import type { EpcFormat } from '../http/negotiation.ts';
import { type Batch, type BlockMark, type EventFeed, recordTimeOf, type StandingQuery } from '../queries/follow.ts';
import { type NamedQuery, paramsOf } from '../queries/named-query.ts';
import { resultsOf } from '../queries/results.ts';
import { type Controls, nextRun } from './controls.ts';

export interface Progress {
  /** Of the network whose record time it is. A stored subscription without one takes the first that answers. */
  readonly genesisId?: string | undefined;
  /** The newest block when it last read. The record time holds only in a history with that block. */
  readonly lastBlock?: BlockMark | undefined;
  /** Events from this record time on are still to be delivered. */
  readonly minRecordTime: Millis;
  /** When the schedule has its next run; null without one. It stays until that run is complete. */
  readonly dueAt: Millis | null;
  readonly lastNotifiedAt: Millis | null;
}

export interface Subscription extends Controls, Progress {
  readonly subscriptionID: string;
  readonly query: NamedQuery;
  readonly epcFormat: EpcFormat;
  readonly createdAt: Millis;
}

export interface DeliveryPorts {
  readonly ledger: EventFeed;
  /**
   * Resolves when the subscriber has the text. A {@link NotTaken} with status 413, or a timeout, asks for smaller
   * batches.
   */
  send(text: string): Promise<void>;
  onProgress(progress: Progress): void;
  /** Called with the reason before each new attempt, and with null after a success. */
  onError(reason: string | null): void;
  /** Throws to end the subscription, which otherwise waits for nodes of its own network and history. */
  onOtherLedger?(refusal: Refusal): Promise<void>;
  readonly signal: AbortSignal;
}

const EVENTS_PER_REQUEST = 100;
/** After a timeout, each success lets requests grow by this factor: the receiver may only have been down. */
const GROWTH = 1.05;
/** The clock may be corrected during a long wait. */
const WAIT_MS_MAX = 60_000;

const lostEvents = (from: Millis, { recordedSince }: Batch): Refusal =>
  new Refusal(
    500,
    'Implementation',
    `events that were recorded from ${new Date(from).toISOString()} to ${recordedSince} may be missing`,
    'the node has dropped their blocks: query a node that keeps them',
  );

/** Going on would pass over the events that the subscription's own ledger has before its record time. */
const isOtherLedger = (error: Error): error is FaultError =>
  error instanceof FaultError && ['OTHER_NETWORK', 'OTHER_HISTORY'].includes(error.code);

const reasonOf = (error: Error): string =>
  error instanceof Refusal ? `${error.message}; ${error.problem.detail}` : error.message;

/** The record time with which the subscriber wants to begin; null if it has named none. */
export const startOf = ({ initialRecordTime }: Controls): Millis | null =>
  initialRecordTime === null ? null : Math.max(0, Date.parse(initialRecordTime));

export class Delivery {
  readonly #subscription: Subscription;
  readonly #ports: DeliveryPorts;
  readonly #query: StandingQuery;
  readonly #progress: { -readonly [K in keyof Progress]: Progress[K] };
  /** The length of the shortest text with several events that was too large for the subscriber. */
  #refusedLength = Number.POSITIVE_INFINITY;
  /** The length from which a text with several events may take the subscriber too long. */
  #slowLength = Number.POSITIVE_INFINITY;

  constructor(subscription: Subscription, ports: DeliveryPorts) {
    const params = paramsOf(subscription.query);
    params.delete('orderBy');
    params.delete('orderDirection');
    params.set('perPage', String(EVENTS_PER_REQUEST));
    this.#subscription = subscription;
    this.#ports = ports;
    this.#query = { params, extensions: subscription.query.extensions };
    const { genesisId, lastBlock, minRecordTime, dueAt, lastNotifiedAt } = subscription;
    this.#progress = { genesisId, lastBlock, minRecordTime, dueAt, lastNotifiedAt };
  }

  /** Resolves when the signal is aborted. Rejects only as `onOtherLedger` does. */
  async serve(): Promise<void> {
    const { signal } = this.#ports;
    try {
      while (!signal.aborted) await this.#retry(() => this.#run());
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  }

  /** Returns false if the batch has to be divided. A single event cannot be, and is never left out. */
  async #offer(batch: Batch): Promise<boolean> {
    const { epcFormat, query, subscriptionID } = this.#subscription;
    const text = writeJson(resultsOf(batch, { epcFormat, queryName: query.name, subscriptionID }));
    const isDivisible = batch.events.length > 1;
    if (isDivisible && text.length >= Math.min(this.#refusedLength, this.#slowLength)) return false;
    try {
      await this.#ports.send(text);
    } catch (error) {
      if (!isDivisible || !(error instanceof NotTaken)) throw error;
      if (error.status === CONTENT_TOO_LARGE) {
        this.#refusedLength = text.length;
        return false;
      }
      // The next attempt, after the usual pause, divides it.
      if (error.hasTimedOut) this.#slowLength = text.length / 2;
      throw error;
    }
    this.#slowLength *= GROWTH;
    this.#progress.lastNotifiedAt = Date.now();
    return true;
  }

  async #notify(batch: Batch): Promise<void> {
    if (await this.#retry(() => this.#offer(batch))) return;
    const middle = Math.ceil(batch.events.length / 2);
    await this.#notify({ ...batch, events: batch.events.slice(0, middle) });
    this.#progress.minRecordTime = recordTimeOf(batch.events[middle - 1]!);
    this.#advance();
    await this.#notify({ ...batch, events: batch.events.slice(middle) });
  }

  #advance(): void {
    const { onProgress, onError, signal } = this.#ports;
    signal.throwIfAborted();
    onProgress({ ...this.#progress });
    onError(null);
  }

  /** The same text is sent until it is taken, so that a failure repeats nothing else. */
  #retry<T>(attempt: () => Promise<T>): Promise<T> {
    const { onError, onOtherLedger, signal } = this.#ports;
    return retry(attempt, WEBHOOK_BACKOFF, signal, async ({ error }) => {
      if (!isOtherLedger(error)) return onError(reasonOf(error));
      const refusal = new Refusal(500, 'Implementation', `${error.code}: ${error.message}`, error.hint);
      onError(reasonOf(refusal));
      await onOtherLedger?.(refusal);
    });
  }

  async #run(): Promise<void> {
    const { ledger, send, signal } = this.#ports;
    const { schedule, reportIfEmpty } = this.#subscription;
    const progress = this.#progress;
    if (progress.dueAt === null) await ledger.waitPast(progress.minRecordTime);
    else while (Date.now() < progress.dueAt) await pause(Math.min(progress.dueAt - Date.now(), WAIT_MS_MAX), signal);
    const { genesisId, block, horizon: until } = await ledger.newest();
    progress.genesisId ??= genesisId;
    checkSameNetwork('the subscription', progress.genesisId, genesisId, 'subscribe again');
    if (until > progress.minRecordTime) {
      if (progress.lastBlock !== undefined) await ledger.checkHistory(progress.lastBlock, block);
      progress.lastBlock = block;
    } else if (progress.dueAt === null) return this.#advance();
    // An `initialRecordTime` before the oldest block of the node asks for all that it has, and is no gap.
    let mayHaveGap = progress.minRecordTime !== startOf(this.#subscription);
    let last: Batch | null = null;
    let count = 0;
    for await (const batch of ledger.batches(this.#query, progress.minRecordTime, until, signal)) {
      if (mayHaveGap && Date.parse(batch.recordedSince) > progress.minRecordTime)
        await this.#retry(() => send(JSON.stringify(lostEvents(progress.minRecordTime, batch).problem)));
      if (batch.events.length > 0) await this.#notify(batch);
      last = batch;
      count += batch.events.length;
      progress.minRecordTime = batch.resumeAt;
      mayHaveGap = false;
      this.#advance();
    }
    if (schedule === null) return;
    if (count === 0 && reportIfEmpty) await this.#notify(last!);
    progress.dueAt = nextRun(schedule, Math.max(Date.now(), progress.dueAt!));
    this.#advance();
  }
}
