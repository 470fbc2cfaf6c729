import type { Address } from './address.ts';
import { ADDRESS_BYTES, address } from './address.ts';
import { assert } from './assert.ts';
import type { Bytes } from './bytes.ts';
import { compareText, concatBytes, EMPTY, writeHex } from './bytes.ts';
import { ascending, bytes, type Codec, encode, fixed, list, mapped, option, struct, text } from './codec.ts';
import {
  type ChainId,
  chainId,
  HASH_LENGTH,
  type Hash,
  hash,
  type Millis,
  millis,
  nextKeyLength,
  type PublicKey,
  publicKey,
  type TransactionId,
} from './ids.ts';
import type { Reader } from './reader.ts';
import { costOfSignatures } from './signature-cost.ts';
import { retainHiddenClass } from './support/hidden-class.ts';

/** Bounds of the wire format. The limits of a network cannot be higher. */
export const TRANSACTION_BYTES_MAX = 300 * 1024;
export const OPERATIONS_MAX = 100;
export const SIGNATURES_MAX = 16;
export const SALT_BYTES = 8;
export const SIGNATURE_BYTES = 64;
export const LEAF_BYTES = 2 * HASH_LENGTH;

const OPERATION_KIND = /^[a-z]+\.[a-zA-Z]+$/;

/** An operation: its kind, which names a module and an operation of it, and its encoded payload. */
export interface Operation {
  readonly kind: string;
  readonly payload: Bytes;
}

/**
 * The signed part of a transaction. Its hash under the transaction tag is the transaction id, so the id does not depend
 * on which keys sign.
 */
export interface TransactionBody {
  readonly chainId: ChainId;
  readonly sender: Address;
  /** Block time in ms after which this transaction can no longer be recorded. */
  readonly validUntil: Millis;
  readonly salt: Bytes;
  /** Id of a transaction that must be recorded before this one, or null. */
  readonly after: TransactionId | null;
  /** The operations succeed or fail together, and are applied in this order. */
  readonly operations: readonly Operation[];
}

export interface KeySignature {
  readonly key: PublicKey;
  readonly signature: Bytes;
}

export interface Transaction {
  readonly body: TransactionBody;
  /** In ascending order of key, exactly as many as the sender's threshold. */
  readonly signatures: readonly KeySignature[];
}

/** A transaction with its hashes and size, computed once. Caches of verified signatures use both hashes as the key. */
export interface IdentifiedTransaction extends Transaction {
  readonly id: TransactionId;
  /** SHA-256 of the encoded signatures. */
  readonly signaturesHash: Hash;
  /** Length of the canonical encoding. */
  readonly size: number;
}

// The next three codecs are structs with a hand-written `read`, in wire order, for speed: a node reads thousands of
// each in a second. An object literal takes a fraction of the time, and half the memory, of an object that is built
// field by field.

export const operationFields = {
  kind: text(48, value => OPERATION_KIND.test(value)),
  payload: bytes(TRANSACTION_BYTES_MAX),
};

export const operation: Codec<Operation> = {
  ...struct<Operation>(operationFields),
  read: reader => ({ kind: operationFields.kind.read(reader), payload: operationFields.payload.read(reader) }),
};

/** The list of the operations of a transaction, each encoded by `item`. */
export const operationList = <T>(item: Codec<T>): Codec<readonly T[]> =>
  mapped(
    list(item, OPERATIONS_MAX),
    (operations, reader) => (operations.length > 0 ? operations : reader.fail('no operations')),
    operations => operations,
  );

export const bodyFields = {
  chainId,
  sender: address,
  validUntil: millis,
  salt: fixed(SALT_BYTES),
  after: option(hash),
  operations: operationList(operation),
};

export const transactionBody: Codec<TransactionBody> = {
  ...struct<TransactionBody>(bodyFields),
  read: reader => ({
    chainId: bodyFields.chainId.read(reader),
    sender: bodyFields.sender.read(reader),
    validUntil: bodyFields.validUntil.read(reader),
    salt: bodyFields.salt.read(reader),
    after: bodyFields.after.read(reader),
    operations: bodyFields.operations.read(reader),
  }),
};

const signatureFields = { key: publicKey, signature: fixed(SIGNATURE_BYTES) };

const keySignature: Codec<KeySignature> = {
  ...struct<KeySignature>(signatureFields),
  read: reader => ({ key: signatureFields.key.read(reader), signature: signatureFields.signature.read(reader) }),
};

export const signatures: Codec<readonly KeySignature[]> = ascending(keySignature, SIGNATURES_MAX, (a, b) =>
  compareText(a.key, b.key),
);

/** What admission, the mempool and the indexes need of every transaction. */
export interface TransactionSummary extends Omit<TransactionBody, 'salt'> {
  /** The length of `operations`, which may have to be decoded first. */
  readonly operationCount: number;
  readonly signatureCount: number;
  /** See {@link costOfSignatures}. */
  readonly signatureCost: number;
  /** The key of the signature, if there is exactly one. */
  readonly soleKey: PublicKey | null;
}

const summarise = ({ body, signatures }: Transaction): TransactionSummary => ({
  chainId: body.chainId,
  sender: body.sender,
  validUntil: body.validUntil,
  after: body.after,
  operations: body.operations,
  operationCount: body.operations.length,
  signatureCount: signatures.length,
  signatureCost: costOfSignatures(signatures.map(signature => signature.key)),
  soleKey: signatures.length === 1 ? signatures[0]!.key : null,
});

/**
 * A transaction that keeps its canonical encoding, because a node hashes, logs, stores and sends each transaction
 * several times. The encoding is in private fields, so comparisons and JSON do not include it, and a modified copy
 * never has that of the original. This is a class instead of a WeakMap because the garbage collector has to scan a
 * WeakMap again and again.
 */
