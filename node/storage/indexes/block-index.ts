/**
 * An index that a module derives from each final block. It is written with the block and deleted with it, and is not
 * part of the state. An entry's key in the database is the bucket, the module's key, and the height, newest first.
 */
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode } from '../../../ledger/types/codec.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { completeInSlices } from '../../../server/scheduling/scheduler.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import { type Bucket, heightInKey, idKey, newestFirstKey } from '../level/database-keys.ts';
import { type Level, type LevelBatch, PAGE_ENTRIES_MAX } from '../level/level.ts';
import { FINAL, indexStart, putMeta, readMeta } from '../metadata.ts';

/** `name`, `bucket`, `codec` and the keys are on disk: a change needs a new name and bucket. */
export interface BlockIndex<T = unknown> {
  readonly type: 'blocks';
  readonly name: string;
  /** What findings of an audit call it. */
  readonly title: string;
  /** Must be none of `BUCKET`, nor that of another index. */
  readonly bucket: Bucket;
  readonly codec: Codec<T>;
  /** Whether a transaction may add entries. Readers do not wait for the write of blocks without any. */
  mayIndex(receipt: Receipt): boolean;
  /** The entries of a block. Keys are lower-case hex, all of one length. */
  entriesOf(block: IdentifiedBlock, receipts: readonly Receipt[]): Coroutine<ReadonlyMap<string, T>>;
}

export interface BlockIndexEntry<T> {
  readonly height: Height;
  /** Decodes the value. Throws STORE_DAMAGED. */
  read(): T;
}

/** Finds the newest entry of a key at or below a height, which must not increase from call to call; null if none. */
export type BlockIndexCursor<T> = (height: Height) => Promise<BlockIndexEntry<T> | null>;

export interface BlockIndexReader<T> {
  /** Lower blocks are not covered: the node started from a snapshot, has deleted them, or did not have this index. */
  readonly from: Height;
  /** Resolves once cursors find the entries of all blocks up to `height`. */
  written(height: Height): Promise<void>;
  cursor(key: string): BlockIndexCursor<T>;
}

/** The entries of one block in one index. */
export interface BlockEntries {
  readonly index: BlockIndex;
  readonly height: Height;
  readonly entries: ReadonlyMap<string, unknown>;
}

const keyOf = ({ bucket }: BlockIndex, key: string, height: Height): Bytes =>
  newestFirstKey(idKey(bucket, key), height);

/** Computes the entries of a block in slices, between which the rest of the process runs. */
export async function computeEntries(
  indexes: readonly BlockIndex[],
  block: IdentifiedBlock,
  receipts: readonly Receipt[],
): Promise<BlockEntries[]> {
  const computed: BlockEntries[] = [];
  for (const index of indexes) {
    const entries = await completeInSlices(index.entriesOf(block, receipts));
    computed.push({ index, height: block.header.height, entries });
  }
  return computed;
}

export function putEntries(batch: LevelBatch, { index, height, entries }: BlockEntries): void {
  for (const [key, value] of entries) batch.put(keyOf(index, key, height), encode(index.codec, value));
}

export function pruneEntries(batch: LevelBatch, { index, height, entries }: BlockEntries): void {
  for (const key of entries.keys()) batch.delete(keyOf(index, key, height));
}

/** Returns the height from which on an index is complete. In a database without it, that is the next block. */
export async function startIndex(level: Level, { name }: BlockIndex): Promise<Height> {
  const stored = readMeta(level, indexStart(name));
  if (stored !== null) return stored.from;
  const from = (readMeta(level, FINAL)?.height ?? -1) + 1;
  await level.write(batch => putMeta(batch, indexStart(name), { from }), true);
  return from;
}

const PAGE_ENTRIES_MIN = 16;

export function createCursor<T>(level: Level, index: BlockIndex<T>, key: string): BlockIndexCursor<T> {
  const prefix = idKey(index.bucket, key);
  let page: readonly (readonly [key: Bytes, value: Bytes])[] = [];
  let at = 0;
  let limit = PAGE_ENTRIES_MIN;
  let isLast = false;

  function decodeValue(bytes: Bytes): T {
    const value = decode(index.codec, bytes);
    if (!value.ok) throw storeDamaged(level.path, `an entry of the index of ${index.name} does not decode`);
    return value.value;
  }

  return async height => {
    while (at < page.length && heightInKey(page[at]![0]) > height) at++;
    if (at === page.length && !isLast) {
      page = await level.page(prefix, newestFirstKey(prefix, height + 1), limit);
      isLast = page.length < limit;
      at = 0;
      limit = Math.min(4 * limit, PAGE_ENTRIES_MAX);
    }
    const entry = page[at];
    return entry ? { height: heightInKey(entry[0]), read: () => decodeValue(entry[1]) } : null;
  };
}
