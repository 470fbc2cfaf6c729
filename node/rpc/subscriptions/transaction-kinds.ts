/**
 * Narrows down a block for the `kind` and `succeeded` filters of transactions, with an index that subscribers share.
 */

import type { OutcomeOf } from '../../../client/transactions/outcome.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type IdentifiedTransaction, summaryOf } from '../../../ledger/types/transaction.ts';

/** Sets of indexes of transactions. */
interface TransactionKinds {
  /** By the kinds of their operations. */
  readonly byKind: Map<string, Set<number>>;
  readonly refused: Set<number>;
  /** How many transactions have been read. */
  read: number;
}

/** By the receipts of their block. An index lasts while the store or a subscription has these in memory. */
const indexes = new WeakMap<readonly Receipt[], TransactionKinds>();

/**
 * Returns the indexes of all transactions that match, and perhaps of others; null if the filter rules out few or none.
 * Yields after each transaction that no subscription has read yet.
 */
export function* transactionsByKindOrOutcome(
  receipts: readonly Receipt[],
  readTransactions: () => readonly IdentifiedTransaction[],
  { kind, succeeded }: { readonly kind?: string | undefined; readonly succeeded?: boolean | undefined },
  outcomeOf: OutcomeOf,
): Coroutine<ReadonlySet<number> | null> {
  if (kind === undefined && succeeded !== false) return null;
  const index: TransactionKinds = indexes.get(receipts) ?? { byKind: new Map(), refused: new Set(), read: 0 };
  indexes.set(receipts, index);
  const { byKind, refused } = index;
  const transactions = index.read < receipts.length ? readTransactions() : [];
  // Several subscriptions may be here at the same time: they share the work.
  while (index.read < receipts.length) {
    const at = index.read;
    for (const each of summaryOf(transactions[at]!).operations)
      byKind.set(each.kind, (byKind.get(each.kind) ?? new Set<number>()).add(at));
    if (!outcomeOf(receipts[at]!).succeeded) refused.add(at);
    index.read++;
    yield;
  }
  return succeeded === false ? refused : (byKind.get(kind!) ?? new Set());
}
