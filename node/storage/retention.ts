/**
 * Deletes old blocks while the node runs: their transactions and receipts, and the index entries for them. Headers and
 * certificates stay, as they prove that later blocks belong to the chain.
 */
import { setTimeout } from 'node:timers/promises';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { isDamage } from '../home/disk-faults.ts';
import { type BlockStore, pruneBlock, prunePositions } from './block-store.ts';
import { heightAtTime } from './height-at-time.ts';
import { type BlockEntries, computeEntries, pruneEntries } from './indexes/block-index.ts';
import { pruneHistory } from './indexes/history-entries.ts';
import type { StoredIndexes } from './indexes/module-indexes.ts';
import { createCompactor } from './level/compaction.ts';
import { BUCKET, heightOf } from './level/database-keys.ts';
import type { Level, LevelBatch } from './level/level.ts';
import { OLDEST_KEPT, putMeta, readMeta, SNAPSHOT_BASE } from './metadata.ts';

export interface RetentionOptions {
  /** Blocks older than this, compared with the latest ones, are deleted. `Infinity` keeps all. */
  readonly keptMs: Millis;
  /** The last blocks are kept whatever their age, because nodes that were offline replay them. */
  readonly keptBlocks?: number;
  /** Blocks are deleted in steps of at least this many, because each step has to be made durable first. */
  readonly stepBlocks?: number;
  /**
   * Deleted bodies, and likewise receipts, are freed in ranges of this size. Each range also costs a merge of the
   * newest tables, and the node cannot stop during one.
   */
  readonly compactionBytes?: number;
}

export interface Retention {
  /** The lowest height that is kept. */
  readonly oldest: Height;
  /**
   * Must be called after blocks were written to the database, with the last of them. Resolves when everything that is
   * due has been deleted.
   */
  advance(last: Header): Promise<void>;
  /** Stops deleting. Resolves when no write is in progress. */
  stop(): Promise<void>;
}

export const KEPT_BLOCKS = 20_000;
export const STEP_BLOCKS = 1_000;
const COMPACTION_BYTES = 64 * 1024 * 1024;
/** How many times per step of new blocks the age of old ones is checked. */
const CHECKS_PER_STEP = 10;
/** Time limit for reading the blocks that are deleted in one write. */
const SLICE_MS = 5;
/** Pause after each write, as a multiple of the time that it took. */
const PAUSE_FACTOR = 4;
/**
 * Pauses are cut short so that blocks are deleted this many times as fast as they were made. Otherwise a busy node
 * would write more than it deletes, until its disk is full.
 */
const SPEED_MIN = 2;

/** A block with index entries. */
interface IndexedBlock {
  readonly block: IdentifiedBlock;
  readonly receipts: readonly Receipt[];
  readonly entries: readonly BlockEntries[];
}

function deleteEntries(
  batch: LevelBatch,
  { histories }: StoredIndexes,
  { block, receipts, entries }: IndexedBlock,
): void {
  prunePositions(batch, block);
  pruneHistory(batch, histories, block, receipts);
  for (const ofIndex of entries) pruneEntries(batch, ofIndex);
}

/**
 * A damaged block is deleted like any other: it must not stop the node now. Its index entries stay, and are ignored as
 * all entries of deleted blocks are.
 */
function ignoreDamage(error: unknown): null {
  if (isDamage(error)) return null;
  throw error;
}

