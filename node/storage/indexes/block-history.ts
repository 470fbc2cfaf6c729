/**
 * What the database has of the history tree, which contains the ids of all blocks: its frontier for the next start, and
 * its upper nodes for proofs. Without them, both would read the whole chain.
 */
import { appendHistory } from '../../../ledger/block-state.ts';
import { historyLeaf } from '../../../ledger/crypto/ids.ts';
import {
  appendLeaf,
  completeNodes,
  EMPTY_FRONTIER,
  type Frontier,
  nodesCompletedBy,
} from '../../../ledger/crypto/merkle.ts';
import { type Bytes, concatBytes, fromHex, toHex } from '../../../ledger/types/bytes.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { Hash, Height } from '../../../ledger/types/ids.ts';
import { isDamage, storeDamaged } from '../../home/disk-faults.ts';
import type { BlockStore } from '../block-store.ts';
import { BUCKET, heightKey } from '../level/database-keys.ts';
import type { Level, LevelBatch } from '../level/level.ts';
import { BLOCK_HISTORY, putMeta, readMeta, SAVED_SUBTREES } from '../metadata.ts';

/** Nodes are saved from this level up. Proofs hash the lower ones again. */
const SAVED_LEVEL = 8;
/** The blocks below a node of that level. Hashing them takes a few milliseconds. */
export const SUBTREE_BLOCKS = 2 ** SAVED_LEVEL;
/** A database may hold only that level. So many of its nodes are taken over in one step. */
const REUSED_NODES_MAX = 128;

export interface BlockHistory {
  /** The tree of the first blocks, as far as it is known: at most of those below the last one in the database. */
  readonly frontier: Frontier;
  /**
   * Saves the tree of all blocks below the last one in the database. From then on it grows with each further block, and
   * is saved at each checkpoint.
   */
  save(frontier: Frontier): Promise<void>;
  /** Returns the node over 2^`level` blocks at this position; null if it is not saved. */
  node(level: number, position: number): Hash | null;
  /** Whether the upper nodes over the blocks below `height` are saved. After a snapshot they lag far behind. */
  hasNodesBelow(height: Height): boolean;
  /**
   * Saves the nodes that the next {@link SUBTREE_BLOCKS} blocks complete, which must be in the database. Simultaneous
   * calls share that step. Rejects with STORE_DAMAGED if a header cannot be read.
   */
  saveNextNodes(): Promise<void>;
}

export interface GrowingBlockHistory extends BlockHistory {
  /** Must be called with the headers of each batch of blocks that was written to the database. */
  append(written: readonly Header[]): Promise<void>;
}

export const putFrontier = (batch: LevelBatch, frontier: Frontier): void => putMeta(batch, BLOCK_HISTORY, frontier);

export function nodeKey(level: number, position: number): Bytes {
  const key = heightKey(BUCKET.historyNode, position);
  return level === SAVED_LEVEL ? key : concatBytes(key, Uint8Array.of(level));
}

export function openBlockHistory(
  database: Level,
  blocks: Pick<BlockStore, 'header'>,
  damaged?: (error: unknown) => void,
): GrowingBlockHistory {
  let frontier = readMeta(database, BLOCK_HISTORY) ?? EMPTY_FRONTIER;
  let subtrees = readMeta(database, SAVED_SUBTREES) ?? EMPTY_FRONTIER;
  let saving: Promise<void> | null = null;
  let isDamaged = false;

  function node(level: number, position: number): Hash | null {
    const saved = level < SAVED_LEVEL ? null : database.get(nodeKey(level, position));
    return saved && (toHex(saved) as Hash);
  }

  function leafAt(height: Height): Hash {
    const stored = blocks.header(height);
    if (stored === null) throw storeDamaged(database.path, `the header of block ${height} is missing`);
    return historyLeaf(stored.id);
  }

  async function saveSubtrees(): Promise<void> {
    let grown = subtrees;
    let root: Hash | null = completeNodes(leafAt, node)(SAVED_LEVEL, grown.size);
    await database.write(batch => {
      for (let count = 0; root !== null && count < REUSED_NODES_MAX; count++) {
        for (const [above, hash] of nodesCompletedBy(grown, root).entries())
          batch.put(nodeKey(SAVED_LEVEL + above, Math.floor(grown.size / 2 ** above)), fromHex(hash)!);
        grown = appendLeaf(grown, root);
        root = node(SAVED_LEVEL, grown.size);
      }
      putMeta(batch, SAVED_SUBTREES, grown);
    });
    subtrees = grown;
  }

  function saveNextNodes(): Promise<void> {
    saving ??= saveSubtrees().finally(() => {
      saving = null;
    });
    return saving;
  }

  const hasNodesBelow = (height: Height): boolean => (subtrees.size + 1) * SUBTREE_BLOCKS > height;

  return {
    get frontier() {
      return frontier;
    },
    save(complete) {
      frontier = complete;
      return database.write(batch => putFrontier(batch, complete));
    },
    async append(written) {
      for (const { height, parent } of written)
        if (frontier.size === height - 1) frontier = appendHistory(frontier, parent);
      if (isDamaged || hasNodesBelow(written.at(-1)!.height)) return;
      // One step covers more blocks than a batch has, so nodes that lag behind catch up.
      await saveNextNodes().catch(error => {
        if (!isDamage(error)) throw error;
        // Consensus does not need old headers.
        isDamaged = true;
        damaged?.(error);
      });
    },
    node,
    hasNodesBelow,
    saveNextNodes,
  };
}
