/**
 * Broadcasts waiting transactions again. Gossip is lossy, busy nodes ignore batches, and a node that is cut off goes on
 * accepting transactions. One that only this node has would have to wait until this node leads, and no other node would
 * know that anything is waiting.
 *
 * Usually all nodes have the same transactions, and a copy from each to each grows with the square of their number. So
 * a node leaves out those that merely wait behind others, and those that another node has just sent again (the
 * suppression of Trickle, RFC 6206 §3).
 */
import type { Mempool } from '../../ledger/mempool.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { runToCompletion } from '../../ledger/types/coroutine.ts';
import type { Millis, TransactionId } from '../../ledger/types/ids.ts';
import { encodeTransaction, type IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { BATCH_BYTES, BATCH_TRANSACTIONS_MAX } from '../limits.ts';
import { transactionBatch } from '../network/transaction-batches.ts';
import type { Pacer } from './pacer.ts';

/**
 * How long a transaction waits before it is broadcast again. While any has waited that long, the time until the next
 * broadcast doubles, up to the second value. Without that, a node that has fallen behind fills a slow line with
 * transactions that the others have recorded long ago, and its requests for their blocks time out for ever.
 */
export const REBROADCAST_MS = 1_000;
const REBROADCAST_MS_MAX = 16_000;

type Batch = readonly IdentifiedTransaction[];

export interface RebroadcastPorts {
  now(): Millis;
  /** For how long each peer has been connected. */
  connectionAges(): readonly Millis[];
  /**
   * Verifies the transactions that were not verified here yet. Returns the ids of the invalid ones, or null if the
   * verifier is busy.
   */
  verify(transactions: Batch): Promise<ReadonlySet<TransactionId> | null>;
  publish(batch: Bytes): void;
  readonly pacer: Pick<Pacer, 'isFull' | 'fitting' | 'waitForRoom'>;
  fatal(error: unknown): void;
}

export interface Rebroadcast {
  /** Another node has sent a transaction that the pool has already. */
  noteRepeated(id: TransactionId): void;
  stop(): void;
}

/**
 * Once in each {@link REBROADCAST_MS}, looks for transactions that were next in line the time before and are still
 * waiting. Broadcasts them, less and less often; or the whole pool if half of the peers have connected since.
 */
export function startRebroadcast(pool: Mempool, ports: RebroadcastPorts): Rebroadcast {
  const { now, pacer } = ports;
  let stopped = false;
  /** Ticks until the next broadcast, and how many follow that one. */
  let ticksLeft = 1;
  let pauseTicks = 1;
  /** The transactions that were next in line at the last tick, each with whether a peer has sent it again since. */
  let nextInLine = new Map<TransactionId, { readonly transaction: IdentifiedTransaction; isRepeated: boolean }>();
  let isSendingPool = false;
  let poolSentAt = Number.NEGATIVE_INFINITY;

  const isWaiting = (transaction: IdentifiedTransaction): boolean => pool.get(transaction.id) === transaction;

  /** Invalid transactions must not circulate for ever. Returns none if the verifier is busy. */
  async function validOf(batch: Batch): Promise<Batch> {
    const invalid = await ports.verify(batch);
    return invalid === null ? [] : batch.filter(({ id }) => !invalid.has(id));
  }

  function publish(batch: Batch): void {
    if (batch.length > 0 && !stopped) ports.publish(encode(transactionBatch, batch.map(encodeTransaction)));
  }

  /** Whether half of the peers may have missed what this node sent at that time. */
  function hasReconnectedSince(time: Millis): boolean {
    const ages = ports.connectionAges();
    return ages.length > 0 && 2 * ages.filter(each => each < now() - time).length >= ages.length;
  }

  /** Shares the line like one more client, and gives up if that stands still. */
  async function sendPool(): Promise<void> {
    for (const batch of nextBatches(pool, Number.POSITIVE_INFINITY)) {
      for (let rest = await validOf(batch.filter(isWaiting)); rest.length > 0; ) {
        const count = pacer.fitting(rest) || (await pacer.waitForRoom(sendPool, rest, performance.now()));
        if (count === 0 || stopped) return;
        publish(rest.slice(0, count));
        rest = rest.slice(count);
      }
    }
  }

  async function tick(): Promise<void> {
    const stuck = [...nextInLine.values()].filter(each => isWaiting(each.transaction));
    const [batch = []] = nextBatches(pool, 1);
    nextInLine = new Map(batch.map(transaction => [transaction.id, { transaction, isRepeated: false }]));
    const since = pool.oldestWaitingSince();
    // On a full line transactions are late rather than lost.
    if (since === null || now() - since < (pacer.isFull() ? REBROADCAST_MS_MAX : REBROADCAST_MS)) {
      ticksLeft = 1;
      pauseTicks = 1;
      return;
    }
    ticksLeft -= 1;
    if (stuck.length === 0 || isSendingPool) return;
    if (hasReconnectedSince(Math.max(since, poolSentAt))) {
      poolSentAt = now();
      isSendingPool = true;
      await sendPool();
      isSendingPool = false;
      return;
    }
    // A dishonest peer may have repeated them to this node alone.
    const due = now() - since < REBROADCAST_MS_MAX ? stuck.filter(each => !each.isRepeated) : stuck;
    if (ticksLeft > 0 || due.length === 0) return;
    ticksLeft = pauseTicks;
    pauseTicks = Math.min(2 * pauseTicks, REBROADCAST_MS_MAX / REBROADCAST_MS);
    publish(await validOf(due.map(each => each.transaction)));
  }

  const timer = setInterval(() => tick().catch(ports.fatal), REBROADCAST_MS);
  timer.unref();
  return {
    noteRepeated(id) {
      const waiting = nextInLine.get(id);
      if (waiting !== undefined) waiting.isRepeated = true;
    },
    stop() {
      stopped = true;
      clearInterval(timer);
    },
  };
}

/** Returns up to `countMax` batches of the transactions that blocks would take first. */
function nextBatches(pool: Mempool, countMax: number): Batch[] {
  const batches: IdentifiedTransaction[][] = [];
  let bytes = 0;
  const selection = pool.selectTransactions(transaction => {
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
