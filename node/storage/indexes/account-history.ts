/**
 * An index of the transactions that concern an account: those that it sent, and those whose events name it. Modules add
 * histories of their own ids. An operator can turn it off, as consensus does not use it.
 *
 * The entries of accounts reach the database when their span of blocks ends (`history-entries.ts`). Until then they are
 * in memory, and after a start they are made again from the stored blocks.
 */
import type { FaultError } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { isDamage, storeDamaged } from '../../home/disk-faults.ts';
import type { BlockStore, StoredBlock, TransactionPosition } from '../block-store.ts';
import { heightInKey, newestFirstKey } from '../level/database-keys.ts';
import { type Level, type LevelBatch, PAGE_ENTRIES_MAX } from '../level/level.ts';
import { deleteMeta, FINAL, HISTORY, putMeta, readMeta } from '../metadata.ts';
import {
  aboveSpanOf,
  type BlockIndexes,
  type BlockLookup,
  createBlockLookup,
  createHistoryWriter,
  decodeEntry,
  type HistoryId,
  type HistoryIndex,
  type HistoryWriter,
  prefixOf,
} from './history-entries.ts';

export interface AccountHistory {
  /** Blocks below this height are not covered: the index was off, or they were deleted. */
  readonly from: Height;
  /** Returns the positions of up to `limit` transactions older than `after` that concern an id, the newest first. */
  page(id: HistoryId, after: TransactionPosition, limit: number): Promise<readonly TransactionPosition[]>;
}

export interface GrowingAccountHistory extends AccountHistory {
  /**
   * `queued`: consecutive blocks, oldest first. They must include all up to `after` that are not in the database yet.
   */
  page(
    id: HistoryId,
    after: TransactionPosition,
    limit: number,
    queued?: readonly StoredBlock[],
  ): Promise<readonly TransactionPosition[]>;
  /** Adds the next blocks, with the batch that stores them. The batch before must have been written. */
  put(batch: LevelBatch, blocks: readonly StoredBlock[]): void;
}

/** One entry may have thousands of positions, or one. So a page first reads few entries, and then more and more. */
const FIRST_ENTRIES = 16;
const ENTRIES_GROWTH = 4;

/** Yields the blocks of each entry of an id in the database, the newest first. Omits most of those above `height`. */
async function* storedBlocks(level: Level, id: HistoryId, height: Height): AsyncGenerator<BlockIndexes[]> {
  const prefix = prefixOf(id);
  let after = newestFirstKey(prefix, aboveSpanOf(height));
  for (let count = FIRST_ENTRIES; ; count = Math.min(count * ENTRIES_GROWTH, PAGE_ENTRIES_MAX)) {
    const entries = await level.page(prefix, after, count);
    // Of the entries above the height, only the lowest can reach down to it.
    const lowestAbove = entries.findLastIndex(([key]) => heightInKey(key) >= height);
    for (const [key, value] of entries.slice(Math.max(0, lowestAbove))) {
      const blocks = decodeEntry(key, value);
      if (!blocks.ok) throw storeDamaged(level.path, 'an entry of an account’s history does not decode');
      yield blocks.value;
      after = key;
    }
    if (entries.length < count) return;
  }
}

/** Made on demand, as many nodes are never asked. */
const lookups = new WeakMap<StoredBlock, BlockLookup>();

/** Yields what concerns an id in the queued blocks, the newest first. */
function* queuedBlocks(
  histories: readonly HistoryIndex[],
  queued: readonly StoredBlock[],
  id: HistoryId,
): Generator<BlockIndexes> {
  for (const each of queued.toReversed()) {
    if (!lookups.has(each)) lookups.set(each, createBlockLookup(histories, each.block, each.receipts));
    yield lookups.get(each)!(id);
  }
}

