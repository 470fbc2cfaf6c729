/** Encoding of values in the state tree: packed one after the other in a string. */
import { fromBinaryString } from '#crypto';
import { assert } from '../types/assert.ts';
import type { Bytes } from '../types/bytes.ts';

export const LENGTH_BYTES = 3;
const VALUE_BYTES_MAX = 2 ** (8 * LENGTH_BYTES) - 1;

/** Packs a value for a leaf into `bytes` from `at` on: its length, big-endian, and its bytes. Returns where it ends. */
export function packValue(value: Bytes, bytes: Bytes, at: number): number {
  const { length } = value;
  assert(length <= VALUE_BYTES_MAX, 'a value too large for the state');
  bytes[at] = length >>> 16;
  bytes[at + 1] = length >>> 8;
  bytes[at + 2] = length;
  bytes.set(value, at + LENGTH_BYTES);
  return at + LENGTH_BYTES + length;
}

const packedLength = (packed: string, at: number): number =>
  (packed.charCodeAt(at) << 16) | (packed.charCodeAt(at + 1) << 8) | packed.charCodeAt(at + 2);

/** Returns the end of the packed value that begins at `at`. */
export const packedEnd = (packed: string, at: number): number => at + LENGTH_BYTES + packedLength(packed, at);

/** Returns the packed value at `at`. */
export const unpackValue = (packed: string, at: number): Bytes =>
  fromBinaryString(packed, at + LENGTH_BYTES, packedLength(packed, at));
