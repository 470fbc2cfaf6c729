/**
 * The inverse modulo p = 2^255 − 19, after Bernstein and Yang, "Fast constant-time gcd computation and modular
 * inversion" (2019), §11. This version is not constant-time, so it is only for public numbers.
 */

import { isZero, regroup } from './limbs.ts';

/** Size of a limb in bits. So many division steps depend only on the lowest limbs. */
const SIZE = 26;
const LIMBS = 10;
const SIZES = new Uint8Array(LIMBS).fill(SIZE);
const BASE = 2 ** SIZE;
/** 2^255 in the highest limb. */
const TOP = 2 ** (255 - SIZE * (LIMBS - 1));
/** Modulo the base: 19 times this is 2 · BASE + 1. */
const INVERSE_OF_19 = (2 * BASE + 1) / 19;

/** The next {@link SIZE} division steps replace f and g by (uf + vg) / BASE and (qf + rg) / BASE. */
interface Steps {
  /** The difference of the sizes of f and g, estimated: δ in the paper. */
  delta: number;
  u: number;
  v: number;
  q: number;
  r: number;
}

/** Takes the lowest limbs of f and g. */
function divide(steps: Steps, lowestF: number, lowestG: number): void {
  let { delta } = steps;
  let f = lowestF | 0;
  let g = lowestG | 0;
  let u = 1;
  let v = 0;
  let q = 0;
  let r = 1;
  for (let left = SIZE; ; ) {
    const stop = g | (1 << left);
    const zeros = 31 - Math.clz32(stop & -stop);
    g >>= zeros;
    u <<= zeros;
    v <<= zeros;
    delta += zeros;
    left -= zeros;
    if (left === 0) break;
    if (delta > 0) {
      delta = -delta;
      const oldF = f;
      const oldU = u;
      const oldV = v;
      f = g;
      u = q;
      v = r;
      g = -oldF | 0;
      q = -oldU | 0;
      r = -oldV | 0;
    }
    // While delta is not positive, each step adds f to g if g is odd, and halves g. w stands for all of these
    // additions: it is −g / f modulo 2^bits, as f(2 − f²) is the inverse of f modulo 64.
    const bits = Math.min(6, left, 1 - delta);
    const w = Math.imul(Math.imul(f, g), Math.imul(f, f) - 2) & ((1 << bits) - 1);
    g = (g + Math.imul(w, f)) | 0;
    q += w * u;
    r += w * v;
  }
  steps.delta = delta;
  steps.u = u;
  steps.v = v;
  steps.q = q;
  steps.r = r;
}

/** Returns how often p has to be added to a number for it to be divisible by the base. */
const multipleOfP = (lowestLimb: number): number => Math.imul(lowestLimb, INVERSE_OF_19) & (BASE - 1);

/**
 * Replaces f and g by (uf + vg + mp) / BASE and (qf + rg + np) / BASE, which must be integers. Both are computed in one
 * loop, because a processor can do that at the same time.
 */
function combine(f: Float64Array, g: Float64Array, { u, v, q, r }: Steps, m: number, n: number): void {
  let aboveF = (u * f[0]! + v * g[0]! - 19 * m) / BASE;
  let aboveG = (q * f[0]! + r * g[0]! - 19 * n) / BASE;
  for (let i = 1; i < LIMBS; i++) {
    const top = i === LIMBS - 1 ? TOP : 0;
    const sumF = u * f[i]! + v * g[i]! + m * top + aboveF;
    const sumG = q * f[i]! + r * g[i]! + n * top + aboveG;
    aboveF = Math.floor(sumF / BASE);
    aboveG = Math.floor(sumG / BASE);
    f[i - 1] = sumF - aboveF * BASE;
    g[i - 1] = sumG - aboveG * BASE;
  }
  f[LIMBS - 1] = aboveF;
  g[LIMBS - 1] = aboveG;
}

const limbs = (): Float64Array => new Float64Array(LIMBS);
const f = limbs();
const g = limbs();
const d = limbs();
const e = limbs();
const steps: Steps = { delta: 1, u: 1, v: 0, q: 0, r: 1 };

/**
 * Replaces a number from 1 to p − 1, with limbs of these sizes, by a number that is its inverse modulo p. The lowest
 * limb of the result may be up to 1,000 too large or negative.
 */
export function invert(number: Float64Array, sizes: Uint8Array): void {
  // The steps turn f and g into 1 or −1 and 0. At all times f = d · number and g = e · number, modulo p. d and e grow
  // by less than p in each of at most 29 rounds (§11), so their highest limbs never exceed the base.
  f.fill(0);
  f[0] = -19;
  f[LIMBS - 1] = TOP;
  regroup(number, sizes, g, SIZES);
  d.fill(0);
  e.fill(0)[0] = 1;
  steps.delta = 1;
  while (!isZero(g)) {
    divide(steps, f[0]!, g[0]!);
    const { u, v, q, r } = steps;
    combine(f, g, steps, 0, 0);
    combine(d, e, steps, multipleOfP(u * d[0]! + v * e[0]!), multipleOfP(q * d[0]! + r * e[0]!));
  }
  if (f[LIMBS - 1]! < 0) for (let i = 0; i < LIMBS; i++) d[i]! *= -1;
  const above = regroup(d, SIZES, number, sizes);
  number[0]! += 19 * above;
}
