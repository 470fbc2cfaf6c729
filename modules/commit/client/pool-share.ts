/**
 * Keeps work from taking every connection of a pool. Work can wait for the locks of a prepared branch, and that branch
 * needs a connection to vote and to finish.
 */
import { createSemaphore, type Semaphore } from '../../../client/rpc/semaphore.ts';
import { startTimer } from '../../../client/rpc/timer.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Millis } from '../../../ledger/types/ids.ts';

export interface SizedPool {
  readonly options?: { readonly max?: number | undefined };
}

export interface PoolShare {
  /** Runs the work of a branch once it is its turn. Throws POOL_BUSY if that is not before `until`. */
  run(branch: string, until: Millis, work: () => Promise<void>): Promise<void>;
  /** Must be called when a branch is committed or aborted. */
  finished(branch: string): void;
}

/** That of `pg`. */
const POOL_SIZE_DEFAULT = 10;

/** Several participants can use one pool. */
const semaphores = new WeakMap<SizedPool, Semaphore>();

const poolBusy = (): FaultError =>
  new FaultError({
    code: 'POOL_BUSY',
    message: 'other work had the connections of the pool until the deadline',
    hint: 'nothing has changed; create new terms with a longer timeoutMs, or raise max of the pool',
  });

export function shareOf(pool: SizedPool): PoolShare {
  const size = pool.options?.max ?? POOL_SIZE_DEFAULT;
  const semaphore = semaphores.getOrInsertComputed(pool, () => createSemaphore(Math.max(1, size - 1)));
  const holders = new Map<string, () => void>();

  function finished(branch: string): void {
    holders.get(branch)?.();
    holders.delete(branch);
  }

  return {
    finished,
    async run(branch, until, work) {
      const release = await semaphore.acquire(Math.max(0, until - Date.now()));
      if (release === null) throw poolBusy();
      try {
        await work();
      } catch (error) {
        release(false);
        throw error;
      }
      if (size > 1) return release(false);
      // With no connection to spare, the next work must not begin while this branch has its locks.
      const timer = startTimer(() => finished(branch), Math.max(0, until - Date.now()));
      holders.set(branch, () => {
        clearTimeout(timer);
        release(false);
      });
    },
  };
}
