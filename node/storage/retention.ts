/**
 * Deletes old blocks while the node runs: their transactions, receipts, past state and index entries. Headers and
 * certificates stay, as they prove that later blocks belong to the chain.
 */

import { setTimeout } from 'node:timers/promises';
import type { Header } from '../../ledger/types/header.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import { ignoreDamage } from '../home/disk-faults.ts';
import { type BlockStore, heightAtTime, pruneBlock } from './block-store.ts';
import { type BlockEntries, computeEntries, pruneEntries } from './indexes/block-index.ts';
import type { StoredIndexes } from './indexes/module-indexes.ts';
import { BUCKET, type Bucket, heightKey, heightOf } from './level/database-keys.ts';
import type { Level } from './level/level.ts';
import { OLDEST_KEPT, putMeta, readMeta, SNAPSHOT_BASE } from './metadata.ts';
import type { RunSet } from './runs/run-set.ts';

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

const KEPT_BLOCKS = 20_000;
const STEP_BLOCKS = 1_000;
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
  readonly time: Millis;
  readonly entries: readonly BlockEntries[];
}

type Runs = Pick<RunSet, 'removeBelow'>;

export async function createRetention(
  level: Level,
  blocks: BlockStore,
  indexes: StoredIndexes,
  runs: Runs,
  options: RetentionOptions,
): Promise<Retention> {
  const first = await level.firstKey(Uint8Array.of(BUCKET.body));
  return new Retention(level, blocks, indexes, runs, options, first === null ? 0 : heightOf(first));
}

export class Retention {
  readonly #level: Level;
  readonly #blocks: BlockStore;
  readonly #indexes: StoredIndexes;
  readonly #runs: Runs;
  readonly #keptMs: Millis;
  readonly #keptBlocks: number;
  readonly #stepBlocks: number;
  readonly #compactors: readonly Compactor[];
  readonly #stopped = new AbortController();
  #oldest: Height;
  #deletedBelow: Height;
  /** The time of the block below `#deletedBelow`, if it was read. */
  #deletedTime: Millis | null = null;
  /** Begins at 0, because the last run may have stopped before it freed what it had deleted. */
  #freedBelow: Height = 0;
  #nextCheckHeight: Height = 0;
  #running: Promise<void> = Promise.resolve();

