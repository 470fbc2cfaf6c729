/**
 * An open-loop load: it offers transactions at a constant rate, however fast the network handles them. Transactions are
 * offered again if a node was busy or the connection broke. Some transactions are samples: each is submitted on its own
 * and followed until it is final, to measure latency.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { rpcClient } from '../../app/client.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { decode } from '../../ledger/types/codec.ts';
import { transaction } from '../../ledger/types/transaction.ts';
import type { BenchNode } from './bench-network.ts';
import { type BinaryClient, binaryClient, CONNECTIONS_MAX } from './binary-client.ts';
import { type Batch, filterBatch, type PackedTransactions } from './packed-transactions.ts';
import { rounded, timePercentiles } from './result.ts';

export interface OpenLoopLoad {
  /** Transactions offered per second, samples included. */
  readonly perSecond: number;
  readonly seconds: number;
  /** Samples per second. */
  readonly sampledPerSecond?: number;
}

/** A transaction that was submitted on its own. */
export interface Sample {
  readonly id: string;
  /** Null if it failed, or did not become final in time. It then counts with the timeout. */
  readonly height: number | null;
  /** When it was due to be submitted, in ms since the start of the load. */
  readonly atMs: number;
  /** Time from then until the node that received it reports it as final. */
  readonly ms: number;
}

export interface OpenLoopOutcome {
  readonly seconds: number;
  /** Number of transactions sent, repetitions included. */
  readonly offered: number;
  /** Transactions not sent when they were due, because too many requests were pending or no transactions were left. */
  readonly withheld: number;
  /** Processor time of this process per offered transaction, in µs. */
  readonly microsecondsEach: number;
  /** Event loop delay of this process. If it is high, the load itself was the bottleneck. */
  readonly ownDelayP99Ms: number;
  /** Waits for the responses to all requests, and until the samples are final or time out. */
  waitForAnswers(): Promise<LoadAnswers>;
}

export interface LoadAnswers {
  /** Transactions accepted by a node, without samples. */
  readonly admitted: number;
  /** Temporary refusals by error code. A transaction counts each time it is refused. */
  readonly refused: Readonly<Record<string, number>>;
  /** Transactions in requests whose connection failed. */
  readonly broken: number;
  /** All samples, in order of submission. */
  readonly samples: readonly Sample[];
  /** Error codes of the samples without a height. */
  readonly unfinished: readonly string[];
}

/** Interval of the timer that sends the transactions due since its last tick. */
const TICK_MS = 20;
const REQUEST_TRANSACTIONS_MAX = 400;
/** Enough samples for a p99 after a few seconds, at a small cost for the nodes. */
const SAMPLED_PER_SECOND = 25;
/** How long to wait until a sample is final. Pending samples have no other bound: omitting some would hide a stall. */
const SAMPLE_TIMEOUT_MS = 30_000;
/** Error codes of temporary refusals: the transaction is offered again. */
const TEMPORARY: readonly string[] = ['BUSY', 'POOL_FULL', 'MEMBER_FULL', 'SENDER_FULL', 'SYNCING', 'RATE_LIMITED'];
/** The node has the transaction already, from an earlier request or from another node. */
const DUPLICATE = 'DUPLICATE';

/** A queue of transactions to offer. Those to repeat come first. */
function createQueue(transactions: PackedTransactions) {
  const repeats: Batch[] = [];
  let next = 0;
  return {
    repeat: (batch: Batch) => repeats.push(batch),
    /** Returns at most `size` new transactions, or a batch to repeat, whatever its size; null if nothing is left. */
    take(size: number): Batch | null {
      const repeated = repeats.shift();
      if (repeated) return repeated;
      const from = next;
      next = Math.min(transactions.count, from + size);
      return next === from ? null : transactions.batch(from, next);
    },
    /** Returns a transaction that was not offered yet, or null. */
    takeOne: (): Buffer | null => (next < transactions.count ? transactions.bytes(next++) : null),
  };
}

/**
 * Offers `transactions` at a constant rate and resolves when the last request is sent. Pass enough transactions for the
 * whole duration; once they run out, the rest is withheld. Throws if a node refuses a transaction permanently.
 */
