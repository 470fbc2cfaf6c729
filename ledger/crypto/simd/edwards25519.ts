/**
 * Additions of points of edwards25519 (RFC 8032 §5.1), in WebAssembly functions that this file generates. The formulas
 * of Hisil, Wong, Carter and Dawson, "Twisted Edwards Curves Revisited" (2008), §3, need two multiplications at a time,
 * as vectors do. Not constant-time: only for public values.
 */
import {
  add,
  FIELD_BYTES,
  LIMB_SIZES,
  LIMBS,
  limbsOf,
  multiply,
  multiplyFunction,
  PAIR_BYTES,
  PAIR_LENGTH,
  type Pair,
  PRIME,
  readLimbs,
  subtract,
  VECTOR_BYTES,
  writeFieldConstants,
  writeLimbs,
} from './field25519.ts';
import { invert } from './modular-inverse.ts';
import {
  type Code,
  call,
  compile,
  get,
  integer,
  load,
  loadLowerHalf,
  loadQuarters,
  pick,
  set,
  store,
  vector,
  type WasmFunction,
  xor,
} from './wasm.ts';

/** A point by its coordinates modulo p. */
export interface AffinePoint {
  readonly x: bigint;
  readonly y: bigint;
}

/** The constant d of the curve. */
const D = 37095705934669439343138083508754565189542113879843219016388785533085940283555n;

// Memory layout, in bytes.

/**
 * The current point. It has the extended coordinates X, Y, T and Z, where x = X/Z, y = Y/Z and xy = T/Z, in the pairs
 * (X, Y) and (T, Z).
 */
const XY = FIELD_BYTES;
const TZ = XY + PAIR_BYTES;
/** Pairs for factors and products. */
const P = TZ + PAIR_BYTES;
const Q = TZ + 2 * PAIR_BYTES;
const R = TZ + 3 * PAIR_BYTES;
const S = TZ + 4 * PAIR_BYTES;
/** Vectors that change the sign of one number of a pair. */
const NEGATE_FIRST = S + PAIR_BYTES;
const NEGATE_SECOND = NEGATE_FIRST + VECTOR_BYTES;
/** The factors 1 and −2. */
const ONE_AND_MINUS_TWO = NEGATE_SECOND + VECTOR_BYTES;
const SCALES = ONE_AND_MINUS_TWO + VECTOR_BYTES;
/** The pair (2d, 2d). */
const TWO_D = SCALES + VECTOR_BYTES;
const SLOTS = TWO_D + PAIR_BYTES;
const POINT_BYTES = 2 * PAIR_BYTES;
const SLOT_BYTES = 3 * PAIR_BYTES;

/**
 * An entry is a point that is added often: y − x and y + x for each limb, then 2d · xy for each limb. Single precision
 * is enough for a limb, if it is scaled to the range of the exponents.
 */
const ENTRY_BYTES = 3 * 4 * LIMBS;
const PRODUCTS_AT = 2 * 4 * LIMBS;
const SCALE = 2 ** 128;

const HALF = [0, 1, 2, 3, 4, 5, 6, 7];
/** Builds a vector from the halves of two others, which are numbered from 0 to 3. */
const halves = (left: Code, right: Code, ...which: readonly number[]): Code => pick(left, right, HALF, ...which);
const swapped = (value: Code): Code => halves(value, value, 1, 0);
const eachLimb = (code: (offset: number) => Code): Code =>
  Array.from({ length: LIMBS }, (_, i) => code(i * VECTOR_BYTES));
const product = (result: number, left: number, right: number): Code =>
  call(0, integer(result), integer(left), integer(right));

/**
 * Computes the new coordinates, which are X = EF, Y = GH, T = EH and Z = FG. For each limb, `code` sets the local
 * variable `EH` to the pair (E, H), and `FG` to (F, G).
 */
const newPoint = (EH: number, FG: number, code: (offset: number) => Code): Code => [
  eachLimb(at => [
    code(at),
    store(P + at, get(EH)),
    store(Q + at, get(FG)),
    store(R + at, halves(get(EH), get(FG), 0, 2)),
    store(S + at, halves(get(EH), get(FG), 1, 3)),
  ]),
  product(XY, P, Q),
  product(TZ, R, S),
];

