/**
 * Broadcasts waiting transactions again. Gossip is lossy, busy nodes ignore batches, and a node that is disconnected
 * goes on accepting transactions. One that only this node has would have to wait until this node leads, and no other
 * node would know that anything is waiting.
 *
 * Usually all nodes have the same transactions, and a copy from each to each grows with the square of their number. So
 * a node leaves out those that merely wait behind others, and those that other nodes have just sent again (the
 * suppression of Trickle, RFC 6206 §3).
 *
 * Members take turns to have their transactions repeated. Those at the front may be stuck for a reason that no
 * broadcast removes, such as their member's execution quota, and must not hide a lost one behind them.
 */
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { MemberId, Millis, TransactionId } from '../../ledger/types/ids.ts';
import { runToCompletion } from '../../ledger/types/support/coroutine.ts';
import { encodeTransaction, type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { BATCH_BYTES, BATCH_TRANSACTIONS_MAX } from '../limits.ts';
import type { Pacer } from './pacer.ts';
import { transactionBatch } from './transaction-batches.ts';

/**
 * How long a transaction waits before it is broadcast again. The pause after a broadcast that has not helped is half
 * the age of the oldest one, up to the second value. Without that, a node that has fallen behind fills a slow link with
 * transactions that the others have recorded long ago, and its requests for their blocks time out for ever.
 */
export const REBROADCAST_MS = 1_000;
const REBROADCAST_MS_MAX = 16_000;

/**
 * A node that has seen this many repetitions of a transaction within a tick leaves it out. One would not do: it may
 * come from a node whose connection with the leader is silent.
 */
const REPEATS_MAX = 2;

type Batch = readonly IdentifiedTransaction[];

export interface RebroadcastPorts {
  now(): Millis;
  /** For how long each of the connected validators has been connected. */
  connectionAges(): readonly Millis[];
  /** The same for the leader. null if it is not connected, or if validators take turns, so that one matters little. */
  leaderConnectionAge(): Millis | null;
  /**
   * Verifies the transactions that were not verified here yet. Returns the ids of the invalid ones, or null if the
   * verifier is busy.
   */
  verify(transactions: Batch): Promise<ReadonlySet<TransactionId> | null>;
  publish(batch: Bytes): void;
  readonly pacer: Pick<Pacer, 'isFull' | 'fitting' | 'waitForCapacity'>;
  fatal(error: unknown): void;
}

export interface Rebroadcast {
  /** Another node has sent a transaction that the pool has already. */
  noteRepeated(id: TransactionId): void;
  stop(): void;
}

/** Invalid transactions must not circulate for ever. Returns null if the verifier is busy. */
async function validOf(ports: RebroadcastPorts, batch: Batch): Promise<Batch | null> {
  const invalid = await ports.verify(batch);
  return invalid && batch.filter(({ id }) => !invalid.has(id));
}

/**
 * Whether the leader or half of the connected validators may have missed what this node sent at that time. A
 * connection counts only after a tick, in which the others can follow.
 */
function hasReconnectedSince(ports: RebroadcastPorts, time: Millis): boolean {
  const isLater = (age: Millis | null): boolean => age !== null && age >= REBROADCAST_MS && age < ports.now() - time;
  const ages = ports.connectionAges();
  const later = ages.filter(isLater);
  return isLater(ports.leaderConnectionAge()) || (later.length > 0 && 2 * later.length >= ages.length);
}

/**
 * Once in each {@link REBROADCAST_MS}, looks for transactions that were next in line the time before and are still
 * waiting. Broadcasts them, less and less often; or the whole pool if the leader or half of the validators are newly
 * connected.
 */
export function startRebroadcast(pool: Mempool, ports: RebroadcastPorts): Rebroadcast {
  const { now, pacer } = ports;
  let stopped = false;
  /** The transactions that were next in line at the last tick, each with how often peers have sent it again since. */
  let nextInLine = new Map<TransactionId, { readonly transaction: IdentifiedTransaction; repeats: number }>();
  /** The members that have had their turn. They are left out of `nextInLine` until nothing of the others is stuck. */
  const served = new Set<MemberId | null>();
  let sentBatch: Batch = [];
  let batchSentAt = Number.NEGATIVE_INFINITY;
  /** When the last complete transmission of the pool began. */
  let poolSentAt = Number.NEGATIVE_INFINITY;
  /** When the whole pool may be sent again. Without it, a validator that keeps reconnecting fills the link. */
  let poolDueAt = Number.NEGATIVE_INFINITY;

  const isWaiting = (transaction: IdentifiedTransaction): boolean => pool.get(transaction.id) === transaction;
  const memberOf = (transaction: IdentifiedTransaction) => pool.memberOf(summaryOf(transaction).sender);

  function noteNextInLine(): void {
    const [batch = []] = nextBatches(pool, 1, transaction => served.has(memberOf(transaction)));
    nextInLine = new Map(batch.map(transaction => [transaction.id, { transaction, repeats: 0 }]));
    if (batch.length > 0 || served.size === 0) return;
    served.clear();
    noteNextInLine();
  }

  function publish(batch: Batch): void {
    if (batch.length > 0 && !stopped) ports.publish(encode(transactionBatch, batch.map(encodeTransaction)));
  }

  /** There is no pause once the last batch is recorded: transactions that were lost together are all equally old. */
  const pauseMs = (waitedMs: Millis): Millis =>
    pacer.isFull() || sentBatch.some(isWaiting) ? Math.min(waitedMs / 2, REBROADCAST_MS_MAX) : 0;

  /** Shares the link like one more client. Returns false if that or the verifier is too busy. */
  async function sendPool(): Promise<boolean> {
    for (const batch of nextBatches(pool, Number.POSITIVE_INFINITY)) {
      let rest = await validOf(ports, batch.filter(isWaiting));
      if (rest === null || stopped) return false;
      while (rest.length > 0) {
        const count: number = pacer.fitting(rest) || (await pacer.waitForCapacity(null, rest, performance.now()));
        if (count === 0) return false;
        publish(rest.slice(0, count));
        rest = rest.slice(count);
      }
    }
    return true;
  }

  async function tick(): Promise<void> {
    const stuck = [...nextInLine.values()].filter(entry => isWaiting(entry.transaction));
    if (stuck.length === 0) served.clear();
    noteNextInLine();
    const time = now();
    const since = pool.oldestWaitingSince();
    if (since === null || stuck.length === 0) return;
    const waitedMs = time - since;
    // On a full link transactions are late rather than lost.
    if (waitedMs < (pacer.isFull() ? REBROADCAST_MS_MAX : REBROADCAST_MS)) return;
    if (time >= poolDueAt && hasReconnectedSince(ports, Math.max(since, poolSentAt))) {
      poolDueAt = Number.POSITIVE_INFINITY;
      if (await sendPool()) poolSentAt = time;
      poolDueAt = now() + REBROADCAST_MS_MAX;
      return;
    }
    // Dishonest peers may have repeated them to this node alone.
    const due = waitedMs < REBROADCAST_MS_MAX ? stuck.filter(entry => entry.repeats < REPEATS_MAX) : stuck;
    if (due.length === 0 || time - batchSentAt < pauseMs(waitedMs)) return;
    batchSentAt = time;
    sentBatch = due.map(entry => entry.transaction);
    for (const transaction of sentBatch) served.add(memberOf(transaction));
    noteNextInLine();
    publish((await validOf(ports, sentBatch)) ?? []);
  }

  const timer = setInterval(() => tick().catch(ports.fatal), REBROADCAST_MS).unref();
  return {
    noteRepeated(id) {
      const waiting = nextInLine.get(id);
      if (waiting !== undefined) waiting.repeats++;
    },
    stop() {
      stopped = true;
      clearInterval(timer);
    },
  };
}

/**
 * Returns up to `countMax` batches of the transactions that blocks would take first. A transaction that is left out
 * takes the later ones of its sender with it.
 */
function nextBatches(
  pool: Mempool,
  countMax: number,
  isLeftOut?: (transaction: IdentifiedTransaction) => boolean,
): Batch[] {
  const batches: IdentifiedTransaction[][] = [];
  let bytes = 0;
  const selection = pool.selectTransactions(transaction => {
    if (isLeftOut?.(transaction)) return { type: 'postponed' };
    const last = batches.at(-1);
    bytes += transaction.size;
    if (last !== undefined && bytes <= BATCH_BYTES && last.length < BATCH_TRANSACTIONS_MAX) last.push(transaction);
    else if (batches.length === countMax) return { type: 'full' };
    else {
      // A transaction that is larger than a batch is sent alone.
      batches.push([transaction]);
      bytes = transaction.size;
    }
    return { type: 'taken' };
  });
  runToCompletion(selection);
  return batches;
}
