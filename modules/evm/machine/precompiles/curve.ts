/** Ethereum's encoding of a pairing-friendly curve, on an instance of mcl. Whatever is invalid gives null. */
import type Mcl from 'mcl-wasm';
import { type Bytes, compareBytes, concatBytes } from '../../../../ledger/types/bytes.ts';
import { bytesOfNumber, itemsIn } from './precompile.ts';

export interface CurveForm {
  readonly modulus: bigint;
  readonly fieldBytes: number;
  /** Of the two parts of an element of Fp². */
  readonly isImaginaryFirst: boolean;
}

export interface Field<F> {
  readonly bytes: number;
  readonly one: F;
  read(bytes: Bytes): F | null;
  write(element: F): Bytes;
}

/** What the library's G1 and G2 have in common. */
type Point<F> = Record<'setX' | 'setY' | 'setZ', (to: F) => void> &
  Record<'getX' | 'getY', () => F> &
  (Mcl.G1 | Mcl.G2);

const SCALAR_BYTES = 32;
/** The library passes the terms of a sum on its stack, which is small. */
const TERMS_MAX = 64;

export class Group<F, P extends Point<F>> {
  readonly field: Field<F>;
  readonly pointBytes: number;
  readonly termBytes: number;
  readonly #mcl: typeof Mcl;
  readonly #Point: new () => P;

  constructor(mcl: typeof Mcl, Point: new () => P, field: Field<F>) {
    this.field = field;
    this.pointBytes = 2 * field.bytes;
    this.termBytes = this.pointBytes + SCALAR_BYTES;
    this.#mcl = mcl;
    this.#Point = Point;
  }

  /** A point of the curve. Zeros stand for the point at infinity. */
  read(bytes: Bytes): P | null {
    const point = new this.#Point();
    if (bytes.every(byte => byte === 0)) return point;
    const x = this.field.read(bytes.subarray(0, this.field.bytes));
    const y = this.field.read(bytes.subarray(this.field.bytes));
    if (x === null || y === null) return null;
    point.setX(x);
    point.setY(y);
    point.setZ(this.field.one);
    return point.isValid() ? point : null;
  }

  readInSubgroup(bytes: Bytes): P | null {
    const point = this.read(bytes);
    return point?.isValidOrder() ? point : null;
  }

  write(point: P): Bytes {
    if (point.isZero()) return new Uint8Array(this.pointBytes);
    point.normalize();
    return concatBytes(this.field.write(point.getX()), this.field.write(point.getY()));
  }

  /** Adds two points. */
  add(input: Bytes): Bytes | null {
    if (input.length !== 2 * this.pointBytes) return null;
    const [one, other] = itemsIn(input, this.pointBytes)!.map(bytes => this.read(bytes));
    return one && other ? this.write(this.#mcl.add(one, other)) : null;
  }

  /** Sums the products of points and scalars. */
  multiply(input: Bytes): Bytes | null {
    const terms = itemsIn(input, this.termBytes) ?? [];
    const points = terms.map(term => this.readInSubgroup(term.subarray(0, this.pointBytes)));
    if (terms.length === 0 || !points.every(point => point !== null)) return null;
    const scalars = terms.map(term => {
      const scalar = new this.#mcl.Fr();
      scalar.setBigEndianMod(term.subarray(this.pointBytes));
      return scalar;
    });
    let sum = new this.#Point();
    for (let at = 0; at < terms.length; at += TERMS_MAX)
      sum = this.#mcl.add(sum, this.#mcl.mulVec(points.slice(at, at + TERMS_MAX), scalars.slice(at, at + TERMS_MAX)));
    return this.write(sum);
  }
}

function baseField(mcl: typeof Mcl, { modulus, fieldBytes }: CurveForm): Field<Mcl.Fp> {
  const limit = bytesOfNumber(modulus, fieldBytes);
  const one = new mcl.Fp();
  one.setInt(1);
  return {
    bytes: fieldBytes,
    one,
    read(bytes) {
      if (compareBytes(bytes, limit) >= 0) return null;
      const element = new mcl.Fp();
      element.setBigEndianMod(bytes);
      return element;
    },
    write: element => bytesOfNumber(BigInt(`0x${element.getStr(16)}`), fieldBytes),
  };
}

function extensionField(mcl: typeof Mcl, base: Field<Mcl.Fp>, { isImaginaryFirst }: CurveForm): Field<Mcl.Fp2> {
  const ordered = <T>(parts: T[]): T[] => (isImaginaryFirst ? parts.reverse() : parts);
  const one = new mcl.Fp2();
  one.setInt(1, 0);
  return {
    bytes: 2 * base.bytes,
    one,
    read(bytes) {
      const [real, imaginary] = ordered(itemsIn(bytes, base.bytes)!.map(base.read));
      if (!real || !imaginary) return null;
      const element = new mcl.Fp2();
      element.set_a(real);
      element.set_b(imaginary);
      return element;
    },
    write: element => concatBytes(...ordered([element.get_a(), element.get_b()].map(base.write))),
  };
}

export class Curve {
  readonly g1: Group<Mcl.Fp, Mcl.G1>;
  readonly g2: Group<Mcl.Fp2, Mcl.G2>;
  readonly pairBytes: number;
  readonly #mcl: typeof Mcl;

  /** The library must be initialised for the curve. */
  constructor(mcl: typeof Mcl, form: CurveForm) {
    // Otherwise `isValid` would refuse the points outside the subgroup, which may be added.
    mcl.verifyOrderG1(false);
    mcl.verifyOrderG2(false);
    const base = baseField(mcl, form);
    this.g1 = new Group(mcl, mcl.G1, base);
    this.g2 = new Group(mcl, mcl.G2, extensionField(mcl, base, form));
    this.pairBytes = this.g1.pointBytes + this.g2.pointBytes;
    this.#mcl = mcl;
  }

  /** Returns a word that says whether the product of the pairings is 1. */
  checkPairings(input: Bytes): Bytes | null {
    const { g1, g2 } = this;
    const pairs = itemsIn(input, this.pairBytes);
    if (pairs === null) return null;
    let product = new this.#mcl.GT();
    product.setInt(1);
    for (const pair of pairs) {
      const p = g1.readInSubgroup(pair.subarray(0, g1.pointBytes));
      const q = g2.readInSubgroup(pair.subarray(g1.pointBytes));
      if (p === null || q === null) return null;
      if (!p.isZero() && !q.isZero()) product = this.#mcl.mul(product, this.#mcl.millerLoop(p, q));
    }
    return bytesOfNumber(this.#mcl.finalExp(product).isOne() ? 1n : 0n, 32);
  }
}
