/**
 * Limits the execution time that one member takes with transactions that are slow for their size. A transaction of 500
 * bytes that empties a full container takes as long as a thousand payments, and may even fail. Without this limit, a
 * member that repeats it keeps the whole network busy. The quota belongs to the member, not to the account: a member
 * can have any number of accounts.
 */
import type { TransactionSource } from '../../ledger/build.ts';
import type { Chain } from '../../ledger/chain.ts';
import { memberOf } from '../../ledger/sender-cache.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { MemberId, Millis } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';

/** Execution time that is not counted: twice what a large event takes that names everything it changes. */
const FREE_MS = 1;
const FREE_MS_PER_BYTE = 0.004;
/**
 * How far a member may exceed its share in a burst: for a large shipment now and then, or a machine that paused in the
 * middle of a payment.
 */
const ADVANCE_MS = 100;

/** The most that one transaction counts for: the machine may have been suspended for hours in the middle of it. */
const USED_MS_MAX = 1_000;

export interface ExecutionQuota {
  /** How long transactions of the sender's member have to wait; 0 if not at all. */
  pauseMs(sender: Address): Millis;
  /** Executes a transaction and charges its execution time to the sender's member. */
  runMetered<T>(transaction: IdentifiedTransaction, execute: (transaction: IdentifiedTransaction) => T): T;
}

/** `share` is the share of time that one member may use. The head of `chain` provides the senders' members. */
export function createExecutionQuota(chain: Pick<Chain, 'head'>, share: () => number): ExecutionQuota {
  /**
   * For each member, when the time that it has used will equal its share. Members are removed then, so there are few.
   */
  const settledAt = new Map<MemberId | null, Millis>();

  const memberOfSender = (sender: Address): MemberId | null => memberOf(chain.head.senders, chain.head.tree, sender);

  return {
    pauseMs(sender) {
      const at = settledAt.size === 0 ? undefined : settledAt.get(memberOfSender(sender));
      return at === undefined ? 0 : Math.max(0, at - performance.now() - ADVANCE_MS / share());
    },
    runMetered(transaction, execute) {
      const since = performance.now();
      const result = execute(transaction);
      const time = performance.now();
      const usedMs = Math.min(time - since - FREE_MS - transaction.size * FREE_MS_PER_BYTE, USED_MS_MAX);
      if (usedMs <= 0) return result;
      for (const [each, at] of settledAt) if (at <= time) settledAt.delete(each);
      const member = memberOfSender(summaryOf(transaction).sender);
      settledAt.set(member, (settledAt.get(member) ?? time) + usedMs / share());
      return result;
    },
  };
}

/** Wraps a transaction source: postpones transactions of members over their quota, and charges the others. */
export const withinQuota = (source: TransactionSource, quota: ExecutionQuota): TransactionSource => ({
  selectTransactions: take =>
    source.selectTransactions(transaction =>
      quota.pauseMs(summaryOf(transaction).sender) === 0 ? quota.runMetered(transaction, take) : { type: 'postponed' },
    ),
});
