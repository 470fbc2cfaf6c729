/**
 * Files that carry signed transactions between machines. They are JSON that people can read, but only the field `tx`
 * counts: the canonical encoding in base64. That base64 text alone is accepted as well.
 */

import { identify } from '../../ledger/crypto/ids.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import { isHash } from '../../ledger/types/ids.ts';
import {
  encodeTransaction,
  type IdentifiedTransaction,
  TRANSACTION_BYTES_MAX,
  transaction,
} from '../../ledger/types/transaction.ts';
import { objectOf, tryParseJson } from '../rpc/untrusted-json.ts';
import { formatTimestamp } from '../text/timestamp.ts';

const VERSION = 1;
/**
 * Without this bound, a wrong file could fill the memory. The base64 of the longest transaction fits with bytes to
 * spare.
 */
const FILE_LENGTH_MAX = 2 * TRANSACTION_BYTES_MAX;

/** Encodes bytes as base64 with padding. */
export const toBase64 = (bytes: Bytes): string => bytes.toBase64();

/**
 * Decodes base64 from the response of a node. Throws a {@link FaultError} with the code BAD_ANSWER if it is invalid.
 */
export function decodeResponseBase64(text: string): Bytes {
  const bytes = fromBase64(text);
  if (bytes !== null) return bytes;
  throw new FaultError({
    code: 'BAD_ANSWER',
    message: 'the answer of the node is not base64',
    hint: 'ask another node',
  });
}

/** Decodes base64 that may contain line breaks and other whitespace, as in files. Returns null if it is invalid. */
export const fromWrappedBase64 = (text: string): Bytes | null => fromBase64(text.replace(/\s+/g, ''));

/** Encodes a signed transaction as the API and transaction files take it: the canonical encoding in base64. */
export const transactionText = (signed: IdentifiedTransaction): string => toBase64(encodeTransaction(signed));

/**
 * Returns the JSON of a transaction file. No field except `tx` is signed. With the `genesisId` of its network,
 * commands do not send it to another one that has the same chain id.
 */
export function transactionFile(
  signed: IdentifiedTransaction,
  genesisId: string | null = null,
): Readonly<Record<string, unknown>> {
  const { id, body, signatures } = signed;
  return {
    version: VERSION,
    id,
    chainId: body.chainId,
    ...(genesisId !== null && { genesisId }),
    sender: body.sender,
    validUntil: formatTimestamp(body.validUntil),
    operations: body.operations.map(operation => operation.kind),
    signatures: signatures.length,
    tx: transactionText(signed),
  };
}

/**
 * Parses a transaction file, or the base64 of a signed transaction. Returns the fault TRANSACTION_FILE_DAMAGED or
 * TRANSACTION_FILE_VERSION if it cannot. The signatures are not verified.
 */
export function parseTransactionFile(text: string): Result<IdentifiedTransaction, Fault> {
  if (text.length > FILE_LENGTH_MAX) return damaged('it is too long');
  const trimmed = text.trim();
  return trimmed.startsWith('{') ? parseJsonFile(trimmed) : parseEncoded(trimmed);
}

/** Returns the network that a transaction file was made for; null if it does not say. */
export function genesisIdIn(text: string): string | null {
  const { genesisId } = objectOf(tryParseJson(text.trim()));
  return typeof genesisId === 'string' && isHash(genesisId) ? genesisId : null;
}

function parseJsonFile(text: string): Result<IdentifiedTransaction, Fault> {
  const parsed = tryParseJson(text);
  if (parsed === undefined) return damaged('it is not JSON');
  const file = objectOf(parsed);
  if (file.version !== VERSION && Number.isSafeInteger(file.version))
    return err({
      code: 'TRANSACTION_FILE_VERSION',
      message: `this transaction file is of version ${file.version}`,
      hint: `this program reads version ${VERSION}: use the one that wrote the file`,
    });
  const signed = typeof file.tx === 'string' ? parseEncoded(file.tx) : damaged('it has no tx');
  // Somebody may have approved the transaction by the id in the file, so the two must match.
  return signed.ok && file.id !== signed.value.id ? damaged('its id is not that of the transaction in it') : signed;
}

function parseEncoded(text: string): Result<IdentifiedTransaction, Fault> {
  const bytes = fromWrappedBase64(text);
  if (bytes === null) return damaged('it is neither JSON nor base64');
  const decoded = decode(transaction, bytes);
  return decoded.ok ? ok(identify(decoded.value)) : damaged(decoded.error.reason);
}

function damaged(reason: string): { readonly ok: false; readonly error: Fault } {
  return err({
    code: 'TRANSACTION_FILE_DAMAGED',
    message: `this is not a signed transaction, or it is damaged: ${reason}`,
    hint: 'create it again with --offline',
  });
}
