import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { ascendingBlocksWith } from '../../../modules/evm/indexes/runs.ts';

it('finds the blocks that have all terms, oldest first', async () => {
  const heights = fc.uniqueArray(fc.nat(400), { maxLength: 400, size: 'max' });
  const property = fc.property(heights, heights, fc.nat(200), fc.nat(400), async (one, other, from, to) => {
    const listed = new Map<string, number[]>();
    const index = {
      written: async () => {},
      cursor(key: string) {
        if (!listed.has(key)) listed.set(key, listed.size === 0 ? one : other);
        return async (at: number) => {
          const height = Math.max(-1, ...listed.get(key)!.filter(each => each <= at));
          return height < 0 ? null : { height };
        };
      },
    };
    const steps = await Array.fromAsync(ascendingBlocksWith(index as never, [['one'], ['other']], from, to));
    const expected = one.filter(height => other.includes(height) && from <= height && height <= to);
    expect(steps.filter(step => step.isCandidate).map(step => step.height)).toEqual(expected.sort((a, b) => a - b));
  });
  await fc.assert(property, { numRuns: 50 });
});
