/** Reads the values of events and of query parameters, so that they can be compared. */

import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { parseTime } from '../../../../ledger/types/timestamp.ts';
import { invalidValue } from '../../../../node/module.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import { expandCompact, type Terms } from '../../rules/epcis/json-ld-context.ts';
import type { ParseValue } from '../event-filters.ts';
import { type Amount, amountOf, compareAmounts, parseNumber } from './amounts.ts';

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
