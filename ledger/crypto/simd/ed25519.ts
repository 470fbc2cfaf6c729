/**
 * Checks the cofactored equations of many Ed25519 signatures at once (Bernstein et al., "High-speed high-security
 * signatures", §5): Σ z·R + Σ (z·k)·A − (Σ z·S)·B must have small order. Each z is a secret random number of 128 bits,
 * so a batch with an invalid signature passes with a probability of 2^−128. Nothing else here is secret.
 */
import { randomFillSync } from 'node:crypto';
import { assert } from '../../types/assert.ts';
import { type Bytes, fromHex } from '../../types/bytes.ts';
import { type Sodium, view } from '../sodium.ts';
import { decompress, POINT_BYTES } from './decompression.ts';
import { createCurve, ENTRY_BYTES } from './edwards25519.ts';
import { ENTRIES, Pippenger, SCALAR_STRIDE, TERMS_MAX } from './pippenger.ts';

export const BATCH_MAX = (TERMS_MAX - 1) / 2;

const MINUS_BASE = fromHex(`58${'66'.repeat(30)}e6`)!;
const COEFFICIENT_BYTES = 16;

// Scalars are multiplied in limbs of 3 bytes. libsodium reduces them, but its binding cannot multiply.
const LIMB = 2 ** 24;
const COEFFICIENT_LIMBS = 6;
const SCALAR_LIMBS = 11;
const PRODUCT_LIMBS = COEFFICIENT_LIMBS + SCALAR_LIMBS;

/** The bytes after the last are taken as zeros. */
function readLimbs(bytes: Bytes, from: number, to: number, limbs: Float64Array): void {
  for (let i = 0, at = from; i < limbs.length; i++, at += 3)
    limbs[i] = bytes[at]! | (at + 1 < to ? bytes[at + 1]! << 8 : 0) | (at + 2 < to ? bytes[at + 2]! << 16 : 0);
}

/** Adds a product to `sum`, which must be less than 2^408 afterwards. */
function addProduct(sum: Float64Array, coefficient: Float64Array, scalar: Float64Array): void {
  let rest = 0;
  for (let k = 0; k < PRODUCT_LIMBS; k++) {
    rest += sum[k]!;
    for (let i = Math.max(0, k + 1 - SCALAR_LIMBS); i < COEFFICIENT_LIMBS && i <= k; i++)
      rest += coefficient[i]! * scalar[k - i]!;
    const above = Math.floor(rest / LIMB);
    sum[k] = rest - above * LIMB;
    rest = above;
  }
}

/** The terms are −B, then all A, then all R. Use it only where `isFused()`. */
export class SignatureBatch {
  readonly #sodium: Sodium;
  readonly #curve = createCurve();
  readonly #sum = new Pippenger(this.#curve);
  readonly #scalars = Array.from({ length: TERMS_MAX }, (_, i) =>
    this.#sum.scalars.subarray(i * SCALAR_STRIDE, i * SCALAR_STRIDE + 32),
  );
  readonly #points = new Uint8Array(2 * BATCH_MAX * POINT_BYTES);
  readonly #random = new Uint8Array(BATCH_MAX * COEFFICIENT_BYTES);
  readonly #coefficient = new Float64Array(COEFFICIENT_LIMBS);
  readonly #factor = new Float64Array(SCALAR_LIMBS);
  readonly #ofKey = new Float64Array(PRODUCT_LIMBS);
  readonly #ofBase = new Float64Array(PRODUCT_LIMBS);
  readonly #wide = new Uint8Array(64);
  #size = 0;
  #added = 0;

  constructor(sodium: Sodium) {
    this.#sodium = sodium;
    decompress(this.#curve, MINUS_BASE, 1, ENTRIES);
  }

  /** Begins a batch of exactly `size` signatures. */
  begin(size: number): void {
    assert(size > 0 && size <= BATCH_MAX, 'no batch can have this size');
    this.#size = size;
    this.#added = 0;
    this.#ofBase.fill(0);
    randomFillSync(this.#random, 0, size * COEFFICIENT_BYTES);
  }

  /**
   * `challenge` is k, reduced. The caller has to refuse points of small order, encodings that are not canonical, and an
   * S that is not reduced.
   */
  add(key: Bytes, signature: Bytes, challenge: Bytes): void {
    const i = this.#added++;
    const points = this.#points;
    const random = this.#random;
    const atR = (this.#size + i) * POINT_BYTES;
    points.set(key, i * POINT_BYTES);
    for (let j = 0; j < POINT_BYTES; j++) points[atR + j] = signature[j]!;
    const atZ = i * COEFFICIENT_BYTES;
    const ofR = this.#scalars[1 + this.#size + i]!;
    for (let j = 0; j < ofR.length; j++) ofR[j] = j < COEFFICIENT_BYTES ? random[atZ + j]! : 0;
    readLimbs(random, atZ, atZ + COEFFICIENT_BYTES, this.#coefficient);
    readLimbs(signature, 32, 64, this.#factor);
    addProduct(this.#ofBase, this.#coefficient, this.#factor);
    readLimbs(challenge, 0, 32, this.#factor);
    addProduct(this.#ofKey.fill(0), this.#coefficient, this.#factor);
    this.#reduce(this.#ofKey, 1 + i);
  }

  /** Returns whether all signatures are valid. */
  holds(): boolean {
    const size = this.#size;
    assert(this.#added === size, 'the batch is incomplete');
    this.#reduce(this.#ofBase, 0);
    return (
      decompress(this.#curve, this.#points, 2 * size, ENTRIES + ENTRY_BYTES) &&
      this.#sum.hasSmallOrder(1 + 2 * size, 1 + size)
    );
  }

  #reduce(limbs: Float64Array, term: number): void {
    const wide = this.#wide;
    for (let i = 0; i < PRODUCT_LIMBS; i++) {
      const limb = limbs[i]! | 0;
      wide[3 * i] = limb;
      wide[3 * i + 1] = limb >> 8;
      wide[3 * i + 2] = limb >> 16;
    }
    this.#sodium.crypto_core_ed25519_scalar_reduce(view(this.#scalars[term]!), view(wide));
  }
}