function doubling(): Code {
  const EH = 0;
  const FG = 1;
  const GH = 2;
  const EF = 3;
  return [
    eachLimb(at => [
      set(GH, load(XY + at)),
      store(P + at, halves(add(get(GH), swapped(get(GH))), load(TZ + at), 0, 3)),
    ]),
    product(Q, XY, XY),
    product(R, P, P),
    newPoint(EH, FG, at => [
      // G = Y² − X² and H = −X² − Y². E has three terms and F four: no product of sums may have more than these 12.
      set(GH, load(Q + at)),
      set(GH, subtract(xor(swapped(get(GH)), load(NEGATE_SECOND)), get(GH))),
      // E = (X + Y)² + H and F = G − 2Z².
      set(EF, add(swapped(get(GH)), multiply(load(R + at), load(ONE_AND_MINUS_TWO)))),
      set(EH, halves(get(EF), get(GH), 0, 3)),
      set(FG, halves(get(EF), get(GH), 1, 2)),
    ]),
  ];
}

/** Takes the address of an entry, and that of NEGATE_FIRST to add the entry or of NEGATE_SECOND to subtract it. */
function addition(): Code {
  const ENTRY = 0;
  const SIGN_AT = 1;
  const EH = 2;
  const FG = 3;
  const SIGN = 4;
  const SCALE_BACK = 5;
  const double = (single: Code): Code => multiply([single, vector('f64x2.promote_low_f32x4')], get(SCALE_BACK));
  /** Turns (a, b) into (b − a, b + a), or into (b + a, a − b) to subtract. */
  const crossed = (value: Code): Code => add(swapped(value), xor(value, get(SIGN)));
  return [
    set(SIGN, load(0, get(SIGN_AT))),
    set(SCALE_BACK, load(SCALES)),
    eachLimb(at => [
      set(EH, load(XY + at)),
      store(P + at, crossed(get(EH))),
      store(Q + at, double(loadLowerHalf(at / 2, get(ENTRY)))),
      store(R + at, double(loadQuarters(PRODUCTS_AT + at / 4, get(ENTRY)))),
    ]),
    product(P, P, Q),
    product(R, R, TZ),
    newPoint(EH, FG, at => [
      set(EH, load(P + at)),
      set(EH, crossed(get(EH))),
      // F = 2Z − C and G = 2Z + C, where C is the product of T and 2d · xy.
      set(FG, load(TZ + at)),
      set(FG, halves(get(FG), get(FG), 1, 1)),
      set(FG, add(get(FG), get(FG), xor(halves(load(R + at), load(R + at), 0, 0), get(SIGN)))),
    ]),
  ];
}

export const pointFunctions = (): readonly (WasmFunction & { readonly name: 'multiply' | 'double' | 'add' })[] => [
  multiplyFunction(),
  { name: 'double', parameters: 0, vectors: 4, code: doubling() },
  { name: 'add', parameters: 2, vectors: 4, code: addition() },
];

export function writePointConstants(floats: Float64Array): void {
  writeFieldConstants(floats);
  floats.set([-0, 0, 0, -0, 1, -2, SCALE, SCALE], NEGATE_FIRST / 8);
}

/**
 * A current point, to which entries of a table are added. It can be saved in slots, from which entries are made. Slots
 * and entries are numbered from 0 on.
 */
export interface Accumulator {
  start(point: AffinePoint): void;
  double(): void;
  /** Adds an entry if the bit `sign` is 0, and subtracts it if that is 1. */
  add(entry: number, sign: number): void;
  /** Begins to load an entry into the processor's cache. Many can be on their way at once, unlike in additions. */
  prefetch(entry: number): void;
  save(slot: number): void;
  load(slot: number): void;
  /**
   * Replaces X and Y of `count` slots from `first` on by the affine coordinates of the point. This takes little longer
   * for many than for one. Such a slot must not be loaded until a point is saved in it again.
   */
  normalise(first: number, count: number): void;
  /** Writes the limbs of both coordinates of a normalised slot. */
  read(slot: number, x: Float64Array, y: Float64Array): void;
  /** Writes the point of a normalised slot to an entry. */
  write(entry: number, slot: number): void;
}

