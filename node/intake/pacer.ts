/**
 * Admits clients' transactions no faster than this node can send them to the others. Otherwise a node on a slow link
 * proposes transactions that the others will not have for a long time, and they request them again over the same link.
 * Transactions wait here briefly, and callers get equal shares. When that is not enough, further ones are refused.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import { totalSize } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import { type Entry, FairQueue } from '../../server/scheduling/fair-queue.ts';
import { Quota } from '../../server/scheduling/quota.ts';

/**
 * How long a request waits for capacity. The rest of it is refused then. Time for the window of a new connection
 * between continents to grow, and well below the timeout of clients.
 */
export const PACING_MS_MAX = 3_000;
/** Once a request has waited this long, the link counts as overloaded. */
export const PACING_OVERLOAD_MS = 1_000;
/** Bytes of waiting transactions that all callers share while the link is overloaded. */
export const OVERLOAD_BYTES = 64 * 1024;
/**
 * The node waits for the slowest validators too, as they would otherwise request what they have missed. But they may be
 * dishonest. So it waits only this many times as long as it has just had to wait for a quorum, up to a limit.
 */
export const PATIENCE_FACTOR = 2;
export const PATIENCE_MS_MAX = 800;
/** The link counts as full for this long after it was. */
export const FULL_MS = 1_000;
/** How often capacity is polled for. It depends on every connection and on the validator set. */
const POLL_MS = 4;
/** What a caller may send in one turn. A larger transaction takes several turns. */
const QUANTUM_BYTES = 1024;

/** The bytes of transactions that can be sent now: to enough validators for a quorum, and to all that are connected. */
export interface UplinkCapacity {
  readonly quorum: number;
  readonly all: number;
}

export interface Uplink {
  capacity(): UplinkCapacity;
  /** Sends the transactions that wait for their batch to fill. */
  flush(): void;
}

interface Sized {
  readonly size: number;
}

export interface Pacer {
  /** Whether transactions have just had to wait for a quorum. */
  isFull(): boolean;
  /** The bytes of a caller's new transactions that are worth verifying. Infinite unless the link is overloaded. */
  capacity(caller: CallerId): number;
  /** Returns how many of the transactions can be sent without waiting. They must be sent in the same tick. */
  fitting(transactions: readonly Sized[]): number;
  /**
   * Resolves to the same number when it is the caller's turn, or to 0 after {@link PACING_MS_MAX}. `since`: when the
   * request first had to wait, by `performance.now()`.
   */
  waitForCapacity(caller: CallerId, transactions: readonly Sized[], since: Millis): Promise<number>;
  /** From now on there is no capacity, and nobody waits for it. */
  stop(): void;
}

interface Request {
  readonly caller: CallerId;
  readonly transactions: readonly Sized[];
  readonly since: Millis;
  /** How many of the transactions may be sent. */
  granted: number;
  resolve(granted: number): void;
}

const nextSize = ({ transactions, granted }: Request): number => transactions[granted]!.size;

export function createPacer(uplink: Uplink): Pacer {
  const queue = new FairQueue<Request>();
  const waitingBytes = new Quota();
  let isPolling = false;
  let isOverloaded = false;
  let isStopped = false;
  let patienceMs = 0;
  let fullAt = Number.NEGATIVE_INFINITY;
  /** What is left of the capacity that was found at `spareAt`. Finding it for each transaction would take too long. */
  let spareBytes = 0;
  let spareAt = Number.NEGATIVE_INFINITY;

  const isFull = (): boolean => performance.now() - fullAt < FULL_MS;
  const usable = ({ quorum, all }: UplinkCapacity): number => (patienceMs > 0 && isFull() ? all : quorum);

  /** Ends the wait of a request that was granted something, or cannot wait any longer. */
  function answerIfDue(entry: Entry<Request>, now: Millis): void {
    const { caller, transactions, since, granted, resolve } = entry.item;
    isOverloaded ||= now - since >= PACING_OVERLOAD_MS;
    if (granted === 0 && now - since < PACING_MS_MAX && !isStopped) return;
    queue.remove(entry);
    waitingBytes.add(caller, -totalSize(transactions));
    resolve(granted);
  }

  /** Divides `bytes` equally among the callers that wait, and answers them. */
  function share(bytes: number, now: Millis): void {
    const grantNext = (entry: Entry<Request>): void => {
      bytes -= nextSize(entry.item);
      if (++entry.item.granted === entry.item.transactions.length) answerIfDue(entry, now);
    };
    isOverloaded = false;
    while (bytes > 0 && queue.size > 0) queue.serveTurn(QUANTUM_BYTES, nextSize, grantNext);
    queue.forEach(entry => void answerIfDue(entry, now));
  }

  function poll(before: Millis): void {
    isPolling = queue.size > 0;
    isOverloaded &&= isPolling;
    if (!isPolling) return;
    const now = performance.now();
    uplink.flush();
    const capacity = uplink.capacity();
    if (!isFull()) patienceMs = 0;
    if (capacity.quorum <= 0) {
      fullAt = now;
      patienceMs = Math.min(patienceMs + PATIENCE_FACTOR * (now - before), PATIENCE_MS_MAX);
    } else if (capacity.all <= 0) patienceMs = Math.max(0, patienceMs - (now - before));
    share(usable(capacity), now);
    setTimeout(poll, POLL_MS, now);
  }

  return {
    isFull,
    capacity: caller => (isOverloaded ? waitingBytes.shareLeft(caller, OVERLOAD_BYTES) : Number.POSITIVE_INFINITY),
    fitting(transactions) {
      if (isStopped || queue.size > 0) return 0;
      const bytes = totalSize(transactions);
      const now = performance.now();
      if (bytes > spareBytes || now - spareAt >= POLL_MS) {
        spareBytes = usable(uplink.capacity());
        spareAt = now;
      }
      const count = countWithin(transactions, transaction => transaction.size, spareBytes);
      // Negative if not all fit, so that the capacity is found anew after the rest was sent.
      spareBytes -= bytes;
      return count;
    },
    async waitForCapacity(caller, transactions, since) {
      if (isStopped) return 0;
      const { promise, resolve } = Promise.withResolvers<number>();
      queue.push(caller, { caller, transactions, since, granted: 0, resolve });
      waitingBytes.add(caller, totalSize(transactions));
      if (!isPolling) setTimeout(poll, POLL_MS, performance.now());
      isPolling = true;
      return promise;
    },
    stop() {
      isStopped = true;
      share(0, performance.now());
    },
  };
}

/** How many of the first items begin within `bytes`. The last may end beyond them, or a large one would never fit. */
export function countWithin<T>(items: readonly T[], sizeOf: (item: T) => number, bytes: number): number {
  let count = 0;
  while (count < items.length && bytes > 0) bytes -= sizeOf(items[count++]!);
  return count;
}
