/**
 * Brings a database of format 4 to format 5, which has its indexes of transactions and accounts in runs. Every step
 * can be repeated after a crash. Until the runs are complete, the database is still a valid one of format 4.
 */
import { struct } from '../../ledger/types/codec.ts';
import { type Height, height } from '../../ledger/types/ids.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import type { BlockStore } from './block-store.ts';
import { type HistoryIndex, transactionNames } from './indexes/transaction-names.ts';
import { FORMER_BUCKETS } from './level/database-keys.ts';
import type { Level } from './level/level.ts';
import { deleteMeta, FINAL, FORMAT, FORMAT_VERSION, HISTORY, putMeta, readMeta } from './metadata.ts';
import type { BlockNames, NameIndex } from './runs/name-index.ts';

/** Where the history began in format 4. */
const SPANS = { name: 'spans', codec: struct({ from: height, open: height }) };
/** Exists until the indexes of format 4 are deleted. */
const FORMER_INDEXES = { name: 'former', codec: struct({}) };

/** A batch ends with the block in which it reaches one of these. */
const BATCH_BLOCKS = 4_096;
const BATCH_BYTES = 2 * 1024 * 1024;
/** A former index is deleted in ranges, so that the disk needs little room for each compaction. */
const RANGES = 16;

/** Reports a step of a long start, and how many blocks or entries it has done. */
export type Progress = (step: string, done: number, total?: number) => void;

interface Migration {
  readonly level: Level;
  readonly blocks: BlockStore;
  readonly index: NameIndex;
  readonly histories: readonly HistoryIndex[];
  /** The lowest height whose block is kept with its receipts. */
  readonly oldest: Height;
  readonly progress?: Progress | undefined;
}

export async function migrate(migration: Migration): Promise<void> {
  const { level } = migration;
  const format = readMeta(level, FORMAT)!;
  if (format.version < FORMAT_VERSION) {
    const spans = readMeta(level, SPANS);
    await indexBlocks(migration, spans && migration.histories);
    await level.write(batch => {
      if (spans !== null) putMeta(batch, HISTORY, { from: spans.from });
      deleteMeta(batch, SPANS);
      putMeta(batch, FORMER_INDEXES, {});
      putMeta(batch, FORMAT, { ...format, version: FORMAT_VERSION });
    }, true);
  }
  await deleteFormerIndexes(migration);
}

async function indexBlocks(
  { level, blocks, index, oldest, progress }: Migration,
  histories: readonly HistoryIndex[] | null,
): Promise<void> {
  const end = (readMeta(level, FINAL)?.height ?? -1) + 1;
  let batch: BlockNames[] = [];
  let bytes = 0;
  for (let at = Math.max(oldest, index.next); at < end; at++) {
    const block = blocks.block(at);
    const receipts = blocks.receipts(at);
    if (block === null || receipts?.length !== block.transactions.length)
      throw storeDamaged(level.path, `the block at height ${at} is incomplete`);
    batch.push({ height: at, names: transactionNames(index.secret, histories, { block, receipts }) });
    bytes += blocks.storedBytes(at);
    if (batch.length < BATCH_BLOCKS && bytes < BATCH_BYTES && at + 1 < end) continue;
    // Synced, because nothing would show that a power failure has lost a run from the middle.
    await index.write(batch, () => {}, true);
    await index.runs.settled();
    progress?.('migration', at + 1 - oldest, end - oldest);
    batch = [];
    bytes = 0;
  }
}

async function deleteFormerIndexes({ level, progress }: Migration): Promise<void> {
  if (readMeta(level, FORMER_INDEXES) === null) return;
  const ranges = FORMER_BUCKETS.flatMap(bucket =>
    Array.from({ length: RANGES }, (_, i) => ({
      from: Uint8Array.of(bucket, (256 / RANGES) * i),
      until: i + 1 < RANGES ? Uint8Array.of(bucket, (256 / RANGES) * (i + 1)) : Uint8Array.of(bucket + 1),
    })),
  );
  for (const [done, { from, until }] of ranges.entries()) {
    await level.clear(from, until);
    if ((await level.approximateSize(from, until)) >= BATCH_BYTES) await level.compact(from, until);
    progress?.('cleanup', done + 1, ranges.length);
  }
  await level.flush();
  await level.write(batch => deleteMeta(batch, FORMER_INDEXES), true);
}
