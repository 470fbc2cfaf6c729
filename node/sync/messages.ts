/** Requests and responses of block sync and snapshot download (docs/protocol/sync.md). */
import { packOutlined } from '../../ledger/crypto/ids.ts';
import { CHUNKS_MAX, type ChunkEntries } from '../../ledger/state/outline.ts';
import { STATE_KEY_BYTES_MAX } from '../../ledger/state/overlay.ts';
import {
  BLOCK_TRANSACTIONS_MAX,
  type Block,
  type BlockLimits,
  block,
  HIGHEST_BLOCK_LIMITS,
} from '../../ledger/types/block.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { type Certificate, certificate } from '../../ledger/types/certificate.ts';
import {
  bytes,
  byteViews,
  type Codec,
  type Decoder,
  encode,
  list,
  mapped,
  option,
  struct,
  type TypeOf,
  text,
  uint,
  union,
  zeroCopy,
} from '../../ledger/types/codec.ts';
import { type Header, header } from '../../ledger/types/header.ts';
import { hash, height } from '../../ledger/types/ids.ts';
import { type Outline, outline } from '../../ledger/types/packed-transaction.ts';
import type { Reader } from '../../ledger/types/reader.ts';
import { TRANSACTION_BYTES_MAX } from '../../ledger/types/transaction.ts';
import {
  NETWORK_MESSAGE_BYTES_MAX,
  SNAPSHOT_CHUNK_ENTRIES_MAX,
  SNAPSHOT_HEADERS_PER_FRAME,
  SYNC_BRANCH_BLOCKS_MAX,
  SYNC_RANGE_BLOCKS_MAX,
} from '../limits.ts';

export interface CertifiedBlock {
  readonly block: Block;
  /**
   * Proves that the block is final. null in responses to `block` and `branch`, and if the engine makes no certificates.
   */
  readonly certificate: Certificate | null;
}

const optionalCertificate = option(certificate);

/** The simple version. Nodes read what peers send with {@link expectedCertifiedBlock}. */
export const certifiedBlock: Codec<CertifiedBlock> = zeroCopy(struct({ block, certificate: optionalCertificate }));

/** The reason for which {@link expectedBlock} refuses a block that exceeds the limits. */
export const OVERSIZED = 'the block exceeds the limits';

/**
 * Reads a block from a peer. Gives up as soon as the header is not the expected one or a limit is exceeded. The
 * transactions are packed: decoded, empty operations would take thirty times their size in memory. No part of the
 * block refers to the frame. Where `limitsOf` returns null, the limits of the wire format apply.
 */
export const expectedBlock = (
  isExpected: (header: Header) => boolean,
  limitsOf: (header: Header) => BlockLimits | null = () => null,
): Decoder<Block> => ({
  read(reader) {
    const first = header.read(reader);
    if (!isExpected(first)) reader.fail('not the expected block');
    return { header: first, transactions: readPacked(reader, limitsOf(first) ?? HIGHEST_BLOCK_LIMITS) };
  },
});

function readPacked(reader: Reader, limits: BlockLimits): Block['transactions'] {
  const count = reader.varint();
  if (count > limits.blockTransactionsMax) reader.fail(OVERSIZED);
  const endMax = reader.offset + limits.blockBytesMax;
  const encodings: Bytes[] = [];
  const outlines: Outline[] = [];
  while (outlines.length < count) {
    const start = reader.offset;
    outlines.push(outline.read(reader));
    const size = reader.offset - start;
    if (size > limits.transactionBytesMax || reader.offset > endMax) reader.fail(OVERSIZED);
    reader.offset = start;
    encodings.push(reader.view(size));
  }
  return packOutlined(encodings, outlines);
}

/** Same as {@link expectedBlock} for a {@link CertifiedBlock}. */
export const expectedCertifiedBlock = (...args: Parameters<typeof expectedBlock>): Decoder<CertifiedBlock> => ({
  read: reader => ({ block: expectedBlock(...args).read(reader), certificate: optionalCertificate.read(reader) }),
});

/** Encodes a {@link CertifiedBlock} from a block that is already encoded. */
export const certifiedBlockBytes = (encodedBlock: Bytes, proof: Certificate | null): Bytes =>
  concatBytes(encodedBlock, encode(optionalCertificate, proof));

const countTo = (max: number): Codec<number> =>
  mapped(
    uint(max),
    (value, reader) => (value > 0 ? value : reader.fail('an empty range')),
    value => value,
  );
