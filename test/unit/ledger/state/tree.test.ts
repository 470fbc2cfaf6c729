import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, test, vi } from 'vitest';
import { cutTree } from '../../../../ledger/state/outline.ts';
import { proveState } from '../../../../ledger/state/proof.ts';
import {
  type Tree,
  treeFrom,
  treeRoot,
  treeSize,
  update,
  updateInSteps,
  withWrites,
} from '../../../../ledger/state/tree.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { referenceRoot } from './reference.ts';

/** Keys whose paths start with three zero nibbles, which results in a chain of branches with one child each. */
function deepKeys(count: number): string[] {
  const keys: string[] = [];
  for (let i = 0; keys.length < count; i++) {
    const path = createHash('sha256').update(`deep/${i}`).digest();
    if (path[0] === 0 && path[1]! < 16) keys.push(`deep/${i}`);
  }
  return keys;
}

const numbered = (count: number): string[] => Array.from({ length: count }, (_, i) => `tokens/balance/QRT/${i}`);
const POOL = [...numbered(60), ...deepKeys(24), 'ключ/ü', '', 'k'.repeat(2_000)];

const contentOf = (keys: readonly string[]): Map<string, Bytes> => new Map(keys.map(key => [key, utf8(`of ${key}`)]));

describe('the root', () => {
  test.each([0, 1, 2, 15, 16, 17, 18, 200, 3000])('of %i entries matches the definition', count => {
    const content = contentOf(numbered(count));
    const tree = treeFrom(content);
    expect(treeRoot(tree)).toBe(referenceRoot(content));
    expect(treeSize(tree)).toBe(count);
  });

  test.each([0, 5, 12_000])('is the same in steps, when many entries are added and all but %i deleted', left => {
    const keys = numbered(25_001);
    const full = runToCompletion(updateInSteps(treeFrom([]), contentOf(keys)));
    expect(treeRoot(full)).toBe(treeRoot(treeFrom(contentOf(keys))));
    const rest = runToCompletion(updateInSteps(full, new Map(keys.slice(left).map(key => [key, null]))));
    expect(treeRoot(rest)).toBe(referenceRoot(contentOf(keys.slice(0, left))));
  });

  test('has fixed values, for other implementations to compare', () => {
    expect(treeRoot(treeFrom([]))).toBe('dbc1b4c900ffe48d575b5da5c638040125f65db0fe3e24494b76ea986457d986');
    expect(treeRoot(treeFrom([['a', utf8('1')]]))).toBe(
      '40b3aff522c0bae10cbe057e460498e836bd21445897adb3dcf19bd6198b7260',
    );
    expect(treeRoot(treeFrom(numbered(17).map(key => [key, utf8(key)])))).toBe(
      '4f228ba568ca3b810941050a657263de7da23366ec0c4a4dc75eca3ff6b4102e',
    );
  });

  test('covers values of any length, which can be read back', () => {
    const content = new Map<string, Bytes>(
      [0, 1, 63, 64, 65, 128, 255, 256, 1_000, 65_535, 65_536, 70_000].map((length, i) => [
        `of length ${length}`,
        new Uint8Array(length).fill(i + 250),
      ]),
    );
    const tree = update(treeFrom(content), new Map([['of length 64', utf8('replaced')]]));
    content.set('of length 64', utf8('replaced'));
    expect(treeRoot(tree)).toBe(referenceRoot(content));
    for (const [key, value] of content) expect(tree.get(key)).toEqual(value);
  });

  test('does not change when the caller modifies a value after writing or reading it', () => {
    const value = utf8('value');
    const tree = treeFrom([['a', value]]);
    value.fill(0);
    tree.get('a')!.fill(0);
    expect(tree.get('a')).toEqual(utf8('value'));
  });

  test('distinguishes an empty value from a missing one', () => {
    const tree = treeFrom([['a', new Uint8Array(0)]]);
    expect(tree.get('a')).toEqual(new Uint8Array(0));
    expect(treeRoot(tree)).not.toBe(treeRoot(treeFrom([])));
  });
});

type Write = [key: string, value: Bytes | null];

/** With some long values, which lie outside of their page. */
const someValue = fc.oneof(
  { weight: 7, arbitrary: fc.uint8Array({ maxLength: 90 }) },
  { weight: 1, arbitrary: fc.nat(255).map(byte => new Uint8Array(900).fill(byte)) },
);
const someWrites: fc.Arbitrary<Write[]> = fc.array(
  fc.tuple(fc.constantFrom(...POOL), fc.option(someValue, { freq: 2 })),
  { maxLength: 70, size: 'max' },
);
/** Deletes all but a few keys, so that branches collapse to leaves. */
const purge: fc.Arbitrary<Write[]> = fc
  .subarray(POOL, { minLength: POOL.length - 20 })
  .map(keys => keys.map((key): Write => [key, null]));

const writes = fc.array(fc.oneof({ weight: 3, arbitrary: someWrites }, { weight: 1, arbitrary: purge }), {
  minLength: 1,
  maxLength: 8,
  size: 'max',
});

const read = (tree: Tree): (Bytes | null)[] => POOL.map(key => tree.get(key));

