/** Submits large numbers of transactions efficiently: in batches, with a bounded number of batches in flight. */

import { assert } from '../../ledger/types/assert.ts';
import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { FinalReceipt } from '../api.ts';
import { faultOf } from '../rpc/node-faults.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { pause, withTimeout } from '../rpc/timer.ts';
import { duplicateReceipt, LONG_POLL_MS, type SubmitOptions, submitUntilFinal } from './submit.ts';
import { transactionText } from './transaction-file.ts';

export interface SubmitManyOptions extends Pick<SubmitOptions, 'wasSent'> {
  /** Transactions per batch, at most 1000; 250 by default. A function is called at the beginning of each batch. */
  readonly batchSize?: number | (() => number);
  /** Batches in flight over all nodes together; 4 by default. */
  readonly concurrency?: number;
  /** Stops the submission: {@link submitMany} then rejects with the signal's reason. */
  readonly signal?: AbortSignal;
  /**
   * Called once for every transaction as soon as its outcome is known, in no particular order. The outcome is that of
   * `submitUntilFinal`.
   */
  readonly onOutcome?: (transaction: IdentifiedTransaction, outcome: Result<FinalReceipt, Fault>) => void;
}

/** Numbers of transactions by outcome. */
export interface SubmitManyResult {
  /** Final, and took effect. */
  readonly succeeded: number;
  /** Final, but the ledger refused an operation, so they had no effect. */
  readonly failed: number;
  /** Refused by the nodes, expired, or of unknown outcome. */
  readonly refused: number;
}

const BATCH_SIZE = 250;
const CONCURRENCY = 4;
/**
 * A batch waits to be filled for as long as the last one took, within these bounds. If it waited until it is full, the
 * transactions of a slow source would expire in it. If it left sooner, a few small ones would use up the concurrency.
 */
const LINGER_MS_MIN = 100;
const LINGER_MS_MAX = 30_000;
/** Bound on the transactions of one batch. A node accepts up to 2 MiB; the rest is a safety margin. */
const BATCH_BYTES_MAX = 1024 * 1024;

/**
 * Submits every transaction of `transactions` and waits until each is final or has failed. The iterable is read no
 * faster than transactions are sent, so it can be arbitrarily long. An asynchronous one may also be slow. Returns how
 * many had which outcome; `onOutcome` reports each one.
 *
 * Batches go to `nodes` in turn; there must be at least one. Each of them is a client that should have several nodes of
 * the network to fail over to. What a busy node refuses is sent again as a batch. Transactions that are still not
 * settled are submitted one by one.
 *
 * If `onOutcome` throws or `signal` is aborted, the call rejects at once for that reason. Nothing is sent or reported
 * any more, but transactions without an outcome may still take effect. It rejects with an error of `transactions` only
 * after it has reported all that it has sent.
 */
export async function submitMany(
  nodes: readonly Rpc[],
  transactions: Iterable<IdentifiedTransaction> | AsyncIterable<IdentifiedTransaction>,
  options: SubmitManyOptions = {},
): Promise<SubmitManyResult> {
  assert(nodes.length > 0, 'no node to submit to');
  const { batchSize = BATCH_SIZE, concurrency = CONCURRENCY, wasSent = false, signal } = options;
  signal?.throwIfAborted();
  const counts = { succeeded: 0, failed: 0, refused: 0 };
  const submission = new AbortController();
  const abandoned = Promise.withResolvers<never>();
  /** One for each batch: in older versions of Node, a signal grows with every call that uses it. */
  const inFlight = new Set<AbortController>();
  let lastBatchMs = 0;
  const batches = batchesOf(
    transactions,
    typeof batchSize === 'number' ? () => batchSize : batchSize,
    () => Math.min(Math.max(lastBatchMs, LINGER_MS_MIN), LINGER_MS_MAX),
    submission.signal,
  );
  let nodeIndex = 0;

  function abandon(reason: unknown): void {
    for (const controller of [submission, ...inFlight]) controller.abort(reason);
    abandoned.reject(reason);
  }

  const report: Report = (transaction, outcome) => {
    if (submission.signal.aborted) return;
    counts[!outcome.ok ? 'refused' : outcome.value.succeeded ? 'succeeded' : 'failed']++;
    try {
      options.onOutcome?.(transaction, outcome);
    } catch (error) {
      abandon(error);
    }
  };

  /** Rejects only with an error of the source. */
  async function worker(): Promise<void> {
    for (let next = await batches.next(); !next.done && !submission.signal.aborted; next = await batches.next()) {
      const controller = new AbortController();
      inFlight.add(controller);
      const sentAt = performance.now();
      const node = nodes[nodeIndex++ % nodes.length]!;
      await submitBatch(node, next.value, controller.signal, report, { mayHaveArrived: wasSent }).catch(abandon);
      lastBatchMs = performance.now() - sentAt;
      inFlight.delete(controller);
    }
  }

  const onAbort = () => abandon(signal!.reason);
  signal?.addEventListener('abort', onAbort);
  try {
    const workers = Array.from({ length: concurrency }, worker);
    await Promise.race([abandoned.promise, Promise.allSettled(workers)]);
    await Promise.all(workers);
    return counts;
  } finally {
    signal?.removeEventListener('abort', onAbort);
    // The source may have a file to close. Do not wait for that: it may be waiting for its next transaction.
    batches.return(undefined).catch(() => {});
  }
}

