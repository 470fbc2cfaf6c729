/** How bytes, times and receipts are written in the JSON that clients get, and how much of it fits on a page. */
import type { OutcomeOf } from '../client/transactions/outcome.ts';
import type { Fault } from '../ledger/types/errors.ts';
import type { FinalReceipt } from '../ledger/types/receipt.ts';
import { fault } from '../server/errors.ts';

export const presentFinalReceipt = ({ receipt, height, index }: FinalReceipt, outcomeOf: OutcomeOf) => ({
  ...outcomeOf(receipt),
  height,
  index,
});

/** The error for a transaction that is already recorded, with its receipt. */
export const duplicateFault = (final: FinalReceipt, outcomeOf: OutcomeOf): Fault =>
  fault('DUPLICATE', 'the transaction is already recorded', {
    data: { id: final.receipt.transaction, receipt: presentFinalReceipt(final, outcomeOf) },
  });

/**
 * Approximate length of a page in JSON. Without this bound, anybody could put so much into another account's list that
 * no response could hold it.
 */
const PAGE_LENGTH_MAX = 1024 * 1024;

/** Returns a function that takes the items of a page one by one, and returns true once the page is full. */
export function createPageLimiter(lengthMax = PAGE_LENGTH_MAX): (item: unknown) => boolean {
  let length = 0;
  return item => {
    length += JSON.stringify(item).length;
    return length >= lengthMax;
  };
}
