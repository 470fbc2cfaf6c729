import fc from 'fast-check';
import { expect, it } from 'vitest';
import { BoundedMap } from '../../../../../ledger/types/support/bounded-map.ts';

it('keeps the entries that were set last, whatever was deleted or set again in between', () => {
  const step = fc.record({ key: fc.nat(12), deletes: fc.oneof(fc.constant(false), fc.boolean()) });
  fc.assert(
    fc.property(fc.nat(5), fc.array(step, { maxLength: 200, size: 'max' }), (sizeMax, steps) => {
      const map = new BoundedMap(sizeMax);
      let kept = [];
      for (const [value, { key, deletes }] of steps.entries()) {
        kept = kept.filter(([other]) => other !== key);
        if (deletes) map.delete(key);
        else expect(map.set(key, value)).toEqual(kept.push([key, value]) > sizeMax ? kept.shift() : null);
        expect([...map]).toEqual(kept);
      }
    }),
  );
});
