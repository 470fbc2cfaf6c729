import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { amountOf, compareAmounts, parseNumber } from '../../../../../modules/supply/api/epcis/event-values.ts';

const amount = (text: string, unit: string, isDifference = false) => amountOf(parseNumber(text)!, unit, isDifference);

it.each([
  ['0', 'CEL', '32', 'FAH'],
  ['-40', 'CEL', '-40', 'FAH'],
  ['0', 'KEL', '-273.15', 'CEL'],
  ['0', 'A48', '-459.67', 'FAH'],
  ['16', 'ONZ', '1', 'LBR'],
  ['1', 'LBR', '453.59237', 'GRM'],
  ['1', 'TNE', '1e12', 'MC'],
  ['1', 'GLL', '3.785411784', 'LTR'],
  ['128', 'OZA', '1', 'GLL'],
  ['160', 'OZI', '1', 'GLI'],
  ['1', 'MTQ', '10', 'HLT'],
  ['100', 'CLT', '1', 'DMQ'],
  ['12', 'INH', '1', 'FOT'],
  ['1', 'YRD', '0.9144', 'MTR'],
  ['1013.25', 'MBR', '101.325', 'KPA'],
  ['10', 'BAR', '1', 'MPA'],
])('%s %s is %s %s', (a, unitA, b, unitB) => {
  expect(compareAmounts(amount(a, unitA), amount(b, unitB))).toBe(0);
});

it('converts differences without the zero of the scale', () => {
  expect(compareAmounts(amount('1', 'CEL', true), amount('1.8', 'FAH', true))).toBe(0);
});

it('compares amounts in units that it does not know only with the same unit', () => {
  expect(compareAmounts(amount('2', 'P1'), amount('1', 'P1'))).toBe(1);
  expect(compareAmounts(amount('2', 'P1'), amount('1', 'KGM'))).toBeNaN();
});

it('compares temperatures in the order of their values in kelvin', async () => {
  const kelvin = { KEL: (t: number) => t, CEL: (t: number) => t + 273.15, FAH: (t: number) => (t + 459.67) / 1.8 };
  const unit = fc.constantFrom(...(Object.keys(kelvin) as (keyof typeof kelvin)[]));
  const degrees = fc.integer({ min: -5_000, max: 5_000 }).map(tenths => tenths / 10);
  await fc.assert(
    fc.property(degrees, unit, degrees, unit, (a, unitA, b, unitB) => {
      const difference = kelvin[unitA](a) - kelvin[unitB](b);
      // Closer together, the rounding of the floating-point numbers would count.
      const expected = Math.abs(difference) < 1e-9 ? 0 : Math.sign(difference);
      expect(compareAmounts(amount(String(a), unitA), amount(String(b), unitB))).toBe(expected);
    }),
  );
});

it('refuses what is not a number, or has more digits than numbers in events', () => {
  for (const text of ['', 'x', '1,5', '0x10', `0.${'1'.repeat(101)}`, '1e99'])
    expect(parseNumber(text), text).toBeNull();
});
