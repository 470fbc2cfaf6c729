/**
 * Verifies ed25519 signatures (RFC 8032 §5.1.7) of keys that sign often, in half the time that libsodium takes. Each of
 * these keys gets a table of precomputed points (Lim and Lee, "More flexible exponentiation with precomputation", 1994).
 * Not constant-time: only for public values.
 */
import { assert } from '../types/assert.ts';
import type { Bytes } from '../types/bytes.ts';
import { type AffinePoint, createAccumulator } from './edwards25519.ts';
import { LIMB_SIZES, LIMBS, PRIME } from './field25519.ts';
import { isZero, regroup } from './limbs.ts';

/** The base point B of RFC 8032. */
const BASE: AffinePoint = {
  x: 15112221349535400772501151409588531511454012693041857206046113283949847762202n,
  y: 46316835694926478169428394003475163141307993866256225615783033603165251855960n,
};

const NEUTRAL: AffinePoint = { x: 0n, y: 1n };
/** The order L of the base point. */
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

/**
 * A scalar has 12 digits of 22 bits. Digit i counts for the point 2^(22i) · P. Each bit stands for 1 or −1, so every odd
 * number has a representation without zeros.
 */
const DIGITS = 12;
const DIGIT_BITS = 22;
const DIGIT_SIZES = new Uint8Array(DIGITS).fill(DIGIT_BITS);
const ORDER_DIGITS = Float64Array.from(DIGIT_SIZES, (size, i) =>
  Number(BigInt.asUintN(size, ORDER >> BigInt(size * i))),
);

/**
 * A comb has an entry for every sum of the points of some digits: each of these points with either sign, but the last
 * one always positive. Adding or subtracting one entry does the work of one bit in all of these digits.
 */
interface Comb {
  /** Number of its first entry. */
  readonly entry: number;
  /** It is for every `step`-th digit, from digit `start` on. */
  readonly start: number;
  readonly step: number;
}
const teethOf = ({ step }: Comb): number => DIGITS / step;
/** Number of entries of a comb with this step. */
const entriesOf = (step: number): number => 2 ** (DIGITS / step - 1);

/** The base point has a large comb for all digits. A key has two smaller ones, which take 9 KB. */
const BASE_COMB: Comb = { entry: 0, start: 0, step: 1 };
const KEY_STEP = 2;
const KEY_ENTRIES = KEY_STEP * entriesOf(KEY_STEP);
/** Entries for the points of single digits, from which combs are made. */
const DIGITS_AT = entriesOf(BASE_COMB.step);
const KEYS_AT = DIGITS_AT + DIGITS;
/** Points are turned into entries in batches. */
const BATCH = 32;
/** Slots after those of a batch and of a sum for each digit. */
const NEUTRAL_SLOT = BATCH + DIGITS;
const CHECKS_AT = NEUTRAL_SLOT + 1;
/** Number of checks that can be started before {@link KeyTables.finish}. */
export const CHECKS_MAX = 32;
const SLOTS = CHECKS_AT + CHECKS_MAX;

const BYTE_SIZES = new Uint8Array(32).fill(8);
/** The lowest bit alone, then digits. */
const HALVED_SIZES = Uint8Array.of(1, ...DIGIT_SIZES);
const halved = new Float64Array(HALVED_SIZES.length);
const scalar = new Float64Array(DIGITS);

/** Writes the digits of a scalar below the order, which has 32 bytes. Returns false if it is not below the order. */
function readDigits(bytes: Bytes, digits: Int32Array): boolean {
  regroup(bytes, BYTE_SIZES, scalar, DIGIT_SIZES);
  let highest = DIGITS - 1;
  while (highest > 0 && scalar[highest] === ORDER_DIGITS[highest]) highest--;
  if (scalar[highest]! >= ORDER_DIGITS[highest]!) return false;
  // An even scalar becomes odd, without a different result, because the order is odd.
  if (scalar[0]! % 2 === 0) for (let i = 0; i < DIGITS; i++) scalar[i]! += ORDER_DIGITS[i]!;
  // The sum of ±2^i for n bits is 2u − 2^n + 1, where u has a one for each plus.
  regroup(scalar, DIGIT_SIZES, halved, HALVED_SIZES);
  for (let i = 0; i < DIGITS; i++) digits[i] = halved[i + 1]!;
  digits[DIGITS - 1]! += 2 ** (DIGIT_BITS - 1);
  return true;
}

