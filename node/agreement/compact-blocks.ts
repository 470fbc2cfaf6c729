/**
 * Reconstructs proposed blocks from their compact form, which lists transactions by hash. The transactions come from
 * the pool or are still being verified. Missing ones are usually on their way, and the block is complete when the last
 * one arrives. If they do not arrive in time, they must be requested. Nodes with the same {@link BlockSender} count as
 * one peer.
 */
import { hexDigests } from '#crypto';
import { blockId } from '../../ledger/crypto/ids.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import { rememberTransactionsRoot, rootOfLeaves } from '../../ledger/transactions-root.ts';
import type { BlockLimits, IdentifiedBlock } from '../../ledger/types/block.ts';
import type { CompactBlock } from '../../ledger/types/compact-block.ts';
import type { BlockId, Hash, Height, TransactionId } from '../../ledger/types/ids.ts';
import { cachedLeaves, type IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { PeerSignatures } from '../intake/peer-signatures.ts';
import { UNSOLICITED_BLOCKS_PER_PEER_MAX } from '../limits.ts';
import type { BlockSender } from './held-blocks.ts';

type Examined = IdentifiedBlock | 'mismatch' | 'incomplete' | 'oversized';

export interface CompactBlocks {
  /**
   * Takes a compact block from a peer. Returns the block if it is complete, or:
   * - `mismatch`: the leaves do not match the header, or contain a transaction twice. No honest peer sends such a
   *   block.
   * - `incomplete`: transactions are missing. The block is kept until they arrive.
   * - `oversized`: the transactions that this node has are more bytes than a block may have. The peer may have relayed
   *   the block without having them.
   * - `excess`: the block was only deferred, because the peer has sent too many since the last {@link prune}. A block
   *   that this node has requested does not count, unless it is already stored as incomplete.
   */
  offer(compact: CompactBlock, from: BlockSender): Examined | 'excess';
  /**
   * Stores a block without examining it, among the latest few of its peer. A node that is behind needs these when block
   * sync ends. If it had to request them, it would be behind again by the time they arrive.
   */
  defer(compact: CompactBlock, from: BlockSender): void;
  /** Returns a deferred block that this node has now requested. An incomplete one is kept for {@link complete}. */
  examineDeferred(id: BlockId): IdentifiedBlock | null;
  /**
   * New transactions have arrived. Calls `take` for each block that they complete, with the peer that sent the block.
   * Drops the blocks that they make oversized.
   */
  complete(
    transactions: readonly IdentifiedTransaction[],
    take: (block: IdentifiedBlock, from: BlockSender) => void,
  ): void;
  /** The missing transactions of a block, ascending; null if no peer has sent the block or if it is complete. */
  missingIndexes(id: BlockId): readonly number[] | null;
  /**
   * Whether the pool has a missing transaction with other signatures. The version in the block will then not arrive by
   * itself, because pools do not exchange duplicates.
   */
  isStuck(id: BlockId): boolean;
  /** Drops all blocks at or below the height of the ledger's head. To be called whenever that is a new one. */
  prune(head: Height): void;
}

interface Incomplete extends CompactBlock {
  readonly id: BlockId;
  readonly from: BlockSender;
  readonly found: (IdentifiedTransaction | null)[];
  /** The size of the transactions in `found`. */
  bytes: number;
  /** The missing transactions, each with its index in the block and the hash of its signatures. */
  readonly missing: Map<TransactionId, { readonly index: number; readonly signaturesHash: Hash }>;
}

/** Adds a transaction that the block is missing, unless it has other signatures. Returns whether it was added. */
function fillIn(block: Incomplete, transaction: IdentifiedTransaction): boolean {
  const { found, missing } = block;
  const { index, signaturesHash } = missing.get(transaction.id)!;
  if (transaction.signaturesHash !== signaturesHash) return false;
  found[index] = transaction;
  block.bytes += transaction.size;
  return missing.delete(transaction.id);
}

function assemble({ id, header, leaves, found }: Incomplete): IdentifiedBlock {
  const transactions = found as readonly IdentifiedTransaction[];
  rememberTransactionsRoot(transactions, header.transactionsRoot);
  cachedLeaves(transactions, leaves);
  return { id, header, transactions };
}

interface IncompleteBlocks extends Pick<CompactBlocks, 'complete'> {
  readonly blocks: ReadonlyMap<BlockId, Incomplete>;
  keep(block: Incomplete): void;
  drop(block: Incomplete): void;
}

const noBlocks = (): Set<Incomplete> => new Set();

/** Keeps the blocks that wait for transactions. */
function createIncompleteBlocks(isRequested: (id: BlockId) => boolean, limits: BlockLimits): IncompleteBlocks {
  const blocks = new Map<BlockId, Incomplete>();
  /**
   * The incomplete blocks by missing transaction. Searching all of them for every batch would take so long that any
   * peer could stall the node.
   */
  const awaiting = new Map<TransactionId, Set<Incomplete>>();

  function keep(block: Incomplete): void {
    // A peer's count of blocks is reset at each height, but those above the head stay. So they need their own limit.
    const unrequested = [...blocks.values()].filter(other => other.from === block.from && !isRequested(other.id));
    if (unrequested.length >= UNSOLICITED_BLOCKS_PER_PEER_MAX && !isRequested(block.id)) drop(unrequested[0]!);
    blocks.set(block.id, block);
    for (const id of block.missing.keys()) awaiting.getOrInsertComputed(id, noBlocks).add(block);
  }

  function stopAwaiting(block: Incomplete, id: TransactionId): void {
    const waiting = awaiting.get(id);
    waiting?.delete(block);
    if (waiting?.size === 0) awaiting.delete(id);
  }

  function drop(block: Incomplete): void {
    blocks.delete(block.id);
    for (const id of block.missing.keys()) stopAwaiting(block, id);
  }

  return {
    blocks,
    keep,
    drop,
    complete(transactions, take) {
      if (awaiting.size === 0) return;
      for (const transaction of transactions) {
        for (const block of awaiting.get(transaction.id) ?? []) {
          if (!fillIn(block, transaction)) continue;
          stopAwaiting(block, transaction.id);
          const isOversized = block.bytes > limits.blockBytesMax || transaction.size > limits.transactionBytesMax;
          if (block.missing.size > 0 && !isOversized) continue;
          drop(block);
          if (!isOversized) take(assemble(block), block.from);
        }
      }
    },
  };
}

/**
 * `findUnverified` takes a leaf and finds its transaction among those whose signatures are still being verified.
 * `isRequested`: whether this node has requested a block.
 */
export function createCompactBlocks(
  pool: Pick<Mempool, 'get'>,
  findUnverified: PeerSignatures['find'],
  isRequested: (id: BlockId) => boolean,
  limits: BlockLimits,
): CompactBlocks {
  const { blocks, keep, drop, complete } = createIncompleteBlocks(isRequested, limits);
  const deferred = new Map<BlockSender, readonly { readonly id: BlockId; readonly compact: CompactBlock }[]>();
  /** How many unrequested or repeated blocks each peer has sent since the last {@link CompactBlocks.prune}. */
  const offeredCount = new Map<BlockSender, number>();

  /**
   * Finds the transaction of a leaf, with exactly the signatures that the leaf commits to. They may not be verified
   * yet.
   */
  function lookUp(id: TransactionId, signaturesHash: Hash): IdentifiedTransaction | null {
    const pooled = pool.get(id);
    return pooled?.signaturesHash === signaturesHash ? pooled : findUnverified(id + signaturesHash);
  }

  function isExcess(from: BlockSender): boolean {
    const count = offeredCount.get(from) ?? 0;
    offeredCount.set(from, count + 1);
    return count >= UNSOLICITED_BLOCKS_PER_PEER_MAX;
  }

  function examine(id: BlockId, { header, leaves }: CompactBlock, from: BlockSender): Examined {
    if (rootOfLeaves(leaves) !== header.transactionsRoot) return 'mismatch';
    if (blocks.has(id)) return 'incomplete';
    const ids = new Set<TransactionId>();
    const hashes = hexDigests(leaves);
    const count = hashes.length / 2;
    const found = new Array<IdentifiedTransaction | null>(count);
    const missing: Incomplete['missing'] = new Map();
    for (let index = 0; index < count; index++) {
      const transactionId = hashes[2 * index]!;
      const signaturesHash = hashes[2 * index + 1]!;
      ids.add(transactionId);
      found[index] = lookUp(transactionId, signaturesHash);
      if (found[index] === null) missing.set(transactionId, { index, signaturesHash });
    }
    if (ids.size < count) return 'mismatch';
    const bytes = found.reduce((sum, transaction) => sum + (transaction?.size ?? 0), 0);
    if (bytes > limits.blockBytesMax) return 'oversized';
    const block: Incomplete = { id, header, leaves, from, found, bytes, missing };
    if (missing.size === 0) return assemble(block);
    keep(block);
    return 'incomplete';
  }

  function defer(id: BlockId, compact: CompactBlock, from: BlockSender): void {
    // Several nodes of a member may relay the same block. Its copies must not displace other blocks.
    const others = deferred.get(from)?.filter(entry => entry.id !== id) ?? [];
    const latest = [...others, { id, compact }];
    deferred.set(from, latest.slice(-UNSOLICITED_BLOCKS_PER_PEER_MAX));
  }

  return {
    offer(compact, from) {
      const id = blockId(compact.header);
      // Check the count first: hashing the leaves takes up to ten milliseconds, while a peer can make any number of
      // headers.
      if ((isRequested(id) && !blocks.has(id)) || !isExcess(from)) return examine(id, compact, from);
      defer(id, compact, from);
      return 'excess';
    },
    defer: (compact, from) => defer(blockId(compact.header), compact, from),
    examineDeferred(id) {
      if (blocks.has(id)) return null;
      for (const [from, latest] of deferred) {
        const found = latest.find(entry => entry.id === id);
        if (found === undefined) continue;
        // Only one copy is examined, however many peers have sent one with wrong leaves.
        const block = examine(id, found.compact, from);
        if (block === 'mismatch') deferred.delete(from);
        return typeof block === 'string' ? null : block;
      }
      return null;
    },
    complete,
    missingIndexes(id) {
      const block = blocks.get(id);
      return block ? Array.from(block.missing.values(), entry => entry.index) : null;
    },
    isStuck(id) {
      for (const transactionId of blocks.get(id)?.missing.keys() ?? [])
        if (pool.get(transactionId) !== null) return true;
      return false;
    },
    prune(head) {
      offeredCount.clear();
      for (const [from, latest] of deferred) {
        const remaining = latest.filter(entry => entry.compact.header.height > head);
        if (remaining.length > 0) deferred.set(from, remaining);
        else deferred.delete(from);
      }
      for (const block of blocks.values()) if (block.header.height <= head) drop(block);
    },
  };
}
