/** Signs operations, submits them and waits for their outcome, for accounts that need a single signature. */

import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { ChainStatus, FinalReceipt } from '../api.ts';
import { once } from '../idempotency/idempotency.ts';
import { type Rpc, readingLocally, withTimeLimit } from '../rpc/rpc.ts';
import { asVaultFault, type Signatory, waitingAtMost } from '../wallet/signing-key.ts';
import { ATTEMPTS_IN_MEMORY } from './attempts.ts';
import { fetchRefusalText, refusalFault } from './refusals.ts';
import { type Sending, sendOnce } from './sender.ts';
import { OUTCOME_GRACE_MS, type SubmitOptions } from './submit.ts';
import { signOperations, VALID_MS } from './transaction.ts';

export interface TransactionOptions extends Omit<SubmitOptions, 'wasSent' | 'signedAt'> {
  /**
   * The chain id of the ledger. By default the one that the node reports. A dishonest node could report that of another
   * ledger where the account has the same keys, and send the transaction there.
   */
  readonly chainId?: string;
}

/** Not computed from `validUntil`: if the local clock is hours behind, that seems to be hours away. */
const TIMEOUT_MS = VALID_MS + OUTCOME_GRACE_MS;

/**
 * Sends the operations as one transaction, and returns its receipt once it has taken effect. If the ledger refuses it,
 * returns a fault with the code of the refusal, and the receipt in `data`.
 *
 * A `remembered` transaction is finished by the next call with the same operations, and its idempotency names are
 * looked up. Leave it `forgotten` only if the ledger refuses to do the operations twice, or if that does no harm.
 */
export async function sendTransaction(
  rpc: Rpc,
  { address, key }: Signatory,
  operations: readonly Operation[],
  { chainId, timeoutMs = TIMEOUT_MS, ...options }: TransactionOptions = {},
  memory: 'remembered' | 'forgotten' = 'forgotten',
): Promise<Result<FinalReceipt, Fault>> {
  const deadline = performance.now() + timeoutMs;
  const leftMs = () => Math.max(0, deadline - performance.now());
  const limited = withTimeLimit(rpc, leftMs, options.signal);
  const chainIdOf = (status: ChainStatus): ChainId => (chainId ?? status.chainId) as ChainId;
  const sending: Sending = {
    status: limited.call('chain_getStatus', {}),
    ...(memory === 'remembered' && {
      attempts: ATTEMPTS_IN_MEMORY,
      lookUps: { before: readingLocally(limited), after: limited },
    }),
    ledgerOf: status => `${chainIdOf(status)} ${status.genesisId}`,
    sign(status) {
      const account = { address, key: waitingAtMost(key, { timeoutMs: leftMs(), signal: options.signal }) };
      return signOperations({ now: status.now, chainId: chainIdOf(status) }, account, operations);
    },
    onSubmit: ({ signedAt }) => ({ ...options, signedAt, timeoutMs: leftMs() }),
  };
  const sent = await sendOnce(rpc, { sender: address, operations }, sending).then(ok, asVaultFault);
  if (!sent.ok) return sent;
  const { outcome, close } = sent.value;
  close(true);
  if (!outcome.ok || outcome.value.succeeded) return outcome;
  const text = await fetchRefusalText(limited.call, outcome.value, operations[outcome.value.operation]?.kind);
  return err(refusalFault(outcome.value, operations, address, text));
}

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
  return sendTransaction(rpc, account, wanted, options, 'remembered');
}
