/**
 * Sums multiples of many points by Pippenger's method. The two lanes of a vector work on two windows of the scalars. In
 * each, the points are sorted by their signed digit and added to one running sum, so there are no buckets to gather.
 */
import {
  CONSTANTS,
  type Curve,
  ENTRY_BYTES,
  NEUTRAL,
  NUMBER_BYTES,
  POINTS_BYTES,
  RUNNING_SUM,
  reserve,
  X,
  Y,
  Z,
} from './edwards25519.ts';
import { PAIR_LENGTH, signOf } from './field25519.ts';

export const TERMS_MAX = 1_025;
/** The entries of the points of the terms. */
export const ENTRIES = reserve(TERMS_MAX * ENTRY_BYTES);
/** The distance of two scalars. Each has 32 bytes, little-endian, and zeros after them. */
export const SCALAR_STRIDE = 36;

// Signed digits need one more bit than scalars of 128 and 253 bits have.
const SHORT_BITS = 129;
const LONG_BITS = 254;
const WINDOWS_MIN = 14;
const WINDOWS_MAX = 64;
const DIGIT_MAX = 2 ** (Math.ceil(SHORT_BITS / WINDOWS_MIN) - 1);
const COFACTOR_BITS = 3;

/** At position d, the sum of the points whose digit is at least d. */
const PARTIAL_SUMS = reserve((DIGIT_MAX + 1) * POINTS_BYTES);
const WINDOW_SUMS = reserve(2 * WINDOWS_MAX * POINTS_BYTES);
const TOTAL = reserve(POINTS_BYTES);
const POINTS_LENGTH = POINTS_BYTES / 8;

/** Divides the bits into an even number of windows, so that the fewest multiplications are needed. */
function widthsOf(bits: number, terms: number): number[] {
  let best = 0;
  let least = Number.POSITIVE_INFINITY;
  for (let count = WINDOWS_MIN; count <= WINDOWS_MAX; count += 2) {
    const cost = count * (7 * terms + 10 * 2 ** (bits / count - 1) + 18);
    if (cost < least) [best, least] = [count, cost];
  }
  return Array.from({ length: best }, (_, i) => Math.floor((bits + i) / best));
}

/** The points of a window in the order in which they are added. */
interface Lane {
  /** The addresses of their entries, the largest digit first. */
  readonly entries: Int32Array;
  /** At position d, the number of points whose digit is at least d. */
  readonly ends: Int32Array;
}

const createLane = (): Lane => ({ entries: new Int32Array(TERMS_MAX), ends: new Int32Array(DIGIT_MAX + 1) });

export class Pippenger {
  readonly scalars = new Uint8Array(TERMS_MAX * SCALAR_STRIDE);
  readonly #view = new DataView(this.scalars.buffer);
  readonly #curve: Curve;
  readonly #lanes = [createLane(), createLane()] as const;
  readonly #carries = new Uint8Array(TERMS_MAX);
  /** Twice the absolute value of each digit, plus 1 if it is negative. */
  readonly #digits = new Int32Array(TERMS_MAX);

  constructor(curve: Curve) {
    this.#curve = curve;
  }

  /**
   * Returns whether the sum of the first `count` terms has small order. The first `long` scalars are less than 2^253,
   * and the others less than 2^128.
   */
  hasSmallOrder(count: number, long: number): boolean {
    const { floats, run } = this.#curve;
    const short = widthsOf(SHORT_BITS, count);
    const widths = [...short, ...widthsOf(LONG_BITS - SHORT_BITS, long)];
    this.#carries.fill(0, 0, count);
    for (let i = 0, bit = 0; i < widths.length; i += 2) {
      for (const lane of [0, 1] as const) {
        this.#sort(this.#lanes[lane], i < short.length ? count : long, bit, widths[i + lane]!);
        bit += widths[i + lane]!;
      }
      this.#sumWindows(1 << (Math.max(widths[i]!, widths[i + 1]!) - 1));
      for (const lane of [0, 1])
        this.#copyPoint((PARTIAL_SUMS + POINTS_BYTES) / 8 + lane, WINDOW_SUMS / 8 + (i + lane) * POINTS_LENGTH);
    }
    this.#reset(TOTAL);
    for (let i = widths.length - 1; i >= 0; i--) {
      run.addPoints(TOTAL, WINDOW_SUMS + i * POINTS_BYTES);
      for (let left = widths[i - 1] ?? COFACTOR_BITS; left > 0; left--) run.doublePoints(TOTAL);
    }
    for (let i = 0; i < PAIR_LENGTH; i++) floats[(TOTAL + Y) / 8 + i]! -= floats[(TOTAL + Z) / 8 + i]!;
    run.multiply(TOTAL + Y, TOTAL + Y, CONSTANTS.one);
    const isZero = (coordinate: number): boolean => signOf(floats, (TOTAL + coordinate) / 8) === 0;
    return isZero(X) && isZero(Y) && !isZero(Z);
  }

  /** A counting sort by the digits at these bits. Windows have to be sorted from the lowest on, for the carries. */
  #sort({ entries, ends }: Lane, count: number, bit: number, width: number): void {
    const view = this.#view;
    const carries = this.#carries;
    const digits = this.#digits;
    const half = 1 << (width - 1);
    const mask = (1 << width) - 1;
    ends.fill(0);
    for (let i = 0; i < count; i++) {
      const value = ((view.getUint32(i * SCALAR_STRIDE + (bit >> 3), true) >>> (bit & 7)) & mask) + carries[i]!;
      // Without branches, which would be mispredicted half of the time.
      const carry = (half - value) >>> 31;
      const size = ((value - (carry << width)) ^ -carry) + carry;
      carries[i] = carry;
      digits[i] = 2 * size + carry;
      ends[size]!++;
    }
    for (let size = half, start = 0; size >= 0; size--) {
      const length = ends[size]!;
      ends[size] = start;
      start += length;
    }
    for (let i = 0; i < count; i++)
      entries[ends[digits[i]! >> 1]!++] = ENTRIES + i * ENTRY_BYTES + (digits[i]! & 1) * NUMBER_BYTES;
  }

  /** Leaves the sums of both windows at position 1 of the partial sums. */
  #sumWindows(digitMax: number): void {
    const { addEntries, addPoints } = this.#curve.run;
    const [first, second] = this.#lanes;
    this.#reset(RUNNING_SUM);
    // A lane that is finished goes on adding, but its sum is not read again.
    for (let added = 0, one = digitMax, other = digitMax; ; added++) {
      for (; one > 0 && first.ends[one] === added; one--)
        this.#copyPoint(RUNNING_SUM / 8, PARTIAL_SUMS / 8 + one * POINTS_LENGTH);
      for (; other > 0 && second.ends[other] === added; other--)
        this.#copyPoint(RUNNING_SUM / 8 + 1, PARTIAL_SUMS / 8 + other * POINTS_LENGTH + 1);
      if (one === 0 && other === 0) break;
      addEntries(first.entries[added]!, second.entries[added]!);
    }
    for (let digit = 2; digit <= digitMax; digit++)
      addPoints(PARTIAL_SUMS + POINTS_BYTES, PARTIAL_SUMS + digit * POINTS_BYTES);
  }

  /** Copies one of two points, by the indexes of their first limbs. */
  #copyPoint(from: number, to: number): void {
    const { floats } = this.#curve;
    for (let i = 0; i < POINTS_LENGTH; i += 2) floats[to + i] = floats[from + i]!;
  }

  #reset(address: number): void {
    this.#curve.floats.copyWithin(address / 8, NEUTRAL / 8, NEUTRAL / 8 + POINTS_LENGTH);
  }
}
