/** The keys of the database: which buckets it has, and how the keys of their entries are built. */

import { assert } from '../../../ledger/types/assert.ts';
import { allocatePooled, type Bytes, concatBytes, dataViewOf, utf8, writeHex } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Allocator } from '../scratch.ts';

/**
 * The first byte of every key. The numbers are stored on disk: changing one is a new format. 11, 14 to 16, and those
 * from 32 on, are for the indexes of blocks: block-index.ts.
 */
export const BUCKET = {
  /** name → facts about the database, such as its format and its last block: metadata.ts */
  meta: 0,
  /** height → block id ‖ encoded header */
  header: 1,
  /** height → encoded list of transactions; header ‖ body is the encoded block */
  body: 2,
  /** height → encoded certificate */
  certificate: 3,
  /** height → encoded list of receipts */
  receipts: 4,
  /** block id → height */
  height: 5,
  /** state key → value, of the final state */
  state: 7,
  /** height → the state values that the block at that height replaced; and a sentinel: state-store.ts */
  undo: 8,
  /** prefix of a chunk → its digest: the chunks of an incomplete snapshot that are stored already */
  chunk: 9,
  /** position, and level unless it is the lowest → a node of the history tree: block-history.ts */
  historyNode: 12,
  /** height, page → values that the block replaced: past/past-state.ts */
  past: 17,
  /** last and first height → the size of a run of the index of names: runs/run-set.ts */
  run: 18,
  /** the same, and a number → a page of its entries: runs/run.ts */
  runPage: 19,
  /** slot → values that are newer than those in `state`: state-journal.ts */
  journal: 20,
} as const;
/** Format 4 had an entry for each transaction and account in these. */
export const FORMER_BUCKETS: readonly Bucket[] = [6, 13];
export type Bucket = number;

/** Returns the key of an id, which must be lower-case hexadecimal. */
export function idKey(bucket: Bucket, id: string): Bytes {
  const key = allocatePooled(1 + id.length / 2);
  key[0] = bucket;
  assert(writeHex(id, key, 1), 'an id is not hexadecimal');
  return key;
}

/** Returns the key of a height. Heights are big-endian, so that the order of keys is the order of blocks. */
export function heightKey(bucket: Bucket, height: Height): Bytes {
  const key = new Uint8Array(9);
  key[0] = bucket;
  new DataView(key.buffer).setBigUint64(1, BigInt(height));
  return key;
}

/** Returns the height of a {@link heightKey}. */
export const heightOf = (key: Bytes): Height => Number(dataViewOf(key).getBigUint64(1));

const encoder = new TextEncoder();

export function textKey(bucket: Bucket, text: string, allocate: Allocator = allocatePooled): Bytes {
  const key = allocate(1 + text.length);
  // Only ASCII text fits.
  if (encoder.encodeInto(text, key.subarray(1)).read < text.length)
    return concatBytes(Uint8Array.of(bucket), utf8(text));
  key[0] = bucket;
  return key;
}

/** Bytes of a height in the keys of indexes whose newest entries come first. */
const HEIGHT_BYTES = 6;
const HEIGHT_TOP = 2 ** (8 * HEIGHT_BYTES) - 1;

/**
 * Returns the key of an index entry with this prefix. It ends with a number that decreases as the height increases, so
 * that the newest entries come first.
 */
export function newestFirstKey(prefix: Bytes, height: Height): Bytes {
  const key = new Uint8Array(prefix.length + HEIGHT_BYTES);
  key.set(prefix);
  let rest = HEIGHT_TOP - height;
  for (let i = key.length - 1; i >= key.length - HEIGHT_BYTES; i--) {
    const higher = Math.floor(rest / 0x100);
    key[i] = rest - higher * 0x100;
    rest = higher;
  }
  return key;
}

/** Returns the height of an entry from its {@link newestFirstKey}. */
export function heightInKey(key: Bytes): Height {
  let left = 0;
  for (let i = key.length - HEIGHT_BYTES; i < key.length; i++) left = left * 0x100 + key[i]!;
  return HEIGHT_TOP - left;
}
