import fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { RECENT_BYTES_MAX, withRecentWrites } from '../../../../ledger/state/recent-writes.ts';
import { emptyTree, treeRoot, update } from '../../../../ledger/state/tree.ts';

const KEYS = [...'abcdef'];
const blocks = fc.array(fc.array(fc.tuple(fc.constantFrom(...KEYS), fc.option(fc.uint8Array({ maxLength: 3 })))));

describe('a tree with recent writes', () => {
  test('has the content of the plain tree after each block', () => {
    fc.assert(
      fc.property(blocks, all => {
        let [plain, cached] = [emptyTree, emptyTree];
        for (const writes of all.map(each => new Map(each))) {
          plain = update(plain, writes);
          cached = withRecentWrites(update(cached, writes), writes);
          expect(KEYS.map(cached.get)).toEqual(KEYS.map(plain.get));
          expect(treeRoot(cached)).toBe(treeRoot(plain));
        }
      }),
    );
  });

  test('searches the tree only for other keys', () => {
    const writes = new Map([['a', Uint8Array.of(1)]]);
    const tree = update(emptyTree, writes);
    const get = vi.spyOn(tree, 'get');
    ['a', 'b'].forEach(withRecentWrites(tree, writes).get);
    expect(get.mock.calls).toEqual([['b']]);
  });

  test.each([
    ['an empty block', new Map()],
    ['large writes', new Map([['a', new Uint8Array(RECENT_BYTES_MAX)]])],
  ])('keeps nothing for %s', (_, writes) => {
    const tree = update(emptyTree, writes);
    expect(withRecentWrites(tree, writes)).toBe(tree);
  });
});
