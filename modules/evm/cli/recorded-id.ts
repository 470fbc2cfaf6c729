import type { EvmReceipt } from '../../../client/api.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';

/** The id that an Ethereum transaction has on the ledger. Throws NOT_FOUND for the one that reports payments. */
export function recordedIdOf({ quorateTransaction, transactionHash }: EvmReceipt): TransactionId {
  if (!/^0+$/.test(quorateTransaction)) return quorateTransaction;
  throw new FaultError({
    code: 'NOT_FOUND',
    message: `${transactionHash} only reports the payments of its block, and is no transaction of the ledger`,
    hint: 'give the quorateTransaction of one of its logs',
  });
}