  /** `firstBody` is the lowest height whose transactions the database has. */
  constructor(
    level: Level,
    blocks: BlockStore,
    indexes: StoredIndexes,
    runs: Runs,
    options: RetentionOptions,
    firstBody: Height,
  ) {
    const { keptMs, keptBlocks = KEPT_BLOCKS, stepBlocks = STEP_BLOCKS, compactionBytes = COMPACTION_BYTES } = options;
    this.#level = level;
    this.#blocks = blocks;
    this.#indexes = indexes;
    this.#runs = runs;
    this.#keptMs = keptMs;
    this.#keptBlocks = keptBlocks;
    this.#stepBlocks = stepBlocks;
    this.#compactors = [BUCKET.body, BUCKET.receipts, BUCKET.past, BUCKET.runPage].map(bucket =>
      createCompactor(level, bucket, compactionBytes),
    );
    this.#deletedBelow = firstBody;
    // A snapshot comes with its last blocks only. Deletion begins with them, because each step below would be a synced
    // write that deletes nothing.
    const firstStored = readMeta(level, SNAPSHOT_BASE) === null ? 0 : firstBody;
    this.#oldest = readMeta(level, OLDEST_KEPT)?.from ?? firstStored;
  }

  /** The lowest height that is kept. */
  get oldest(): Height {
    return this.#oldest;
  }

  /**
   * Must be called after blocks were written to the database, with the last of them. Resolves when everything that is
   * due has been deleted.
   */
  advance(last: Header): Promise<void> {
    if (last.height >= this.#nextCheckHeight && !this.#stopped.signal.aborted) {
      this.#nextCheckHeight = last.height + this.#stepBlocks / CHECKS_PER_STEP;
      this.#running = this.#running.then(() => this.#pruneUpTo(this.#keptFrom(last)));
    }
    return this.#running;
  }

  /** Stops deleting. Resolves when no write is in progress. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#running.catch(() => {});
  }

  async #sleep(ms: Millis): Promise<void> {
    if (ms > 0) await setTimeout(ms, undefined, { signal: this.#stopped.signal }).catch(() => {});
  }

  /**
   * Returns the lowest height to keep. Block times ascend, so a binary search finds it. The age is measured from a
   * block one step below the last one: a clock that was wrong for a moment can date a block years ahead, after which
   * hardly any blocks follow, as clients are refused.
   */
  #keptFrom({ height }: Header): Height {
    if (this.#keptMs === Number.POSITIVE_INFINITY) return this.#oldest;
    const { time } = this.#blocks.header(Math.max(0, height - this.#stepBlocks))!.header;
    return heightAtTime(
      this.#blocks,
      time - this.#keptMs,
      this.#oldest,
      Math.max(this.#oldest, height - this.#keptBlocks + 1),
    );
  }

  /**
   * Deletes the blocks below `until` in steps. Blocks whose step has not come yet are still served, and stay if the
   * operator turns retention off meanwhile.
   */
  async #pruneUpTo(until: Height): Promise<void> {
    await this.#deletePruned();
    while (until >= this.#oldest + this.#stepBlocks && !this.#stopped.signal.aborted) {
      const next = until < this.#oldest + 2 * this.#stepBlocks ? until : this.#oldest + this.#stepBlocks;
      await this.#level.write(batch => putMeta(batch, OLDEST_KEPT, { from: next }), true);
      this.#oldest = next;
      await this.#deletePruned();
    }
  }

  /**
   * Reads a block whose index entries have to be deleted. null if there are none: the block came with a snapshot, or a
   * power failure has lost one batch of deletions and kept a later one.
   */
  async #read(height: Height): Promise<IndexedBlock | null> {
    const block = this.#blocks.block(height);
    const receipts = this.#blocks.receipts(height);
    if (block === null || receipts === null) return null;
    return { time: block.header.time, entries: await computeEntries(this.#indexes.blocks, block, receipts) };
  }

  async #deletePruned(): Promise<void> {
    while (this.#deletedBelow < this.#oldest && !this.#stopped.signal.aborted) {
      const began = performance.now();
      const pruned: (IndexedBlock | null)[] = [];
      // A damaged block is deleted like any other. Its index entries stay, and are ignored as those of all deleted blocks.
      do pruned.push(await this.#read(this.#deletedBelow + pruned.length).catch(ignoreDamage));
      while (this.#deletedBelow + pruned.length < this.#oldest && performance.now() - began < SLICE_MS);
      const pastKey = (above: number) => heightKey(BUCKET.past, this.#deletedBelow + above);
      await this.#level.clear(pastKey(0), pastKey(pruned.length)).catch(ignoreDamage);
      await this.#level.write(batch => {
        for (const [i, each] of pruned.entries()) {
          pruneBlock(batch, this.#deletedBelow + i);
          for (const entries of each?.entries ?? []) pruneEntries(batch, entries);
        }
      });
      this.#deletedBelow += pruned.length;
      await this.#pause(performance.now() - began, pruned.at(-1)?.time ?? null);
    }
    if (this.#deletedBelow > this.#freedBelow) await this.#freeSpace();
  }

  /** Leaves time for other work, after `tookMs` were spent on deleting the blocks up to the block time `time`. */
  async #pause(tookMs: Millis, time: Millis | null): Promise<void> {
    const madeInMs = time === null || this.#deletedTime === null ? Number.POSITIVE_INFINITY : time - this.#deletedTime;
    this.#deletedTime = time;
    await this.#sleep(Math.min(PAUSE_FACTOR * tookMs, madeInMs / SPEED_MIN - tookMs));
  }

  async #freeSpace(): Promise<void> {
    this.#freedBelow = this.#deletedBelow;
    await this.#runs.removeBelow(this.#deletedBelow);
    await this.#level.removeBlobs(this.#deletedBelow);
    for (const compactNext of this.#compactors)
      while (!this.#stopped.signal.aborted) {
        const began = performance.now();
        if (!(await compactNext(this.#deletedBelow))) break;
        // LevelDB has put off its own merges, and stalls writes if they fall too far behind.
        await this.#sleep(performance.now() - began);
      }
  }
}

/**
 * Compacts the next range below `deletedBelow`, under which all entries must have been deleted. Resolves with false if
 * too little is left for that. One call at a time.
 */
type Compactor = (deletedBelow: Height) => Promise<boolean>;

/**
 * Creates a compactor whose ranges take about `rangeBytes` on the disk. By itself LevelDB frees a deleted entry only
 * when it happens to merge its table with that of the deletion. For keys that are written and deleted in ascending
 * order, that may not happen for gigabytes.
 */
function createCompactor(level: Level, bucket: Bucket, rangeBytes: number): Compactor {
  let from = 0;
  const isEnough = async (until: Height): Promise<boolean> =>
    (await level.approximateSize(heightKey(bucket, from), heightKey(bucket, until))) >= rangeBytes;

  return async deletedBelow => {
    if (!(await isEnough(deletedBelow))) return false;
    let until = deletedBelow;
    for (let tooLow = from; until - tooLow > 1;) {
      const middle = Math.floor((tooLow + until) / 2);
      if (await isEnough(middle)) until = middle;
      else tooLow = middle;
    }
    await level.compact(heightKey(bucket, from), heightKey(bucket, until));
    // Whether or not it has shrunk, so that no range is compacted without end.
    from = until;
    return true;
  };
}
