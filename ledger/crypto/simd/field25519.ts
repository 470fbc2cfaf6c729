/**
 * Arithmetic modulo p = 2^255 − 19. WebAssembly vectors hold two numbers, which are multiplied at the same time. There
 * is no fast multiplication of integers in vectors, so the limbs are floating-point numbers of 42 or 43 bits. Two fused
 * multiply-adds split their product exactly into a high and a low part (Emmart, Zheng and Weems, ARITH 2018).
 */
import type { Bytes } from '../../types/bytes.ts';
import { type Code, compile, get, joined, load, set, store, vector, type WasmFunction } from './wasm.ts';

export const PRIME = 2n ** 255n - 19n;

export const LIMBS = 6;
/** A number is the sum of its limbs. Limb i is a multiple of 2^POSITIONS[i], and may be negative. */
export const POSITIONS = Array.from({ length: LIMBS + 1 }, (_, i) => Math.ceil((255 * i) / LIMBS));

export const VECTOR_BYTES = 16;
/** A pair is two numbers, whose limbs alternate. */
export const PAIR_BYTES = LIMBS * VECTOR_BYTES;
export const PAIR_LENGTH = 2 * LIMBS;

// The constants of the multiplication are at the start of the memory.
const ROUNDING_AT = 0;
const FOLD_AT = ROUNDING_AT + PAIR_BYTES;
const DOUBLE_FOLD_AT = FOLD_AT + VECTOR_BYTES;
export const FIELD_BYTES = DOUBLE_FOLD_AT + VECTOR_BYTES;

/** 2^255 is 19 modulo p, so products above the highest limb are added to the lowest ones with this factor. */
const FOLD = 19 * 2 ** -255;

export function writeFieldConstants(floats: Float64Array): void {
  // A sum with such a number is rounded to a multiple of the next limb's weight, where its precision ends.
  for (let i = 0; i < PAIR_LENGTH; i++) floats[ROUNDING_AT / 8 + i] = 1.5 * 2 ** (52 + POSITIONS[(i >> 1) + 1]!);
  floats.fill(FOLD, FOLD_AT / 8, FOLD_AT / 8 + 2);
  floats.fill(2 * FOLD, DOUBLE_FOLD_AT / 8, DOUBLE_FOLD_AT / 8 + 2);
}

export const add = joined(vector('f64x2.add'));
export const subtract = joined(vector('f64x2.sub'));
const multiply = joined(vector('f64x2.mul'));
const multiplyAdd = (left: Code, right: Code, sum: Code): Code => [left, right, sum, vector('f64x2.relaxed_madd')];

/** Whether this processor rounds a multiply-add only once. Where it does not, the multiplication is wrong. */
export function isFused(): boolean {
  const code = store(2 * VECTOR_BYTES, multiplyAdd(load(0), load(0), load(VECTOR_BYTES)));
  const { memory, run } = compile([{ name: 'probe', parameters: 0, vectors: 0, code }], 3 * VECTOR_BYTES);
  const floats = new Float64Array(memory);
  floats.set([2 ** 30 + 1, 0, -(2 ** 60 + 2 ** 31), 0]);
  run.probe();
  return floats[4] === 1;
}

/**
 * The parameters are the addresses of the result and of the factors. Limbs of the result are hardly more than half
 * their size. A factor may be a sum of results: the numbers of terms of both factors, multiplied, must not exceed 12.
 */
function product<Name extends 'multiply' | 'square'>(name: Name): WasmFunction & { readonly name: Name } {
  const isSquare = name === 'square';
  const parameters = isSquare ? 2 : 3;
  const code: Code[] = [];
  let locals = parameters;
  function local(value: Code): Code {
    code.push(set(locals, value));
    return get(locals++);
  }
  const known = new Map<string, Code>();
  function once(value: Code): Code {
    const key = String(value);
    if (!known.has(key)) known.set(key, local(value));
    return known.get(key)!;
  }
  const left = (i: number): Code => once(load(VECTOR_BYTES * i, get(1)));
  function right(j: number, isFolded: boolean, isTwice: boolean): Code {
    const limb = isSquare ? left(j) : load(VECTOR_BYTES * j, get(2));
    if (isFolded) return once(multiply(limb, load(isTwice ? DOUBLE_FOLD_AT : FOLD_AT)));
    if (isTwice) return once(add(limb, limb));
    return isSquare ? limb : once(limb);
  }
  const rounding = (k: number): Code => local(load(ROUNDING_AT + VECTOR_BYTES * k));

  const lows: Code[] = [];
  const highs: Code[] = [];
  for (let k = LIMBS - 1; k >= 0; k--) {
    const start = rounding(k);
    let high = start;
    let low: Code | null = null;
    for (let i = 0; i < LIMBS; i++) {
      const j = (k - i + LIMBS) % LIMBS;
      if (isSquare && j < i) continue;
      const factors = [left(i), right(j, i > k, isSquare && i !== j)] as const;
      const higher = local(multiplyAdd(...factors, high));
      const error = multiplyAdd(...factors, subtract(high, higher));
      low = local(low ? add(low, error) : error);
      high = higher;
    }
    lows[k] = low!;
    highs[k] = local(subtract(high, start));
  }
  const withCarry = (k: number, own: Code, carries: readonly Code[]): Code =>
    k === 0 ? multiplyAdd(carries[LIMBS - 1]!, load(FOLD_AT), own) : add(own, carries[k - 1]!);
  const sums = lows.map((low, k) => local(withCarry(k, low, highs)));
  const excesses = sums.map((sum, k) => {
    const constant = rounding(k);
    return local(subtract(add(sum, constant), constant));
  });
  for (const [k, sum] of sums.entries())
    code.push(store(VECTOR_BYTES * k, withCarry(k, subtract(sum, excesses[k]!), excesses), get(0)));
  return { name, parameters, vectors: locals - parameters, code };
}

/** These must be the first functions of a module. */
export const fieldFunctions = () => [product('multiply'), product('square')] as const;
export const MULTIPLY = 0;
export const SQUARE = 1;

/** Powers are slow to compute. */
const POWERS = Float64Array.from({ length: 256 }, (_, i) => 2 ** i);
const INVERSE_POWERS = POWERS.map(power => 1 / power);

/** Writes the lowest 255 bits of 32 bytes, little-endian, as the number whose first limb is `floats[to]`. */
export function writeNumber(bytes: Bytes, from: number, floats: Float64Array, to: number): void {
  let rest = 0;
  let bits = 0;
  let at = 0;
  for (let i = 0; i < LIMBS; i++) {
    const size = POSITIONS[i + 1]! - POSITIONS[i]!;
    for (; bits < size; bits += 8, at++) rest += (bytes[from + at]! & (at === 31 ? 0x7f : 0xff)) * POWERS[bits]!;
    const above = Math.floor(rest * INVERSE_POWERS[size]! + 0.5);
    floats[to + 2 * i] = (rest - above * POWERS[size]!) * POWERS[POSITIONS[i]!]!;
    rest = above;
    bits -= size;
  }
  floats[to]! += 19 * rest;
}

/** For the result of a multiplication, which lies between −p and p: it is 0 modulo p only if its sign is 0. */
export function signOf(floats: Float64Array, at: number): number {
  for (let i = LIMBS - 1; i >= 0; i--) if (floats[at + 2 * i] !== 0) return floats[at + 2 * i]! < 0 ? -1 : 1;
  return 0;
}
