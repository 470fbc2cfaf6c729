import { expect, it } from 'vitest';
import { groupOf, looksAlike } from '../../../../modules/tokens/cli/earlier-payments.ts';

it.each([
  ['0012', '12'],
  ['12', '12.00'],
  ["'0012", '+12'],
  ['4711.50', '4711,5'],
  ['3.10', '3.1'],
  ['1234567890123456789', '1234567890123450000'],
  ['Lohn März 07', 'LOHN-MARZ-7'],
  ['2026-12-01', '12/1/2026'],
  ['2026-12', 'Dec-26'],
  ['December 2026', '01.12.2026'],
  ['3-4', '04. Mrz'],
  ['true', 'TRUE'],
])('%s may have become %s', (one, other) => {
  expect([looksAlike(one, other), looksAlike(other, one)]).toEqual([true, true]);
  expect(groupOf(one)).toBe(groupOf(other));
});

it.each([
  ['12', '120'],
  ['1-12', '11-2'],
  ['1234567890123456788', '1234567890123456789'],
  ['salary-11', 'salary-12'],
  ['2026-01-02', '2026-02-01'],
  ['Nov-26', '2026-12'],
  ['May 2026', 'June 2026'],
  ['✅', '❌'],
])('%s is another name than %s', (one, other) => expect(looksAlike(one, other)).toBe(false));
