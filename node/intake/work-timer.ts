/**
 * Times synchronous work without the pauses of the process, such as those at a container's limit of processor time. A
 * member that is charged for one is left out of blocks for many times as long.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import type { StateCache } from '../state/state-cache.ts';

/** Reading the processor time takes a system call, which is too slow for each transaction. */
const RESOLUTION_MS = 1;

export interface WorkTimer {
  start(): void;
  /** The time since the start. If state was read from the disk, pauses count: they look like the wait for it. */
  usedMs(): Millis;
}

function processorMs(): Millis {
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
      if (since - sample.at > RESOLUTION_MS) sample = { at: since, processorMs: processorMs() };
    },
    usedMs() {
      const elapsedMs = performance.now() - since;
      if (elapsedMs <= RESOLUTION_MS || cache.reads > reads) return elapsedMs;
      return Math.min(elapsedMs, processorMs() - sample.processorMs);
    },
  };
}
