/** The versions that this node has stored last, for clients that watch. */
import { randomBytes } from 'node:crypto';
import type { Hash } from '../../../ledger/types/ids.ts';
import { onAbort } from '../../../ledger/types/support/on-abort.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import type { Header } from '../rules/version.ts';

const KEPT_MAX = 10_000;
const ANSWER_MAX = 200;

export interface Change {
  readonly id: Hash;
  readonly collection: string;
  readonly key: string;
}

export interface Changes {
  add(id: Hash, header: Header): void;
  /**
   * Waits for the first wanted changes after a cursor, or from now on. `hasMissed`: the cursor is of another node or an
   * earlier start, or too old.
   */
  after(
    cursor: string | undefined,
    isWanted: (change: Change) => boolean,
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<{ readonly ids: Hash[]; readonly next: string; readonly hasMissed: boolean }>;
}

export function createChanges(): Changes {
  const run = randomBytes(8).toString('hex');
  const ring = new Array<Change>(KEPT_MAX);
  let count = 0;
  const waiters = new Map<AbortController, (change: Change) => boolean>();
  return {
    add(id, { collection, key }) {
      const change = { id, collection, key };
      ring[count++ % KEPT_MAX] = change;
      for (const [waiter, isWanted] of waiters) if (isWanted(change)) waiter.abort();
    },
    async after(cursor, isWanted, timeoutMs, signal) {
      const [of, position] = cursor?.split(':') ?? [run, count];
      let at = Number(position);
      function take() {
        const hasMissed = of !== run || !(at <= count && at >= Math.max(0, count - KEPT_MAX));
        if (hasMissed) at = count;
        const ids: Hash[] = [];
        for (; at < count && ids.length < ANSWER_MAX; at++)
          if (isWanted(ring[at % KEPT_MAX]!)) ids.push(ring[at % KEPT_MAX]!.id);
        return { ids, next: `${run}:${at}`, hasMissed };
      }
      const first = take();
      if (first.hasMissed || first.ids.length > 0 || signal.aborted) return first;
      const waiter = new AbortController();
      const stopListening = onAbort(signal, () => waiter.abort());
      waiters.set(waiter, isWanted);
      await sleep(timeoutMs, waiter.signal);
      waiters.delete(waiter);
      stopListening();
      return take();
    },
  };
}
