/** Exact decimal numbers, in which quantities are counted. Balances never use floating point. */
import { bigUint, type Codec, mapped, struct, uint } from '../../../../ledger/types/codec.ts';

const SCALE_MAX = 30;
const UNITS_BYTES_MAX = 32;
const EXPONENT_MAX = 30;
const DECIMAL = /^(-?)(\d+)(?:\.(\d+))?(?:[eE]([+-]?\d{1,4}))?$/;

/** `units` × 10^-`scale`. Never negative, and without trailing zeros in the fraction; zero has scale 0. */
export interface Decimal {
  readonly units: bigint;
  readonly scale: number;
}

export const ZERO: Decimal = { units: 0n, scale: 0 };

function normalise(units: bigint, scale: number): Decimal {
  let u = units;
  let s = scale;
  while (s > 0 && u % 10n === 0n) {
    u /= 10n;
    s -= 1;
  }
  return { units: u, scale: s };
}

export const decimal: Codec<Decimal> = mapped(
  struct<Decimal>({ units: bigUint(UNITS_BYTES_MAX), scale: uint(SCALE_MAX) }),
  (wire, reader) =>
    normalise(wire.units, wire.scale).scale === wire.scale ? wire : reader.fail('decimal is not in its shortest form'),
  value => value,
);

/**
 * Writes a number in canonical form: no exponent, no leading zeros, no trailing zeros in the fraction, no negative
 * zero. Returns null if the text is not a number, or if its exponent would make it excessively long.
 */
export function canonicalDecimal(text: string): string | null {
  const found = DECIMAL.exec(text);
  if (found === null) return null;
  const exponent = Number(found[4] ?? 0);
  if (Math.abs(exponent) > EXPONENT_MAX) return null;
  const digits = found[2]! + (found[3] ?? '');
  const point = found[2]!.length + exponent;
  const padded = point < 0 ? '0'.repeat(-point) + digits : digits.padEnd(point, '0');
  const start = Math.max(point, 0);
  const whole = padded.slice(0, start).replace(/^0+(?=\d)/, '') || '0';
  let end = padded.length;
  while (end > start && padded[end - 1] === '0') end--;
  const fraction = padded.slice(start, end);
  const magnitude = fraction === '' ? whole : `${whole}.${fraction}`;
  return magnitude === '0' ? '0' : found[1]! + magnitude;
}

/**
 * Parses a non-negative decimal. Returns null for any other text, and for numbers that are too large or too fine for a
 * balance.
 */
export function parseDecimal(text: string): Decimal | null {
  const canonical = canonicalDecimal(text);
  if (canonical === null || canonical.startsWith('-')) return null;
  const [whole, fraction = ''] = canonical.split('.') as [string, string?];
  // Far below the capacity of a balance, so that no sum over the lifetime of a ledger overflows.
  if (whole.length > 20 || fraction.length > SCALE_MAX) return null;
  return { units: BigInt(whole + fraction), scale: fraction.length };
}

export function formatDecimal({ units, scale }: Decimal): string {
  const digits = units.toString().padStart(scale + 1, '0');
  return scale === 0 ? digits : `${digits.slice(0, -scale)}.${digits.slice(-scale)}`;
}

const scaled = (value: Decimal, scale: number): bigint => value.units * 10n ** BigInt(scale - value.scale);

export function addDecimals(a: Decimal, b: Decimal): Decimal {
  const scale = Math.max(a.scale, b.scale);
  return normalise(scaled(a, scale) + scaled(b, scale), scale);
}

/** `a` − `b`, or null if that is negative. */
export function subtractDecimals(a: Decimal, b: Decimal): Decimal | null {
  const scale = Math.max(a.scale, b.scale);
  const difference = scaled(a, scale) - scaled(b, scale);
  return difference < 0n ? null : normalise(difference, scale);
}

export const multiply = ({ units, scale }: Decimal, by: bigint): Decimal => normalise(units * by, scale);

export const isZero = (value: Decimal): boolean => value.units === 0n;

export const covers = (amount: Decimal, needed: Decimal): boolean => subtractDecimals(amount, needed) !== null;

export const lesserOf = (a: Decimal, b: Decimal): Decimal => (subtractDecimals(a, b) === null ? a : b);
