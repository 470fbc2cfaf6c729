/** Positions of keys in the state tree: digests, their nibbles and their order. */

import { sha256Text } from '#crypto';
import { hashTexts } from '../crypto/hash-texts.ts';
import { type Bytes, EMPTY, fromBinaryString, fromHex, shortBinaryString, toHex } from '../types/bytes.ts';
import type { Hash } from '../types/ids.ts';

/** 32 bytes as a binary string, with one character for each byte. */
export type Digest = string;

export const DIGEST_BYTES = 32;
/** Number of nibbles of a path, and therefore the greatest depth of the tree. */
export const DEPTH_MAX = 2 * DIGEST_BYTES;

/** Returns the position of a key in the tree: SHA-256 of its UTF-8 encoding. */
export const pathOf = (key: string): Digest => sha256Text(key);

/** Same as {@link pathOf} for many keys. Returns the concatenated paths. */
export const pathsOf = (keys: readonly string[]): Bytes => hashTexts(EMPTY, keys);

/** Returns the nibble of a path at `depth`. The high half of each byte comes first. */
export function nibble(path: Digest, depth: number): number {
  const byte = path.charCodeAt(depth >>> 1);
  return depth % 2 === 0 ? byte >>> 4 : byte & 15;
}

/** A subtree is named by its prefix, with one of these for each nibble that its paths share. */
export const HEX_DIGITS: readonly string[] = [...'0123456789abcdef'];

export const toHash = (digest: Digest): Hash => toHex(fromBinaryString(digest, DIGEST_BYTES)) as Hash;

export const fromHash = (hash: Hash): Digest => shortBinaryString(fromHex(hash)!);
