/** Stores final blocks with their certificates and receipts by height, and finds heights by block id. */
import { blockId, identify, identifyAll } from '../../ledger/crypto/ids.ts';
import { encodeReceipts } from '../../ledger/next-state.ts';
import { BLOCK_TRANSACTIONS_MAX, type IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, concatBytes, fromHex, toHex } from '../../ledger/types/bytes.ts';
import { type Certificate, certificate } from '../../ledger/types/certificate.ts';
import { type Codec, type DecodeError, decode, encode, list, zeroCopy } from '../../ledger/types/codec.ts';
import { ok, type Result } from '../../ledger/types/errors.ts';
import { type Header, header } from '../../ledger/types/header.ts';
import {
  type BlockId,
  HASH_LENGTH,
  type Height,
  height,
  type Millis,
  type TransactionId,
} from '../../ledger/types/ids.ts';
import type { Reader } from '../../ledger/types/reader.ts';
import { type Receipt, receipt, skipReceipt } from '../../ledger/types/receipt.ts';
import { lowerBound } from '../../ledger/types/support/lower-bound.ts';
import { type IdentifiedTransaction, skipTransaction, transaction } from '../../ledger/types/transaction.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import { BUCKET, heightKey, heightOf, idKey } from './level/database-keys.ts';
import type { Level, LevelBatch } from './level/level.ts';

export interface StoredHeader {
  readonly id: BlockId;
  readonly header: Header;
}

/** The position of a transaction in the ledger. */
export interface TransactionPosition {
  readonly height: Height;
  readonly index: number;
}

/** The two parts of a block, as they are stored. Joined they are its canonical encoding. */
export interface EncodedBlock {
  readonly header: Bytes;
  readonly body: Bytes;
}

/** What {@link putBlock} stores of a final block. */
export interface StoredBlock {
  readonly block: IdentifiedBlock;
  readonly encoded: EncodedBlock;
  readonly receipts: readonly Receipt[];
  readonly certificate: Certificate | null;
}

export interface BlockStore {
  header(height: Height): StoredHeader | null;
  block(height: Height): IdentifiedBlock | null;
  /** The canonical encoding of the block, for sending it to peers without decoding it. */
  encoded(height: Height): EncodedBlock | null;
  certificate(height: Height): Certificate | null;
  receipts(height: Height): readonly Receipt[] | null;
  /** The size of the body and the receipts of a block. Reads both. */
  storedBytes(height: Height): number;
  /** For reading few transactions of a block. */
  lazyTransactions(height: Height): EncodedList<IdentifiedTransaction> | null;
  /** For reading few receipts of a block. */
  lazyReceipts(height: Height): EncodedList<Receipt> | null;
  /**
   * The ids of the transactions of a block, from their receipts: nothing is hashed. Null if it has no receipts here.
   */
  receiptIds(height: Height): LazyList<TransactionId> | null;
  heightOf(id: BlockId): Height | null;
  /** Returns up to `limit` headers, starting at the height `from`. */
  headers(from: Height, limit: number): Promise<StoredHeader[]>;
}

const transactions = zeroCopy(list(transaction, BLOCK_TRANSACTIONS_MAX));
const receipts = list(receipt, BLOCK_TRANSACTIONS_MAX);

export const encodeBlock = (block: IdentifiedBlock): EncodedBlock => ({
  header: encode(header, block.header),
  body: encode(transactions, block.transactions),
});

/** Stores a header by height, and its height by block id. */
export function putHeader(batch: LevelBatch, stored: StoredHeader, encoded: Bytes): void {
  batch.put(heightKey(BUCKET.header, stored.header.height), concatBytes(fromHex(stored.id)!, encoded));
  putHeight(batch, stored);
}

/** Adds a block to the index of block ids. */
export function putHeight(batch: LevelBatch, { id, header: { height: at } }: StoredHeader): void {
  batch.put(idKey(BUCKET.height, id), encode(height, at));
}

/** Stores a block with its receipts and its certificate. */
export function putBlock(
  batch: LevelBatch,
  { block, encoded, receipts: blockReceipts, certificate: blockCertificate }: StoredBlock,
): void {
  const at = block.header.height;
  putHeader(batch, block, encoded.header);
  batch.put(heightKey(BUCKET.body, at), encoded.body);
  batch.put(heightKey(BUCKET.receipts, at), encodeReceipts(blockReceipts));
  if (blockCertificate) batch.put(heightKey(BUCKET.certificate, at), encode(certificate, blockCertificate));
}

/** Deletes the transactions and the receipts of a block. Its header and its certificate stay. */
export function pruneBlock(batch: LevelBatch, at: Height): void {
  batch.delete(heightKey(BUCKET.body, at));
  batch.delete(heightKey(BUCKET.receipts, at));
}

/**
 * Decodes a block; null if a part does not decode. Does not check that the body matches the header: executing the block
 * does.
 */
export function decodeBlock(encoded: EncodedBlock): IdentifiedBlock | null {
  const head = decode(header, encoded.header);
  const body = decode(transactions, encoded.body);
  if (!head.ok || !body.ok) return null;
  return { id: blockId(head.value), header: head.value, transactions: identifyAll(body.value) };
}

/**
 * Opens the block store. Below the height `oldest()` bodies may be missing, because the node started from a snapshot or
 * has deleted them. From that height on a missing body is damage.
 */
