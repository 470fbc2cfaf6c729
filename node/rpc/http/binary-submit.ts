/**
 * `POST /v1/transactions`: transactions in their canonical encoding, each preceded by its length (u32, big-endian). For
 * clients that submit so many transactions that the cost of base64 and JSON matters.
 */
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { fault } from '../../../server/errors.ts';
import { SUBMIT_BYTES_MAX, SUBMIT_TRANSACTIONS_MAX, tooManyBytes } from '../methods/tx.ts';

const LENGTH_BYTES = 4;
/** Fits the maximum number of transactions with their lengths. */
export const BINARY_BODY_BYTES_MAX = SUBMIT_BYTES_MAX + SUBMIT_TRANSACTIONS_MAX * LENGTH_BYTES;

/** Splits a body into its transactions, as views without copying. The body must not contain anything else. */
export function splitTransactions(body: Bytes): Result<readonly Bytes[], Fault> {
  const view = dataViewOf(body);
  // A plain Uint8Array rather than a Buffer, so that the decoder can use its parts as they are.
  const whole = new Uint8Array(body.buffer, body.byteOffset, body.byteLength);
  const transactions: Bytes[] = [];
  for (let at = 0; at < body.length;) {
    if (transactions.length === SUBMIT_TRANSACTIONS_MAX)
      return err(fault('TOO_MANY_TRANSACTIONS', `more than ${SUBMIT_TRANSACTIONS_MAX} transactions`));
    const left = body.length - at - LENGTH_BYTES;
    const length = left < 0 ? 0 : view.getUint32(at);
    if (left < 0 || length > left) return err(badBody(`a transaction at byte ${at} ends after the body`));
    transactions.push(whole.subarray(at + LENGTH_BYTES, at + LENGTH_BYTES + length));
    at += LENGTH_BYTES + length;
  }
  if (transactions.length === 0) return err(badBody('no transactions'));
  const bytes = body.length - transactions.length * LENGTH_BYTES;
  return bytes > SUBMIT_BYTES_MAX ? err(tooManyBytes(bytes)) : ok(transactions);
}

const badBody = (message: string): Fault =>
  fault('INVALID_PARAMS', message, {
    hint: 'send the length of each transaction in front of it, as u32 in big-endian order',
  });
