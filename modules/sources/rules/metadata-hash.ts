/** The hash of its metadata that Solidity appends to code: docs.soliditylang.org/en/latest/metadata.html. */
import { sha256 } from '#crypto';
import { type Bytes, concatBytes, toHex } from '../../../ledger/types/bytes.ts';

/** Code ends with a map in CBOR and its length. The first key is `ipfs`, with a multihash of SHA-256. */
const TRAILER_START = /^a[23]646970667358221220([\da-f]{64})$/;
const TRAILER_START_BYTES = 42;

/** The SHA-256 in the IPFS address at the end of code, in hex; null if it has none. */
export function metadataHashIn(code: Bytes): string | null {
  if (code.length < 2) return null;
  const length = 256 * code.at(-2)! + code.at(-1)!;
  if (length < TRAILER_START_BYTES || length + 2 > code.length) return null;
  return TRAILER_START.exec(toHex(code, code.length - 2 - length, TRAILER_START_BYTES))?.[1] ?? null;
}

const CHUNK_BYTES = 256 * 1024;

function varint(value: number): Bytes {
  return value < 0x80 ? Uint8Array.of(value) : Uint8Array.of(0x80 | (value & 0x7f), ...varint(value >> 7));
}

/** Fields of Protocol Buffers. */
const numberField = (field: number, value: number): Bytes => concatBytes(varint(8 * field), varint(value));

function bytesField(field: number, ...contents: readonly Bytes[]): Bytes {
  const content = concatBytes(...contents);
  return concatBytes(varint(8 * field + 2), varint(content.length), content);
}

const IS_FILE = numberField(1, 2);
const SHA256_PREFIX = Uint8Array.of(0x12, 0x20);

const leafOf = (chunk: Bytes): Bytes => bytesField(1, IS_FILE, bytesField(2, chunk), numberField(3, chunk.length));

function linkTo(leaf: Bytes): Bytes {
  return bytesField(2, bytesField(1, SHA256_PREFIX, sha256(leaf)), bytesField(2), numberField(3, leaf.length));
}

/** That hash for a file of 1 byte to 43 MiB: UnixFS in DAG-PB, with at most one level of links. */
export function ipfsHashOf(file: Bytes): string {
  if (file.length <= CHUNK_BYTES) return toHex(sha256(leafOf(file)));
  const chunks: Bytes[] = [];
  for (let at = 0; at < file.length; at += CHUNK_BYTES) chunks.push(file.subarray(at, at + CHUNK_BYTES));
  const links = chunks.map(chunk => linkTo(leafOf(chunk)));
  const sizes = chunks.map(chunk => numberField(4, chunk.length));
  return toHex(sha256(...links, bytesField(1, IS_FILE, numberField(3, file.length), ...sizes)));
}
