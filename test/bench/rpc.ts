/** Measures the API of a node: calls and transactions per second, compared with a bare Node.js HTTP server. */

import { runningPid } from '../../cli/network/process.ts';
import { pause } from '../../client/rpc/timer.ts';
import { BACKLOG_MIN } from '../../node/intake/throughput.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { readCpuTime, totalOf } from './cpu-time.ts';
import { VALID_MS } from './load.ts';
import { allMetrics } from './node-metrics.ts';
import { type BenchProgress, type BenchResult, percentile, rounded } from './result.ts';
import type { LoadKind, LoadReport, LoadTask } from './rpc-load-worker.ts';
import { UNCHECKED_OPTION } from './unchecked-signatures.ts';
import { encodeTemplates, transferTemplates } from './unsigned-transfers.ts';
import { type LoadProcess, startBareServer, startLoad } from './workers.ts';

export interface RpcOptions {
  /**
   * Batched transactions per round. They are sent in bursts of {@link BACKLOG_MIN}, which a node always has room for.
   */
  readonly transactions: number;
  readonly rounds: number;
  /** Duration of the single calls of each kind, per round. */
  readonly seconds: number;
}

const SENDERS = 1_000;
const SINGLE_CONNECTIONS = 32;
const BATCH_CONNECTIONS = 4;
/** Transactions per request: the maximum that a node accepts. */
const BATCH = 1_000;
const POLL_MS = 20;
const PATHS: Readonly<Record<LoadKind, string>> = {
  tx_submit: '/',
  account_get: '/',
  tx_submitBatch: '/',
  binary: '/v1/transactions',
};

/** Measurements of one kind of load, with one element per round. */
interface Rates {
  /** Calls or transactions per second that the node accepted. */
  readonly node: number[];
  /** The same for the bare server. */
  readonly bare: number[];
  /** Processor time of the load process divided by elapsed time. Close to 1, the load process is the bottleneck. */
  readonly loadShare: number[];
  /** Processor time of the node per call or transaction. */
  readonly nodeMicroseconds: number[];
  /** Calls or transactions refused as busy, in all rounds. */
  busy: number;
}

/**
 * Measures a single validator that does not verify signatures, so that the API is the bottleneck and not consensus.
 * Single calls arrive on 32 connections while the validator makes blocks of their transactions. Batched transactions
 * arrive in bursts that fit into the mempool. Only the time from the first request of a burst to its last response
 * counts, not the time until blocks have emptied the mempool for the next burst. A node would refuse most of a longer
 * burst, and the benchmark would measure the speed of making blocks.
 */
export async function benchRpc(options: RpcOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions, rounds, seconds } = options;
  await using network = await startBenchNetwork({ validators: 1, senders: SENDERS, nodeOption: UNCHECKED_OPTION });
  const { genesis, senders } = network;
  const node = network.nodes[0]!;
  const load = startLoad({
    templates: encodeTemplates(transferTemplates(genesis.chainId, senders, Date.now() + VALID_MS)),
    addresses: senders.map(each => each.address),
  });
  const bare = await startBareServer();
  const rates: Record<LoadKind, Rates> = {
    tx_submit: noRates(),
    account_get: noRates(),
    tx_submitBatch: noRates(),
    binary: noRates(),
  };
  const singles = { connections: SINGLE_CONNECTIONS, perRequest: 1, requests: Number.MAX_SAFE_INTEGER };
  const burst = {
    connections: BATCH_CONNECTIONS,
    perRequest: BATCH,
    requests: BACKLOG_MIN / BATCH,
    durationMs: 60_000,
    bursts: Math.ceil(transactions / BACKLOG_MIN),
  };
  const tasks: readonly RepeatedTask[] = [
    { kind: 'tx_submit', ...singles, durationMs: seconds * 1_000, bursts: 1 },
    { kind: 'account_get', ...singles, durationMs: seconds * 1_000, bursts: 1 },
    { kind: 'tx_submitBatch', ...burst },
    { kind: 'binary', ...burst },
  ];
  try {
    const steps = (rounds + 1) * tasks.length;
    for (let step = 0; step < steps; step++) {
      const task = tasks[step % tasks.length]!;
      const comparison = await measure(load, node, bare.url, task);
      // The first round is a warm-up: the code is not compiled yet.
      if (step >= tasks.length) record(rates[task.kind], comparison);
      progress('Rounds', step + 1, steps);
    }
    return resultOf(rates, { ...options, genesis: genesis.consensus.params, memory: network.memory() });
  } finally {
    await Promise.all([load.close(), bare.close()]);
  }
}

