import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  ancestorAt,
  bestBlock,
  commonAncestor,
  type ForkTree,
  forkTree,
  insert,
  isBetter,
  moveRoot,
  path,
  prune,
  removeBranch,
  type TreeBlock,
} from '../../../consensus/fork-tree.ts';
import type { BlockId } from '../../../ledger/types/ids.ts';
import { genesis } from './pow/harness.ts';

const id = (name: string) => name as BlockId;
const block = (name: string, parent: string, height: number, weight: number): TreeBlock => ({
  id: id(name),
  header: { ...genesis.header, parent: id(parent), height },
  weight: BigInt(weight),
});

/**
 * ```
 * root ─ a ─ b ─ c
 *        └─ d
 *   └─ e ─ f
 * ```
 */
function tree(): ForkTree {
  const subject = forkTree(block('root', '', 10, 100));
  for (const each of [
    block('a', 'root', 11, 110),
    block('b', 'a', 12, 120),
    block('c', 'b', 13, 130),
    block('d', 'a', 12, 140),
    block('e', 'root', 11, 105),
    block('f', 'e', 12, 140),
  ])
    insert(subject, each);
  return subject;
}
const ids = (blocks: Iterable<BlockId>) => [...blocks].sort((a, b) => (a < b ? -1 : 1)).join('');
const names = (blocks: readonly TreeBlock[] | null) => blocks?.map(each => each.id).join('');

describe('a fork tree', () => {
  it('prefers the heavier branch to the higher one, and the lower id on a tie', () => {
    expect(bestBlock(tree(), () => true)?.id).toBe('d');
    expect(bestBlock(tree(), each => each !== 'd')?.id).toBe('f');
    expect(bestBlock(tree(), each => each !== 'd' && each !== 'f')?.id).toBe('c');
    expect(bestBlock(tree(), () => false)).toBeNull();
    expect(isBetter(block('a', '', 1, 1), block('a', '', 1, 1))).toBe(false);
  });

  it('finds paths and ancestors', () => {
    const subject = tree();
    expect(names(path(subject, id('root'), id('c')))).toBe('abc');
    expect(names(path(subject, id('a'), id('c')))).toBe('bc');
    expect(names(path(subject, id('c'), id('c')))).toBe('');
    expect(path(subject, id('d'), id('c'))).toBeNull();
    expect(path(subject, id('root'), id('x'))).toBeNull();
    expect(ancestorAt(subject, id('c'), 11)?.id).toBe('a');
    expect(ancestorAt(subject, id('c'), 13)?.id).toBe('c');
    expect(ancestorAt(subject, id('c'), 9)).toBeNull();
    expect(ancestorAt(subject, id('c'), 14)).toBeNull();
    expect(commonAncestor(subject, id('c'), id('d')).id).toBe('a');
    expect(commonAncestor(subject, id('f'), id('c')).id).toBe('root');
    expect(commonAncestor(subject, id('b'), id('c')).id).toBe('b');
  });

  it('removes a block with all its descendants', () => {
    const subject = tree();
    expect(ids(removeBranch(subject, id('a')))).toBe('abcd');
    expect(ids(subject.blocks.keys())).toBe('efroot');
  });

  it('drops blocks that do not descend from the new root', () => {
    const subject = tree();
    expect(ids(moveRoot(subject, id('a')))).toBe('efroot');
    expect(ids(subject.blocks.keys())).toBe('abcd');
    expect(subject.root.id).toBe('a');
    expect(path(subject, id('root'), id('c'))).toBeNull();
  });

  it('prunes the worst leaves first, and never a protected branch', () => {
    const subject = tree();
    expect(prune(subject, 6, [id('f')]).join('')).toBe('c');
    expect(prune(subject, 4, [id('f')]).join('')).toBe('bd');
    expect(prune(subject, 1, [id('f')]).join('')).toBe('a');
    expect(ids(subject.blocks.keys())).toBe('efroot');
  });

  it('rejects a block without a parent, with a skipped height, or lighter than its parent', () => {
    for (const bad of [block('x', 'y', 12, 200), block('x', 'a', 13, 200), block('x', 'a', 12, 109)])
      expect(() => insert(tree(), bad)).toThrow();
    expect(() => removeBranch(tree(), id('root'))).toThrow();
    expect(() => moveRoot(tree(), id('x'))).toThrow();
  });

  it('agrees with a naive definition of descent on random trees', async () => {
    const randomSteps = fc.array(fc.record({ parent: fc.nat(50), weight: fc.nat(3) }), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(randomSteps, fc.nat(50), (steps, rootIndex) => {
        const subject = forkTree(block('0', '', 0, 0));
        const all = [subject.root];
        for (const { parent, weight } of steps) {
          const parentBlock = all[parent % all.length]!;
          const next = block(
            String(all.length),
            parentBlock.id,
            parentBlock.header.height + 1,
            Number(parentBlock.weight) + weight,
          );
          insert(subject, next);
          all.push(next);
        }
        const root = all[rootIndex % all.length]!;
        const descends = ({ id: each, header }: TreeBlock): boolean =>
          each === root.id || (each !== '0' && descends(all.find(other => other.id === header.parent)!));
        for (const each of all) expect(path(subject, root.id, each.id) !== null).toBe(descends(each));
        moveRoot(subject, root.id);
        expect(ids(subject.blocks.keys())).toBe(ids(all.filter(descends).map(each => each.id)));
        const heaviest = bestBlock(subject, () => true)!;
        for (const each of subject.blocks.values()) expect(isBetter(each, heaviest)).toBe(false);
      }),
      { numRuns: 200, seed: 3 },
    );
  });
});
