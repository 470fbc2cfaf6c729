/** Sends operations, with an idempotency key if they must take effect only once. */

import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { FinalReceipt } from '../api.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { ATTEMPTS_IN_MEMORY } from '../transactions/attempts.ts';
import { sendTransaction, type TransactionOptions } from '../transactions/send.ts';
import type { Signatory } from '../wallet/signing-key.ts';
import { once } from './idempotency.ts';

export interface SendOptions extends TransactionOptions {
  /**
   * What the operations are for, such as `invoice-4711`. Under the same name they take effect at most once, however
   * often this is called: a later call returns the receipt of the transaction that did it. The name has up to
   * 130 visible characters.
   */
  readonly once?: string;
}

/**
 * Sends the operations as one transaction, and returns its receipt once it has taken effect. Either all of the
 * operations take effect, or none. After OUTCOME_UNKNOWN or an abort, the next call with the same operations finishes
 * that transaction instead of making another. With {@link SendOptions.once}, a call can be repeated after a crash, too.
 *
 * If the ledger refuses the transaction, returns a fault with the code of the refusal, and the receipt in `data`. Its
 * other faults are those of `submitUntilFinal`, and:
 *
 * - DONE_EARLIER: the transaction `data.id`, whose outcome was unknown, did the same more than twelve hours ago
 * - NAME_TAKEN: the account has used the name of `once` for other operations, in the transaction `data.transaction`
 * - ALREADY_DONE: an earlier transaction did this, but no node has returned its receipt
 * - VAULT_SEALED and the other faults of a vault that has not signed within `timeoutMs`: nothing was sent
 */
export async function sendOperations(
  rpc: Rpc,
  account: Signatory,
  operations: readonly Operation[],
  { once: name, ...options }: SendOptions = {},
): Promise<Result<FinalReceipt, Fault>> {
  const wanted = name === undefined ? operations : [once(account.address, name, operations), ...operations];
  return sendTransaction(rpc, account, wanted, options, ATTEMPTS_IN_MEMORY);
}
