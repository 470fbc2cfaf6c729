/** Positions of keys in the state tree: digests, their nibbles and their order. */
import { fromBinaryString, sha256, sha256Each, sha256Text } from '#crypto';
import { type Bytes, EMPTY, fromHex, shortBinaryString, toHex, utf8 } from '../types/bytes.ts';
import type { Hash } from '../types/ids.ts';

/** 32 bytes as a binary string, with one character for each byte. */
export type Digest = string;

export const DIGEST_BYTES = 32;
/** Number of nibbles of a path, and therefore the greatest depth of the tree. */
export const DEPTH_MAX = 2 * DIGEST_BYTES;

/** Returns the position of a key in the tree: SHA-256 of its UTF-8 encoding. */
export const pathOf = (key: string): Digest => sha256Text(key);

/** Same as {@link pathOf} for many keys, in half the time. Returns the concatenated paths. */
export function pathsOf(keys: readonly string[]): Bytes {
  const text = keys.join('');
  const bytes = utf8(text);
  // Only in ASCII text is each key where it is in the bytes. Modules use no other keys.
  if (bytes.length !== text.length) return Uint8Array.from(keys.flatMap(key => [...sha256(utf8(key))]));
  const spans = new Array<number>(2 * keys.length);
  for (let i = 0, at = 0; i < keys.length; i++) {
    spans[2 * i] = at;
    at += keys[i]!.length;
    spans[2 * i + 1] = at;
  }
  return sha256Each(EMPTY, bytes, spans);
}

/** Returns the nibble of a path at `depth`. The high half of each byte comes first. */
export function nibble(path: Digest, depth: number): number {
  const byte = path.charCodeAt(depth >>> 1);
  return depth % 2 === 0 ? byte >>> 4 : byte & 15;
}

/** A subtree is named by its prefix, with one of these for each nibble that its paths share. */
export const HEX_DIGITS: readonly string[] = [...'0123456789abcdef'];

export const toHash = (digest: Digest): Hash => toHex(fromBinaryString(digest, 0, DIGEST_BYTES)) as Hash;

export const fromHash = (hash: Hash): Digest => shortBinaryString(fromHex(hash)!);
