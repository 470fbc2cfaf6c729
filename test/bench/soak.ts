import { join } from 'node:path';
import { runningPid } from '../../cli/network/process.ts';
import { pause } from '../../client/rpc/timer.ts';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { countTransactions, finalHeight } from './blocks.ts';
import { type CapacityOptions, measureCapacity } from './capacity.ts';
import { diskBytes, unnamedFileBytes } from './disk.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { slope } from './statistics.ts';
import { runSteadyLoad } from './steady-load.ts';

export interface SoakOptions extends CapacityOptions {
  readonly validators: number;
  readonly seconds: number;
}

/**
 * Time until the memory of a node settles. Memory growth before that is ignored. In runs shorter than three times this,
 * the first third is ignored instead.
 */
const SETTLING_SECONDS = 120;
/** Time in which the nodes write their latest blocks to the database, and the database compacts its files. */
const DISK_SETTLE_MS = 5_000;
/** Target for the growth of resident memory. */
const LIMIT_MB_PER_MINUTE = 5;

/**
 * Returns the growth of memory at half load, in MB per minute, of the validator that grows fastest: with or without the
 * pages of files, whichever is more. The system drops unused code, which would otherwise hide growth.
 */
export async function benchSoak(options: SoakOptions, progress: BenchProgress): Promise<BenchResult> {
  const { validators, seconds } = options;
  await using network = await startBenchNetwork({ validators, senders: 1_000 });
  const node = network.nodes[0]!;
  const capacity = await measureCapacity(network, options.capacityTransactions, progress);
  const diskBefore = await settledDiskBytes(network);
  const above = await finalHeight(node);
  const history: MemorySample[] = [];
  const { load, answers, finality } = await runSteadyLoad(network, { perSecond: capacity / 2, seconds }, second => {
    progress('Half load', second, seconds);
    if (second !== history.at(-1)?.second) history.push({ second, ...network.memory() });
  });
  // Read this before the blocks: the database maps files that it reads into memory, which counts as resident.
  const memory = network.memory();
  const diskAfter = await settledDiskBytes(network);
  const recorded = await countTransactions(node, above, await finalHeight(node));
  const settled = history.filter(({ second }) => second >= Math.min(SETTLING_SECONDS, seconds / 3));
  const growthOf = (kind: 'residentMb' | 'anonymousMb') =>
    network.nodes.map((_, i) => rounded(slope(settled.map(each => [each.second / 60, each[kind][i]!])), 2));
  const residentMbPerMinute = growthOf('residentMb');
  const anonymousMbPerMinute = growthOf('anonymousMb');
  const value = Math.max(...residentMbPerMinute, ...anonymousMbPerMinute);
  return {
    name: 'soak',
    value,
    unit: 'MB/min',
    limit: LIMIT_MB_PER_MINUTE,
    ratio: rounded(LIMIT_MB_PER_MINUTE / Math.max(value, 0.01), 3),
    figures: {
      validators,
      seconds,
      capacityPerSecond: rounded(capacity),
      offeredPerSecond: rounded(load.offered / load.seconds),
      residentMbPerMinute,
      anonymousMbPerMinute,
      ...memory,
      ...finality,
      unfinished: answers.unfinished.length,
      recorded,
      diskBytesPerTransaction: diskAfter.map((bytes, i) => rounded((bytes - diskBefore[i]!) / recorded)),
    },
  };
}

/** The memory of each node, `second` seconds after the start of the load. */
interface MemorySample {
  readonly second: number;
  readonly residentMb: readonly number[];
  readonly anonymousMb: readonly number[];
}

/** Returns the bytes that the data and swap files of each node use. */
async function settledDiskBytes({ nodes }: BenchNetwork): Promise<number[]> {
  await pause(DISK_SETTLE_MS);
  return nodes.map(({ home }) => diskBytes(join(home, 'data')) + unnamedFileBytes(runningPid(home)!));
}
