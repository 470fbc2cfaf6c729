import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Changes, headsAt } from '../../../../ledger/state/change.ts';
import { DIGEST_BYTES } from '../../../../ledger/state/path.ts';
import { setDigest } from '../../../../ledger/state/views.ts';
import { shortBinaryString } from '../../../../ledger/types/bytes.ts';

/** Paths with a common beginning of any length, of the lowest or the highest bytes. */
const paths = fc
  .record({
    shared: fc.integer({ min: 0, max: DIGEST_BYTES }),
    byte: fc.constantFrom(0, 0xff),
    digests: fc.array(fc.uint8Array({ minLength: DIGEST_BYTES, maxLength: DIGEST_BYTES }), { maxLength: 100 }),
  })
  .map(({ shared, byte, digests }) => digests.map(each => shortBinaryString(each.slice().fill(byte, 0, shared))));

test('changes are sorted by path, however alike their paths begin and whatever their values are', async () => {
  await fc.assert(
    fc.property(paths, fc.integer({ min: 0, max: DIGEST_BYTES - 2 }), (unsorted, sharedBytes) => {
      const changes = new Changes();
      for (const [i, path] of unsorted.entries()) {
        const at = changes.add(i - 1);
        setDigest(changes.view, at, path);
      }
      expect(changes.sort(sharedBytes)).toBe(new Set(unsorted).size === unsorted.length);
      const sorted = headsAt(changes.view, changes.starts).map(head => head.slice(0, DIGEST_BYTES));
      expect(sorted).toEqual(unsorted.toSorted());
    }),
    { numRuns: 500 },
  );
});
