/**
 * Stores the bodies of blocks that are not final yet. Blocks that this node has requested, built or voted for are kept
 * until their height is final, unless that is far ahead. Of unrequested blocks only a few per peer are stored, so that
 * a peer that floods displaces only its own. The engine is informed of a block only once it is kept: peers must not be
 * able to displace a block that the engine relies on.
 */
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { BlockId, Height, MemberId, PublicKey } from '../../ledger/types/ids.ts';
import { HELD_BLOCKS_MAX, UNSOLICITED_BLOCKS_PER_PEER_MAX } from '../limits.ts';

/**
 * How far above the final height a block outlasts a prune. Without it, a block with an invented height stays until it
 * is displaced. No engine executes a block that far ahead, and one that gets there later requests it again.
 */
export const HELD_HEIGHTS_MAX = 2 * HELD_BLOCKS_MAX;

/** Whose quota a block counts against: a validator, a member, or a node that the ledger does not list. */
export type BlockSender = MemberId | PublicKey;

export interface HeldBlocks {
  get(id: BlockId): IdentifiedBlock | null;
  /** Stores a block that this node needs. */
  keep(block: IdentifiedBlock): void;
  /**
   * Returns the block and keeps it from now on. If it is not stored, returns null and marks it as wanted until the next
   * {@link prune}: {@link offer} then keeps it.
   */
  getOrWant(id: BlockId): IdentifiedBlock | null;
  /** Whether the block is wanted and has not arrived. */
  isWanted(id: BlockId): boolean;
  /**
   * Stores a block from a peer. Returns whether it was wanted, so that it is kept from now on. If not, it may displace
   * an older one of the same peer.
   */
  offer(block: IdentifiedBlock, from: BlockSender): boolean;
  /** Drops all blocks at or below a final height or far above it, and forgets which blocks are wanted. */
  prune(final: Height): void;
  readonly size: number;
}

export function createHeldBlocks(): HeldBlocks {
  const blocks = new Map<BlockId, IdentifiedBlock>();
  const kept = new Set<BlockId>();
  const offered = new Map<BlockSender, BlockId[]>();
  const wanted = new Set<BlockId>();

  function keep(block: IdentifiedBlock): void {
    blocks.set(block.id, block);
    wanted.delete(block.id);
    kept.delete(block.id);
    kept.add(block.id);
    // Most engines request one block per view and reach this limit only after many failed views at one height. Under
    // proof of work a long branch can reach it: its blocks are fetched again when they are needed.
    for (const id of kept) if (kept.size > HELD_BLOCKS_MAX) drop(id);
  }

  function drop(id: BlockId): void {
    kept.delete(id);
    blocks.delete(id);
  }

  return {
    get: id => blocks.get(id) ?? null,
    keep,
    getOrWant(id) {
      const block = blocks.get(id);
      if (block) keep(block);
      else wanted.add(id);
      for (const oldest of wanted) if (wanted.size > HELD_BLOCKS_MAX) wanted.delete(oldest);
      return block ?? null;
    },
    isWanted: id => wanted.has(id),
    offer(block, from) {
      if (wanted.has(block.id)) {
        keep(block);
        return true;
      }
      if (blocks.has(block.id)) return false;
      const ids = offered.getOrInsertComputed(from, () => []);
      ids.push(block.id);
      blocks.set(block.id, block);
      const oldest = ids.length > UNSOLICITED_BLOCKS_PER_PEER_MAX ? ids.shift()! : null;
      if (oldest !== null && !kept.has(oldest)) drop(oldest);
      return false;
    },
    prune(final) {
      wanted.clear();
      for (const [id, { header }] of blocks)
        if (header.height <= final || header.height > final + HELD_HEIGHTS_MAX) drop(id);
      for (const [from, ids] of offered) {
        const remaining = ids.filter(id => blocks.has(id));
        if (remaining.length > 0) offered.set(from, remaining);
        else offered.delete(from);
      }
    },
    get size() {
      return blocks.size;
    },
  };
}
