/**
 * Measures how many transactions blocks have recorded recently. From this follows how many may wait before clients are
 * refused with BUSY. Each transaction counts with the cost of its signatures.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import { summaryOf, type Transaction } from '../../ledger/types/transaction.ts';

/**
 * Transactions that may wait for a block before clients are told to come back: up to what blocks recorded within the
 * window, and at least the minimum. Without it, a node admits more than the network records until its pool is full, and
 * all nodes are busy with transactions that only wait.
 */
export const THROUGHPUT_WINDOW_MS = 1_000;
export const BACKLOG_MIN = 4_000;
/**
 * Half of the window is enough if that fills this many blocks. Transactions that wait longer have left the processor's
 * cache, and the garbage collector has more to mark. Distant validators make few blocks, and need the whole window.
 */
const BACKLOG_BLOCKS = 4;

export interface Throughput {
  /** Records the transactions of a final block. */
  recordBlock(transactions: readonly Transaction[]): void;
  /**
   * Returns how many transactions may wait for a block: half to all of those recorded in the window, and at least what
   * a network needs to get up to speed. More would only wait longer, and take time from building blocks.
   */
  backlogMax(): number;
}

export function createThroughput(): Throughput {
  const blocks: { readonly at: Millis; readonly cost: number }[] = [];
  let recorded = 0;

  function dropOldBlocks(): void {
    const since = performance.now() - THROUGHPUT_WINDOW_MS;
    while (blocks.length > 0 && blocks[0]!.at < since) recorded -= blocks.shift()!.cost;
  }

  return {
    recordBlock(transactions) {
      dropOldBlocks();
      const cost = transactions.reduce((sum, transaction) => sum + summaryOf(transaction).signatureCost, 0);
      blocks.push({ at: performance.now(), cost });
      recorded += cost;
    },
    backlogMax() {
      dropOldBlocks();
      const forBlocks = Math.min(recorded, BACKLOG_BLOCKS * (blocks.at(-1)?.cost ?? 0));
      return Math.max(BACKLOG_MIN, Math.ceil(recorded / 2), forBlocks);
    },
  };
}
