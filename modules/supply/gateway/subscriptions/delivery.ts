/**
 * Serves one subscription. The ledger is its queue: a subscription is only a record time, which advances when the
 * subscriber has taken all events before it. So each event arrives at least once, and in the order of the ledger.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import { Refusal } from '../http/answer.ts';
import type { EpcFormat } from '../http/negotiation.ts';
import { type Batch, type Ledger, recordTimeOf } from '../queries/follow.ts';
import { type NamedQuery, paramsOf } from '../queries/named-query.ts';
import { resultsOf } from '../queries/results.ts';
import { type Controls, nextRun } from './controls.ts';
import { TooLarge } from './webhook.ts';

export interface Progress {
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
  readonly ledger: Ledger;
  /** Resolves when the subscriber has the text. Rejects with {@link TooLarge} if it asks for smaller batches. */
  send(text: string): Promise<void>;
  onProgress(progress: Progress): void;
  /** Called with the reason before each new attempt, and with null after a success. */
  onError(reason: string | null): void;
  readonly signal: AbortSignal;
}

const EVENTS_PER_REQUEST = 100;
const [RETRY_MS_MIN, RETRY_MS_MAX] = [500, 60_000];
/** The clock may be corrected during a long wait. */
const WAIT_MS_MAX = 60_000;

const lostEvents = (from: Millis, { recordedSince }: Batch): Refusal =>
  new Refusal(
    500,
    'Implementation',
    `events that were recorded from ${new Date(from).toISOString()} to ${recordedSince} may be missing`,
    'the node has dropped their blocks: query a node that keeps them',
  );

/** The record time with which the subscriber wants to begin; null if it has named none. */
export const startOf = ({ initialRecordTime }: Controls): Millis | null =>
  initialRecordTime === null ? null : Math.max(0, Date.parse(initialRecordTime));

/** Resolves when the signal is aborted. */
export async function deliver(subscription: Subscription, ports: DeliveryPorts): Promise<void> {
  const { ledger, send, onProgress, onError, signal } = ports;
  const { subscriptionID, query, epcFormat, schedule, reportIfEmpty } = subscription;
  const params = paramsOf(query);
  params.delete('orderBy');
  params.delete('orderDirection');
  params.set('perPage', String(EVENTS_PER_REQUEST));
  let { minRecordTime, dueAt, lastNotifiedAt } = subscription;
  const initialTime = startOf(subscription);
  let failures = 0;
  /** The length of the shortest text with several events that was too large for the subscriber. */
  let refusedLength = Number.POSITIVE_INFINITY;

  /** Returns false if the batch has to be divided. A single event cannot be, and is never left out. */
  async function offer(batch: Batch): Promise<boolean> {
    const text = writeJson(resultsOf(batch, { epcFormat, queryName: query.name, subscriptionID }));
    const isDivisible = batch.events.length > 1;
    if (isDivisible && text.length >= refusedLength) return false;
    try {
      await send(text);
    } catch (error) {
      if (!(error instanceof TooLarge)) throw error;
      if (!isDivisible)
        throw new Error(`${error.message}; let it take ${Buffer.byteLength(text)} bytes, which cannot be divided`);
      refusedLength = text.length;
      return false;
    }
    lastNotifiedAt = Date.now();
    return true;
  }

  async function notify(batch: Batch): Promise<void> {
    if (await persist(() => offer(batch))) return;
    const middle = Math.ceil(batch.events.length / 2);
    await notify({ ...batch, events: batch.events.slice(0, middle) });
    minRecordTime = recordTimeOf(batch.events[middle - 1]!);
    advance();
    await notify({ ...batch, events: batch.events.slice(middle) });
  }

  function advance(): void {
    signal.throwIfAborted();
    onProgress({ minRecordTime, dueAt, lastNotifiedAt });
    failures = 0;
    onError(null);
  }

  /** The same text is sent until it is taken, so that a failure repeats nothing else. */
  async function persist<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;)
      try {
        return await attempt();
      } catch (error) {
        signal.throwIfAborted();
        onError(error instanceof Refusal ? `${error.message}; ${error.problem.detail}` : (error as Error).message);
        await sleep(Math.min(RETRY_MS_MIN * 2 ** failures++, RETRY_MS_MAX), undefined, { signal });
      }
  }

  async function run(): Promise<void> {
    if (dueAt === null) await ledger.waitPast(minRecordTime);
    else while (Date.now() < dueAt) await sleep(Math.min(dueAt - Date.now(), WAIT_MS_MAX), undefined, { signal });
    const until = await ledger.horizon();
    if (dueAt === null && until <= minRecordTime) return advance();
    // Who asks for events since long ago wants all that there are. Only a position that was reached can be lost.
    let mayHaveGap = minRecordTime !== initialTime;
    let [last, count]: [Batch | null, number] = [null, 0];
    for await (const batch of ledger.batches({ params, extensions: query.extensions }, minRecordTime, until, signal)) {
      if (mayHaveGap && Date.parse(batch.recordedSince) > minRecordTime)
        await persist(() => send(JSON.stringify(lostEvents(minRecordTime, batch).problem)));
      if (batch.events.length > 0) await notify(batch);
      [last, count, minRecordTime, mayHaveGap] = [batch, count + batch.events.length, batch.resumeAt, false];
      advance();
    }
    if (schedule === null) return;
    if (count === 0 && reportIfEmpty) await notify(last!);
    dueAt = nextRun(schedule, Math.max(Date.now(), dueAt!));
    advance();
  }

  try {
    while (!signal.aborted) await persist(run);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}
