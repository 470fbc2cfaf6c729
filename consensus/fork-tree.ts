/**
 * A tree of headers in which each block has the total weight of the branch that ends in it. Pure functions over plain
 * data, for engines with competing blocks. The root is the highest block that can no longer be reverted, so every
 * branch descends from it. Moving the root up removes the branches that do not descend from the new root.
 */
import { assert } from '../ledger/types/assert.ts';
import type { Header } from '../ledger/types/header.ts';
import type { BlockId, Height } from '../ledger/types/ids.ts';

/** A block in the tree. */
export interface TreeBlock {
  readonly id: BlockId;
  readonly header: Header;
  /** Total weight (such as work) of the chain from genesis to this block. */
  readonly weight: bigint;
}

export interface ForkTree {
  root: TreeBlock;
  /** All blocks, including the root. */
  readonly blocks: Map<BlockId, TreeBlock>;
}

export const forkTree = (root: TreeBlock): ForkTree => ({ root, blocks: new Map([[root.id, root]]) });

/**
 * Whether `a` is preferred to `b`: the heavier branch wins, and on a tie the lower id, so that all nodes choose alike.
 */
export const isBetter = (a: Pick<TreeBlock, 'id' | 'weight'>, b: Pick<TreeBlock, 'id' | 'weight'>): boolean =>
  a.weight === b.weight ? a.id < b.id : a.weight > b.weight;

/** Adds a block whose parent is in the tree. */
export function insert(tree: ForkTree, block: TreeBlock): void {
  const parent = tree.blocks.get(block.header.parent);
  assert(
    parent !== undefined && block.header.height === parent.header.height + 1,
    'the parent is not in the tree, or not one height below',
  );
  assert(block.weight >= parent.weight, 'a block must not weigh less than its parent');
  tree.blocks.set(block.id, block);
}

/**
 * Returns the best block for which `counts` returns true. This does not check the ancestors of that block; the caller
 * has to ensure that they count too, if it needs that.
 */
export function bestBlock(tree: ForkTree, counts: (id: BlockId) => boolean): TreeBlock | null {
  let best: TreeBlock | null = null;
  for (const block of tree.blocks.values())
    if (counts(block.id) && (best === null || isBetter(block, best))) best = block;
  return best;
}

/**
 * Returns the blocks above `from` up to and including `to`, by ascending height; null if `to` does not descend from
 * `from`.
 */
export function path(tree: ForkTree, from: BlockId, to: BlockId): readonly TreeBlock[] | null {
  const branch: TreeBlock[] = [];
  for (let at = to; at !== from;) {
    const block = tree.blocks.get(at);
    if (block === undefined || at === tree.root.id) return null;
    branch.push(block);
    at = block.header.parent;
  }
  return branch.reverse();
}

/** Returns the ancestor of `id` at `height`, which may be `id` itself; null if it is not in the tree. */
export function ancestorAt(tree: ForkTree, id: BlockId, height: Height): TreeBlock | null {
  let block = tree.blocks.get(id);
  while (block !== undefined && block.header.height > height) block = tree.blocks.get(block.header.parent);
  return block?.header.height === height ? block : null;
}

/** Returns the highest common ancestor of two blocks of the tree. */
export function commonAncestor(tree: ForkTree, a: BlockId, b: BlockId): TreeBlock {
  let left = tree.blocks.get(a);
  let right = tree.blocks.get(b);
  while (left !== undefined && right !== undefined && left.id !== right.id) {
    if (left.header.height >= right.header.height) left = tree.blocks.get(left.header.parent);
    else right = tree.blocks.get(right.header.parent);
  }
  assert(left !== undefined && right !== undefined, 'two blocks without a common ancestor');
  return left;
}

/** Removes a block with all its descendants and returns their ids. */
export function removeBranch(tree: ForkTree, id: BlockId): readonly BlockId[] {
  assert(id !== tree.root.id, 'the root cannot be removed');
  const removed = subtreeOf(tree, id);
  for (const each of removed) tree.blocks.delete(each);
  return removed;
}

/** Makes a block of the tree the new root. Removes the blocks that do not descend from it, and returns their ids. */
export function moveRoot(tree: ForkTree, id: BlockId): readonly BlockId[] {
  const root = tree.blocks.get(id);
  assert(root, 'the new root is not in the tree');
  const kept = new Set(subtreeOf(tree, id));
  const removed = [...tree.blocks.keys()].filter(each => !kept.has(each));
  for (const each of removed) tree.blocks.delete(each);
  tree.root = root;
  return removed;
}

/**
 * Removes the worst leaves until at most `count` blocks remain, and returns their ids. It never removes a block of
 * `kept` or an ancestor of one, so more than `count` may remain.
 */
export function prune(tree: ForkTree, count: number, kept: readonly BlockId[]): readonly BlockId[] {
  const removed: BlockId[] = [];
  const protectedIds = new Set<BlockId>([tree.root.id]);
  for (const id of kept) for (const each of path(tree, tree.root.id, id) ?? []) protectedIds.add(each.id);
  while (tree.blocks.size > count) {
    const parents = new Set([...tree.blocks.values()].map(each => each.header.parent));
    let worst: TreeBlock | null = null;
    for (const block of tree.blocks.values()) {
      if (protectedIds.has(block.id) || parents.has(block.id)) continue;
      if (worst === null || isBetter(worst, block)) worst = block;
    }
    if (worst === null) return removed;
    tree.blocks.delete(worst.id);
    removed.push(worst.id);
  }
  return removed;
}

/** Returns `id` and all its descendants. */
function subtreeOf(tree: ForkTree, id: BlockId): BlockId[] {
  const children = new Map<BlockId, BlockId[]>();
  for (const { id: child, header } of tree.blocks.values()) {
    const siblings = children.get(header.parent);
    if (siblings === undefined) children.set(header.parent, [child]);
    else siblings.push(child);
  }
  const subtree = [id];
  for (const each of subtree) subtree.push(...(children.get(each) ?? []));
  return subtree;
}
