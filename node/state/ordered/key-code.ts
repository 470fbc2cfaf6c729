/**
 * An order-preserving code for state keys: the codes of two keys, compared byte by byte, have the order of the keys.
 * What neighbouring keys do not share is mostly hashes and numbers, so their characters take the fewest bits: the 64 of
 * a hash take 35 bytes.
 */
import { STATE_KEY_BYTES_MAX } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';

const BITS_MAX = 12;
/** Stands for all bytes that are not ASCII. No key has any, but a text with which a list is to start may. */
const BEYOND = 0x80;

function bitsOf(character: string): number {
  if (/[0-9]/.test(character)) return 4;
  if (/[a-f]/.test(character)) return 5;
  if (character === '/') return 6;
  return /[!-~]/.test(character) ? 10 : BITS_MAX;
}

/** For each byte of a text its code word and, in the last four bits, the length of that. Code words ascend. */
const words = new Uint16Array(0x100);
/** The character whose code word these bits begin with. Zeros are no code word: they fill the last byte of a code. */
const characters = new Uint8Array(1 << BITS_MAX);

let next = 1;
for (let character = 0; character <= BEYOND; character++) {
  const bits = bitsOf(String.fromCharCode(character));
  const span = 1 << (BITS_MAX - bits);
  const start = Math.ceil(next / span) * span;
  next = start + span;
  words.fill(((start / span) << 4) | bits, character);
  characters.fill(character, start, next);
}
assert(next <= characters.length, 'all characters have a code word');

/** One key, with space for any character after the longest. */
const text = Buffer.alloc(STATE_KEY_BYTES_MAX + 4);
/** The longest code, with space for zeros behind it. */
export const CODE_BYTES_MAX = Math.ceil((text.length * BITS_MAX) / 8) + 2;

/** Writes the code of a key to `code` and returns its length. */
export function encodeKey(key: string, code: Bytes): number {
  const size = text.write(key);
  let length = 0;
  let pending = 0;
  let bits = 0;
  for (let i = 0; i < size; i++) {
    const word = words[text[i]!]!;
    pending = (pending << (word & 0xf)) | (word >>> 4);
    bits += word & 0xf;
    for (; bits >= 8; bits -= 8) code[length++] = pending >>> (bits - 8);
  }
  if (bits > 0) code[length++] = pending << (8 - bits);
  return length;
}

/** Returns the key whose code is the first `length` bytes of `code`, and overwrites the two bytes after these. */
export function decodeKey(code: Bytes, length: number): string {
  code.fill(0, length, length + 2);
  let size = 0;
  let pending = 0;
  let bits = 0;
  for (let at = 0; ;) {
    if (bits < BITS_MAX) {
      pending = (pending << 16) | (code[at]! << 8) | code[at + 1]!;
      bits += 16;
      at += 2;
    }
    const start = (pending >>> (bits - BITS_MAX)) & (characters.length - 1);
    if (start === 0) return text.toString('latin1', 0, size);
    const character = characters[start]!;
    text[size++] = character;
    bits -= words[character]! & 0xf;
  }
}
