import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { addPeriod, type Period, periodsWithin } from '../../../../modules/supply/rules/recall/periods.ts';

const period = fc.tuple(fc.nat(60), fc.integer({ min: -3, max: 12 })).map(([from, ms]): Period => [from, from + ms]);

/** In steps of a half, which tells periods that share a moment from those that follow each other. */
const momentsOf = ([from, until]: Period) => Array.from({ length: 2 * (until - from) + 1 }, (_, i) => from + i / 2);

it('periods behave like a set of moments', async () => {
  await fc.assert(
    fc.property(fc.array(period, { maxLength: 30, size: 'max' }), added => {
      const byThing = new Map<string, Period[]>([['crate', []]]);
      const moments = new Set<number>();
      for (const each of added) {
        const known = momentsOf(each).filter(moment => moments.has(moment));
        expect(periodsWithin(byThing.get('crate')!, each).flatMap(momentsOf)).toEqual(known);
        expect(addPeriod(byThing, 'crate', each)).toBe(known.length < momentsOf(each).length);
        for (const moment of momentsOf(each)) moments.add(moment);
      }
      expect(byThing.get('crate')!.flatMap(momentsOf)).toEqual([...moments].sort((a, b) => a - b));
    }),
  );
});
