/**
 * Tells the engine since when transactions have been waiting for a block.
 *
 * A burst of large requests is reported only once it is over, or when the next block is due anyway. The node then
 * answers its clients before it builds a block, and one block of all transactions is final sooner than a small one
 * followed by a large one.
 */
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Millis } from '../../ledger/types/ids.ts';

/** Transactions of one request from which on it may be part of a burst. */
export const BURST_TRANSACTIONS = 500;
/** A burst is over once this much time has passed without another large request. */
export const BURST_PAUSE_MS = 3;
/** Longest time for which a burst delays a block. */
export const BURST_MS_MAX = 25;

export interface PendingWork {
  /** Up to `count` new transactions are in the pool, all of one request. */
  arrived(count: number): void;
  /** Reports the current state of the pool at once, if it has changed. */
  report(): void;
}

/** As in the engine's event `work`. */
export interface Work {
  readonly since: Millis | null;
  readonly isAlone: boolean;
}

export const NO_WORK: Work = { since: null, isAlone: false };

/** `inLastBlock` is the number of transactions in the newest final block. */
export const workIn = (pool: Pick<Mempool, 'oldestWaitingSince' | 'ready'>, inLastBlock: number): Work => ({
  since: pool.oldestWaitingSince(),
  isAlone: pool.ready === 1 && inLastBlock <= 1,
});

export const isSameWork = (a: Work, b: Work): boolean => a.since === b.since && a.isAlone === b.isAlone;

/** `changed` is called when the result of `current` has changed. */
export function createPendingWork(current: () => Work, changed: (work: Work) => void): PendingWork {
  let last = NO_WORK;
  let burst: { readonly since: number; timer: NodeJS.Timeout } | null = null;

  function report(): void {
    const work = current();
    if (isSameWork(work, last)) return;
    last = work;
    changed(work);
  }

  function end(): void {
    burst = null;
    report();
  }

  return {
    arrived(count) {
      if (count < BURST_TRANSACTIONS) {
        if (burst === null) report();
        return;
      }
      const now = performance.now();
      const since = burst?.since ?? now;
      clearTimeout(burst?.timer);
      burst = { since, timer: setTimeout(end, Math.min(BURST_PAUSE_MS, Math.max(0, since + BURST_MS_MAX - now))) };
    },
    report,
  };
}
