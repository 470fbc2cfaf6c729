/**
 * Reusable buffers for keys and short values on their way into LevelDB. Allocating a new array for each would cost more
 * than the write itself, as the library needs extra memory to access every new array.
 */
import type { Bytes } from '../../ledger/types/bytes.ts';

/** Keys and most values of the state are shorter than this. */
const SHORT_BYTES_MAX = 512;

/** Returns an array of `length` bytes. */
export type Allocator = (length: number) => Bytes;

/**
 * Creates an allocator that returns the same buffer each time, so its result is valid until the next call. Views are
 * cached by length. Longer arrays are newly allocated.
 */
export function scratchAllocator(): Allocator {
  const buffer = new Uint8Array(SHORT_BYTES_MAX);
  const views: (Bytes | undefined)[] = new Array(SHORT_BYTES_MAX + 1).fill(undefined);
  return length => {
    if (length > SHORT_BYTES_MAX) return new Uint8Array(length);
    views[length] ??= buffer.subarray(0, length);
    return views[length];
  };
}
