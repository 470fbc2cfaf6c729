/**
 * Admits clients' transactions no faster than this node can send them to the others. Otherwise a node on a slow line
 * proposes transactions that the others will not have for a long time, and they request them again over the same line.
 * Transactions wait here briefly, and callers get equal shares. When that is not enough, further ones are refused.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import { totalSize } from '../../ledger/types/transaction.ts';

/**
 * How long a request waits for room. The rest of it is refused then. Time for the window of a new connection between
 * continents to grow, and well below the timeout of clients.
 */
export const PACING_MS_MAX = 3_000;
/** Once a request has waited this long, the line counts as overloaded. */
export const PACING_OVERLOAD_MS = 1_000;
/** Bytes of waiting transactions that all callers share while the line is overloaded. */
export const OVERLOAD_BYTES = 64 * 1024;
/**
 * The node waits for the slowest validators too, as they would otherwise request what they have missed. But they may be
 * dishonest. So it waits only this many times as long as it has just had to wait for a quorum, up to a limit.
 */
export const PATIENCE_FACTOR = 2;
export const PATIENCE_MS_MAX = 800;
/** The line counts as full for this long after it was. */
export const FULL_MS = 1_000;
/** Room is polled for, as it depends on every connection and on the validator set. */
const POLL_MS = 4;
/** What a caller may send in one turn. A larger transaction takes several turns. */
const QUANTUM_BYTES = 1024;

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
  /** Whether transactions have just had to wait for a quorum. */
  isFull(): boolean;
  /** The bytes of a caller's new transactions that are worth verifying. Infinite unless the line is overloaded. */
  capacity(caller: unknown): number;
  /** Returns how many of the transactions can be sent without waiting. They must be sent in the same tick. */
  fitting(transactions: readonly Sized[]): number;
  /**
   * Resolves to the same number when it is the caller's turn, or to 0 after {@link PACING_MS_MAX}. `since`: when the
   * request first had to wait, by `performance.now()`.
   */
  waitForRoom(caller: unknown, transactions: readonly Sized[], since: Millis): Promise<number>;
  /** From now on there is no room, and nobody waits for it. */
  stop(): void;
}

interface Waiter {
  readonly transactions: readonly Sized[];
  readonly since: Millis;
  granted: number;
  resolve(granted: number): void;
}

/** The waiting requests of one caller, in order. */
interface Queue {
  waiters: Waiter[];
  /** The first request that has not been granted in full. */
  next: number;
  bytes: number;
  /** What the caller has not used of its turns. */
  deficit: number;
}

/** Gives a caller one turn. Returns the bytes that it is granted. */
function takeTurn(queue: Queue): number {
  const available = queue.deficit + QUANTUM_BYTES;
  queue.deficit = available;
  for (let waiter = queue.waiters[queue.next]; waiter; waiter = queue.waiters[queue.next]) {
    const { size } = waiter.transactions[waiter.granted]!;
    if (size > queue.deficit) break;
    queue.deficit -= size;
    if (++waiter.granted === waiter.transactions.length) queue.next++;
  }
  return available - queue.deficit;
}

export function createPacer(uplink: Uplink): Pacer {
  /** The caller whose turn is next comes first. */
  const queues = new Map<unknown, Queue>();
  let isPolling = false;
  let isOverloaded = false;
  let isStopped = false;
  let patienceMs = 0;
  let fullAt = Number.NEGATIVE_INFINITY;
  /** What is left of the room that was found at `spareAt`. Finding it for each transaction would take too long. */
  let spareBytes = 0;
  let spareAt = Number.NEGATIVE_INFINITY;

  const isFull = (): boolean => performance.now() - fullAt < FULL_MS;
  const usable = ({ quorum, all }: Room): number => (patienceMs > 0 && isFull() ? all : quorum);

  /** Deficit round robin (Shreedhar and Varghese, 1995). */
  function share(room: number): void {
    // Visits the entries again that are moved to the end.
    for (const [caller, queue] of queues) {
      if (room <= 0) return;
      if (queue.next === queue.waiters.length) continue;
      room -= takeTurn(queue);
      queues.delete(caller);
      queues.set(caller, queue);
    }
  }

  function answerWaiters(now: Millis): void {
    isOverloaded = false;
    for (const [caller, queue] of queues) {
      const rest: Waiter[] = [];
      for (const waiter of queue.waiters) {
        isOverloaded ||= now - waiter.since >= PACING_OVERLOAD_MS;
        if (waiter.granted === 0 && now - waiter.since < PACING_MS_MAX && !isStopped) {
          rest.push(waiter);
        } else {
          queue.bytes -= totalSize(waiter.transactions);
          waiter.resolve(waiter.granted);
        }
      }
      queue.waiters = rest;
      queue.next = 0;
      if (rest.length === 0) queues.delete(caller);
    }
  }

  function poll(before: Millis): void {
    isPolling = queues.size > 0;
    isOverloaded &&= isPolling;
    if (!isPolling) return;
    const now = performance.now();
    uplink.flush();
    const room = uplink.room();
    if (!isFull()) patienceMs = 0;
    if (room.quorum <= 0) {
      fullAt = now;
      patienceMs = Math.min(patienceMs + PATIENCE_FACTOR * (now - before), PATIENCE_MS_MAX);
    } else if (room.all <= 0) patienceMs = Math.max(0, patienceMs - (now - before));
    share(usable(room));
    answerWaiters(now);
    setTimeout(poll, POLL_MS, now);
  }

  return {
    isFull,
    capacity(caller) {
      if (!isOverloaded) return Number.POSITIVE_INFINITY;
      const queue = queues.get(caller);
      return queue ? OVERLOAD_BYTES / queues.size - queue.bytes : OVERLOAD_BYTES / (queues.size + 1);
    },
    fitting(transactions) {
      if (isStopped || queues.size > 0) return 0;
      const [bytes, now] = [totalSize(transactions), performance.now()];
      if (bytes > spareBytes || now - spareAt >= POLL_MS) {
        spareBytes = usable(uplink.room());
        spareAt = now;
      }
      const count = countWithin(transactions, each => each.size, spareBytes);
      // Negative if not all fit, so that the room is found anew after the rest was sent.
      spareBytes -= bytes;
      return count;
    },
    async waitForRoom(caller, transactions, since) {
      if (isStopped) return 0;
      const { promise, resolve } = Promise.withResolvers<number>();
      const queue = queues.get(caller) ?? { waiters: [], next: 0, bytes: 0, deficit: 0 };
      queues.set(caller, queue);
      queue.waiters.push({ transactions, since, granted: 0, resolve });
      queue.bytes += totalSize(transactions);
      if (!isPolling) setTimeout(poll, POLL_MS, performance.now());
      isPolling = true;
      return promise;
    },
    stop() {
      isStopped = true;
      answerWaiters(performance.now());
    },
  };
}

/** How many of the first items begin within `bytes`. The last may end beyond them, or a large one would never fit. */
export function countWithin<T>(items: readonly T[], sizeOf: (item: T) => number, bytes: number): number {
  let count = 0;
  while (count < items.length && bytes > 0) bytes -= sizeOf(items[count++]!);
  return count;
}
