/**
 * Deduplicates transactions: the ids recorded within the window, so that each id is recorded at most once. This is not
 * part of the state tree, but belongs to a block, so each fork has its own view. A transaction whose `validUntil` lies
 * within the window expires before its id is forgotten. The ids of transactions that are valid for longer are kept in
 * state (`offline-transactions.ts`).
 */
import { type ChunkStore, RecordedIds } from './recorded-ids.ts';
import { assert } from './types/assert.ts';
import type { Millis, TransactionId } from './types/ids.ts';

/** The ids that one block recorded, linked to those of its parent. */
export interface DedupWindow {
  readonly time: Millis;
  /**
   * Empty once the block is final, because its ids are moved to `base`. Most look-ups find nothing, so each further set
   * to search costs time.
   */
  ids: ReadonlySet<TransactionId>;
  /** Null once the block is final. */
  parent: DedupWindow | null;
  /** The ids of final blocks in the window. Shared by all forks above. */
  readonly base: RecordedIds;
}

const NONE: ReadonlySet<TransactionId> = new Set();

export interface BlockTransactionIds {
  readonly time: Millis;
  readonly ids: Iterable<TransactionId>;
}

/** Creates the window at a final block from the blocks in it, oldest first, including the final one. */
export function createDedupWindow(blocks: Iterable<BlockTransactionIds>, store?: ChunkStore): DedupWindow {
  const base = new RecordedIds(store);
  for (const block of blocks) for (const id of block.ids) base.add(id, block.time);
  return { time: 0, ids: NONE, parent: null, base };
}

export const extendDedupWindow = (parent: DedupWindow, time: Millis, ids: ReadonlySet<TransactionId>): DedupWindow => ({
  time,
  ids,
  parent,
  base: parent.base,
});

/** Returns whether `id` was recorded at most `windowMs` before `time`, at the block of `at` or one of its ancestors. */
export function isRecorded(at: DedupWindow, id: TransactionId, time: Millis, windowMs: Millis): boolean {
  for (let layer: DedupWindow | null = at; layer !== null; layer = layer.parent)
    if (layer.ids.has(id)) return layer.time + windowMs >= time;
  const recordedAt = at.base.get(id);
  return recordedAt !== undefined && recordedAt + windowMs >= time;
}

/**
 * Call this when a block becomes final, in order of height. Moves the ids of `block` to the base, and drops those that
 * have left the window.
 */
export function finaliseDedupWindow(block: DedupWindow, windowMs: Millis): DedupWindow {
  assert(block.parent === null || block.parent.parent === null, 'blocks must become final in order of height');
  block.base.forgetBefore(block.time - windowMs);
  for (const id of block.ids) block.base.add(id, block.time);
  block.ids = NONE;
  block.parent = null;
  return block;
}