/** Collects up to `limit` positions that are older than `after`, and not below the height `from`. */
function createPage(after: TransactionPosition, from: Height, limit: number) {
  const positions: TransactionPosition[] = [];
  return {
    positions,
    /** Takes blocks, the newest first. Skips those that it has already. Returns whether the page is complete. */
    take(blocks: Iterable<BlockIndexes>): boolean {
      for (const { height, indexes } of blocks) {
        if (height < from) return true;
        const last = positions.at(-1) ?? after;
        if (height > last.height) continue;
        const older = height < last.height ? indexes : indexes.filter(index => index < last.index);
        for (let i = older.length - 1; i >= 0 && positions.length < limit; i--)
          positions.push({ height, index: older[i]! });
        if (positions.length >= limit) return true;
      }
      return false;
    },
  };
}

/**
 * Turns the index on or off as `isEnabled` says; undefined leaves it as it is. When turned on, it starts with the block
 * at the height `next`.
 */
async function applySetting(level: Level, next: Height, isEnabled?: boolean): Promise<void> {
  if (isEnabled === undefined || isEnabled === (readMeta(level, HISTORY) !== null)) return;
  await level.write(
    batch => (isEnabled ? putMeta(batch, HISTORY, { from: next, open: next }) : deleteMeta(batch, HISTORY)),
    true,
  );
}

/**
 * The index if a block of its open span is damaged. It must not keep the node from running, nor return pages with a
 * gap. It is turned off with the next block, so that the next start begins it anew.
 */
const damagedHistory = (from: Height, fault: FaultError): GrowingAccountHistory => ({
  from,
  put: batch => deleteMeta(batch, HISTORY),
  page: () => Promise.reject(fault),
});

/**
 * Opens the index; null if it is off. `isEnabled` turns it on or off, and undefined leaves it as it is. Blocks below
 * `oldest()` may have been deleted.
 */
export async function openAccountHistory(
  level: Level,
  blocks: BlockStore,
  histories: readonly HistoryIndex[],
  oldest: () => Height,
  isEnabled?: boolean,
): Promise<GrowingAccountHistory | null> {
  const next = (readMeta(level, FINAL)?.height ?? -1) + 1;
  await applySetting(level, next, isEnabled);
  const stored = readMeta(level, HISTORY);
  if (stored === null) return null;
  const writer = createHistoryWriter(histories, stored.open);
  try {
    // Retention may be set to keep fewer blocks than a span has.
    for (let height = Math.max(stored.open, oldest()); height < next; height++) {
      const block = blocks.block(height);
      const receipts = blocks.receipts(height);
      if (block === null || receipts?.length !== block.transactions.length)
        throw storeDamaged(level.path, `the block at height ${height} is incomplete`);
      writer.open.add(block, receipts);
    }
  } catch (error) {
    if (isDamage(error)) return damagedHistory(stored.from, error);
    throw error;
  }
  return historyOf(level, histories, writer, stored.from, oldest);
}

function historyOf(
  level: Level,
  histories: readonly HistoryIndex[],
  writer: HistoryWriter,
  start: Height,
  oldest: () => Height,
): GrowingAccountHistory {
  const first = (): Height => Math.max(start, oldest());
  /** The open span, and those whose batch may still be on its way to the database. The newest comes first. */
  let unwritten = [writer.open];
  return {
    get from() {
      return first();
    },
    put(batch, blocks) {
      const before = writer.open;
      unwritten = [before];
      for (const { block, receipts } of blocks) {
        writer.put(batch, block, receipts);
        if (writer.open !== unwritten[0]) unwritten.unshift(writer.open);
      }
      if (writer.open !== before) putMeta(batch, HISTORY, { from: start, open: writer.open.first });
    },
    async page(id, after, limit, queued = []) {
      const page = createPage(after, first(), limit);
      if (page.take(queuedBlocks(histories, queued, id))) return page.positions;
      if (!unwritten.some(span => page.take(span.blocksOf(id, after.height))))
        for await (const each of storedBlocks(level, id, after.height)) if (page.take(each)) break;
      return page.positions;
    },
  };
}
