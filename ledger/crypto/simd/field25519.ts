/**
 * Arithmetic modulo p = 2^255 − 19 for {@link file://./ed25519-simd.ts}. WebAssembly vectors hold two numbers, which
 * are multiplied at the same time. There is no fast multiplication of integers in vectors, so the limbs are
 * floating-point numbers, as in §4 of Bernstein's Curve25519 paper (2006). All results are exact.
 */
import { regroup } from './limbs.ts';
import { type Code, get, joined, load, set, store, vector, type WasmFunction } from './wasm.ts';

export const PRIME = 2n ** 255n - 19n;

export const LIMBS = 12;
/** A number is the sum of its limbs. Limb i is a multiple of 2^POSITIONS[i]. */
const POSITIONS = Array.from({ length: LIMBS + 1 }, (_, i) => Math.ceil((255 * i) / LIMBS));
/** 2^POSITIONS[i]. Powers are slow to compute. */
const WEIGHTS = Float64Array.from(POSITIONS, position => 2 ** position);
/** In bits. */
export const LIMB_SIZES = Uint8Array.from({ length: LIMBS }, (_, i) => POSITIONS[i + 1]! - POSITIONS[i]!);

/** Two numbers modulo p. Both have their limbs next to each other, as in a vector. */
export type Pair = Float64Array;
export const PAIR_LENGTH = 2 * LIMBS;
export const VECTOR_BYTES = 16;
export const PAIR_BYTES = LIMBS * VECTOR_BYTES;

// Memory layout of the multiplication, in bytes.

const ROUNDING_AT = 0;
const FOLD_AT = ROUNDING_AT + PAIR_BYTES;
const FOLDED_AT = FOLD_AT + VECTOR_BYTES;
export const FIELD_BYTES = FOLDED_AT + PAIR_BYTES;

/** 2^255 is 19 modulo p, so products above the highest limb are added to the lowest ones with this factor. */
const FOLD = 19 * 2 ** -255;

export function writeFieldConstants(floats: Float64Array): void {
  // Adding and then subtracting such a number rounds to a multiple of the next limb's weight: 2^52 times this weight is
  // where the precision ends.
  for (let i = 0; i < PAIR_LENGTH; i++) floats[ROUNDING_AT / 8 + i] = 1.5 * 2 ** (52 + POSITIONS[(i >> 1) + 1]!);
  floats.fill(FOLD, FOLD_AT / 8, FOLD_AT / 8 + 2);
}

export const add = joined(vector('f64x2.add'));
export const subtract = joined(vector('f64x2.sub'));
export const multiply = joined(vector('f64x2.mul'));
/**
 * Returns `sum + left · right`. Whether the product is rounded before the addition depends on the processor, so it has
 * to be exact.
 */
const addProduct = (sum: Code, left: Code, right: Code): Code => [left, right, sum, vector('f64x2.relaxed_madd')];

/**
 * The limbs whose excess is carried to the next one, in this order. Six chains of carries go on at the same time,
 * because each has to wait for its previous step. The limbs at which a chain begins are carried again at the end.
 */
const CARRIES = [0, 2, 4, 6, 8, 10, 1, 3, 5, 7, 9, 11, 2, 4, 6, 8, 10, 0];

/** Locals of the multiplication: its parameters, then vectors. */
const RESULT_AT = 0;
const LEFT_AT = 1;
const RIGHT_AT = 2;
const SUMS = 3;
const LEFT = 15;
const RIGHT = 17;
const EXCESS = 18;
const CONSTANT = 19;

/**
 * Multiplies the pairs at the addresses `LEFT_AT` and `RIGHT_AT`. Limbs of the result are at most a 64th above half
 * their size. A factor may be the sum of several results, or a number from {@link limbsOf}, which counts as two: the
 * numbers of terms of both factors, multiplied, must not exceed 12, or the sums of products would need more than 53
 * bits.
 */
