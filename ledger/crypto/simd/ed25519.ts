/**
 * Verifies ed25519 signatures (RFC 8032 §5.1.7) of keys that sign often, in half the time that libsodium takes. Each of
 * these keys gets a table of precomputed points (Lim and Lee, "More flexible exponentiation with precomputation",
 * 1994). Not constant-time: only for public values.
 */
import { assert } from '../../types/assert.ts';
import type { Bytes } from '../../types/bytes.ts';
import { type AffinePoint, createAccumulator } from './edwards25519.ts';
import { LIMB_SIZES, LIMBS, PRIME } from './field25519.ts';
import { columnOf, isZero, MATRIX_ROWS, regroup, transposeBits } from './limbs.ts';

/** The base point B of RFC 8032. */
const BASE: AffinePoint = {
  x: 15112221349535400772501151409588531511454012693041857206046113283949847762202n,
  y: 46316835694926478169428394003475163141307993866256225615783033603165251855960n,
};

const NEUTRAL: AffinePoint = { x: 0n, y: 1n };
/** The order L of the base point. */
const ORDER = 2n ** 252n + 27742317777372353535851937790883648493n;

/**
 * A scalar has 12 digits of 22 bits. Digit i counts for the point 2^(22i) · P. Each bit stands for 1 or −1, so every
 * odd number has a representation without zeros.
 */
const DIGITS = 12;
const DIGIT_BITS = 22;
const DIGIT_MASK = (1 << DIGIT_BITS) - 1;
const ORDER_DIGITS = Int32Array.from({ length: DIGITS }, (_, i) =>
  Number(BigInt.asUintN(DIGIT_BITS, ORDER >> BigInt(DIGIT_BITS * i))),
);

/**
 * A comb has an entry for every sum of the points of some digits: each of these points with either sign, but the last
 * one always positive. Adding or subtracting one entry does the work of one bit in all of these digits.
 */
interface Comb {
  /** Number of its first entry. */
  readonly entry: number;
  /** It is for `teeth` digits, from digit `start` on. */
  readonly start: number;
  readonly teeth: number;
}
const entriesOf = (teeth: number): number => 1 << (teeth - 1);

/** The base point has a large comb for all digits. A key has two smaller ones, which take 9 KB. */
const BASE_COMB: Comb = { entry: 0, start: 0, teeth: DIGITS };
const KEY_TEETH = DIGITS / 2;
const KEY_ENTRIES = 2 * entriesOf(KEY_TEETH);
/** Number of combs that a check uses. */
const COMBS = 3;
/** Entries for the points of single digits, from which combs are made. */
const DIGITS_AT = entriesOf(BASE_COMB.teeth);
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

/**
 * Fills a matrix with the digits of a scalar of 32 bytes, with a one for each plus, and transposes it. Returns false if
 * the scalar is not below the order.
 */
function readDigits(bytes: Bytes, digits: Int32Array): boolean {
  for (let i = 0, at = 0, rest = 0, bits = 0; i < MATRIX_ROWS; i++) {
    for (; bits < DIGIT_BITS && at < bytes.length; bits += 8) rest |= bytes[at++]! << bits;
    digits[i] = rest & DIGIT_MASK;
    rest >>= DIGIT_BITS;
    bits -= DIGIT_BITS;
  }
  let highest = DIGITS - 1;
  while (highest > 0 && digits[highest] === ORDER_DIGITS[highest]) highest--;
  if (digits[highest]! >= ORDER_DIGITS[highest]!) return false;
  // An even scalar becomes odd, without a different result, because the order is odd.
  if (digits[0]! % 2 === 0)
    for (let i = 0, sum = 0; i < DIGITS; i++) {
      sum = (sum >> DIGIT_BITS) + digits[i]! + ORDER_DIGITS[i]!;
      digits[i] = sum & DIGIT_MASK;
    }
  // The sum of ±2^i for n bits is 2u − 2^n + 1, where u has a one for each plus. So u is ⌊(scalar + 2^n) / 2⌋.
  for (let i = 0; i < DIGITS; i++) {
    const nextBit = i + 1 < DIGITS ? digits[i + 1]! & 1 : 1;
    digits[i] = (digits[i]! >> 1) | (nextBit << (DIGIT_BITS - 1));
  }
  transposeBits(digits);
  return true;
}

/** The entries of a check, by bit and then by comb: twice the number of the entry, plus 1 if it is subtracted. */
const terms = new Int32Array(DIGIT_BITS * COMBS);

/**
 * Writes the terms of the comb at `position` among those of a check. Does not branch on the bits, which the processor
 * would guess wrong half of the time.
 */
