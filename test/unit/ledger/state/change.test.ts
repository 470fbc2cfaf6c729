import fc from 'fast-check';
import { expect, test } from 'vitest';
import { sortByPath } from '../../../../ledger/state/change.ts';
import { DEPTH_MAX, DIGEST_BYTES } from '../../../../ledger/state/path.ts';
import { shortBinaryString } from '../../../../ledger/types/bytes.ts';

/** Paths with a common beginning of any length, of the lowest or the highest bytes. */
const paths = fc
  .record({
    shared: fc.integer({ min: 0, max: DIGEST_BYTES }),
    byte: fc.constantFrom(0, 0xff),
    digests: fc.array(fc.uint8Array({ minLength: DIGEST_BYTES, maxLength: DIGEST_BYTES }), { maxLength: 100 }),
  })
  .map(({ shared, byte, digests }) => digests.map(each => shortBinaryString(each.slice().fill(byte, 0, shared))));

test('changes are sorted like strings, however alike their paths begin and whatever depth is given', () => {
  fc.assert(
    fc.property(paths, fc.integer({ min: 0, max: DEPTH_MAX }), (unsorted, depth) => {
      const changes = unsorted.slice();
      expect(sortByPath(changes, depth)).toBe(new Set(unsorted).size === unsorted.length);
      expect(changes).toEqual(unsorted.toSorted());
    }),
    { numRuns: 500 },
  );
});

test('a path appears twice even if its values differ', () => {
  const path = 'p'.repeat(DIGEST_BYTES);
  expect(sortByPath([`${path}a value`, path], 0)).toBe(false);
});
