/**
 * Tells clients what became of a transaction. A client that is told EXPIRED signs a new transaction, so that answer
 * must be certain. An expired validity time alone is not enough: a block with an earlier time may still become final,
 * or this node may not have fetched it yet.
 */

import { formatTimestamp } from '../../client/text/timestamp.ts';
import type { OutcomeOf } from '../../client/transactions/outcome.ts';
import {
  type AdmissionContext,
  checkAgainstState,
  isBudgetSpent,
  type Rules,
  wasRecorded,
} from '../../ledger/admission.ts';
import { nextDayAt } from '../../ledger/budget/use.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { FinalReceipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { fault, type LedgerRefusal, refusalFault } from '../../server/errors.ts';
import { createPageLimiter, duplicateFault } from '../json.ts';

export type Admission =
  /**
   * From `submit`: format and signatures are valid, and the transaction waits for a block. It may have been submitted
   * before. From `wait`: the outcome is open, and this node may never have had the transaction.
   */
  | { readonly type: 'admitted'; readonly id: TransactionId }
  /** The transaction is already final. */
  | { readonly type: 'final'; readonly final: FinalReceipt }
  | { readonly type: 'refused'; readonly fault: Fault };

export interface OutcomePorts {
  readonly outcomeOf: OutcomeOf;
  readonly rules: Rules;
  readonly pool: Pick<Mempool, 'has' | 'droppedForBudgetOf'>;
  /** The state and time at which a transaction would be recorded now. */
  admissionContext(): AdmissionContext;
  /** Returns the receipt of a final transaction; null if this node does not have it. */
  finalReceipt(id: TransactionId): FinalReceipt | null;
  /** The times of the first and the last final block that this node has with its transactions. */
  blockTimeRange(): { readonly from: Millis; readonly until: Millis };
  /** Whether other nodes have final blocks that this node has yet to fetch. */
  isSyncing(): boolean;
}

/**
 * Returns the receipt of a transaction that was refused because it is final; null if there is another reason, or no
 * receipt here. `full`: it was not looked up, because the response is too long for it.
 */
export type ReceiptLookup = (id: TransactionId, refusal: LedgerRefusal) => FinalReceipt | 'full' | null;

export interface Outcomes {
  /** Creates the look-up for the transactions of one request. */
  createReceiptLookup(): ReceiptLookup;
  /** Returns the fault for a refused transaction that has no receipt here. */
  refusalOf(transaction: IdentifiedTransaction, refusal: LedgerRefusal): Fault;
  /**
   * Returns EXPIRED if no block can record a transaction because the ledger has forgotten the one that it names as
   * `after`; otherwise null. Only a node that still has the block of that one can tell it from one that is yet to come.
   */
  forgottenDependency(transaction: IdentifiedTransaction): Fault | null;
  /** Returns the fault for a transaction that no block can record. Includes the receipt if the transaction is final. */
  explain(transaction: IdentifiedTransaction, refusal: LedgerRefusal): Fault;
  /**
   * Returns the outcome of a transaction. `admitted` means that it may still be recorded, as far as this node knows. To
   * tell that it cannot, the node needs the transaction itself as `taken`, because an id does not tell until when it is
   * valid. Pass null if the node never had it.
   */
  outcomeOf(id: TransactionId, taken: IdentifiedTransaction | null): Admission;
}

/**
 * The length in JSON at which a response takes no more receipts. A receipt can be twenty times as long as its
 * transaction, and anyone can submit copies of a final one.
 */
export const RECEIPTS_LENGTH_MAX = 1024 * 1024;

export const mayMeanFinal = ({ code }: LedgerRefusal): boolean => code === 'DUPLICATE' || code === 'EXPIRED';

/**
 * The fault for a recorded transaction whose block is older than the first one that this node has with its
 * transactions.
 */
const withoutReceipt = (id: TransactionId): Fault =>
  fault('PRUNED', `transaction ${id} is recorded, and this node does not have its receipt`, {
    hint:
      'do not sign a new transaction: submit the same one to a node that has older blocks, ' +
      'which answers with its receipt',
    data: { id },
  });