/** Creates an accumulator. An entry takes 144 bytes of memory once it is written, a slot 576. */
export function createAccumulator(slots: number, entries: number): Accumulator {
  const entriesAt = SLOTS + slots * SLOT_BYTES;
  const { memory, run } = compile(pointFunctions(), entriesAt + entries * ENTRY_BYTES);
  const floats = new Float64Array(memory);
  const singles = new Float32Array(memory);
  const pairAt = (at: number): Pair => floats.subarray(at / 8, at / 8 + PAIR_LENGTH);
  writePointConstants(floats);
  writeLimbs(limbsOf((2n * D) % PRIME), limbsOf((2n * D) % PRIME), pairAt(TWO_D));
  const p = pairAt(P);
  const q = pairAt(Q);
  const limbs = new Float64Array(LIMBS);
  const copy = (from: number, to: number, bytes: number): void =>
    void floats.copyWithin(to / 8, from / 8, (from + bytes) / 8);

  const slotAt = (slot: number): number => SLOTS + slot * SLOT_BYTES;
  const points = Array.from({ length: slots }, (_, slot) => pairAt(slotAt(slot)));

  return {
    start({ x, y }) {
      // Written as products, because the limbs of limbsOf are too large for a sum that is squared.
      const xLimbs = limbsOf(x);
      const yLimbs = limbsOf(y);
      const one = limbsOf(1n);
      writeLimbs(xLimbs, yLimbs, p);
      writeLimbs(one, one, q);
      run.multiply(XY, P, Q);
      writeLimbs(xLimbs, one, p);
      writeLimbs(yLimbs, one, q);
      run.multiply(TZ, P, Q);
    },
    double: run.double,
    add: (entry, sign) =>
      run.add(entriesAt + entry * ENTRY_BYTES, NEGATE_FIRST + sign * (NEGATE_SECOND - NEGATE_FIRST)),
    prefetch(entry) {
      const at = (entriesAt + entry * ENTRY_BYTES) >> 2;
      // An entry lies in three cache lines. The compiler would leave out the reads unless their sum is stored, and P
      // holds nothing between operations.
      p[0] = singles[at]! + singles[at + ENTRY_BYTES / 8]! + singles[at + ENTRY_BYTES / 4 - 1]!;
    },
    save: slot => copy(XY, slotAt(slot), POINT_BYTES),
    load: slot => copy(slotAt(slot), XY, POINT_BYTES),
    normalise(first, count) {
      // Montgomery's trick: all Z are inverted with one inversion of their product. A slot has Z twice, and behind it
      // the product of all Z before.
      const z = PAIR_BYTES;
      const product = 2 * PAIR_BYTES;
      q.fill(0).set([1, 1]);
      for (let slot = first; slot < first + count; slot++) {
        const at = (slotAt(slot) + z) / 8;
        for (let j = 0; j < PAIR_LENGTH; j += 2) floats[at + j] = floats[at + j + 1]!;
        copy(Q, slotAt(slot) + product, PAIR_BYTES);
        run.multiply(Q, Q, slotAt(slot) + z);
      }
      readLimbs(q, 0, limbs);
      invert(limbs, LIMB_SIZES);
      writeLimbs(limbs, limbs, p);
      for (let slot = first + count - 1; slot >= first; slot--) {
        const at = slotAt(slot);
        // The pair P is the inverse of the product up to here.
        run.multiply(Q, P, at + product);
        run.multiply(at, at, Q);
        run.multiply(P, P, at + z);
      }
    },
    read(slot, x, y) {
      readLimbs(points[slot]!, 0, x);
      readLimbs(points[slot]!, 1, y);
    },
    write(entry, slot) {
      const from = slotAt(slot) / 8;
      const to = (entriesAt + entry * ENTRY_BYTES) / 4;
      for (let i = 0; i < PAIR_LENGTH; i++) q[i] = floats[from + (i ^ 1)]!;
      run.multiply(Q, Q, slotAt(slot));
      run.multiply(Q, Q, TWO_D);
      for (let i = 0; i < LIMBS; i++) {
        const x = floats[from + 2 * i]!;
        const y = floats[from + 2 * i + 1]!;
        singles[to + 2 * i] = (y - x) / SCALE;
        singles[to + 2 * i + 1] = (y + x) / SCALE;
        singles[to + 2 * LIMBS + i] = q[2 * i]! / SCALE;
      }
    },
  };
}
