/** Measures a state that is ten times larger than its cache, compared with the same blocks on a state in memory. */
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { flagsForHeap, heapMbFor, measureTree } from './state.ts';
import type { StateCacheReport, StateCacheTask } from './state-cache-worker.ts';
import { runWorker } from './workers.ts';

export interface StateCacheOptions {
  readonly keys: number;
  readonly valueBytes: number;
  /** Blocks measured, after as many blocks of warm-up. */
  readonly blocks: number;
}

const UPDATES = 1_000;
/** Size of the state relative to the cache. */
const STATE_TO_CACHE = 10;
/**
 * Heap limit of the worker: what a running node has left for the state. A cache that grows beyond it ends the
 * benchmark.
 */
const HEAP_MB = 512;

/**
 * Returns the mean time per key, in µs, of blocks that read and then update 1,000 random keys. Throws if the same
 * blocks give another root in memory.
 */
export async function benchStateCache(
  { keys, valueBytes, blocks }: StateCacheOptions,
  progress: BenchProgress,
): Promise<BenchResult> {
  progress('Measuring in memory', 0, 2);
  const { bytesPerKey } = await measureTree({ keys, valueBytes, runs: [] });
  const run = (cacheBytes: number, heapMb: number) => {
    const task: StateCacheTask = { keys, valueBytes, cacheBytes, updates: UPDATES, blocks };
    return runWorker<StateCacheReport>('state-cache-worker', task, flagsForHeap(heapMb));
  };
  const inMemory = await run(Number.MAX_SAFE_INTEGER, heapMbFor(keys, valueBytes));
  progress('Measuring with a cache', 1, 2);
  const cacheBytes = Math.round((bytesPerKey * keys) / STATE_TO_CACHE);
  const report = await run(cacheBytes, HEAP_MB);
  progress('Measuring with a cache', 2, 2);
  if (report.root !== inMemory.root)
    throw new Error(`the state root is ${report.root}, but ${inMemory.root} in memory`);
  const { read, update, all: limit } = inMemory;
  const value = report.all;
  return {
    name: 'state-cache',
    value: rounded(value, 2),
    unit: 'µs',
    ratio: rounded(limit / value, 3),
    limit: rounded(limit, 2),
    figures: {
      keys,
      valueBytes,
      updatesPerBlock: UPDATES,
      blocks,
      cacheMb: rounded(cacheBytes / 2 ** 20, 1),
      stateMb: rounded((STATE_TO_CACHE * cacheBytes) / 2 ** 20, 1),
      readMicrosecondsPerKey: rounded(report.read, 2),
      updateMicrosecondsPerKey: rounded(report.update, 2),
      pageReadsPerKey: rounded(report.pageReads, 2),
      inMemoryReadMicrosecondsPerKey: rounded(read, 2),
      inMemoryUpdateMicrosecondsPerKey: rounded(update, 2),
      startSeconds: rounded(report.startSeconds, 1),
      residentMb: rounded(report.residentMb, 0),
      residentMbMax: rounded(report.residentMbMax, 0),
      heapMb: rounded(report.heapMb, 0),
      inMemoryResidentMb: rounded(inMemory.residentMb, 0),
      pages: report.pages,
      diskMb: rounded(report.diskMb, 0),
    },
  };
}
