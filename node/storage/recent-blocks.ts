/** Caches for what was read of stored blocks: decoding a block and computing its ids takes 5 µs for each transaction. */
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { totalSize } from '../../ledger/types/transaction.ts';

/**
 * Limits of the block cache, above which the least recently used block is evicted. Without them, a client that reads
 * the whole chain would load all of it into memory.
 */
export const RECENT_BLOCKS_MAX = 32;
export const RECENT_BYTES_MAX = 512 * 1024;

export interface RecentBlocks {
  /** Returns the final block at a height, from the cache or else from the store. */
  at(height: Height): IdentifiedBlock | null;
  /** Caches a block that has just become final. Most clients ask for the newest one, so it stays whatever its size. */
  keep(block: IdentifiedBlock): void;
}

/** Number of blocks whose receipts, or encoded transactions, are cached. Clients often ask for them one by one. */
const LISTS_KEPT = 2;

const blockBytes = (block: IdentifiedBlock): number => totalSize(block.transactions);

/**
 * Wraps `read` in an LRU cache with a limit on the number and the total size of its values. Safe, because final data
 * never changes.
 */
function cached<T>(
  read: (height: Height) => T | null,
  valuesMax: number,
  bytesMax: number,
  sizeOf: (value: T) => number,
) {
  const values = new Map<Height, T>();
  let bytes = 0;

  function keep(height: Height, value: T): void {
    if (!values.delete(height)) bytes += sizeOf(value);
    values.set(height, value);
    for (const [at, oldest] of values) {
      if (values.size <= valuesMax && bytes <= bytesMax) break;
      values.delete(at);
      bytes -= sizeOf(oldest);
    }
  }

  return {
    at(height: Height): T | null {
      const value = values.get(height) ?? read(height);
      if (value !== null) keep(height, value);
      return value;
    },
    keep,
  };
}

export function recentBlocks(read: (height: Height) => IdentifiedBlock | null): RecentBlocks {
  const { at, keep } = cached(read, RECENT_BLOCKS_MAX, RECENT_BYTES_MAX, blockBytes);
  let newest: IdentifiedBlock | null = null;
  return {
    at: height => (height === newest?.header.height ? newest : at(height)),
    keep(block) {
      newest = block;
      keep(block.header.height, block);
    },
  };
}

/** Caches a value for each of the last `count` blocks that were asked for. */
export const recentValues = <T>(read: (height: Height) => T | null, count = LISTS_KEPT): typeof read =>
  cached(read, count, Number.POSITIVE_INFINITY, () => 0).at;