function areEqual(a: Float64Array, b: Float64Array): boolean {
  for (let i = 0; i < LIMBS; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * Starts check number `index`, which is below {@link CHECKS_MAX}: that `r` is the encoding of S · B − k · A, where A is the
 * key. `r` and `s` are the halves of a signature, and `k` is the hash of what was signed, modulo the order. Each has 32
 * bytes. `r` must not change until {@link KeyTables.finish} is called.
 */
export type SignatureCheck = (index: number, r: Bytes, s: Bytes, k: Bytes) => void;

export interface KeyTables {
  /**
   * Makes the tables of a public key, which must be in the subgroup of the base point, in a place below `keysMax`.
   * Returns the check for signatures of this key. The check of the key that had this place must not be used any more.
   */
  put(place: number, key: AffinePoint): SignatureCheck;
  /**
   * Returns the results of the first `count` checks, all of which must have been started since the last call. They share
   * the inversion that each would need.
   */
  finish(count: number): boolean[];
}

/** Creates room for the tables of `keysMax` keys. */
export function createKeyTables(keysMax: number): KeyTables {
  const sum = createAccumulator(SLOTS, KEYS_AT + keysMax * KEY_ENTRIES);
  const [sDigits, kDigits] = [new Int32Array(DIGITS), new Int32Array(DIGITS)];
  const [x, y, expectedY] = [new Float64Array(LIMBS), new Float64Array(LIMBS), new Float64Array(LIMBS)];
  /** The R of each started check; null if the check has failed already. */
  const started: (Bytes | null)[] = [];

  /** Writes the first `count` slots to the entries from `entry` on. */
  function write(entry: number, count: number): void {
    sum.normalise(0, count);
    for (let slot = 0; slot < count; slot++) sum.write(entry + slot, slot);
  }

  /** Saves a sum in a slot for each combination of signs of the points from `digit` down, and writes full batches. */
  function expand(comb: Comb, digit: number, written: number): number {
    if (digit < 0) {
      sum.save(written % BATCH);
      if ((written + 1) % BATCH === 0) write(comb.entry + written + 1 - BATCH, BATCH);
      return written + 1;
    }
    sum.save(BATCH + digit);
    for (const negative of [true, false]) {
      sum.load(BATCH + digit);
      sum.add(DIGITS_AT + digit, negative);
      written = expand(comb, digit - comb.step, written);
    }
    return written;
  }

  function writeCombs(point: AffinePoint, combs: readonly Comb[]): void {
    sum.start(point);
    for (let i = 0; i < DIGITS; i++) {
      sum.save(i);
      for (let bit = 0; bit < DIGIT_BITS; bit++) sum.double();
    }
    write(DIGITS_AT, DIGITS);
    for (const comb of combs) {
      const last = comb.start + (teethOf(comb) - 1) * comb.step;
      sum.load(NEUTRAL_SLOT);
      sum.add(DIGITS_AT + last, false);
      expand(comb, last - comb.step, 0);
    }
  }

  /** Adds the entry for one bit of the comb's digits. */
  function addBit(comb: Comb, digits: Int32Array, bit: number): void {
    let signs = 0;
    const teeth = teethOf(comb);
    for (let i = 0; i < teeth; i++) signs |= ((digits[comb.start + i * comb.step]! >> bit) & 1) << i;
    const entries = 1 << (teeth - 1);
    if (signs & entries) sum.add(comb.entry + signs - entries, false);
    else sum.add(comb.entry + entries - 1 - signs, true);
  }

  function isEncoding(r: Bytes, slot: number): boolean {
    sum.read(slot, x, y);
    const sign = regroup(r, BYTE_SIZES, expectedY, LIMB_SIZES);
    return sign === x[0]! % 2 && areEqual(y, expectedY) && !isZero(x);
  }

  sum.start(NEUTRAL);
  sum.save(NEUTRAL_SLOT);
  writeCombs(BASE, [BASE_COMB]);

  return {
    put(place, { x: keyX, y: keyY }) {
      assert(place >= 0 && place < keysMax, 'no such place for tables');
      const entry = KEYS_AT + place * KEY_ENTRIES;
      const [even, odd] = [
        { entry, start: 0, step: KEY_STEP },
        { entry: entry + entriesOf(KEY_STEP), start: 1, step: KEY_STEP },
      ];
      writeCombs({ x: PRIME - keyX, y: keyY }, [even, odd]);
      return (index, r, s, k) => {
        const isReduced = readDigits(s, sDigits) && readDigits(k, kDigits);
        sum.load(NEUTRAL_SLOT);
        for (let bit = DIGIT_BITS - 1; isReduced && bit >= 0; bit--) {
          if (bit < DIGIT_BITS - 1) sum.double();
          addBit(BASE_COMB, sDigits, bit);
          addBit(even, kDigits, bit);
          addBit(odd, kDigits, bit);
        }
        sum.save(CHECKS_AT + index);
        started[index] = isReduced ? r : null;
      };
    },
    finish(count) {
      if (count > 0) sum.normalise(CHECKS_AT, count);
      return started.splice(0, count).map((r, i) => r !== null && isEncoding(r, CHECKS_AT + i));
    },
  };
}
