/** Caches for what was read of final blocks: decoding a block and computing its ids takes 5 µs for each transaction. */
import { LRUCache } from 'lru-cache';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { totalSize } from '../../ledger/types/transaction.ts';

/** Limits of the cache of blocks. Without them, a client that reads the whole chain would load it into memory. */
export const RECENT_BLOCKS_MAX = 32;
export const RECENT_BYTES_MAX = 512 * 1024;
/**
 * Limits of each other cache: enough for some ten thousand transfers. Readers that are a few blocks apart, as
 * subscribers are after they have reconnected, would otherwise each decode every block, and fall ever further behind.
 * Receipts count by their encoding; decoded and indexed, they can take 50 MB.
 */
const VALUES_MAX = 512;
const VALUE_BYTES_MAX = 4 * 1024 * 1024;

type Read<T> = (height: Height) => T | null;

export interface RecentBlocks {
  /** Returns the final block at a height, from the cache or else from the store. */
  readonly at: Read<IdentifiedBlock>;
  /** Caches a block that has just become final. Most clients ask for the newest one, so it stays whatever its size. */
  keep(block: IdentifiedBlock): void;
}

/** Nothing is ever invalidated, because final data never changes. */
function readThrough<T extends object>(cache: LRUCache<Height, T>, read: Read<T>, height: Height): T | null {
  const cached = cache.get(height);
  if (cached !== undefined) return cached;
  const value = read(height);
  if (value !== null) cache.set(height, value);
  return value;
}

export function recentBlocks(read: Read<IdentifiedBlock>): RecentBlocks {
  const cache = new LRUCache<Height, IdentifiedBlock>({
    max: RECENT_BLOCKS_MAX,
    maxSize: RECENT_BYTES_MAX,
    // The library refuses a size of 0.
    sizeCalculation: block => Math.max(1, totalSize(block.transactions)),
  });
  let newest: IdentifiedBlock | null = null;
  return {
    at: height => (height === newest?.header.height ? newest : readThrough(cache, read, height)),
    keep(block) {
      newest = block;
      cache.set(block.header.height, block);
    },
  };
}

/**
 * Caches a value for each of the blocks that were asked for last. `bytesOf` is called once for each value. No value
 * counts for more than its share of the cache, so that `valuesMin` of them fit whatever their size.
 */
export function recentValues<T extends object>(
  read: Read<T>,
  bytesOf: (value: T, height: Height) => number,
  valuesMin = 2,
): Read<T> {
  const share = Math.floor(VALUE_BYTES_MAX / valuesMin);
  const cache = new LRUCache<Height, T>({
    max: VALUES_MAX,
    maxSize: VALUE_BYTES_MAX,
    sizeCalculation: (value, height) => Math.min(share, Math.max(1, Math.ceil(bytesOf(value, height)))),
  });
  return height => readThrough(cache, read, height);
}