export async function offerLoad(
  nodes: readonly BenchNode[],
  transactions: PackedTransactions,
  { perSecond, seconds, sampledPerSecond = SAMPLED_PER_SECOND }: OpenLoopLoad,
  onProgress: (doneSeconds: number) => void = () => {},
): Promise<OpenLoopOutcome> {
  const clients = nodes.map(({ url }) => binaryClient(url));
  const queue = createQueue(transactions);
  const counts = { offered: 0, withheld: 0 };
  const outcomes = { admitted: 0, broken: 0 };
  const refused: Record<string, number> = {};
  const faults: Error[] = [];
  const sending = new Set<Promise<void>>();

  async function send(client: BinaryClient, batch: Batch): Promise<void> {
    counts.offered += batch.count;
    try {
      const { refusals } = await client.submit(batch.frames, batch.count);
      if (refusals === null) {
        outcomes.admitted += batch.count;
        return;
      }
      for (const code of refusals) {
        if (code === null || code === DUPLICATE) outcomes.admitted += 1;
        else if (TEMPORARY.includes(code)) refused[code] = (refused[code] ?? 0) + 1;
        else throw new Error(`a node refused a transaction: ${code}`);
      }
      const refusedBatch = filterBatch(batch, at => TEMPORARY.includes(refusals[at] ?? ''));
      if (refusedBatch.count > 0) queue.repeat(refusedBatch);
    } catch (error) {
      // Network errors have a code. All others end the load.
      if (!('code' in (error as Error))) return void faults.push(error as Error);
      outcomes.broken += batch.count;
      queue.repeat(batch);
    }
  }

  const delay = monitorEventLoopDelay({ resolution: TICK_MS });
  delay.enable();
  const cpu = process.cpuUsage();
  const start = performance.now();
  const sampler = createSampler(nodes, start);
  let due = 0;
  let turn = 0;
  await new Promise<void>((resolve, reject) => {
    const timer = setInterval(() => {
      const elapsed = Math.min((performance.now() - start) / 1_000, seconds);
      onProgress(elapsed);
      for (const dueSamples = Math.floor(elapsed * sampledPerSecond); sampler.started < dueSamples;) {
        const bytes = queue.takeOne();
        // A sample may wait for its tick. Any further delay counts, or a stall of the whole machine would go unnoticed.
        const latestMs = (1_000 * (sampler.started + 1)) / sampledPerSecond + TICK_MS;
        sampler.follow(bytes, Math.min(performance.now() - start, latestMs));
        if (bytes === null) counts.withheld += 1;
        else counts.offered += 1;
      }
      const samples = sampler.started;
      while (due + samples < Math.floor(elapsed * perSecond)) {
        const size = Math.min(REQUEST_TRANSACTIONS_MAX, Math.floor(elapsed * perSecond) - due - samples);
        const client = freeClient(clients, turn++);
        const batch = client && queue.take(size);
        due += batch?.count ?? size;
        if (batch === null) counts.withheld += size;
        else {
          const request: Promise<void> = send(client!, batch).finally(() => sending.delete(request));
          sending.add(request);
        }
      }
      if (elapsed < seconds && faults.length === 0) return;
      clearInterval(timer);
      if (faults.length > 0) reject(faults[0]);
      else resolve();
    }, TICK_MS);
  });
  const used = process.cpuUsage(cpu);
  delay.disable();
  const elapsedSeconds = (performance.now() - start) / 1_000;
  return {
    ...counts,
    seconds: elapsedSeconds,
    microsecondsEach: rounded((used.user + used.system) / counts.offered),
    ownDelayP99Ms: rounded(delay.percentile(99) / 1e6),
    async waitForAnswers() {
      try {
        await Promise.all(sending);
        if (faults.length > 0) throw faults[0];
        return { ...outcomes, refused, ...(await sampler.finish()) };
      } finally {
        for (const client of clients) client.close();
      }
    },
  };
}

/** Returns the first client, starting with number `turn`, that has a free connection; null if none has. */
function freeClient(clients: readonly BinaryClient[], turn: number): BinaryClient | null {
  for (let i = 0; i < clients.length; i++) {
    const client = clients[(turn + i) % clients.length]!;
    if (client.inFlight < CONNECTIONS_MAX) return client;
  }
  return null;
}

/**
 * Submits samples and follows each until it is final. Samples go to the nodes in turn; if a node does not respond, the
 * client tries the next one.
 */
function createSampler(nodes: readonly BenchNode[], start: number) {
  const clients = nodes.map((_, i) =>
    rpcClient({ urls: [...nodes.slice(i), ...nodes.slice(0, i)].map(({ url }) => url) }),
  );
  const samples: Sample[] = [];
  const unfinished: string[] = [];
  const pending = new Set<Promise<void>>();
  let started = 0;

  async function follow(rpc: Rpc, bytes: Buffer, atMs: number): Promise<void> {
    const decoded = decode(transaction, bytes);
    if (!decoded.ok) throw new Error(`not a transaction: ${decoded.error.reason}`);
    const sample = identify(decoded.value);
    const { id } = sample;
    const final = await submitUntilFinal(rpc, sample, { timeoutMs: SAMPLE_TIMEOUT_MS });
    if (final.ok && final.value.succeeded)
      return void samples.push({ id, height: final.value.height, atMs, ms: performance.now() - start - atMs });
    unfinished.push(final.ok ? final.value.code : final.error.code);
    samples.push({ id, height: null, atMs, ms: SAMPLE_TIMEOUT_MS });
  }

  return {
    get started() {
      return started;
    },
    /** Submits a sample. If `bytes` is null, the sample counts as started, but nothing is sent. */
    follow(bytes: Buffer | null, atMs: number): void {
      const rpc = clients[started++ % clients.length]!;
      if (bytes === null) return;
      const sample = follow(rpc, bytes, atMs).finally(() => pending.delete(sample));
      pending.add(sample);
    },
    async finish() {
      await Promise.all(pending);
      return { samples: samples.toSorted((a, b) => a.atMs - b.atMs), unfinished };
    },
  };
}

/** Summarizes the times from submission to finality. */
export const finalityPercentiles = (samples: readonly Sample[]) => timePercentiles(samples.map(each => each.ms));
