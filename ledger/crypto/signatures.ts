import { verifyEach } from '#crypto';
import type { TransactionId } from '../types/ids.ts';
import type { Transaction } from '../types/transaction.ts';
import { transactionSigningBytes } from './ids.ts';

/**
 * Returns whether all signatures of the transaction are valid. `id` must be its id. This does not check whose keys they
 * are or whether they are enough, which depends on the state.
 */
export function hasValidSignatures(
  { body, signatures }: Transaction,
  id: TransactionId,
  isCofactored = false,
): boolean {
  const message = transactionSigningBytes(body.chainId, id);
  return !verifyEach(signatures.map(({ key, signature }) => ({ key, message, signature, isCofactored }))).includes(
    false,
  );
}
