import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { sha256Hex } from '#crypto';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { type OrderedKeys, orderedKeys } from '../../../../../node/state/ordered/ordered-keys.ts';
import { keyPagesInMemory } from '../memory-swap.ts';

function keysOf(initial: Iterable<string>, bytesMax?: number): OrderedKeys {
  const keys = orderedKeys(keyPagesInMemory(bytesMax));
  for (const each of initial) keys.add(each);
  return keys;
}

const listed = (keys: Iterable<string>, prefix: string, after: string | null, limit: number): string[] =>
  [...keys]
    .filter(key => key.startsWith(prefix) && (after === null || key > after))
    .sort((a, b) => (a < b ? -1 : 1))
    .slice(0, limit);

const listedBack = (keys: Iterable<string>, prefix: string, before: string | null, limit: number): string[] =>
  [...keys]
    .filter(key => key.startsWith(prefix) && (before === null || key < before))
    .sort((a, b) => (a < b ? 1 : -1))
    .slice(0, limit);

describe('ordered keys', () => {
  test('an empty set can grow and shrink again', () => {
    const keys = orderedKeys(keyPagesInMemory());
    keys.delete('a');
    expect([keys.size, keys.list('', null, 10)]).toEqual([0, []]);
    keys.add('a');
    keys.add('a');
    expect([keys.size, keys.list('', null, 10)]).toEqual([1, ['a']]);
    keys.delete('a');
    expect([keys.size, keys.list('a', null, 10)]).toEqual([0, []]);
  });

  test('pages continue after the last key of the previous page, across leaves', () => {
    const all = Array.from({ length: 5_000 }, (_, i) => `k/${String(i).padStart(5, '0')}`);
    const keys = keysOf([...all.toReversed(), 'j', 'l']);
    const seen: string[] = [];
    for (let after: string | null = null; ; after = seen.at(-1)!) {
      const page = keys.list('k/', after, 7);
      seen.push(...page);
      if (page.length < 7) break;
    }
    expect(seen).toEqual(all);
  });

  test.for([
    { bytesMax: Number.POSITIVE_INFINITY, padding: 0, numRuns: 100 },
    { bytesMax: 0, padding: 0, numRuns: 20 },
    { bytesMax: 64 * 1024, padding: 950, numRuns: 30 },
  ])('equal a plain set after any changes, in $bytesMax bytes of memory', async ({ bytesMax, padding, numRuns }) => {
    // Many keys end with a hash, so that they fill several leaves.
    const key = fc
      .tuple(fc.stringMatching(/^[ab]\/[a-d]{0,4}$/), fc.constantFrom('', '/', '/~'))
      .map(([name, end]) => (end === '/' ? `${name}/${sha256Hex(utf8(name))}${'x'.repeat(padding)}` : name + end));
    const change = fc.record({ key, present: fc.boolean() });
    const query = fc.record({
      prefix: fc.constantFrom('', 'a', 'a/', 'b/a', 'c', 'a/abc'),
      after: fc.option(fc.oneof(key, fc.string())),
      limit: fc.integer({ min: 1, max: 600 }),
    });
    await fc.assert(
      fc.property(
        fc.uniqueArray(key),
        fc.array(change, { maxLength: 2_000, size: 'max' }),
        fc.array(query),
        (initial, changes, questions) => {
          const model = new Set(initial);
          const keys = keysOf(initial, bytesMax);
          for (const each of changes) {
            if (each.present) model.add(each.key);
            else model.delete(each.key);
            if (each.present) keys.add(each.key);
            else keys.delete(each.key);
          }
          expect(keys.size).toBe(model.size);
          for (const { prefix, after, limit } of questions) {
            expect(keys.list(prefix, after, limit)).toEqual(listed(model, prefix, after, limit));
            expect(keys.listBack(prefix, after, limit)).toEqual(listedBack(model, prefix, after, limit));
          }
        },
      ),
      { numRuns },
    );
  });

  test('many keys can be added in any order and deleted again', () => {
    const all = Array.from({ length: 20_000 }, (_, i) => `k/${(i * 7_919) % 20_000}`);
    const keys = orderedKeys(keyPagesInMemory());
    for (const each of all) keys.add(each);
    expect(keys.list('k/', 'k/19', 3)).toEqual(listed(all, 'k/', 'k/19', 3));
    for (const each of all.slice(0, 15_000)) keys.delete(each);
    expect(keys.list('', null, 20_000)).toEqual(listed(all.slice(15_000), '', null, 20_000));
  });
});
