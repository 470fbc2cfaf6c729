/** Decodes points as in RFC 8032 §5.1.3, a group at a time. */
import type { Bytes } from '../../types/bytes.ts';
import { CONSTANTS, type Curve, ENTRY_BYTES, GROUP_PAIRS, reserve } from './edwards25519.ts';
import { LIMBS, PAIR_BYTES, PAIR_LENGTH, signOf, writeNumber } from './field25519.ts';

export const POINT_BYTES = 32;
const GROUP_POINTS = 2 * GROUP_PAIRS;

const group = (): number => reserve(GROUP_PAIRS * PAIR_BYTES);
/** x² = u / v. */
const [GROUP_X, GROUP_Y, GROUP_U, GROUP_V] = [group(), group(), group(), group()];
const [T0, T1, T2, T3] = [group(), group(), group(), group()];

/** The index of the number `i` of a group. */
const indexIn = (address: number, i: number): number => address / 8 + (i >> 1) * PAIR_LENGTH + (i & 1);

/** Sets x = u · (uv)^((p − 5) / 8), with the chain of squarings of the reference implementation. */
function takeRoots({ run: { multiplyGroups, squareGroup } }: Curve): void {
  /** Sets `result` to `base` to the power of 2^`squarings`, times `factor`. `result` must not be `factor`. */
  function step(result: number, base: number, squarings: number, factor: number): void {
    squareGroup(result, base);
    for (let i = 1; i < squarings; i++) squareGroup(result, result);
    multiplyGroups(result, result, factor);
  }
  multiplyGroups(T3, GROUP_U, GROUP_V);
  squareGroup(T2, T3);
  step(T1, T2, 2, T3); // the exponent is 9
  multiplyGroups(T2, T2, T1); // 11
  step(T0, T2, 1, T1); // 2^5 − 1
  step(T1, T0, 5, T0); // 2^10 − 1
  step(T0, T1, 10, T1); // 2^20 − 1
  step(T2, T0, 20, T0); // 2^40 − 1
  step(T0, T2, 10, T1); // 2^50 − 1
  step(T1, T0, 50, T0); // 2^100 − 1
  step(T2, T1, 100, T1); // 2^200 − 1
  step(T1, T2, 50, T0); // 2^250 − 1
  step(T0, T1, 2, T3); // 2^252 − 3
  multiplyGroups(GROUP_X, T0, GROUP_U);
}

/** Sets x and y of the first `count` points of the group. Returns false if one is not on the curve. */
function decodeGroup(curve: Curve, encodings: Bytes, from: number, count: number): boolean {
  const { floats, run } = curve;
  for (let i = 0; i < count; i++) writeNumber(encodings, from + POINT_BYTES * i, floats, indexIn(GROUP_Y, i));
  run.squareGroup(GROUP_U, GROUP_Y);
  run.multiplyGroupByPair(GROUP_V, GROUP_U, CONSTANTS.d);
  for (let i = 0; i < GROUP_POINTS; i++) {
    floats[indexIn(GROUP_U, i)]! -= 1;
    floats[indexIn(GROUP_V, i)]! += 1;
  }
  takeRoots(curve);
  run.squareGroup(T2, GROUP_X);
  run.multiplyGroups(T2, T2, GROUP_V);
  for (let i = 0; i < GROUP_PAIRS * PAIR_LENGTH; i++) {
    floats[T0 / 8 + i] = floats[T2 / 8 + i]! - floats[GROUP_U / 8 + i]!;
    floats[T1 / 8 + i] = floats[T2 / 8 + i]! + floats[GROUP_U / 8 + i]!;
  }
  run.multiplyGroupByPair(T0, T0, CONSTANTS.one);
  run.multiplyGroupByPair(T1, T1, CONSTANTS.one);
  run.multiplyGroupByPair(T2, GROUP_X, CONSTANTS.rootOfMinusOne);
  for (let i = 0; i < count; i++) {
    const isRoot = signOf(floats, indexIn(T0, i)) === 0;
    if (!isRoot && signOf(floats, indexIn(T1, i)) !== 0) return false;
    const root = indexIn(isRoot ? GROUP_X : T2, i);
    const lowest = floats[root]!;
    // A negative number stands for its sum with p, which is odd.
    const isOdd = (Math.floor(lowest / 2) * 2 !== lowest) !== signOf(floats, root) < 0;
    const sign = isOdd === encodings[from + POINT_BYTES * i + 31]! > 0x7f ? 1 : -1;
    const x = indexIn(GROUP_X, i);
    for (let j = 0; j < PAIR_LENGTH; j += 2) floats[x + j] = sign * floats[root + j]!;
  }
  return true;
}

function writeEntries({ floats, run }: Curve, address: number, count: number): void {
  run.multiplyGroups(T0, GROUP_X, GROUP_Y);
  run.multiplyGroupByPair(T0, T0, CONSTANTS.twiceD);
  for (let i = 0; i < count; i++) {
    const entry = (address + i * ENTRY_BYTES) / 8;
    for (let j = 0; j < LIMBS; j++) {
      const x = floats[indexIn(GROUP_X, i) + 2 * j]!;
      const y = floats[indexIn(GROUP_Y, i) + 2 * j]!;
      const product = floats[indexIn(T0, i) + 2 * j]!;
      floats[entry + j] = y - x;
      floats[entry + LIMBS + j] = y + x;
      floats[entry + 2 * LIMBS + j] = y - x;
      floats[entry + 3 * LIMBS + j] = product;
      floats[entry + 4 * LIMBS + j] = -product;
    }
  }
}

/**
 * Writes the entries of the first `count` points in `encodings` from `address` on. Returns false if one is not on the
 * curve. The caller has to refuse encodings that are not canonical.
 */
export function decompress(curve: Curve, encodings: Bytes, count: number, address: number): boolean {
  for (let first = 0; first < count; first += GROUP_POINTS) {
    const size = Math.min(GROUP_POINTS, count - first);
    if (!decodeGroup(curve, encodings, POINT_BYTES * first, size)) return false;
    writeEntries(curve, address + first * ENTRY_BYTES, size);
  }
  return true;
}
