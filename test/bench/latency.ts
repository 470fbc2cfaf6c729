import { pause } from '../../client/rpc/timer.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { type BenchNetwork, type BenchNetworkOptions, type BenchNode, startBenchNetwork } from './bench-network.ts';
import { type CapacityOptions, measureCapacity } from './capacity.ts';
import { fdatasyncLimit } from './disk.ts';
import { assertSucceeded, signTransfers } from './load.ts';
import { type BenchProgress, type BenchResult, rounded, timePercentiles } from './result.ts';
import { runSteadyLoad } from './steady-load.ts';

export interface LatencyOptions extends CapacityOptions, Pick<BenchNetworkOptions, 'delayMs'> {
  readonly transactions: number;
  readonly validators: number;
  /** Time from one submission to the next on the idle network. */
  readonly intervalMs: number;
  /** Duration of the load at half the capacity of the network. */
  readonly halfLoadSeconds: number;
}

/**
 * Number of warm-up transactions per measured transaction. They are sent without pauses. A node is slow until its code
 * is compiled.
 */
const WARM_UP_FACTOR = 5;

/**
 * Measures the time from submission until the same node reports the transaction as final. First with one transaction at
 * a time on an idle network, whose median is the result, then with samples while the network runs at half its capacity.
 */
export async function benchLatency(options: LatencyOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions: count, validators, intervalMs, delayMs = 0 } = options;
  await using network = await startBenchNetwork({ validators, senders: 1_000, delayMs });
  const { genesis, nodes, senders } = network;
  const limit = await fdatasyncLimit();
  const warmUp = WARM_UP_FACTOR * count;
  const transactions = signTransfers(genesis.chainId, senders, warmUp + count);
  const onProgress = (done: number) => progress('Idle network', done, transactions.length);
  await measureSequential(nodes, transactions.slice(0, warmUp), 0, onProgress);
  const samples = await measureSequential(nodes, transactions.slice(warmUp), intervalMs, done =>
    onProgress(warmUp + done),
  );
  const halfLoad = await measureHalfLoad(network, options, progress);
  const { p50Ms: value, ...idle } = timePercentiles(samples);
  return {
    name: 'latency',
    value,
    unit: 'ms',
    ratio: rounded(limit.blockMs / value, 3),
    limit: rounded(limit.blockMs, 2),
    figures: {
      transactions: count,
      warmUpTransactions: warmUp,
      validators,
      intervalMs,
      delayMs,
      ...idle,
      fdatasyncMs: rounded(limit.syncMs, 3),
      halfLoad,
      ...network.memory(),
      params: genesis.consensus.params,
    },
  };
}

/**
 * Submits one transaction at a time, to the nodes in turn, at most one per `intervalMs`. Returns the time in ms until
 * each is final on the node that received it.
 */
async function measureSequential(
  nodes: readonly BenchNode[],
  transactions: readonly IdentifiedTransaction[],
  intervalMs: number,
  onProgress: (done: number) => void,
): Promise<number[]> {
  const samples: number[] = [];
  for (const [i, transaction] of transactions.entries()) {
    const { rpc, name } = nodes[i % nodes.length]!;
    const start = performance.now();
    const final = await submitUntilFinal(rpc, transaction);
    const elapsedMs = performance.now() - start;
    if (!final.ok) throw new Error(`${name}: ${final.error.code}: ${final.error.message}`);
    assertSucceeded(final.value);
    samples.push(elapsedMs);
    onProgress(i + 1);
    await pause(Math.max(0, intervalMs - elapsedMs));
  }
  return samples;
}

async function measureHalfLoad(
  network: BenchNetwork,
  { halfLoadSeconds: seconds, capacityTransactions }: LatencyOptions,
  progress: BenchProgress,
) {
  const capacity = await measureCapacity(network, capacityTransactions, progress);
  const onSecond = (done: number) => progress('Half load', done, seconds);
  const { load, answers, finality, blocks, metrics } = await runSteadyLoad(
    network,
    { perSecond: capacity / 2, seconds },
    onSecond,
  );
  return {
    capacityPerSecond: rounded(capacity),
    offeredPerSecond: rounded(load.offered / load.seconds),
    ...finality,
    unfinished: answers.unfinished.length,
    refused: answers.refused,
    withheld: load.withheld,
    blocks,
    roundsEnded: metrics.roundsEnded,
    processorShare: metrics.processorShare,
    loadMicrosecondsEach: load.microsecondsEach,
    loadDelayP99Ms: load.ownDelayP99Ms,
  };
}
