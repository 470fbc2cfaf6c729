/** The machine's numbers: unsigned, of 256 bits. Arithmetic wraps around, and a division by 0 gives 0. */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Hex } from '../rules/port.ts';

export const WORD_BYTES = 32;
export const WORD_MAX = 2n ** 256n - 1n;
export const SIGN_BIT = 2n ** 255n;
const LIMB_MAX = 2n ** 64n - 1n;

export const wordsIn = (bytes: number): number => Math.ceil(bytes / WORD_BYTES);

export const signed = (word: bigint): bigint => BigInt.asIntN(256, word);
export const wrapped = (value: bigint): bigint => BigInt.asUintN(256, value);

export const addressIn = (word: bigint): Hex => `0x${BigInt.asUintN(160, word).toString(16).padStart(40, '0')}`;

const scratch = new Uint8Array(WORD_BYTES);
const scratchView = new DataView(scratch.buffer);

/** An offset or a size. Those of 2³² and more are all the same: no gas pays for them. `Number` is slower. */
export function toIndex(word: bigint): number {
  if (word > 0xffff_ffffn) return 2 ** 48;
  scratchView.setBigUint64(0, word);
  return scratchView.getUint32(4);
}

export function readWord(view: DataView, at: number): bigint {
  const low = view.getBigUint64(at + 24);
  const top = view.getInt32(at) | view.getInt32(at + 4) | view.getInt32(at + 8) | view.getInt32(at + 12);
  if ((top | view.getInt32(at + 16) | view.getInt32(at + 20)) === 0) return low;
  const lower = (view.getBigUint64(at + 16) << 64n) | low;
  return top === 0 ? lower : (((view.getBigUint64(at) << 64n) | view.getBigUint64(at + 8)) << 128n) | lower;
}

export function writeWord(view: DataView, at: number, word: bigint): void {
  const isLong = word > LIMB_MAX;
  view.setBigUint64(at, isLong ? word >> 192n : 0n);
  view.setBigUint64(at + 8, isLong ? word >> 128n : 0n);
  view.setBigUint64(at + 16, isLong ? word >> 64n : 0n);
  view.setBigUint64(at + 24, word);
}

/** The number in up to 32 bytes. Bytes beyond the end count as 0. */
export function wordAt(bytes: Bytes, at: number, length = WORD_BYTES): bigint {
  const present = Math.min(length, bytes.length - at);
  if (present <= 0) return 0n;
  if (present < WORD_BYTES) scratch.fill(0);
  for (let i = 0; i < present; i++) scratch[WORD_BYTES - length + i] = bytes[at + i]!;
  return readWord(scratchView, 0);
}

export function bitLength(word: bigint): number {
  writeWord(scratchView, 0, word);
  for (let at = 0; at < WORD_BYTES; at += 4) {
    const part = scratchView.getUint32(at);
    if (part !== 0) return 256 - 8 * at - Math.clz32(part);
  }
  return 0;
}

export function power(base: bigint, exponent: bigint): bigint {
  let result = 1n;
  for (const bit of exponent.toString(2)) {
    result = wrapped(result * result);
    if (bit === '1') result = wrapped(result * base);
  }
  return result;
}
