/** Measures how fast a validator that was offline catches up with the others. */
import { logPath, runningPid, spawnNode, stopNode } from '../../cli/network/process.ts';
import { pause } from '../../client/rpc.ts';
import { type BenchNetwork, type BenchNetworkOptions, type BenchNode, startBenchNetwork } from './bench-network.ts';
import { finalHeight, readBlocks } from './blocks.ts';
import { verifyLimit } from './calibration.ts';
import { type CpuTime, readCpuTime } from './cpu-time.ts';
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
const LOAD_TIMEOUT_MS = 180_000;
const CATCH_UP_TIMEOUT_MS = 180_000;
/** Each poll costs the node as much as a few transactions, and this process as much again. */
const POLL_MS = 50;

/**
 * Returns the transactions per second that a validator replays, from its first response after the start until it has
 * the head.
 */
export async function benchSync(options: SyncOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions: count, validators, delayMs = 0 } = options;
  const { cores, secondsPerVerify } = await verifyLimit();
  const network = await startBenchNetwork({ validators, senders: 1_000, delayMs });
  try {
    const { genesis, nodes } = network;
    const offline = nodes.at(-1)!;
    const others = nodes.slice(0, -1);
    const from = await finalHeight(offline);
    await stopNode(offline.home);
    const loadSeconds = await load(network, others, count, progress);
    const head = await finalHeight(others[0]!);
    const recorded = await countByHeight(others[0]!, head);
    const replay = await catchUp(offline, head, at => progress('Replayed', recorded[at]! - recorded[from]!, count));
    const memory = network.memory();
    const value = (recorded[head]! - recorded[replay.firstHeight]!) / replay.seconds;
    await stopNode(offline.home);
    const limit = await executionLimit(genesis, offline.home, count / 4, done => progress('Executed', done, count));
    return {
      ...{ name: 'sync', value: rounded(value), unit: 'transactions/s', ratio: rounded(value / limit, 3) },
      limit: rounded(limit),
      figures: {
        ...{ transactions: recorded[head]! - recorded[from]!, blocks: head - from, validators, cores, delayMs },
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
  } finally {
    await network.close();
  }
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
    const round = await runLoad(
      nodes,
      transactions,
      current => progress('Committing', done + current, count),
      LOAD_TIMEOUT_MS,
    );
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

interface Replay {
  /** Height at the first response of the node. */
  readonly firstHeight: number;
  /** Time from the first response until the node has the head. */
  readonly seconds: number;
  /** Time from the start of the process until the node has the head. */
  readonly secondsSinceStart: number;
  /** Processor time of the process. */
  readonly time: CpuTime;
}

/** Starts the stopped node and polls it until it has the block at height `head`. */
async function catchUp(
  { home, rpc, name }: BenchNode,
  head: number,
  onHeight: (height: number) => void,
): Promise<Replay> {
  const signal = AbortSignal.timeout(CATCH_UP_TIMEOUT_MS);
  const started = performance.now();
  const child = spawnNode(home);
  let first: { readonly height: number; readonly at: number } | null = null;
  for (;;) {
    const status = await rpc.call('chain_getStatus', {}, { retryTimeoutMs: 0, signal });
    const at = performance.now();
    if (status.ok) {
      const height = status.value.finalHeight;
      first ??= { height, at };
      onHeight(Math.min(height, head));
      if (height >= head) {
        if (first.height >= head)
          throw new Error(`${name} caught up before its first response: use more --transactions`);
        return {
          firstHeight: first.height,
          seconds: (at - first.at) / 1_000,
          secondsSinceStart: (at - started) / 1_000,
          time: readCpuTime(runningPid(home)!),
        };
      }
    }
    if (child.exitCode !== null) throw new Error(`${name} exited: see ${logPath(home)}`);
    await pause(POLL_MS, signal);
  }
}

/** Returns the processor time of each kind of thread per transaction, in µs. It includes the start of the process. */
const perTransaction = ({ main, helpers }: CpuTime, count: number): Record<string, number> =>
  Object.fromEntries(
    [['main thread', main] as const, ...helpers].map(([thread, time]) => [thread, rounded(time / count)]),
  );