function multiplication(): Code {
  const code: Code[] = [];
  const put = (local: number, value: Code): void => void code.push(set(local, value));
  const vectorAt = (limb: number): number => VECTOR_BYTES * limb;
  put(CONSTANT, load(FOLD_AT));
  for (let j = 1; j < LIMBS; j++)
    code.push(store(FOLDED_AT + vectorAt(j), multiply(load(vectorAt(j), get(RIGHT_AT)), get(CONSTANT))));
  const started = new Set<number>();
  const addTo = (limb: number, left: number): void => {
    const sum = SUMS + limb;
    put(sum, started.has(limb) ? addProduct(get(sum), get(left), get(RIGHT)) : multiply(get(left), get(RIGHT)));
    started.add(limb);
  };
  // Two left limbs at a time, so that each right limb is loaded half as often.
  for (let i = 0; i < LIMBS; i += 2) {
    put(LEFT, load(vectorAt(i), get(LEFT_AT)));
    put(LEFT + 1, load(vectorAt(i + 1), get(LEFT_AT)));
    for (let j = -i - 1; j < LIMBS - i; j++) {
      put(RIGHT, j < 0 ? load(FOLDED_AT + vectorAt(j + LIMBS)) : load(vectorAt(j), get(RIGHT_AT)));
      if (i + j >= 0) addTo(i + j, LEFT);
      if (i + j + 1 < LIMBS) addTo(i + j + 1, LEFT + 1);
    }
  }
  for (const i of CARRIES) {
    const sum = SUMS + i;
    const next = SUMS + ((i + 1) % LIMBS);
    put(CONSTANT, load(ROUNDING_AT + vectorAt(i)));
    put(EXCESS, subtract(add(get(sum), get(CONSTANT)), get(CONSTANT)));
    put(sum, subtract(get(sum), get(EXCESS)));
    put(next, add(get(next), i + 1 < LIMBS ? get(EXCESS) : multiply(get(EXCESS), load(FOLD_AT))));
  }
  for (let i = 0; i < LIMBS; i++) code.push(store(vectorAt(i), get(SUMS + i), get(RESULT_AT)));
  return code;
}

/** A function with the addresses of the result and of both factors as parameters. */
export const multiplyFunction = (): WasmFunction & { readonly name: 'multiply' } => ({
  name: 'multiply',
  parameters: 3,
  vectors: CONSTANT + 1 - SUMS,
  code: multiplication(),
});

const scaled = new Float64Array(LIMBS);

/** Writes the limbs of one number of a pair, the first (0) or the second (1), as integers without their weight. */
export function readLimbs(pair: Pair, which: number, to: Float64Array): void {
  for (let i = 0; i < LIMBS; i++) scaled[i] = pair[2 * i + which]! / WEIGHTS[i]!;
  // What is left above the highest limb is added to the lowest one, which can leave something again.
  for (let above = regroup(scaled, LIMB_SIZES, to, LIMB_SIZES); above !== 0; ) {
    to[0]! += 19 * above;
    above = regroup(to, LIMB_SIZES, to, LIMB_SIZES);
  }
  // The number is now below 2^255. Those from p on have to become 0 to 18.
  const lowest = (1 << LIMB_SIZES[0]!) - 19;
  for (let i = LIMBS - 1; i > 0; i--) if (to[i] !== (1 << LIMB_SIZES[i]!) - 1) return;
  if (to[0]! >= lowest) to.fill(0, 1)[0]! -= lowest;
}

/** The reverse of {@link readLimbs}, for both numbers of a pair. */
export function writeLimbs(first: Float64Array, second: Float64Array, pair: Pair): void {
  for (let i = 0; i < LIMBS; i++) {
    pair[2 * i] = first[i]! * WEIGHTS[i]!;
    pair[2 * i + 1] = second[i]! * WEIGHTS[i]!;
  }
}

/** The limbs of a number from 0 to p − 1. */
export function limbsOf(number: bigint): Float64Array {
  return Float64Array.from(LIMB_SIZES, (size, i) => Number(BigInt.asUintN(size, number >> BigInt(POSITIONS[i]!))));
}
