/** Sends operations, with an idempotency key if they must take effect only once. */

import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { FinalReceipt } from '../api.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { ATTEMPTS_IN_MEMORY } from '../transactions/attempts.ts';
import { type FindEarlier, sendTransaction, type TransactionOptions } from '../transactions/send.ts';
import { waitUntilFinal } from '../transactions/submit.ts';
import type { Signatory } from '../wallet/signing-key.ts';
import { afterRefusal, findCompletedIn, once } from './idempotency.ts';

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
  const body = { sender: account.address, operations: wanted };
  const findEarlier: FindEarlier = async (limited, refused) => {
    if (refused === null) return earlierReceipt(limited, body);
    // Another call with the same name may have been faster.
    const faster = refused.code === 'CONDITION_FAILED' ? await earlierReceipt(limited, body) : null;
    return faster?.ok === false ? err(afterRefusal(refused, faster.error)) : faster;
  };
  return sendTransaction(rpc, account, wanted, options, findEarlier, ATTEMPTS_IN_MEMORY);
}

/** Returns the receipt of the transaction that did the same under the same name; null if none did. */
async function earlierReceipt(
  rpc: Rpc,
  body: Parameters<typeof findCompletedIn>[1],
): Promise<Result<FinalReceipt, Fault> | null> {
  const done = await findCompletedIn(rpc, body);
  if (!done.ok) return done;
  const [first] = done.value;
  if (first === undefined) return null;
  const receipt = first.transaction === null ? null : await waitUntilFinal(rpc, first.transaction);
  return receipt?.ok
    ? receipt
    : err({
        code: 'ALREADY_DONE',
        message: `${first.name} was done before, but no node has returned the receipt`,
        hint: 'it does not have to be done again',
        data: { transaction: first.transaction },
      });
}
