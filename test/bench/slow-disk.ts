import { SLOW_DISK_OPTION, setSyncDelay } from '../support/slow-disk.ts';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { measureCapacity } from './capacity.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { runSteadyLoad } from './steady-load.ts';

export interface SlowDiskOptions {
  readonly validators: number;
  /** Duration of each of the three measurements. */
  readonly seconds: number;
  /** How much longer a durable write takes on a slow disk. */
  readonly syncMs: number;
}

/** So light a load that the disks decide the latency, and not the cores. */
const PER_SECOND = 300;
const WARM_UP_TRANSACTIONS = 6_000;

/**
 * Measures the time from submission to finality with no, one, and only slow disks. The result is the median with one.
 * Its limit is the median with none plus one slow write: the validator's own proposals have to wait for that.
 */
export async function benchSlowDisk(options: SlowDiskOptions, progress: BenchProgress): Promise<BenchResult> {
  const { validators, seconds, syncMs } = options;
  await using network = await startBenchNetwork({ validators, senders: 1_000, nodeOption: SLOW_DISK_OPTION });
  await measureCapacity(network, WARM_UP_TRANSACTIONS, progress);
  const points = [];
  for (const slowDisks of [0, 1, validators]) {
    for (const { home } of network.nodes.slice(0, slowDisks)) setSyncDelay(home, syncMs);
    const onProgress = (done: number) => progress(`Slow disks: ${slowDisks}`, done, seconds);
    points.push({ slowDisks, ...(await measure(network, seconds, onProgress)) });
  }
  const [value, limit] = [points[1]!.p50Ms, points[0]!.p50Ms + syncMs];
  return {
    name: 'slow-disk',
    value,
    unit: 'ms',
    ratio: rounded(limit / value, 3),
    limit: rounded(limit, 2),
    figures: { validators, syncMs, offeredPerSecond: PER_SECOND, points },
  };
}

/** `syncsPerBlock` are those of the log of the first node, which is the first to get a slow disk. */
async function measure(network: BenchNetwork, seconds: number, onSecond: (done: number) => void) {
  const { answers, finality, blocks, metrics } = await runSteadyLoad(
    network,
    { perSecond: PER_SECOND, seconds },
    onSecond,
  );
  return {
    ...finality,
    unfinished: answers.unfinished.length,
    blocks,
    rounds: metrics.roundsEnded[0],
    syncsPerBlock: rounded(metrics.syncs[0]! / blocks, 2),
  };
}
