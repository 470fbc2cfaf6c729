/** Creates terms, and carries them as text from one application to another. */
import { operationOf } from '../../../client/transactions/transaction.ts';
import { fromWrappedBase64, toBase64 } from '../../../client/transactions/transaction-file.ts';
import { randomBytes } from '../../../client/wallet/entropy.ts';
import { toHex } from '../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { COMMIT_MS_MAX, invalidField, SALT_BYTES, type Terms, termsCodec } from '../rules/terms.ts';

export interface Proposal extends Pick<Terms, 'name' | 'participants'>, Partial<Pick<Terms, 'protocol' | 'payments'>> {
  /** The chain id. */
  readonly ledger: string;
  /** How long the participants have to vote; 30 seconds by default. */
  readonly timeoutMs?: number;
}

const HINTS = {
  participants: 'name at least one account, and each only once',
  payments: 'every payer must be a participant, and the protocol 2pc',
  until: 'choose a deadline within a day',
};

export function checkTerms(terms: Terms): Result<Terms, Fault> {
  const field = terms.until > Date.now() + COMMIT_MS_MAX ? 'until' : invalidField(terms);
  return field === null
    ? ok(terms)
    : err({ code: 'BAD_TERMS', message: `the field ${field} of the terms is not valid`, hint: HINTS[field] });
}

/** Needs no node. Throws a `FaultError` with the code BAD_VALUE or BAD_TERMS. */
export function createTerms(proposal: Proposal): Terms {
  const { ledger, name, participants, protocol = '2pc', payments = [], timeoutMs = 30_000 } = proposal;
  if (!Number.isInteger(timeoutMs) || timeoutMs < 1 || timeoutMs > COMMIT_MS_MAX)
    throw new FaultError({
      code: 'BAD_VALUE',
      message: `timeoutMs cannot be ${timeoutMs}`,
      hint: `give a whole number from 1 to ${COMMIT_MS_MAX}`,
    });
  const until = Date.now() + timeoutMs;
  const salt = toHex(randomBytes(SALT_BYTES));
  const terms = { ledger: ledger as ChainId, protocol, name, participants, payments, until, salt };
  // This names the field that cannot be encoded.
  operationOf({ kind: 'the proposal', schema: termsCodec }, terms);
  return unwrap(checkTerms(terms));
}

export const termsText = (terms: Terms): string => toBase64(encode(termsCodec, terms));

/** The inverse of {@link termsText}. Returns the fault BAD_TERMS for any other text. */
export function parseTerms(text: string): Result<Terms, Fault> {
  // It comes from a request, which can have anything in its place.
  const bytes = typeof text === 'string' ? fromWrappedBase64(text) : null;
  const terms = bytes && decode(termsCodec, bytes);
  if (terms?.ok) return terms;
  return err({ code: 'BAD_TERMS', message: 'the text is not that of terms', hint: 'pass what termsText returned' });
}
