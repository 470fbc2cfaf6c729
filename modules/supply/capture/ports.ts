import type { ChainInfo } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { createTransactionBody, operationOf, signBody } from '../../../client/transactions/transaction.ts';
import { type Signatory, waitingAtMost } from '../../../client/wallet/signing-key.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import type { SplitEvent } from '../client/epcis-document.ts';
import { capture, captureOrFlag } from '../rules/capture.ts';

export interface CapturePorts {
  /** Batches are spread over these nodes: see `submitMany`. */
  readonly nodes: readonly Rpc[];
  readonly chainInfo: ChainInfo;
  readonly wallet: Signatory;
  /** What becomes of a valid event that conflicts with the ledger; by default it is refused. */
  readonly onConflict?: 'refuse' | 'flag';
  /** The attributes of master data that are published besides those of the standard. */
  readonly attributes?: readonly string[] | undefined;
  /** Selects the events that are refused because they have been concealed. */
  readonly wasConcealed?: ((event: SplitEvent) => boolean) | undefined;
  readonly onProgress?: (done: number, total: number) => void;
  readonly onMasterData?: (done: number, total: number) => void;
  /**
   * How long to wait for the next event to become final. Then the outcome of all that are left is `unknown`. By default
   * until their transactions expire.
   */
  readonly timeoutMs?: number;
  /**
   * Aborts the capture, which then throws the reason of the signal. Capturing the document again continues from there.
   */
  readonly signal?: AbortSignal;
}

export const captureOperation = ({ json, ignoreFields }: SplitEvent, { onConflict }: CapturePorts): Operation =>
  operationOf(onConflict === 'flag' ? captureOrFlag : capture, { type: 'event', event: json, ignoreFields });

export async function signWith(
  { chainInfo: { chainId, validUntil }, wallet, timeoutMs, signal }: CapturePorts,
  operations: readonly Operation[],
  after: TransactionId | null = null,
): Promise<IdentifiedTransaction> {
  const body = createTransactionBody({ chainId, sender: wallet.address, validUntil: validUntil(), after, operations });
  return signBody(body, waitingAtMost(wallet.key, { timeoutMs, signal }));
}