function chooseTerms(position: number, { entry, start, teeth }: Comb, digits: Int32Array): void {
  for (let bit = 0; bit < DIGIT_BITS; bit++) {
    const pluses = columnOf(digits, bit) >> start;
    // If the last point is negative, the entry with the opposite signs is subtracted.
    const sign = ~(pluses >> (teeth - 1)) & 1;
    terms[COMBS * bit + position] = 2 * (entry + ((pluses ^ -sign) & (entriesOf(teeth) - 1))) + sign;
  }
}

function areEqual(a: Float64Array, b: Float64Array): boolean {
  for (let i = 0; i < LIMBS; i++) if (a[i] !== b[i]) return false;
  return true;
}

/**
 * Starts check number `index`, which is below {@link CHECKS_MAX}: that `r` is the encoding of S · B − k · A, where A is
 * the key. `r` and `s` are the halves of a signature, and `k` is the hash of what was signed, modulo the order. Each
 * has 32 bytes. `r` must not change until {@link KeyTables.finish} is called.
 */
export type SignatureCheck = (index: number, r: Bytes, s: Bytes, k: Bytes) => void;

export interface KeyTables {
  /**
   * Makes the tables of a public key, which must be in the subgroup of the base point, in a place below `keysMax`.
   * Returns the check for signatures of this key. The check of the key that had this place must not be used any more.
   */
  put(place: number, key: AffinePoint): SignatureCheck;
  /**
   * Returns the results of the first `count` checks, all of which must have been started since the last call. They
   * share the inversion that each would need.
   */
  finish(count: number): boolean[];
}

/** Creates room for the tables of `keysMax` keys. */
export function createKeyTables(keysMax: number): KeyTables {
  const sum = createAccumulator(SLOTS, KEYS_AT + keysMax * KEY_ENTRIES);
  const sDigits = new Int32Array(MATRIX_ROWS);
  const kDigits = new Int32Array(MATRIX_ROWS);
  const x = new Float64Array(LIMBS);
  const y = new Float64Array(LIMBS);
  const expectedY = new Float64Array(LIMBS);
  /** The R of each started check; null if the check has failed already. */
  const started: (Bytes | null)[] = [];

  /** Writes the first `count` slots to the entries from `entry` on. */
  function write(entry: number, count: number): void {
    sum.normalise(0, count);
    for (let slot = 0; slot < count; slot++) sum.write(entry + slot, slot);
  }

  /** Saves a sum in a slot for each combination of signs of the points from `digit` down, and writes full batches. */
  function expand(comb: Comb, digit: number, written: number): number {
    if (digit < comb.start) {
      sum.save(written % BATCH);
      if ((written + 1) % BATCH === 0) write(comb.entry + written + 1 - BATCH, BATCH);
      return written + 1;
    }
    sum.save(BATCH + digit);
    for (const sign of [1, 0]) {
      sum.load(BATCH + digit);
      sum.add(DIGITS_AT + digit, sign);
      written = expand(comb, digit - 1, written);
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
      const last = comb.start + comb.teeth - 1;
      sum.load(NEUTRAL_SLOT);
      sum.add(DIGITS_AT + last, 0);
      expand(comb, last - 1, 0);
    }
  }

  /** Sums up {@link terms}, those for bit i of the digits 2^i times. The current point must be the neutral one. */
  function addTerms(): void {
    for (let at = 0; at < terms.length; at++) sum.prefetch(terms[at]! >> 1);
    for (let at = terms.length - 1; at >= 0; at--) {
      sum.add(terms[at]! >> 1, terms[at]! & 1);
      if (at > 0 && at % COMBS === 0) sum.double();
    }
  }

  function isEncoding(r: Bytes, slot: number): boolean {
    sum.read(slot, x, y);
    const sign = regroup(r, BYTE_SIZES, expectedY, LIMB_SIZES);
    // Like libsodium, refuses the neutral point even if the equation holds.
    return sign === x[0]! % 2 && areEqual(y, expectedY) && !isZero(x);
  }

  sum.start(NEUTRAL);
  sum.save(NEUTRAL_SLOT);
  writeCombs(BASE, [BASE_COMB]);

  return {
    put(place, { x: keyX, y: keyY }) {
      assert(place >= 0 && place < keysMax, 'no such place for tables');
      const entry = KEYS_AT + place * KEY_ENTRIES;
      const lower = { entry, start: 0, teeth: KEY_TEETH };
      const upper = { entry: entry + entriesOf(KEY_TEETH), start: KEY_TEETH, teeth: KEY_TEETH };
      writeCombs({ x: PRIME - keyX, y: keyY }, [lower, upper]);
      return (index, r, s, k) => {
        const isReduced = readDigits(s, sDigits) && readDigits(k, kDigits);
        sum.load(NEUTRAL_SLOT);
        if (isReduced) {
          chooseTerms(0, BASE_COMB, sDigits);
          chooseTerms(1, lower, kDigits);
          chooseTerms(2, upper, kDigits);
          addTerms();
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
