import { blockId, identifyAll } from './crypto/ids.ts';
import { evenSpans, merkleRoot } from './crypto/merkle.ts';
import type { Block, IdentifiedBlock } from './types/block.ts';
import type { Bytes } from './types/bytes.ts';
import { err, ok, type Result } from './types/errors.ts';
import type { Hash } from './types/ids.ts';
import { cachedLeaves, type IdentifiedTransaction, LEAF_BYTES } from './types/transaction.ts';

/** Computes the transactions root from concatenated leaves. */
export const rootOfLeaves = (leaves: Bytes): Hash =>
  merkleRoot(leaves, evenSpans(leaves.length / LEAF_BYTES, LEAF_BYTES));

const roots = new WeakMap<readonly IdentifiedTransaction[], Hash>();

/**
 * Returns the transactions root that a header must have for these transactions. The result is cached by list, for
 * building, identifying and validating a block. Never modify a list after passing it here.
 */
export function transactionsRoot(transactions: readonly IdentifiedTransaction[]): Hash {
  let root = roots.get(transactions);
  if (root === undefined) {
    root = rootOfLeaves(cachedLeaves(transactions));
    roots.set(transactions, root);
  }
  return root;
}

/** Caches `root` for a list of transactions. The caller must have computed it from their leaves. */
export function rememberTransactionsRoot(transactions: readonly IdentifiedTransaction[], root: Hash): void {
  roots.set(transactions, root);
}

/**
 * Computes the ids in a block that came from a peer or from disk. Refuses a body that does not match its header's
 * transactions root.
 */
export function identifyBlock(block: Block): Result<IdentifiedBlock, { readonly code: 'WRONG_TRANSACTIONS_ROOT' }> {
  const transactions = identifyAll(block.transactions);
  if (transactionsRoot(transactions) !== block.header.transactionsRoot) return err({ code: 'WRONG_TRANSACTIONS_ROOT' });
  return ok({ id: blockId(block.header), header: block.header, transactions });
}
