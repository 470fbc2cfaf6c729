/** Ids and hashes of ledger values: SHA-256 over domain tag, chain id and canonical encoding. */

import { hexDigests, sha256Each, sha256Hex } from '#crypto';
import { assert } from '../types/assert.ts';
import { allocatePooled, type Bytes, concatBytes, EMPTY, fromHex, writeHex } from '../types/bytes.ts';
import { type DecodeError, decode, decodeTrusted, encode } from '../types/codec.ts';
import { tagPrefix } from '../types/domain-tags.ts';
import { type Epoch, epoch } from '../types/epoch.ts';
import { ok, type Result } from '../types/errors.ts';
import { type Header, header } from '../types/header.ts';
import { type BlockId, type ChainId, HASH_LENGTH, type Hash, type TransactionId } from '../types/ids.ts';
import { type Outline, outline, PackedTransaction } from '../types/packed-transaction.ts';
import {
  type EncodedTransaction,
  encodeTransaction,
  type IdentifiedTransaction,
  type Transaction,
  type TransactionBody,
  transactionBody,
  withEncoding,
  withIdentity,
} from '../types/transaction.ts';
import { type ValidatorSet, validatorSet } from '../types/validator.ts';
import { leafHash } from './merkle.ts';

/** Returns the id of the block with this header. The header commits to everything else in the block. */
export function blockId(value: Header): BlockId {
  return sha256Hex(tagPrefix('quorate/block/1', value.chainId), encode(header, value));
}

/** Returns the id of a transaction. It covers only the signed part, so it does not depend on which keys sign. */
export function transactionId(body: TransactionBody): TransactionId {
  return sha256Hex(tagPrefix('quorate/transaction/1', body.chainId), encode(transactionBody, body));
}

/** What is needed to hash an encoded transaction. */
type Parts = Pick<Outline, 'chainId' | 'bodyLength'>;

const partsOf = ({ body, bodyLength }: EncodedTransaction): Parts => ({ chainId: body.chainId, bodyLength });

const idOf = (encoding: Bytes, { chainId, bodyLength }: Parts): TransactionId =>
  sha256Hex(tagPrefix('quorate/transaction/1', chainId), encoding.subarray(0, bodyLength));

const signaturesHashOf = (encoding: Bytes, { bodyLength }: Parts): Hash => sha256Hex(encoding.subarray(bodyLength));

/** Adds the hashes of a transaction, which are needed repeatedly. */
export function identify(transaction: Transaction): IdentifiedTransaction {
  const encoded = withEncoding(transaction);
  const parts = partsOf(encoded);
  return withIdentity(encoded, idOf(encoded.bytes, parts), signaturesHashOf(encoded.bytes, parts));
}

/** Same as {@link identify} for many transactions, in two thirds of the time. Packed ones stay packed. */
export function identifyAll(transactions: readonly Transaction[]): readonly IdentifiedTransaction[] {
  if (transactions.every(candidate => candidate instanceof PackedTransaction)) return transactions;
  const all = transactions.map(withEncoding);
  const hashes = hashAll(
    all.map(({ bytes }) => bytes),
    all.map(partsOf),
  );
  return all.map((plain, i) => withIdentity(plain, hashes.ids[i]!, hashes.signatures[i]!));
}

/**
 * Decodes and identifies transactions that are going to wait for a block: see {@link PackedTransaction}. The encodings
 * are copied. If one of them does not decode, returns why, without looking at the rest.
 */
export function packTransactions(encodings: readonly Bytes[]): Result<IdentifiedTransaction[], DecodeError> {
  const outlines: Outline[] = [];
  for (const each of encodings) {
    const decoded = decode(outline, each);
    if (!decoded.ok) return decoded;
    outlines.push(decoded.value);
  }
  return ok(packOutlined(encodings, outlines));
}

/** Same as {@link packTransactions}, if the caller has read the outline of each encoding. */
export function packOutlined(encodings: readonly Bytes[], outlines: readonly Outline[]): IdentifiedTransaction[] {
  const { ids, signatures } = hashAll(encodings, outlines);
  return outlines.map((outline, i) => new PackedTransaction(encodings[i]!, outline, ids[i]!, signatures[i]!));
}

