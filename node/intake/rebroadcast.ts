/**
 * Broadcasts waiting transactions again. Gossip is lossy, and busy nodes ignore batches. A transaction that only this
 * node has would have to wait until this node leads, and no other node would know that anything is waiting.
 */
import type { SelectionResult } from '../../ledger/build.ts';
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

export interface RebroadcastPorts {
  now(): Millis;
  /**
   * Verifies the transactions that were not verified here yet. Returns the ids of the invalid ones, or null if the
   * verifier is busy.
   */
  verify(transactions: readonly IdentifiedTransaction[]): Promise<ReadonlySet<TransactionId> | null>;
  publish(batch: Bytes): void;
  readonly pacer: Pick<Pacer, 'isFull'>;
  fatal(error: unknown): void;
}

/**
 * Once in each {@link REBROADCAST_MS}, broadcasts a batch of transactions if any has waited that long, and less and
 * less often while there still is one. They are verified first, so that invalid ones do not circulate for ever. Returns a
 * function that ends this.
 */
export function startRebroadcast(pool: Mempool, { now, verify, publish, pacer, fatal }: RebroadcastPorts): () => void {
  let stopped = false;
  /** Ticks until the next broadcast, and how many follow that one. */
  let ticksLeft = 1;
  let pauseTicks = 1;

  async function rebroadcast(): Promise<void> {
    const since = pool.oldestWaitingSince();
    // On a full line transactions are late rather than lost.
    const waitMs = pacer.isFull() ? REBROADCAST_MS_MAX : REBROADCAST_MS;
    if (since === null || now() - since < waitMs) {
      ticksLeft = 1;
      pauseTicks = 1;
      return;
    }
    ticksLeft -= 1;
    if (ticksLeft > 0) return;
    ticksLeft = pauseTicks;
    pauseTicks = Math.min(2 * pauseTicks, REBROADCAST_MS_MAX / REBROADCAST_MS);
    const waiting = batchOf(pool);
    const invalid = await verify(waiting);
    if (invalid === null || stopped) return;
    const batch = waiting.filter(({ id }) => !invalid.has(id)).map(encodeTransaction);
    if (batch.length > 0) publish(encode(transactionBatch, batch));
  }

  const timer = setInterval(() => rebroadcast().catch(fatal), REBROADCAST_MS);
  timer.unref();
  return () => {
    stopped = true;
    clearInterval(timer);
  };
}

/** Returns the transactions that the next block would take first, up to the size of a batch. */
function batchOf(pool: Mempool): IdentifiedTransaction[] {
  const batch: IdentifiedTransaction[] = [];
  let bytes = 0;
  const take = (transaction: IdentifiedTransaction): SelectionResult => {
    const isFull = bytes + transaction.size > BATCH_BYTES || batch.length >= BATCH_TRANSACTIONS_MAX;
    // A transaction that is larger than a batch is sent alone. Otherwise it would block all others for as long as it
    // waits.
    if (isFull && batch.length > 0) return { type: 'full' };
    batch.push(transaction);
    bytes += transaction.size;
    return { type: 'taken' };
  };
  runToCompletion(pool.selectTransactions(take));
  return batch;
}
