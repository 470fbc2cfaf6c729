/**
 * Compares the receipts and indexes of the database with its blocks. They must have every entry that committing the
 * blocks again would write, and no other.
 */

import { encodeReceipts } from '../../../ledger/next-state.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { type Bytes, equalOptionalBytes } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { type Coroutine, runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { completeInSlices } from '../../../server/scheduling/scheduler.ts';
import { putHeight } from '../block-store.ts';
import { BUCKET, type Bucket, heightInKey, heightKey } from '../level/database-keys.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import type { NameIndex } from '../runs/name-index.ts';
import { KIND, kindOf, positionOf } from '../runs/names.ts';
import { checkAt, ENTRY_BYTES, PAGE_ENTRIES, positionAt, readPage } from '../runs/run.ts';
import { type BlockIndex, putEntries } from './block-index.ts';
import type { StoredIndexes } from './module-indexes.ts';
import { type HistoryIndex, transactionNames } from './transaction-names.ts';

export interface IndexComparison {
  /**
   * Compares the entries that were written with a block. Must be called for each block, in order. Returns the names of
   * the indexes in which one is missing or different.
   */
  compare(block: IdentifiedBlock, receipts: readonly Receipt[]): string[];
  /** Returns the names of the indexes that have further entries. Call it after all blocks were compared. */
  findSurplus(): Promise<string[]>;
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

const TITLES: ReadonlyMap<number, string> = new Map([
  [KIND.id, 'the index of transactions'],
  [KIND.history, 'the history of accounts'],
]);

/** No block may be committed meanwhile. `historyFrom` is null if the history is off. */
function compareRuns(
  level: Level,
  index: NameIndex,
  histories: readonly HistoryIndex[],
  historyFrom: Height | null,
): Omit<IndexComparison, 'hasReceipts'> {
  const hasHistory = (height: Height): boolean => historyFrom !== null && height >= historyFrom;
  /** By kind: how many more entries the blocks have than the runs that were counted. */
  const balances = [0, 0];

  function* countStored(): Coroutine<void> {
    for (const run of index.runs.runs)
      for (let number = 0; number * PAGE_ENTRIES < run.count; number++) {
        const page = readPage(level, run, number);
        for (let at = 0; at < page.byteLength; at += ENTRY_BYTES) {
          const kind = kindOf(checkAt(page, at));
          // Others are left from before the history was turned off.
          if (kind === KIND.id || (kind === KIND.history && hasHistory(positionOf(positionAt(page, at)).height)))
            balances[kind]!--;
        }
        yield;
      }
  }

  return {
    compare(block, receipts) {
      const { height } = block.header;
      const differing: string[] = [];
      for (const names of transactionNames(index.secret, hasHistory(height) ? histories : null, { block, receipts })) {
        const { count, isComplete } = index.check(height, names);
        balances[names.kind]! += count;
        if (!isComplete) differing.push(TITLES.get(names.kind)!);
      }
      return differing;
    },
    async findSurplus() {
      await index.runs.settled();
      await completeInSlices(countStored());
      return [...TITLES].filter(([kind]) => balances[kind]! < 0).map(([, title]) => title);
    },
  };
}