const noRates = (): Rates => ({ node: [], bare: [], loadShare: [], nodeMicroseconds: [], busy: 0 });

/** Results of the same load on the node and on the bare server. */
interface Comparison {
  readonly node: LoadReport;
  /** Processor time of all threads of the node, from the first request of each burst to its last response. */
  readonly nodeMicroseconds: number;
  readonly bare: LoadReport;
}

interface RepeatedTask extends Omit<LoadTask, 'url'> {
  /** How many times to run the task, one after the other. */
  readonly bursts: number;
}

/** Runs a task on the node and, once the node is idle, on the bare server with responses of the same length. */
async function measure(
  load: LoadProcess,
  server: BenchNode,
  bareUrl: (bytes: number) => string,
  { bursts, ...task }: RepeatedTask,
): Promise<Comparison> {
  const node: LoadReport[] = [];
  let nodeMicroseconds = 0;
  for (let i = 0; i < bursts; i++) {
    const before = microsecondsOf(server);
    node.push(await load.run({ ...task, url: `${server.url}${PATHS[task.kind]}` }));
    nodeMicroseconds += microsecondsOf(server) - before;
    await waitUntilMempoolEmpty(server);
  }
  const url = bareUrl(node.at(-1)!.responseBytes);
  const bare: LoadReport[] = [];
  for (let i = 0; i < bursts; i++) bare.push(await load.run({ ...task, url }));
  return { node: node.reduce(addReports), nodeMicroseconds, bare: bare.reduce(addReports) };
}

function microsecondsOf({ home }: BenchNode): number {
  return totalOf(readCpuTime(runningPid(home)!));
}

async function waitUntilMempoolEmpty(server: BenchNode): Promise<void> {
  for (let waiting = true; waiting; await pause(POLL_MS)) {
    const [metrics] = await allMetrics([server]);
    waiting = metrics!.total('quorate_mempool_transactions') !== 0;
  }
}

/** Adds up the reports of two bursts. */
const addReports = (sum: LoadReport, next: LoadReport): LoadReport => ({
  requests: sum.requests + next.requests,
  accepted: sum.accepted + next.accepted,
  busy: sum.busy + next.busy,
  responseBytes: next.responseBytes,
  seconds: sum.seconds + next.seconds,
  processorSeconds: sum.processorSeconds + next.processorSeconds,
});

function record(rates: Rates, { node, nodeMicroseconds, bare }: Comparison): void {
  rates.node.push(node.accepted / node.seconds);
  rates.bare.push(bare.accepted / bare.seconds);
  rates.loadShare.push(node.processorSeconds / node.seconds);
  rates.nodeMicroseconds.push(nodeMicroseconds / node.accepted);
  rates.busy += node.busy;
}

function resultOf(rates: Readonly<Record<LoadKind, Rates>>, settings: Readonly<Record<string, unknown>>): BenchResult {
  const median = (samples: readonly number[]) => percentile(samples, 0.5);
  const figures = Object.entries(rates).map(([kind, each]) => [
    kind,
    {
      perSecond: rounded(median(each.node)),
      barePerSecond: rounded(median(each.bare)),
      ratio: rounded(median(each.node) / median(each.bare), 3),
      rounds: each.node.map(rate => rounded(rate, 0)),
      busyAnswers: each.busy,
      nodeMicroseconds: rounded(median(each.nodeMicroseconds)),
      loadProcessorShare: rounded(median(each.loadShare), 2),
    },
  ]);
  const value = median(rates.binary.node);
  const limit = median(rates.binary.bare);
  return {
    name: 'rpc',
    value: rounded(value),
    unit: 'transactions/s',
    ratio: rounded(value / limit, 3),
    limit: rounded(limit),
    figures: {
      ...Object.fromEntries(figures),
      singleConnections: SINGLE_CONNECTIONS,
      batchConnections: BATCH_CONNECTIONS,
      transactionsPerRequest: BATCH,
      transactionsPerBurst: BACKLOG_MIN,
      ...settings,
    },
  };
}
