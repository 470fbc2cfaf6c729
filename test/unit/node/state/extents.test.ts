import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { createExtentAllocator } from '../../../../node/state/extents.ts';

const KIB = 1_024;

it('never hands out a byte twice, and has one gap when everything is freed', async () => {
  const step = fc.record({ length: fc.nat(20 * KIB), freed: fc.array(fc.nat(), { maxLength: 1 }) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 100, size: 'max' }), steps => {
      const extents = createExtentAllocator();
      const held: [offset: number, length: number][] = [];
      for (const { length, freed } of steps) {
        const offset = extents.allocate(length);
        expect(held.filter(([at, bytes]) => at < offset + length && offset < at + bytes)).toEqual([]);
        expect(offset + length).toBeLessThanOrEqual(extents.size);
        held.push([offset, length]);
        for (const at of freed) extents.free(...held.splice(at % held.length, 1)[0]!);
      }
      for (const each of held) extents.free(...each);
      expect(extents.allocate(extents.size)).toBe(0);
    }),
  );
});

it('takes the shortest gap that fits, or else extends the one at the end', () => {
  const extents = createExtentAllocator();
  const lengths = [8, 1, 4, 1, 2].map(each => each * KIB);
  const offsets = lengths.map(extents.allocate);
  for (const i of [0, 2, 4]) extents.free(offsets[i]!, lengths[i]!);
  expect([3, 1, 9, 8].map(each => extents.allocate(each * KIB) / KIB)).toEqual([9, 12, 14, 0]);
});
