import type { Fault } from '../../ledger/types/errors.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { TransactionBody } from '../../ledger/types/transaction.ts';

/** Refuses a client's transaction for what it would do. That changes no result. */
export interface ReceiptGuard {
  /** Matches the kinds of the operations that it may refuse; null while there are none. Must be quick. */
  kinds(): RegExp | null;
  refusalOf(simulated: Receipt, body: TransactionBody): Promise<Fault | null>;
}
