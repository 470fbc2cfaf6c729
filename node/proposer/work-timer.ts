/**
 * Times synchronous work without the pauses of the process, such as those at a container's limit of processor time. A
 * member that is charged for one is left out of blocks for many times as long.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import type { StateCache } from '../state/state-cache.ts';

/** The processor time is read at most this often. That takes a system call, which is too slow for each transaction. */
const SAMPLING_MS = 1;
/**
 * The longest read that is charged. A slow disk takes this long for a page of swapped state. Up to that, a pause cannot
 * be told from the wait for it.
 */
const READ_MS_MAX = 10;

export interface WorkTimer {
  start(): void;
  /** The time since the start in which this thread has run, or may have waited for the disk. */
  usedMs(): Millis;
}

function processorMs(): Millis {
  // This makes Linux update the time of the thread, which otherwise advances in ticks of up to 10 ms.
  process.cpuUsage();
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

export function createWorkTimer(cache: Pick<StateCache, 'reads'>): WorkTimer {
  let since = 0;
  let reads = 0;
  let sample = { at: Number.NEGATIVE_INFINITY, processorMs: 0 };
  return {
    start() {
      since = performance.now();
      ({ reads } = cache);
      if (since - sample.at > SAMPLING_MS) sample = { at: since, processorMs: processorMs() };
    },
    usedMs() {
      const elapsedMs = performance.now() - since;
      if (elapsedMs <= SAMPLING_MS) return elapsedMs;
      return Math.min(elapsedMs, processorMs() - sample.processorMs + (cache.reads - reads) * READ_MS_MAX);
    },
  };
}