describe('any sequence of updates', () => {
  test('results in the root of the content, and does not change earlier versions', async () => {
    let splits = 0;
    let collapses = 0;
    await fc.assert(
      fc.property(writes, blocks => {
        let tree = treeFrom([]);
        const content = new Map<string, Bytes>();
        const versions: { tree: Tree; root: string; values: (Bytes | null)[] }[] = [];
        for (const block of blocks) {
          const before = treeSize(tree);
          tree = update(tree, new Map(block));
          for (const [key, value] of new Map(block)) {
            if (value === null) content.delete(key);
            else content.set(key, value);
          }
          if (before <= 16 && treeSize(tree) > 16) splits++;
          if (before > 16 && treeSize(tree) <= 16) collapses++;
          expect(treeRoot(tree)).toBe(referenceRoot(content));
          expect(treeSize(tree)).toBe(content.size);
          expect(read(tree)).toEqual(POOL.map(key => content.get(key) ?? null));
          versions.push({ tree, root: treeRoot(tree), values: read(tree) });
        }
        for (const version of versions) {
          expect(treeRoot(version.tree)).toBe(version.root);
          expect(read(version.tree)).toEqual(version.values);
        }
      }),
      { numRuns: 150 },
    );
    expect(splits).toBeGreaterThan(20);
    expect(collapses).toBeGreaterThan(20);
  });

  test('results in the same root in any order and any division into blocks', async () => {
    const content = [...contentOf(POOL)];
    const whole = treeRoot(treeFrom(content));
    await fc.assert(
      fc.property(
        fc.shuffledSubarray(content, { minLength: content.length }),
        fc.integer({ min: 1, max: 40 }),
        (order, size) => {
          let tree = treeFrom([]);
          for (let i = 0; i < order.length; i += size) tree = update(tree, new Map(order.slice(i, i + size)));
          expect(treeRoot(tree)).toBe(whole);
        },
      ),
      { numRuns: 50, seed: 2 },
    );
  });

  test('that deletes everything results in the empty tree', () => {
    const keys = POOL;
    const tree = update(treeFrom(contentOf(keys)), new Map(keys.map(key => [key, null])));
    expect(treeRoot(tree)).toBe(treeRoot(treeFrom([])));
  });

  test('on any earlier version leaves all of them with the proofs and the outline of their content', async () => {
    const describeTree = (tree: Tree) => ({
      root: treeRoot(tree),
      values: read(tree),
      proofs: POOL.filter((_, i) => i % 7 === 0).map(key => proveState(tree, key)),
      outline: runToCompletion(cutTree(tree, 3_000)),
    });
    const steps = fc.array(fc.tuple(fc.nat(), fc.oneof(someWrites, someWrites, purge), fc.boolean(), fc.boolean()), {
      maxLength: 10,
      size: 'max',
    });
    await fc.assert(
      fc.property(steps, steps => {
        const versions = [{ tree: treeFrom([]), content: new Map<string, Bytes>() }];
        for (const [from, block, isReadOnly, isAsked] of steps) {
          const parent = versions[from % versions.length]!;
          const content = new Map([...new Map([...parent.content, ...block])].filter(([, value]) => value !== null));
          const tree = (isReadOnly ? withWrites : update)(parent.tree, new Map(block));
          versions.push({ tree, content: content as Map<string, Bytes> });
          if (isAsked) describeTree(parent.tree);
        }
        for (const { tree, content } of versions) {
          expect(describeTree(tree)).toEqual(describeTree(treeFrom(content)));
          expect(treeRoot(tree)).toBe(referenceRoot(content));
        }
      }),
      { numRuns: 100, seed: 3 },
    );
  });

  test('can be proven from a version that is ten thousand updates old', () => {
    const first = treeFrom(contentOf(numbered(20)));
    const proof = proveState(first, POOL[0]!);
    let tree = first;
    for (let i = 0; i < 10_000; i++) tree = update(tree, new Map([[POOL[0]!, utf8(`${i}`)]]));
    expect(proveState(first, POOL[0]!)).toEqual(proof);
  });

  test('in steps gives each of two rivals its own root, and they do not take turns', () => {
    const parent = treeFrom(contentOf(numbered(100)));
    const contents = ['a', 'b'].map(name => contentOf(numbered(35_000).map(key => name + key)));
    const rivals = contents.map(content => updateInSteps(parent, content));
    const applied = vi.spyOn(parent.trie, 'apply');
    const roots: string[] = [];
    while (roots[0] === undefined || roots[1] === undefined)
      for (const [i, rival] of rivals.entries()) {
        const { value } = rival.next();
        if (value) roots[i] = treeRoot(value);
      }
    expect(applied.mock.calls.length).toBeLessThan(20);
    expect(roots).toEqual(contents.map(content => treeRoot(treeFrom([...contentOf(numbered(100)), ...content]))));
  });

  test('that deletes everything gives back the memory', () => {
    const content = new Map(numbered(5_000).map((key, i) => [key, new Uint8Array(i % 1_000)]));
    const tree = treeFrom(content);
    update(tree, new Map(content.keys().map(key => [key, null])));
    expect(tree.trie.pager.bytes).toBeLessThan(2_000);
  });
});

test('building a tree with a duplicate key throws', () => {
  expect(() => treeFrom([...contentOf(['a', 'b']), ['a', utf8('again')]])).toThrow('duplicate key');
});