export async function createRetention(
  level: Level,
  blocks: BlockStore,
  indexes: StoredIndexes,
  { keptMs, keptBlocks = KEPT_BLOCKS, stepBlocks = STEP_BLOCKS, compactionBytes = COMPACTION_BYTES }: RetentionOptions,
): Promise<Retention> {
  const first = await level.firstKey(Uint8Array.of(BUCKET.body));
  let deletedBelow = first === null ? 0 : heightOf(first);
  // A snapshot comes with its last blocks only. Deletion begins with them, because each step below would be a synced
  // write that deletes nothing.
  const firstStored = readMeta(level, SNAPSHOT_BASE) === null ? 0 : deletedBelow;
  let oldest = readMeta(level, OLDEST_KEPT)?.from ?? firstStored;
  /** The time of the block below `deletedBelow`, if it was read. */
  let deletedTime: Millis | null = null;
  /** Begins at 0, because the last run may have stopped before it freed what it had deleted. */
  let freedBelow = 0;
  let nextCheckHeight = 0;
  let running = Promise.resolve();
  const stopped = new AbortController();
  const compactors = [BUCKET.body, BUCKET.receipts].map(bucket => createCompactor(level, bucket, compactionBytes));

  async function sleep(ms: Millis): Promise<void> {
    if (ms > 0) await setTimeout(ms, undefined, { signal: stopped.signal }).catch(() => {});
  }

  /**
   * Returns the lowest height to keep. Block times ascend, so a binary search finds it. The age is measured from a
   * block one step below the last one: a clock that was wrong for a moment can date a block years ahead, after which
   * hardly any blocks follow, as clients are refused.
   */
  function keptFrom({ height }: Header): Height {
    if (keptMs === Number.POSITIVE_INFINITY) return oldest;
    const { time } = blocks.header(Math.max(0, height - stepBlocks))!.header;
    return heightAtTime(blocks, time - keptMs, oldest, Math.max(oldest, height - keptBlocks + 1));
  }

  /**
   * Deletes the blocks below `until` in steps. Blocks whose step has not come yet are still served, and stay if the
   * operator turns retention off meanwhile.
   */
  async function pruneUpTo(until: Height): Promise<void> {
    await deletePruned();
    while (until >= oldest + stepBlocks && !stopped.signal.aborted) {
      const next = until < oldest + 2 * stepBlocks ? until : oldest + stepBlocks;
      await level.write(batch => putMeta(batch, OLDEST_KEPT, { from: next }), true);
      oldest = next;
      await deletePruned();
    }
  }

  /**
   * Reads a block whose index entries have to be deleted. null if there are none: the block came with a snapshot, or a
   * power failure has lost one batch of deletions and kept a later one.
   */
  async function read(height: Height): Promise<IndexedBlock | null> {
    const block = blocks.block(height);
    const receipts = blocks.receipts(height);
    if (block === null || receipts === null) return null;
    return { block, receipts, entries: await computeEntries(indexes.blocks, block, receipts) };
  }

  async function deletePruned(): Promise<void> {
    while (deletedBelow < oldest && !stopped.signal.aborted) {
      const began = performance.now();
      const pruned: (IndexedBlock | null)[] = [];
      do pruned.push(await read(deletedBelow + pruned.length).catch(ignoreDamage));
      while (deletedBelow + pruned.length < oldest && performance.now() - began < SLICE_MS);
      await level.write(batch => {
        for (const [i, each] of pruned.entries()) {
          pruneBlock(batch, deletedBelow + i);
          if (each !== null) deleteEntries(batch, indexes, each);
        }
      });
      deletedBelow += pruned.length;
      await pause(performance.now() - began, pruned.at(-1)?.block.header.time ?? null);
    }
    if (deletedBelow > freedBelow) await freeSpace();
  }

  /** Leaves time for other work, after `tookMs` were spent on deleting the blocks up to the block time `time`. */
  async function pause(tookMs: Millis, time: Millis | null): Promise<void> {
    const madeInMs = time === null || deletedTime === null ? Number.POSITIVE_INFINITY : time - deletedTime;
    deletedTime = time;
    await sleep(Math.min(PAUSE_FACTOR * tookMs, madeInMs / SPEED_MIN - tookMs));
  }

  async function freeSpace(): Promise<void> {
    freedBelow = deletedBelow;
    await level.removeBlobs(deletedBelow);
    for (const compactNext of compactors)
      while (!stopped.signal.aborted) {
        const began = performance.now();
        if (!(await compactNext(deletedBelow))) break;
        // LevelDB has put off its own merges, and stalls writes if they fall too far behind.
        await sleep(performance.now() - began);
      }
  }

  return {
    get oldest() {
      return oldest;
    },
    advance(last) {
      if (last.height >= nextCheckHeight && !stopped.signal.aborted) {
        nextCheckHeight = last.height + stepBlocks / CHECKS_PER_STEP;
        running = running.then(() => pruneUpTo(keptFrom(last)));
      }
      return running;
    },
    stop() {
      stopped.abort();
      return running.catch(() => {});
    },
  };
}