/** Returns the transaction as a {@link PackedTransaction}; the same object if it is one already. */
export function pack(transaction: IdentifiedTransaction): IdentifiedTransaction {
  if (transaction instanceof PackedTransaction) return transaction;
  const bytes = encodeTransaction(transaction);
  return new PackedTransaction(bytes, decodeTrusted(outline, bytes), transaction.id, transaction.signaturesHash);
}

/** Hashing fewer transactions together takes longer than one by one. */
const TOGETHER_MIN = 16;

/** Returns the ids of encoded transactions, and the hashes of their signatures. */
function hashAll(
  encodings: readonly Bytes[],
  parts: readonly Parts[],
): { readonly ids: readonly TransactionId[]; readonly signatures: readonly Hash[] } {
  if (encodings.length < TOGETHER_MIN)
    return {
      ids: encodings.map((encoding, i) => idOf(encoding, parts[i]!)),
      signatures: encodings.map((encoding, i) => signaturesHashOf(encoding, parts[i]!)),
    };
  const whole = allocatePooled(encodings.reduce((sum, { length }) => sum + length, 0));
  const bodies = new Array<number>(2 * parts.length);
  const signatures = new Array<number>(2 * parts.length);
  for (let i = 0, at = 0; i < parts.length; i++) {
    whole.set(encodings[i]!, at);
    bodies[2 * i] = at;
    bodies[2 * i + 1] = signatures[2 * i] = at + parts[i]!.bodyLength;
    at += encodings[i]!.length;
    signatures[2 * i + 1] = at;
  }
  const { chainId } = parts[0]!;
  const ids = hexDigests(sha256Each(tagPrefix('quorate/transaction/1', chainId), whole, bodies));
  for (let i = 1; i < parts.length; i++) if (parts[i]!.chainId !== chainId) ids[i] = idOf(encodings[i]!, parts[i]!);
  return { ids, signatures: hexDigests(sha256Each(EMPTY, whole, signatures)) };
}

/** Returns the bytes that each key of the sender signs: tag, chain id and the 32 bytes of the transaction's id. */
export const transactionSigningBytes = (chainId: ChainId, id: TransactionId): Bytes =>
  scratchSigningBytes(chainId, id).slice();

/** Reusable signing bytes for the last chain used. A process normally serves a single chain. */
let signingBuffer: { readonly chainId: ChainId; readonly bytes: Bytes; readonly at: number } | null = null;

/**
 * Same as {@link transactionSigningBytes}, but returns a buffer that the next call overwrites. For verifying thousands
 * of signatures a second.
 */
export function scratchSigningBytes(chainId: ChainId, id: TransactionId): Bytes {
  if (signingBuffer?.chainId !== chainId) {
    const prefix = tagPrefix('quorate/transaction-signature/1', chainId);
    signingBuffer = { chainId, bytes: concatBytes(prefix, new Uint8Array(HASH_LENGTH)), at: prefix.length };
  }
  assert(writeHex(id, signingBuffer.bytes, signingBuffer.at), 'not an id');
  return signingBuffer.bytes;
}

/**
 * Returns the hash of a validator set. A header's `nextValidatorsHash` is this hash of the set that decides the next
 * height. After a vote on the engine it covers the epoch, so that the last block of one engine names the next.
 */
export function validatorSetHash(chainId: ChainId, set: ValidatorSet, of: Epoch | null = null): Hash {
  const encoded = encode(validatorSet, set);
  if (of === null) return sha256Hex(tagPrefix('quorate/validators/1', chainId), encoded);
  return sha256Hex(tagPrefix('quorate/epoch/1', chainId), concatBytes(encode(epoch, of), encoded));
}

/** Returns the leaf hash of a block in the history tree. The data of the leaf are the 32 bytes of the id. */
export function historyLeaf(id: BlockId): Hash {
  return leafHash(fromHex(id)!);
}
