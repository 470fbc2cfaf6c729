import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { fromUtf8, utf8 } from '../../../ledger/types/bytes.ts';
import { OrderedSet } from '../../../modules/coordination/rules/ordered-set.ts';

it('behaves like a sorted set, and leaves nothing behind', async () => {
  const numbers = fc.array(fc.nat(400), { minLength: 300, maxLength: 1_500, size: 'max' });
  await fc.assert(
    fc.property(numbers, fc.constantFrom(0, 100, 1_000), fc.nat(400), (toggles, padding, first) => {
      const state = new Overlay({ get: () => null });
      const [set, model] = [new OrderedSet(state, 's'), new Set<string>()];
      for (const item of toggles.map(number => String(number).padEnd(padding, '-'))) {
        if (model.delete(item)) set.delete(utf8(item));
        else if (model.add(item)) set.add(utf8(item));
      }
      const sorted = [...model].sort();
      for (const from of ['', String(first), sorted[first % sorted.length]!])
        expect([...set.from(utf8(from))].map(fromUtf8)).toEqual(sorted.filter(item => item >= from));
      for (const item of model) set.delete(utf8(item));
      expect([...state.writes().values()].filter(Boolean)).toEqual([]);
    }),
    { numRuns: 15 },
  );
});
