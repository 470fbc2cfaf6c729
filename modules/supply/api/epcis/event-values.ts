/** Reads the values of events and of query parameters, and compares them: amounts exactly, also between units. */

import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parseTime } from '../../../../ledger/types/timestamp.ts';
import { invalidValue } from '../../../../server/errors.ts';
import { canonicalDecimal } from '../../rules/epcis/decimal.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import { expandCompact, type Terms } from '../../rules/epcis/json-ld-context.ts';
import type { ParseValue } from '../event-filters.ts';

/** Digits after the point. The numbers in events have fewer: their length and their exponent are limited. */
const FRACTION_DIGITS = 100;
const ONE = 10n ** BigInt(FRACTION_DIGITS);

/** Parses a decimal number to a multiple of 10^-100. Null if the text is not a number, or has too many digits. */
export function parseNumber(text: string): bigint | null {
  const canonical = text.length > FRACTION_DIGITS ? null : canonicalDecimal(text);
  if (canonical === null) return null;
  const [whole, fraction = ''] = canonical.split('.') as [string, string?];
  return fraction.length > FRACTION_DIGITS ? null : BigInt(whole + fraction.padEnd(FRACTION_DIGITS, '0'));
}

/** For each unit: how much one of it is, and where its scale has its zero. Both are exact in the smallest unit. */
const MEASURES: Readonly<Record<string, Readonly<Record<string, readonly [one: bigint, zero?: bigint]>>>> = {
  /** In hundredths of a degree Rankine. */
  temperature: { KEL: [180n], CEL: [180n, 49_167n], FAH: [100n, 45_967n], A48: [100n] },
  /** In nanograms. */
  mass: {
    MC: [1_000n],
    MGM: [10n ** 6n],
    GRM: [10n ** 9n],
    KGM: [10n ** 12n],
    TNE: [10n ** 15n],
    ONZ: [28_349_523_125n],
    LBR: [453_592_370_000n],
  },
  /** In tenths of a picolitre. */
  volume: {
    MLT: [10n ** 10n],
    CLT: [10n ** 11n],
    DLT: [10n ** 12n],
    LTR: [10n ** 13n],
    HLT: [10n ** 15n],
    CMQ: [10n ** 10n],
    DMQ: [10n ** 13n],
    MTQ: [10n ** 16n],
    OZA: [295_735_295_625n],
    GLL: [37_854_117_840_000n],
    OZI: [284_130_625_000n],
    GLI: [45_460_900_000_000n],
  },
  /** In tenths of a millimetre. */
  length: {
    MMT: [10n],
    CMT: [100n],
    MTR: [10_000n],
    KMT: [10_000_000n],
    INH: [254n],
    FOT: [3_048n],
    YRD: [9_144n],
  },
  /** In pascals. */
  pressure: { PAL: [1n], A97: [100n], MBR: [100n], KPA: [1_000n], BAR: [100_000n], MPA: [1_000_000n] },
};

interface Unit {
  readonly measure: string;
  readonly one: bigint;
  readonly zero: bigint;
}

const UNITS: ReadonlyMap<string, Unit> = new Map(
  Object.entries(MEASURES).flatMap(([measure, units]) =>
    Object.entries(units).map(([code, [one, zero = 0n]]) => [code, { measure, one, zero }] as const),
  ),
);

/** An amount of something that can be measured. */
interface Amount {
  readonly measure: string;
  readonly size: bigint;
}

/**
 * The amount of `number` units. If the unit is not in the table, it can only be compared with amounts of the same unit.
 * A difference has no zero: one of 1 °C is one of 1.8 °F.
 */
export function amountOf(number: bigint, unit: string, isDifference: boolean): Amount {
  const { measure, one, zero } = UNITS.get(unit) ?? { measure: unit, one: 1n, zero: 0n };
  return { measure, size: number * one + (isDifference ? 0n : zero * ONE) };
}

/** Negative if `a` is less than `b`, 0 if they are equal, and NaN if they have different measures. */
export const compareAmounts = (a: Amount, b: Amount): number =>
  a.measure === b.measure ? Number(a.size > b.size) - Number(a.size < b.size) : Number.NaN;

/** A canonical text, a time in ms of Unix time, or an amount. */
export type Value = string | number | Amount;

/** 0 if the values are equal, negative if `a` is less than `b`, and NaN if they have no order. */
export function compareValues(a: Value, b: Value): number {
  if (typeof a === 'object' && typeof b === 'object') return compareAmounts(a, b);
  if (typeof a === 'number' && typeof b === 'number') return a - b;
  return a === b ? 0 : Number.NaN;
}

/** A kind of values. */
export interface Kind {
  /** Whether the name of a parameter ends with a unit, as in `GE_value_CEL`. */
  readonly unit: 'never' | 'optional' | 'always';
  /** Reads a value. `context` is that of the event or of the request, `unit` is empty for a mere number. */
  readonly parse: (text: string, parameter: string, context: Terms, unit: string) => Result<Value, Fault>;
}

export const text = (canonical: ParseValue<string>): Kind => ({ unit: 'never', parse: canonical });

/** Words and URIs, which can have a prefix. */
export const word = (canonical: ParseValue<string>): Kind => ({
  unit: 'never',
  parse: (given, parameter, context) => canonical(expandCompact(given, context), parameter),
});
export const URI = word(uri => ok(canonicalUri(uri)));

/** A date stands for the beginning of the day in UTC. */
const parseDate = (date: string): number | null => parseTime(date) ?? parseTime(`${date}T00:00:00Z`);

export const TIME: Kind = {
  unit: 'never',
  parse(given, parameter) {
    const time = parseDate(given);
    return time === null
      ? invalidValue(parameter, given, 'write it like 2027-12-31 or 2027-12-31T08:00:00Z')
      : ok(time);
  },
};

/** Numbers and amounts. `isDifference` is true for the distance between two amounts. */
export const numeric = (unit: Kind['unit'], isDifference = false): Kind => ({
  unit,
  parse(given, parameter, _, givenUnit) {
    const number = parseNumber(given);
    return number === null
      ? invalidValue(parameter, given, 'write a number like 12.5')
      : ok(amountOf(number, givenUnit, isDifference));
  },
});

/** Values of extension fields: numbers, times or texts. */
export const ANY: Kind = {
  unit: 'never',
  parse(given) {
    const number = parseNumber(given);
    return ok(number === null ? (parseDate(given) ?? canonicalUri(given)) : amountOf(number, '', false));
  },
};
