import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { BoundedMap } from '../../../../../ledger/types/support/bounded-map.ts';

it('keeps the entries that were set last, whatever was deleted or set again in between', async () => {
  const step = fc.record({ key: fc.nat(12), deletes: fc.oneof(fc.constant(false), fc.boolean()) });
  await fc.assert(
    fc.property(fc.nat(5), fc.array(step, { maxLength: 200, size: 'max' }), (sizeMax, steps) => {
      const map = new BoundedMap(sizeMax);
      let kept = [];
      for (const [value, { key, deletes }] of steps.entries()) {
        kept = kept.filter(([other]) => other !== key);
        if (deletes) map.delete(key);
        else expect(map.push(key, value)).toEqual(kept.push([key, value]) > sizeMax ? kept.shift() : null);
        expect([...map]).toEqual(kept);
      }
    }),
  );
});

it('serves where a Map is expected, and stays bounded when it was cleared', () => {
  const map = new BoundedMap(2).set('a', 1).set('b', 2).set('c', 3);
  expect(map).toBeInstanceOf(Map);
  expect([map.has('a'), map.delete('a'), map.delete('b')]).toEqual([false, false, true]);
  map.set('d', 4).set('e', 5).clear();
  expect([...map.set('f', 6).set('g', 7).set('h', 8).keys()]).toEqual(['g', 'h']);
});