export abstract class EncodedTransaction implements Transaction {
  abstract readonly body: TransactionBody;
  abstract readonly signatures: readonly KeySignature[];
  abstract get bytes(): Bytes;
  /** How many of the bytes are the body. */
  abstract readonly bodyLength: number;
  abstract get summary(): TransactionSummary;
  #senderRecord: unknown = null;

  /** What `sender-cache.ts` has found for the sender last. */
  get senderRecord(): unknown {
    return this.#senderRecord;
  }

  set senderRecord(record: unknown) {
    this.#senderRecord = record;
  }
}

/** Keeps the decoded `body` and `signatures`, unlike `PackedTransaction`. */
class DecodedTransaction extends EncodedTransaction {
  declare readonly body: TransactionBody;
  declare readonly signatures: readonly KeySignature[];
  readonly #bytes: Bytes;
  readonly #bodyLength: number;
  #summary: TransactionSummary | null = null;

  constructor({ body, signatures }: Transaction, bytes: Bytes, bodyLength: number) {
    super();
    this.body = body;
    this.signatures = signatures;
    this.#bytes = bytes;
    this.#bodyLength = bodyLength;
  }

  get bytes(): Bytes {
    return this.#bytes;
  }

  get bodyLength(): number {
    return this.#bodyLength;
  }

  get summary(): TransactionSummary {
    this.#summary ??= summarise(this);
    return this.#summary;
  }
}

const placeholder = new DecodedTransaction({} as never, EMPTY, 0);
retainHiddenClass(placeholder);

class DecodedIdentifiedTransaction extends DecodedTransaction implements IdentifiedTransaction {
  declare readonly id: TransactionId;
  declare readonly signaturesHash: Hash;
  declare readonly size: number;

  constructor(value: EncodedTransaction, id: TransactionId, signaturesHash: Hash) {
    super(value, value.bytes, value.bodyLength);
    this.id = id;
    this.signaturesHash = signaturesHash;
    this.size = value.bytes.length;
  }
}

retainHiddenClass(new DecodedIdentifiedTransaction(placeholder, '' as never, '' as never));

/** Code that runs for every transaction reads this instead of `body` and `signatures`, which may have to be decoded. */
export const summaryOf = (value: Transaction): TransactionSummary =>
  value instanceof EncodedTransaction ? value.summary : summarise(value);

/** Returns the transaction with its encoding; the same object if it has one already. */
export function withEncoding(value: Transaction): EncodedTransaction {
  if (value instanceof EncodedTransaction) return value;
  const body = encode(transactionBody, value.body);
  return new DecodedTransaction(value, concatBytes(body, encode(signatures, value.signatures)), body.length);
}

export const encodeTransaction = (value: Transaction): Bytes => withEncoding(value).bytes;

/** Returns the transaction with its hashes, which the caller must have computed from its encoding. */
export function withIdentity(
  value: EncodedTransaction,
  id: TransactionId,
  signaturesHash: Hash,
): IdentifiedTransaction {
  return new DecodedIdentifiedTransaction(value, id, signaturesHash);
}

/** The leaf of a transaction under the transactions root: id ‖ hash of the encoded signatures. */
export const leafOf = (transaction: Pick<IdentifiedTransaction, 'id' | 'signaturesHash'>): Bytes =>
  leavesOf([transaction]);

/** Returns the concatenated leaves of `transactions`. */
export function leavesOf(transactions: readonly Pick<IdentifiedTransaction, 'id' | 'signaturesHash'>[]): Bytes {
  const leaves = new Uint8Array(LEAF_BYTES * transactions.length);
  for (let i = 0; i < transactions.length; i++) {
    assert(writeHex(transactions[i]!.id, leaves, LEAF_BYTES * i), 'an id is not hexadecimal');
    writeHex(transactions[i]!.signaturesHash, leaves, LEAF_BYTES * i + HASH_LENGTH);
  }
  return leaves;
}

const leavesByList = new WeakMap<readonly IdentifiedTransaction[], Bytes>();

/**
 * Same as {@link leavesOf}, cached by list: the root, the compact form and the index of a block all need them. Never
 * modify the list afterwards. A caller that has the leaves already passes them as `known`.
 */
export function cachedLeaves(transactions: readonly IdentifiedTransaction[], known?: Bytes): Bytes {
  const leaves = leavesByList.get(transactions) ?? known ?? leavesOf(transactions);
  leavesByList.set(transactions, leaves);
  return leaves;
}

export const transaction: Codec<Transaction> = {
  write: (to, value) => to.raw(encodeTransaction(value)),
  read(reader) {
    reader.ownFrame();
    const start = reader.offset;
    const body = transactionBody.read(reader);
    const bodyLength = reader.offset - start;
    return new DecodedTransaction({ body, signatures: signatures.read(reader) }, reader.bytesSince(start), bodyLength);
  },
};

/** Moves a reader past a transaction without checking it. Only for bytes that {@link transaction} has accepted. */
export function skipTransaction(reader: Reader): void {
  reader.skipSized(); // chainId
  reader.skip(ADDRESS_BYTES);
  reader.varint(); // validUntil
  reader.skip(SALT_BYTES);
  if (reader.u8() === 1) reader.skip(HASH_LENGTH); // after
  for (let left = 2 * reader.varint(); left > 0; left--) reader.skipSized(); // kind and payload of each operation
  for (let left = reader.varint(); left > 0; left--) reader.skip(nextKeyLength(reader) + SIGNATURE_BYTES);
}

/** The bytes of all the transactions together, as encoded. */
export const totalSize = (transactions: readonly Pick<IdentifiedTransaction, 'size'>[]): number =>
  transactions.reduce((sum, { size }) => sum + size, 0);
