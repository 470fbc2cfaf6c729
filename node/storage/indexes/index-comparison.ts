/**
 * Compares the receipts and indexes of the database with its blocks. They must have every entry that committing the
 * blocks again would write, and no other.
 */

import { encodeReceipts } from '../../../ledger/receipts.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { type Bytes, equalOptionalBytes } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { putHeight } from '../block-store.ts';
import { BUCKET, type Bucket, heightInKey, heightKey } from '../level/database-keys.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import type { NameIndex } from '../runs/name-index.ts';
import { type BlockIndex, putEntries } from './block-index.ts';
import type { StoredIndexes } from './module-indexes.ts';
import type { EntryComparison } from './run-comparison.ts';
import { compareRuns } from './run-comparison.ts';

export interface IndexComparison extends EntryComparison {
  /** Whether exactly these receipts are stored for the block at `height`. */
  hasReceipts(height: Height, receipts: readonly Receipt[]): boolean;
}

interface Index {
  readonly name: string;
  readonly bucket: Bucket;
  /** The index covers the blocks from this height on. Entries below are left from before it was turned off. */
  readonly from: Height;
  readonly heightOf: (key: Bytes) => Height;
  readonly put: (batch: LevelBatch, block: IdentifiedBlock, receipts: readonly Receipt[]) => void;
}

/** `historyFrom` and `fromOf` give the heights from which on these indexes exist; null if the history is off. */
export function compareIndexes(
  level: Level,
  { blocks, histories }: StoredIndexes,
  names: NameIndex,
  historyFrom: Height | null,
  fromOf: (index: BlockIndex) => Height,
): IndexComparison {
  const indexes: Index[] = [
    { name: 'the index of blocks', bucket: BUCKET.height, from: 0, heightOf: () => 0, put: putHeight },
    ...blocks.map(
      (index): Index => ({
        name: index.title,
        bucket: index.bucket,
        from: fromOf(index),
        heightOf: heightInKey,
        put(batch, block, receipts) {
          const entries = runToCompletion(index.entriesOf(block, receipts));
          putEntries(batch, { index, height: block.header.height, entries });
        },
      }),
    ),
  ];
  const runs = compareRuns(level, names, histories, historyFrom);
  const counts = new Map(indexes.map(index => [index, 0]));

  const has = (key: Bytes, value: Bytes): boolean => equalOptionalBytes(level.get(key), value);

  function isEqual(index: Index, block: IdentifiedBlock, receipts: readonly Receipt[]): boolean {
    let equal = true;
    let count = 0;
    const comparing: LevelBatch = {
      put(key, value) {
        equal &&= has(key, value);
        count++;
      },
      delete() {},
    };
    index.put(comparing, block, receipts);
    counts.set(index, counts.get(index)! + count);
    return equal;
  }

  async function countStored({ bucket, from, heightOf }: Index): Promise<number> {
    let count = 0;
    for await (const page of level.scan(Uint8Array.of(bucket)))
      for (const [key] of page) if (heightOf(key) >= from) count++;
    return count;
  }

  return {
    hasReceipts: (height, receipts) => has(heightKey(BUCKET.receipts, height), encodeReceipts(receipts)),
    compare: (block, receipts) => [
      ...indexes
        .filter(index => block.header.height >= index.from && !isEqual(index, block, receipts))
        .map(({ name }) => name),
      ...runs.compare(block, receipts),
    ],
    async findSurplus() {
      const found = await runs.findSurplus();
      for (const [index, count] of counts) if ((await countStored(index)) > count) found.push(index.name);
      return found;
    },
  };
}
