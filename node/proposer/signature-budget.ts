/**
 * Bounds what the signatures of a block cost beyond 1 for each transaction. A validator that has not verified them yet
 * must do so before its view times out (docs/decisions/signatures.md).
 */
import type { Params } from '../../consensus/core.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import { canTrustMembers } from '../signatures/client-signatures.ts';
import type { SelectionRule } from './selection.ts';

/** The budget for each ms from a block until the view of the next times out. A core verifies about 10 in a ms. */
const EXTRA_COST_PER_MS = 0.6;

export interface SignatureBudgetPorts {
  readonly params: Pick<Params, 'viewTimeoutMs' | 'blockIntervalMinMs'>;
  /** null under proof of work, which has no views and so needs no budget. */
  readonly certificate: CertificateRule | null;
}

/**
 * Postpones costly transactions once the budget of a block is used up, except within a member's equal share. Otherwise
 * one member with many accounts would keep those of the others out.
 */
export function signatureBudgetRule(pool: Mempool, { params, certificate }: SignatureBudgetPorts): SelectionRule {
  const budget = EXTRA_COST_PER_MS * (params.blockIntervalMinMs + params.viewTimeoutMs);
  const isOnlyVerifier = canTrustMembers(certificate);
  const used = new Quota();
  const memberOf = (transaction: IdentifiedTransaction) => pool.memberOf(summaryOf(transaction).sender);

  function extraCostOf(transaction: IdentifiedTransaction): number {
    const extraCost = summaryOf(transaction).signatureCost - 1;
    return extraCost === 0 || certificate === null || (isOnlyVerifier && pool.hasVerified(transaction)) ? 0 : extraCost;
  }

  return {
    choose(transaction) {
      const extraCost = extraCostOf(transaction);
      return extraCost > 0 && extraCost > used.availableTo(memberOf(transaction), budget) ? 'postpone' : 'take';
    },
    executed(transaction, result) {
      const extraCost = extraCostOf(transaction);
      if (extraCost > 0 && result.type === 'taken') used.add(memberOf(transaction), extraCost);
    },
  };
}
