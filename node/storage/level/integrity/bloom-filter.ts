/** Reads the Bloom filters of a table (table/filter_block.cc, util/bloom.cc and util/hash.cc in LevelDB's sources). */
import type { Key } from './encoding.ts';

const SEED = 0xbc9f1d34;
const FACTOR = 0xc6a4a793;

export function filterHash(key: Key): number {
  let hash = SEED ^ Math.imul(key.length, FACTOR);
  for (let at = 0; at < key.length; at += 4) {
    const length = Math.min(4, key.length - at);
    let word = 0;
    for (let i = 0; i < length; i++) word |= key.charCodeAt(at + i) << (8 * i);
    hash = Math.imul(hash + word, FACTOR);
    hash ^= hash >>> (length === 4 ? 16 : 24);
  }
  return hash >>> 0;
}

/** Whether the data block at `blockOffset` may have a key with this {@link filterHash}. */
export function mayContain(filters: Buffer, blockOffset: number, hash: number): boolean {
  // The filters are followed by their offsets, the offset of that list, and the logarithm of the bytes per filter.
  const listed = filters.readUInt32LE(filters.length - 5) + 4 * (blockOffset >>> filters.at(-1)!);
  const start = filters.readUInt32LE(listed);
  const end = filters.readUInt32LE(listed + 4);
  const bits = 8 * (end - 1 - start);
  const step = (hash >>> 17) | (hash << 15);
  // The last byte of a filter is the number of bits that each key sets.
  for (let probe = 0; probe < filters[end - 1]!; probe++) {
    const bit = ((hash + probe * step) >>> 0) % bits;
    if ((filters[start + (bit >>> 3)]! & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}