const count = countTo(SYNC_RANGE_BLOCKS_MAX);
const chunkIndex = uint(CHUNKS_MAX - 1);

/** A set of indexes in a block: bit `i % 8` of byte `i / 8`, from the least significant. */
const bitmap: Codec<Bytes> = mapped(
  bytes(BLOCK_TRANSACTIONS_MAX / 8),
  (value, reader) => (value.at(-1) ? value : reader.fail('the last byte of a bitmap is missing or zero')),
  value => value,
);

/** `indexes` must be ascending, and not empty. */
export function bitmapOf(indexes: readonly number[]): Bytes {
  const bits = new Uint8Array((indexes.at(-1)! >> 3) + 1);
  for (const index of indexes) bits[index >> 3]! |= 1 << (index & 7);
  return bits;
}

export const hasBit = (bits: Bytes, index: number): boolean => ((bits[index >> 3] ?? 0) & (1 << (index & 7))) !== 0;

export const syncQuestion = union({
  /** Up to `count` final blocks with their certificates, from height `from` upwards. */
  range: [1, struct({ from: height, count })],
  /** One block by its id, final or not. */
  block: [2, struct({ id: hash })],
  /** The manifest of the snapshot that the peer offers. */
  manifest: [3, struct({})],
  /** The chunk with the given index of the snapshot at `height`. */
  chunk: [4, struct({ height, index: chunkIndex })],
  /** The headers of the final blocks below a height, highest first. */
  headers: [5, struct({ below: height })],
  /** The same blocks as `range`, without certificates. */
  bodies: [6, struct({ from: height, count })],
  /** A block by its id and its ancestors, up to `count` blocks in total, highest first. */
  branch: [7, struct({ id: hash, count: countTo(SYNC_BRANCH_BLOCKS_MAX) })],
  /** The time on the peer's machine. */
  clock: [8, struct({})],
  /** The peer's final height, and the addresses of the nodes it is connected to. */
  peers: [9, struct({})],
  /** Up to `count` chunks, from the given index upwards. No message has entries of two chunks. */
  chunks: [10, struct({ height, index: chunkIndex, count: countTo(CHUNKS_MAX) })],
  /** A proposed block, or the newest final one, in its compact form. */
  compact: [11, struct({ id: hash })],
  /** The transactions with these indexes in such a block. */
  transactions: [12, struct({ id: hash, indexes: bitmap })],
  /** The peer's final height. */
  height: [13, struct({})],
  /** How far a validator has voted: see `node/read-index/`. */
  progress: [14, struct({})],
});

export type SyncQuestion = TypeOf<typeof syncQuestion>;

/** The response to `transactions`: the encoding of each. */
export const blockTransactions: Codec<readonly Bytes[]> = list(
  byteViews(TRANSACTION_BYTES_MAX),
  BLOCK_TRANSACTIONS_MAX,
);

const key = text(STATE_KEY_BYTES_MAX);
const value = bytes(NETWORK_MESSAGE_BYTES_MAX);

/** One message of a chunk: state entries up to the end of the message, without a count. */
export const chunkEntries: Codec<ChunkEntries> = {
  write(writer, entries) {
    for (const entry of entries) {
      key.write(writer, entry[0]);
      value.write(writer, entry[1]);
    }
  },
  read(reader) {
    const entries: (readonly [string, Bytes])[] = [];
    while (reader.remaining > 0) {
      if (entries.length === SNAPSHOT_CHUNK_ENTRIES_MAX) reader.fail(`more than ${SNAPSHOT_CHUNK_ENTRIES_MAX} entries`);
      entries.push([key.read(reader), value.read(reader)]);
    }
    return entries;
  },
};

/** One message of headers, highest first. Each is the parent of the one before. */
export const headersBelow: Codec<readonly Header[]> = list(header, SNAPSHOT_HEADERS_PER_FRAME);

/**
 * The response to `branch`: blocks up to the end of the message, each the parent of the one before. With a single block
 * it is the same as the response to `block`.
 */
export const branch: Codec<readonly CertifiedBlock[]> = zeroCopy({
  write(writer, blocks) {
    for (const block of blocks) certifiedBlock.write(writer, block);
  },
  read(reader) {
    const blocks: CertifiedBlock[] = [];
    while (reader.remaining > 0) {
      if (blocks.length === SYNC_BRANCH_BLOCKS_MAX) reader.fail(`more than ${SYNC_BRANCH_BLOCKS_MAX} blocks`);
      blocks.push(certifiedBlock.read(reader));
    }
    return blocks;
  },
});
