import { numberToBytesLE } from '@noble/curves/utils.js';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { createCurve } from '../../../../../ledger/crypto/simd/edwards25519.ts';
import {
  isFused,
  LIMBS,
  PAIR_BYTES,
  POSITIONS,
  PRIME,
  signOf,
  writeNumber,
} from '../../../../../ledger/crypto/simd/field25519.ts';
import { ENTRIES } from '../../../../../ledger/crypto/simd/pippenger.ts';
import { needs } from '../../../../support/needs.ts';

const INDEXES = Array.from({ length: LIMBS }, (_, i) => i);
/** The most terms that two factors may have, multiplied. Doubling a point needs that many. */
const TERMS = 12;
/** The largest limb of a result. */
const largest = (i: number) => 2 ** (POSITIONS[i + 1]! - 1) * (1 + 2 ** -20);

test('no step of a multiplication needs more than the 53 bits of a floating-point number', () => {
  const fold = (k: number) => (k === 0 ? 19 * 2 ** -255 : 1);
  const below = (k: number) => (k + LIMBS - 1) % LIMBS;
  const columns = INDEXES.map(k =>
    INDEXES.reduce((sum, i) => sum + TERMS * largest(i) * largest((k - i + LIMBS) % LIMBS) * (i > k ? fold(0) : 1), 0),
  );
  // The rounding errors of a column, which are its low part.
  const lows = INDEXES.map(k => LIMBS * 2 ** (POSITIONS[k + 1]! - 1));
  const sums = INDEXES.map(k => lows[k]! + fold(k) * (columns[below(k)]! + lows[below(k)]!));
  for (const k of INDEXES) {
    const [unit, nextUnit] = [2 ** POSITIONS[k]!, 2 ** POSITIONS[k + 1]!];
    // Every product of the column is a multiple of its unit, also when it is folded.
    for (const i of INDEXES)
      expect(POSITIONS[i]! + POSITIONS[(k - i + LIMBS) % LIMBS]! - (i > k ? 255 : 0)).toBeGreaterThanOrEqual(
        POSITIONS[k]!,
      );
    // A limb times 38 is exact.
    expect((38 * TERMS * largest(k)) / unit).toBeLessThan(2 ** 53);
    // The high part stays where adding the constant rounds to the next unit.
    expect((columns[k]! + lows[k]!) / nextUnit).toBeLessThan(2 ** 51);
    expect(sums[k]! / unit).toBeLessThan(2 ** 53);
    expect(nextUnit / 2 + fold(k) * (sums[below(k)]! + unit)).toBeLessThanOrEqual(largest(k));
  }
});

describe('on this processor', needs('fused multiplication', isFused()), () => {
  const { floats, run } = createCurve();
  const [left, right, result] = [0, 1, 2].map(i => ENTRIES + i * PAIR_BYTES) as [number, number, number];
  const valueAt = (address: number, lane = 0) =>
    INDEXES.reduce((sum, i) => sum + BigInt(floats[address / 8 + 2 * i + lane]!), 0n);

  function expectResult(expected: bigint): void {
    expect([0, 1].map(lane => (valueAt(result, lane) - expected) % PRIME)).toEqual([0n, 0n]);
    for (const i of INDEXES) expect(Math.abs(floats[result / 8 + 2 * i]!)).toBeLessThanOrEqual(largest(i));
    expect(signOf(floats, result / 8) === 0).toBe(expected % PRIME === 0n);
  }

  test('products and squares are exact for the largest limbs that factors may have', async () => {
    const part = fc.oneof(fc.constantFrom(-1, 0, 1), fc.double({ min: -1, max: 1, noNaN: true }));
    const parts = fc.array(part, { minLength: LIMBS, maxLength: LIMBS });
    function write(address: number, terms: number, fractions: number[]): void {
      for (const i of INDEXES) {
        const unit = 2 ** POSITIONS[i]!;
        const limb = Math.trunc((fractions[i]! * terms * largest(i)) / unit) * unit;
        floats.fill(limb, address / 8 + 2 * i, address / 8 + 2 * i + 2);
      }
    }
    const whole = [1, 1 - 2 ** -43].map(fraction => new Array(LIMBS).fill(fraction));
    await fc.assert(
      fc.property(parts, parts, (first, second) => {
        write(left, 3, first);
        write(right, 4, second);
        run.multiply(result, left, right);
        expectResult(valueAt(left) * valueAt(right));
        run.square(result, left);
        expectResult(valueAt(left) ** 2n);
      }),
      { numRuns: 2_000, examples: whole.flatMap(first => whole.map(second => [first, second] as never)) },
    );
  });

  test('a number that is written counts as one term, and a multiple of p as 0', async () => {
    const edges = fc.constantFrom(0n, 1n, PRIME - 1n, PRIME, 2n ** 254n - 1n, 2n ** 254n, 2n ** 256n - 1n);
    await fc.assert(
      fc.property(fc.oneof(edges, fc.bigInt({ min: 0n, max: 2n ** 256n - 1n })), value => {
        for (const lane of [0, 1]) writeNumber(numberToBytesLE(value, 32), 0, floats, result / 8 + lane);
        expectResult(BigInt.asUintN(255, value));
      }),
      { numRuns: 500 },
    );
  });
});
