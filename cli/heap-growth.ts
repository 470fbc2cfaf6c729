/**
 * Decides how far the heap of a node may grow between two full garbage collections. Each of them marks all live
 * objects, however little garbage there is. So a busy node trades memory for fewer collections, and a calm one does not
 * (docs/decisions/0046-memory-follows-load.md).
 */
import { constants, type NodeGCPerformanceDetail, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import v8 from 'node:v8';
import type { Millis } from '../ledger/types/ids.ts';

/** Growth in percent of the live heap. `cli/quorate.js` starts a node with the minimum, and says why it is no lower. */
export const GROWTH_MIN = 110;
const GROWTH_MAX = 300;
/** The heap grows by more than the minimum if full collections would otherwise be more frequent than this. */
const INTERVAL_MS = 10_000;
const UPDATE_MS = INTERVAL_MS / 10;
/**
 * Bounds on what the heap grows beyond the minimum: in bytes, and as a share of all that V8 may use. Without them, a
 * node with a large state would take gigabytes more while it catches up.
 */
const EXTRA_BYTES_MAX = 192 * 2 ** 20;
const EXTRA_SHARE_MAX = 1 / 8;
/** Validators do the same work. If their heaps did not differ by up to this share, all would collect after one block. */
const SPREAD = 0.2;

/** The time from one full collection to the next. */
export interface Cycle {
  /** The growth that was allowed, in percent. */
  readonly growth: number;
  /** The size of the heap at the beginning, and its limit. */
  readonly liveBytes: number;
  readonly limitBytes: number;
}

/** Returns the growth, in percent, with which a cycle like this one takes {@link INTERVAL_MS}, within the bounds. */
export function growthAfter({ growth, liveBytes, limitBytes }: Cycle, durationMs: Millis): number {
  const extraBytes = Math.min(EXTRA_BYTES_MAX, EXTRA_SHARE_MAX * limitBytes);
  const affordable = GROWTH_MIN + (100 * extraBytes) / liveBytes;
  return Math.max(GROWTH_MIN, Math.min((growth * INTERVAL_MS) / durationMs, affordable, GROWTH_MAX));
}

function beginCycle(growth: number): Cycle & { readonly since: Millis } {
  const { used_heap_size: liveBytes, heap_size_limit: limitBytes } = v8.getHeapStatistics();
  return { growth, liveBytes, limitBytes, since: performance.now() };
}

const isFullCollection = ({ detail }: PerformanceEntry & { readonly detail?: unknown }): boolean =>
  (detail as NodeGCPerformanceDetail).kind === constants.NODE_PERFORMANCE_GC_MAJOR;

/**
 * Adapts the growth of this process's heap from now on. Call it only when all code is loaded: the compile cache is valid
 * only for the flags under which it was written.
 */
export function adaptHeapGrowth(): void {
  const scale = 1 - SPREAD * Math.random();
  let nextGrowth = GROWTH_MIN;
  let cycle = beginCycle(nextGrowth);

  /** V8 reads the flag during a collection. So it must always hold what is right if the cycle ends now. */
  function updateFlag(): void {
    const growth = growthAfter(cycle, performance.now() - cycle.since);
    if (growth === nextGrowth) return;
    nextGrowth = growth;
    setFlag();
  }

  const setFlag = () => v8.setFlagsFromString(`--heap-growing-percent=${Math.round(scale * nextGrowth)}`);
  setFlag();
  setInterval(updateFlag, UPDATE_MS).unref();
  new PerformanceObserver(list => {
    if (!list.getEntries().some(isFullCollection)) return;
    cycle = beginCycle(nextGrowth);
    updateFlag();
  }).observe({ type: 'gc' });
}
