/**
 * Admits clients' transactions no faster than this node can send them to the others. Otherwise a node on a slow line
 * proposes transactions that the others will not have for a long time, and they request them again over the same line.
 * Transactions wait here briefly, and callers take turns. When that is not enough, further ones are refused.
 */
import type { Millis } from '../../ledger/types/ids.ts';

/** How long a request waits for room. The rest of it is refused then. */
export const PACING_MS_MAX = 1_000;
/** Once a request has waited this long, the line counts as overloaded. A fast line is never full for so long. */
export const PACING_OVERLOAD_MS = 500;
/** Bytes of new requests that all callers share while the line is overloaded. */
export const OVERLOAD_BYTES = 64 * 1024;
/** Room is polled for, as it depends on every connection and on the validator set. */
const POLL_MS = 4;

/**
 * The node waits for the slowest validators too, as they would otherwise request what they have missed. But only this
 * many times as long as it had to wait for a quorum, and at most for the given time in a row: they may be dishonest.
 */
export const PATIENCE_FACTOR = 2;
const PATIENCE_MS_MAX = 2_000;

/** The bytes of transactions that can be sent now: to enough validators for a quorum, and to all that are connected. */
export interface Room {
  readonly quorum: number;
  readonly all: number;
}

export interface Uplink {
  room(): Room;
  /** Sends the transactions that wait for their batch to fill. */
  flush(): void;
}

interface Sized {
  readonly size: number;
}

export interface Pacer {
  /** When transactions last had to wait, by `performance.now()`. */
  readonly lastFullAt: Millis;
  /** The bytes of new transactions that are worth verifying for a caller now. Infinite unless the line is overloaded. */
  capacity(caller: unknown): number;
  /** Returns how many of the transactions can be sent without waiting. They must be sent in the same tick. */
  fitting(transactions: readonly Sized[]): number;
  /**
   * Resolves to the same number when it is the caller's turn, or to 0 after {@link PACING_MS_MAX}. `since`: when the
   * request first had to wait, by `performance.now()`.
   */
  waitForRoom(caller: unknown, transactions: readonly Sized[], since: Millis): Promise<number>;
}

interface Waiter {
  readonly transactions: readonly Sized[];
  readonly since: Millis;
  granted: number;
  resolve(granted: number): void;
}

export function createPacer(uplink: Uplink): Pacer {
  /** The waiting requests of each caller. The caller whose turn is next comes first. */
  const queues = new Map<unknown, Waiter[]>();
  let isServing = false;
  let isOverloaded = false;
  let patienceMs = 0;
  let lastFullAt = Number.NEGATIVE_INFINITY;

  const usable = ({ quorum, all }: Room): number => (patienceMs > 0 ? all : quorum);

  /** Grants `room` to the callers in turn, a transaction at a time. */
  function share(room: number): void {
    // Visits the entries again that are moved to the end.
    for (const [caller, queue] of queues) {
      if (room <= 0) return;
      const waiter = queue.find(each => each.granted < each.transactions.length);
      if (waiter === undefined) continue;
      room -= waiter.transactions[waiter.granted++]!.size;
      queues.delete(caller);
      queues.set(caller, queue);
    }
  }

  function answerWaiters(): void {
    const now = performance.now();
    isOverloaded = false;
    for (const [caller, queue] of queues) {
      const rest: Waiter[] = [];
      for (const waiter of queue) {
        isOverloaded ||= now - waiter.since >= PACING_OVERLOAD_MS;
        if (waiter.granted > 0 || now - waiter.since >= PACING_MS_MAX) waiter.resolve(waiter.granted);
        else rest.push(waiter);
      }
      if (rest.length > 0) queues.set(caller, rest);
      else queues.delete(caller);
    }
  }

  function serve(): void {
    if (queues.size === 0) {
      isServing = isOverloaded = false;
      return;
    }
    lastFullAt = performance.now();
    uplink.flush();
    const room = uplink.room();
    if (room.quorum <= 0) patienceMs = Math.min(patienceMs + PATIENCE_FACTOR * POLL_MS, PATIENCE_MS_MAX);
    else if (room.all <= 0) patienceMs = Math.max(0, patienceMs - POLL_MS);
    share(usable(room));
    answerWaiters();
    setTimeout(serve, POLL_MS);
  }

  return {
    get lastFullAt() {
      return lastFullAt;
    },
    capacity(caller) {
      if (!isOverloaded) return Number.POSITIVE_INFINITY;
      return queues.has(caller) ? 0 : OVERLOAD_BYTES / (queues.size + 1);
    },
    fitting: transactions =>
      queues.size > 0 ? 0 : countWithin(transactions, each => each.size, usable(uplink.room())),
    waitForRoom(caller, transactions, since) {
      const { promise, resolve } = Promise.withResolvers<number>();
      queues.set(caller, [...(queues.get(caller) ?? []), { transactions, since, granted: 0, resolve }]);
      if (!isServing) setTimeout(serve, POLL_MS);
      isServing = true;
      return promise;
    },
  };
}

/** How many of the first items begin within `bytes`. The last may end beyond them, or a large one would never fit. */
export function countWithin<T>(items: readonly T[], sizeOf: (item: T) => number, bytes: number): number {
  let count = 0;
  while (count < items.length && bytes > 0) bytes -= sizeOf(items[count++]!);
  return count;
}
