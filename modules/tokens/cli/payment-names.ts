/**
 * Recognises the name of a payment after a spreadsheet or a person has rewritten it. The ledger compares names letter by
 * letter, so it would pay the row again.
 */
import { halfWidth } from '../../../cli/module.ts';

/** Returns a whole number as a spreadsheet saves it, such as `12` for `0012`; null for any other name. */
export const plainNumber = (name: string): string | null =>
  /^'?\+?0*(\d+?)(?:[.,]00?)?$/.exec(halfWidth(name))?.[1] ?? null;

/** The words and numbers of a name, without capitals, accents, punctuation and leading zeros. */
function partsOf(name: string): string[] {
  const plain = name
    .normalize('NFKD')
    .replace(/[\u0300-\u036f]/g, '')
    .toLowerCase();
  return plain.match(/[\p{L}\p{M}]+|\p{N}+/gu)?.map(part => part.replace(/^0+(?=\d)/, '')) ?? [name];
}

const MONTHS = ['jan', 'feb', 'mar|mrz', 'apr', 'may|mai', 'jun', 'jul', 'aug', 'sep', 'oct|okt', 'nov', 'dec|dez'].map(
  starts => new RegExp(`^(${starts})`),
);

/** The day, month and year of the century in a name that a spreadsheet may take for a date; null for any other. */
function dateNumbers(name: string): number[] | null {
  const numbers = partsOf(name).map(part =>
    /^(19|20)?\d\d?$/.test(part) ? Number(part) % 100 : MONTHS.findIndex(month => month.test(part)) + 1 || Number.NaN,
  );
  return numbers.length >= 2 && numbers.length <= 3 && !numbers.includes(Number.NaN) ? numbers : null;
}

const formatOf = (date: string): string =>
  date
    .replace(/\d{4}/g, 'Y')
    .replace(/\d+/g, 'N')
    .replace(/(?![YN]\b)\p{L}+/gu, 'M');

/** A spreadsheet changes the format and the order, and adds a missing day or year. */
function isSameDate(one: string, other: string): boolean {
  const first = dateNumbers(one);
  const second = dateNumbers(other);
  if (first === null || second === null) return false;
  if (formatOf(one) === formatOf(other)) return first.join() === second.join();
  const [fewer, more] = first.length < second.length ? [first, second] : [second, first];
  const countIn = (numbers: number[], wanted: number): number => numbers.filter(number => number === wanted).length;
  return fewer.every(number => countIn(fewer, number) <= countIn(more, number));
}

/** Spreadsheets keep 15 digits of a number, and no zeros at the end of its decimals. */
const DIGITS_KEPT = 15;

function savedNumber(name: string): string {
  const whole = plainNumber(name);
  if (whole !== null) return whole.slice(0, DIGITS_KEPT).padEnd(whole.length, '0');
  return name.replace(/^(\d+[.,]\d*[1-9])0+$/, '$1');
}

const looseName = (name: string): string => partsOf(plainNumber(name) ?? name).join(' ');

/** Whether one name may be the other, rewritten. */
export const looksAlike = (one: string, other: string): boolean =>
  looseName(one) === looseName(other) ||
  looseName(savedNumber(one)) === looseName(other) ||
  looseName(one) === looseName(savedNumber(other)) ||
  isSameDate(one, other);

/** Names that look alike have the same group, so that a long list needs no comparison of each with each. */
export const groupOf = (name: string): string =>
  plainNumber(name) === null && dateNumbers(savedNumber(name)) !== null ? 'date' : looseName(savedNumber(name));