/**
 * Splits the transactions into batches. Workers can share the generator, since an async generator handles one `next` at
 * a time.
 */
async function* batchesOf(
  transactions: Iterable<IdentifiedTransaction> | AsyncIterable<IdentifiedTransaction>,
  nextSize: () => number,
  lingerMs: () => number,
  signal: AbortSignal,
): AsyncGenerator<readonly IdentifiedTransaction[]> {
  const source = (async function* () {
    yield* transactions;
  })();
  /** A read that the last batch could not wait for, or had no capacity for. */
  let next: ReturnType<typeof source.next> | null = null;

  async function batchFrom(first: IdentifiedTransaction): Promise<IdentifiedTransaction[]> {
    const batch = [first];
    const size = nextSize();
    const dueAt = performance.now() + lingerMs();
    for (let bytes = first.size; batch.length < size && !signal.aborted; next = null) {
      next = source.next();
      const read = await withTimeout(next, dueAt - performance.now());
      if (read === null || read.done || bytes + read.value.size > BATCH_BYTES_MAX) break;
      batch.push(read.value);
      bytes += read.value.size;
    }
    return batch;
  }

  try {
    while (!signal.aborted) {
      const read = await (next ?? source.next());
      next = null;
      if (read.done) return;
      yield await batchFrom(read.value);
    }
  } finally {
    await source.return();
  }
}

type Report = (transaction: IdentifiedTransaction, outcome: Result<FinalReceipt, Fault>) => void;

/** The pauses before what a busy node has refused is sent again as a batch. */
const RESEND_PAUSES_MS = [250, 500, 1_000, 2_000];

async function submitBatch(
  node: Rpc,
  batch: readonly IdentifiedTransaction[],
  signal: AbortSignal,
  report: Report,
  { resends = 0, mayHaveArrived = false, shouldSwitchNode = false } = {},
): Promise<void> {
  const txs = batch.map(transactionText);
  const onResponseLost = () => {
    mayHaveArrived = true;
  };
  const submission = await node.call('tx_submitBatch', { txs }, { signal, onResponseLost, shouldSwitchNode });
  const pending: IdentifiedTransaction[] = [];
  const refused: IdentifiedTransaction[] = [];
  const busy = new Set<IdentifiedTransaction>();
  for (const [i, transaction] of batch.entries()) {
    const answer = submission.ok ? submission.value[i] : undefined;
    if (answer === undefined) refused.push(transaction);
    else if ('id' in answer) pending.push(transaction);
    else {
      const recorded = duplicateReceipt(faultOf(answer.error), transaction.id);
      if (recorded.ok) report(transaction, recorded);
      else {
        refused.push(transaction);
        if (recorded.error.code === 'BUSY') busy.add(transaction);
      }
    }
  }
  const pauseMs = RESEND_PAUSES_MS[resends];
  if (pauseMs === undefined || busy.size <= RETRY_CONCURRENCY)
    return settle(node, { pending, refused, mayHaveArrived }, signal, report);
  const again = refused.filter(entry => busy.has(entry));
  const next = { resends: resends + 1, mayHaveArrived, shouldSwitchNode: pending.length === 0 };
  // At the same time, because transactions of either part may have to follow one of the other.
  await Promise.all([
    settle(node, { pending, refused: refused.filter(entry => !busy.has(entry)), mayHaveArrived }, signal, report),
    pause(pauseMs, signal).then(() => submitBatch(node, again, signal, report, next)),
  ]);
}

/** The transactions of a batch whose outcome is open: those that the node has accepted, and the others. */
interface Unsettled {
  readonly pending: readonly IdentifiedTransaction[];
  readonly refused: readonly IdentifiedTransaction[];
  /** Whether a node may have accepted the others, too: a response was lost, or the caller has sent them before. */
  readonly mayHaveArrived: boolean;
}

async function settle(
  node: Rpc,
  { pending, refused, mayHaveArrived }: Unsettled,
  signal: AbortSignal,
  report: Report,
): Promise<void> {
  const retries = [...refused];
  const admitted = new Set(pending);
  const params = pending.map(({ id }) => ({ id, timeoutMs: LONG_POLL_MS }));
  const answers = await node.callMany('tx_wait', params, {
    signal,
    longPollMs: LONG_POLL_MS * Math.ceil(params.length / NODE_CONCURRENCY),
  });
  for (const [i, transaction] of pending.entries()) {
    const answer = answers[i]!;
    if (answer.ok && answer.value.transaction === transaction.id) report(transaction, answer);
    else retries.push(transaction);
  }
  // Submit the rest one by one, with retries. There are few of them, and a transaction that was refused for good is
  // refused here again.
  retries.reverse();
  const worker = async () => {
    for (let each = retries.pop(); each !== undefined; each = retries.pop())
      report(each, await submitUntilFinal(node, each, { signal, wasSent: mayHaveArrived || admitted.has(each) }));
  };
  await Promise.all(Array.from({ length: Math.min(RETRY_CONCURRENCY, retries.length) }, worker));
}

/** Transactions that are submitted again in parallel. */
const RETRY_CONCURRENCY = 16;
/**
 * Calls of a batch that a node executes in parallel. If a node is silent for longer than their waits take, it has
 * frozen.
 */
const NODE_CONCURRENCY = 128;