export function createOutcomes(ports: OutcomePorts): Outcomes {
  const { rules, pool } = ports;

  const finalOf = (id: TransactionId, refusal: LedgerRefusal): FinalReceipt | null =>
    mayMeanFinal(refusal) ? ports.finalReceipt(id) : null;

  function createReceiptLookup(): ReceiptLookup {
    const isFullWith = createPageLimiter(RECEIPTS_LENGTH_MAX);
    let isFull = false;
    return (id, refusal) => {
      if (isFull && mayMeanFinal(refusal)) return 'full';
      const final = finalOf(id, refusal);
      if (final !== null) isFull = isFullWith(final);
      return final;
    };
  }

  function refusalOf({ id, body }: IdentifiedTransaction, refusal: LedgerRefusal): Fault {
    if (mayMeanFinal(refusal) && wasRecorded(rules, ports.admissionContext(), id)) return withoutReceipt(id);
    if (refusal.code === 'DUPLICATE')
      return fault('NOT_FINAL_YET', `transaction ${id} is in a block that is not final yet`);
    if (refusal.code !== 'EXPIRED') return refusalFault(refusal);
    const { from, until } = ports.blockTimeRange();
    if (until < body.validUntil)
      return ports.isSyncing()
        ? fault('SYNCING', `transaction ${id} may be in one of the blocks that this node has yet to fetch`)
        : fault('NOT_FINAL_YET', `transaction ${id} has expired, but a block with an earlier time may still record it`);
    if (from > body.validUntil - configAfter(rules, ports.admissionContext()).limits.offlineWindowMs)
      return fault('PRUNED', `this node has no blocks of the time in which transaction ${id} was valid`, {
        hint: 'ask a node that has these blocks for the outcome',
        data: { id, oldestTime: formatTimestamp(from) },
      });
    return refusalFault(refusal);
  }

  function forgottenDependency(transaction: IdentifiedTransaction): Fault | null {
    const { id } = transaction;
    const { after, validUntil } = summaryOf(transaction);
    if (after === null || pool.has(after)) return null;
    // Not the time of the clock: the next block may be as early as the last final one.
    const context = { ...ports.admissionContext(), time: ports.blockTimeRange().until };
    const mayBeFinal = validUntil < context.time || wasRecorded(rules, context, id);
    if (mayBeFinal || wasRecorded(rules, context, after) || ports.finalReceipt(after) === null) return null;
    return fault('EXPIRED', `transaction ${id} must follow ${after}, which was recorded too long ago for that`, {
      hint: 'sign the transaction anew without `after`: the one that it names is final already',
      data: { id, after },
    });
  }

  function explain(transaction: IdentifiedTransaction, refusal: LedgerRefusal): Fault {
    if (refusal.code === 'AFTER_NOT_RECORDED') return forgottenDependency(transaction) ?? refusalFault(refusal);
    const final = finalOf(transaction.id, refusal);
    return final === null ? refusalOf(transaction, refusal) : duplicateFault(final, ports.outcomeOf);
  }

  /** The outcome of a transaction that waits, here or on other nodes. */
  function pendingOutcome(id: TransactionId, taken: IdentifiedTransaction | null): Admission {
    const forgotten = taken && forgottenDependency(taken);
    return forgotten ? { type: 'refused', fault: forgotten } : { type: 'admitted', id };
  }

  /** A client that has sent a batch asks for many of its transactions only after a spent budget has dropped them. */
  function absentOutcome(id: TransactionId, context: AdmissionContext): Admission {
    const member = pool.droppedForBudgetOf(id);
    if (member === null || !isBudgetSpent(rules, context, member)) return { type: 'admitted', id };
    return { type: 'refused', fault: refusalFault({ code: 'OVER_BUDGET', concerns: String(nextDayAt(context.time)) }) };
  }

  function outcomeOf(id: TransactionId, taken: IdentifiedTransaction | null): Admission {
    // Ask the pool first: a miss in the store reads every run.
    if (pool.has(id)) return pendingOutcome(id, taken);
    const final = ports.finalReceipt(id);
    if (final !== null) return { type: 'final', final };
    const context = ports.admissionContext();
    if (wasRecorded(rules, context, id)) return { type: 'refused', fault: withoutReceipt(id) };
    if (taken === null) return absentOutcome(id, context);
    const sender = checkAgainstState(rules, context, taken);
    return sender.ok ? pendingOutcome(id, taken) : { type: 'refused', fault: refusalOf(taken, sender.error) };
  }

  return { createReceiptLookup, refusalOf, forgottenDependency, explain, outcomeOf };
}
