/** Measures how fast a validator that was offline catches up with the others. */
import { usageError } from '../../cli/fault.ts';
import { stopNode } from '../../cli/network/process.ts';
import { type BenchNetwork, type BenchNetworkOptions, type BenchNode, startBenchNetwork } from './bench-network.ts';
import { finalHeight, readBlocks } from './blocks.ts';
import { verifyLimit } from './calibration.ts';
import { catchUp } from './catch-up.ts';
import type { CpuTime } from './cpu-time.ts';
import { runLoad } from './load.ts';
import { packTransfers } from './packed-transfers.ts';
import { executionLimit } from './replay.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

export interface SyncOptions extends Pick<BenchNetworkOptions, 'delayMs'> {
  /** Number of transactions that the validator misses while it is offline. */
  readonly transactions: number;
  readonly validators: number;
}

/** Transactions signed and sent at a time. Mempools do not hold many times more. */
const ROUND = 20_000;
const CATCH_UP_TIMEOUT_MS = 180_000;

/**
 * Returns the transactions per second that a validator replays, from its first response after the start until it has
 * the head.
 */
export async function benchSync(options: SyncOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions: count, validators, delayMs = 0 } = options;
  const { cores, secondsPerVerify } = await verifyLimit();
  await using network = await startBenchNetwork({ validators, senders: 1_000, delayMs });
  const { genesis, nodes } = network;
  const offline = nodes.at(-1)!;
  const others = nodes.slice(0, -1);
  const from = await finalHeight(offline);
  await stopNode(offline.home);
  const loadSeconds = await load(network, others, count, progress);
  const head = await finalHeight(others[0]!);
  const recorded = await countByHeight(others[0]!, head);
  const replay = await catchUp(offline, head, CATCH_UP_TIMEOUT_MS, at =>
    progress('Replayed', recorded[at]! - recorded[from]!, count),
  );
  if (replay.firstHeight >= head)
    throw usageError(`${offline.name} caught up before its first response`, 'give more --transactions');
  const memory = network.memory();
  const value = (recorded[head]! - recorded[replay.firstHeight]!) / replay.seconds;
  await stopNode(offline.home);
  const limit = await executionLimit(genesis, offline.home, count / 4, done => progress('Executed', done, count));
  return {
    name: 'sync',
    value: rounded(value),
    unit: 'transactions/s',
    ratio: rounded(value / limit, 3),
    limit: rounded(limit),
    figures: {
      transactions: recorded[head]! - recorded[from]!,
      blocks: head - from,
      validators,
      cores,
      delayMs,
      replayedTransactions: recorded[head]! - recorded[replay.firstHeight]!,
      replaySeconds: rounded(replay.seconds, 2),
      secondsSinceProcessStart: rounded(replay.secondsSinceStart, 2),
      perSecondSinceProcessStart: rounded((recorded[head]! - recorded[from]!) / replay.secondsSinceStart),
      processorMicroseconds: perTransaction(replay.time, count),
      perSecondWithSignaturesChecked: rounded(1 / secondsPerVerify),
      verifyMicroseconds: rounded(secondsPerVerify * 1e6),
      loadSeconds: rounded(loadSeconds),
      ...memory,
      params: genesis.consensus.params,
    },
  };
}

async function load(
  { genesis, senders }: BenchNetwork,
  nodes: readonly BenchNode[],
  count: number,
  progress: BenchProgress,
): Promise<number> {
  let seconds = 0;
  for (let done = 0; done < count; done += ROUND) {
    const transactions = packTransfers(genesis.chainId, senders, { count: Math.min(ROUND, count - done) });
    const round = await runLoad(nodes, transactions, current => progress('Committing', done + current, count));
    seconds += round.seconds;
  }
  return seconds;
}

/** Returns, for each height, the number of transactions up to and including that block. */
async function countByHeight(node: BenchNode, head: number): Promise<number[]> {
  const recorded = [0];
  for (const { transactions } of await readBlocks(node, 0, head)) recorded.push(recorded.at(-1)! + transactions.length);
  return recorded;
}

/** Returns the processor time of each kind of thread per transaction, in µs. It includes the start of the process. */
const perTransaction = ({ main, helpers }: CpuTime, count: number): Record<string, number> =>
  Object.fromEntries(
    [['main thread', main] as const, ...helpers].map(([thread, time]) => [thread, rounded(time / count)]),
  );