export function openBlockStore(level: Level, oldest: () => Height = () => 0): BlockStore {
  function damaged(what: string): never {
    throw storeDamaged(level.path, what);
  }

  const intact = <T>(result: Result<T, DecodeError>, what: string): T =>
    result.ok ? result.value : damaged(`${what} does not decode`);

  function read<T>(codec: Codec<T>, key: Bytes, what: string): T | null {
    const bytes = level.get(key);
    return bytes === null ? null : intact(decode(codec, bytes), what);
  }

  function readLazily<T>(
    key: Bytes,
    what: string,
    skip: (reader: Reader) => void,
    convert: (item: Bytes) => T,
  ): EncodedList<T> | null {
    const bytes = level.get(key);
    return bytes === null ? null : intact(lazyList(bytes, skip, convert), what);
  }

  const readReceiptsLazily = <T>(at: Height, convert: (item: Bytes) => T): EncodedList<T> | null =>
    readLazily(heightKey(BUCKET.receipts, at), `the receipts at height ${at}`, skipReceipt, convert);

  function readHeader(bytes: Bytes, at: Height): StoredHeader {
    const id = toHex(bytes.subarray(0, HASH_LENGTH)) as BlockId;
    const result = decode(header, bytes.subarray(HASH_LENGTH));
    if (!result.ok || result.value.height !== at || blockId(result.value) !== id) {
      return damaged(`the header at height ${at} is not the one that was stored`);
    }
    return { id, header: result.value };
  }

  function headerAt(at: Height): StoredHeader | null {
    const bytes = level.get(heightKey(BUCKET.header, at));
    return bytes === null ? null : readHeader(bytes, at);
  }

  const missingBody = (at: Height): null => (at < oldest() ? null : damaged(`the body at height ${at} is missing`));

  return {
    header: headerAt,
    block(at) {
      const head = headerAt(at);
      if (head === null) return null;
      const body = read(transactions, heightKey(BUCKET.body, at), `the body at height ${at}`);
      if (body === null) return missingBody(at);
      return { ...head, transactions: identifyAll(body) };
    },
    encoded(at) {
      const head = level.get(heightKey(BUCKET.header, at));
      if (head === null) return null;
      const body = level.get(heightKey(BUCKET.body, at));
      return body === null ? missingBody(at) : { header: head.subarray(HASH_LENGTH), body };
    },
    certificate: at => read(certificate, heightKey(BUCKET.certificate, at), `the certificate at height ${at}`),
    receipts: at => read(receipts, heightKey(BUCKET.receipts, at), `the receipts at height ${at}`),
    storedBytes: at =>
      [BUCKET.body, BUCKET.receipts].reduce((sum, each) => sum + (level.get(heightKey(each, at))?.length ?? 0), 0),
    lazyTransactions(at) {
      const what = `the body at height ${at}`;
      const convert = (item: Bytes) => identify(intact(decode(transaction, item), what));
      const found = readLazily(heightKey(BUCKET.body, at), what, skipTransaction, convert);
      return found ?? (headerAt(at) === null ? null : missingBody(at));
    },
    lazyReceipts: at => readReceiptsLazily(at, item => intact(decode(receipt, item), `a receipt at height ${at}`)),
    // A receipt begins with the id.
    receiptIds: at => readReceiptsLazily(at, item => toHex(item, 0, HASH_LENGTH) as TransactionId),
    heightOf: id => read(height, idKey(BUCKET.height, id), `the height of block ${id}`),
    async headers(from, limit) {
      const after = from === 0 ? null : heightKey(BUCKET.header, from - 1);
      const page = await level.page(Uint8Array.of(BUCKET.header), after, limit);
      return page.map(([key, bytes]) => readHeader(bytes, heightOf(key)));
    },
  };
}

/**
 * Returns the lowest height from `low` to `high` whose block time is not before `time`, or `high` if there is none. A
 * binary search: block times ascend.
 */
export function heightAtTime({ header }: Pick<BlockStore, 'header'>, time: Millis, low: Height, high: Height): Height {
  return low + lowerBound(high - low, offset => header(low + offset)!.header.time < time);
}

// Reads single transactions and receipts of a stored block. Finding where each of two thousand begins takes a fraction
// of the time of decoding them all.

/** A list whose items may be decoded each time that they are read. An array is one, too. */
export interface LazyList<T> {
  readonly length: number;
  /** `index` must not be negative. Returns undefined beyond the end. */
  at(index: number): T | undefined;
}

interface EncodedList<T> extends LazyList<T> {
  readonly byteLength: number;
}

/**
 * Splits the encoding of a list. `skip` moves a reader past one item, and `convert` turns the bytes of one item into
 * its value. The list keeps `bytes`.
 */
export function lazyList<T>(
  bytes: Bytes,
  skip: (reader: Reader) => void,
  convert: (item: Bytes) => T,
): Result<EncodedList<T>, DecodeError> {
  const found = decode({ read: reader => boundsOfItems(reader, skip) }, bytes);
  if (!found.ok) return found;
  const bounds = found.value;
  const length = bounds.length - 1;
  return ok({
    length,
    byteLength: bytes.length,
    at: index => (index < length ? convert(bytes.subarray(bounds[index], bounds[index + 1])) : undefined),
  });
}

/** Returns where each item begins, and where the last one ends. */
function boundsOfItems(reader: Reader, skip: (reader: Reader) => void): number[] {
  const count = reader.varint();
  const bounds = [reader.offset];
  for (let i = 0; i < count; i++) {
    skip(reader);
    bounds.push(reader.offset);
  }
  return bounds;
}
