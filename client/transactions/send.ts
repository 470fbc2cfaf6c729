/** Signs operations, submits them and waits for their outcome, for accounts that need a single signature. */

import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { FinalReceipt } from '../api.ts';
import { type Rpc, readingLocally, withTimeLimit } from '../rpc/rpc.ts';
import { asVaultFault, type Signatory, waitingAtMost } from '../wallet/signing-key.ts';
import { type AttemptStore, NO_ATTEMPTS } from './attempts.ts';
import { fetchRefusalText, refusalFault } from './refusals.ts';
import { submitRequest } from './sender.ts';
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
 * Looks for an earlier transaction that did the same, and returns its receipt; null if there is none. It is called
 * before the transaction is sent, and again with its receipt if the ledger has refused it.
 */
export type FindEarlier = (rpc: Rpc, refused: FinalReceipt | null) => Promise<Result<FinalReceipt, Fault> | null>;

/**
 * Sends the operations as one transaction, and returns its receipt once it has taken effect. If the ledger refuses it,
 * returns a fault with the code of the refusal, and the receipt in `data`. Give `attempts` unless the ledger refuses
 * to do the operations twice.
 */
export async function sendTransaction(
  rpc: Rpc,
  account: Signatory,
  operations: readonly Operation[],
  { chainId, timeoutMs = TIMEOUT_MS, ...options }: TransactionOptions = {},
  findEarlier: FindEarlier = async () => null,
  attempts: AttemptStore = NO_ATTEMPTS,
): Promise<Result<FinalReceipt, Fault>> {
  const deadline = performance.now() + timeoutMs;
  const leftMs = () => Math.max(0, deadline - performance.now());
  const limited = withTimeLimit(rpc, leftMs, options.signal);
  // A refused transaction stays on the ledger, so do not send what was already done.
  const [status, earlier] = await Promise.all([
    limited.call('chain_getStatus', {}),
    findEarlier(readingLocally(limited), null),
  ]);
  if (earlier !== null) return earlier;
  if (!status.ok) return status;
  const ledger = { now: status.value.now, chainId: (chainId ?? status.value.chainId) as ChainId };
  const request = { ledger: `${ledger.chainId} ${status.value.genesisId}`, sender: account.address, operations };
  const waiting = () => ({ timeoutMs: leftMs(), signal: options.signal });
  const submitted = await submitRequest(rpc, request, {
    attempts,
    now: Date.parse(ledger.now),
    sign: () =>
      signOperations(ledger, { address: account.address, key: waitingAtMost(account.key, waiting()) }, operations),
    onSubmit: () => ({ ...options, timeoutMs: leftMs() }),
  }).then(ok, asVaultFault);
  if (!submitted.ok) return submitted;
  const { outcome: sent, close } = submitted.value;
  close(true);
  if (!sent.ok || sent.value.succeeded) return sent;
  const done = await findEarlier(limited, sent.value);
  if (done !== null) return done;
  const text = await fetchRefusalText(limited.call, sent.value, operations[sent.value.operation]?.kind);
  return err(refusalFault(sent.value, operations, account.address, text));
}
