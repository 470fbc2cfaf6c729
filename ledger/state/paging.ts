/**
 * Paging: parts of a state that is larger than the memory are moved to storage. A page is a branch with everything
 * below it, namely the highest branches that have few enough entries. The branches above them always stay in memory, as
 * do the few leaves directly below those.
 */
import { assert } from '../types/assert.ts';
import { type Leaf, leafLength, leafMemory, OBJECT_BYTES } from './leaf.ts';
import {
  type Branch,
  type BranchContent,
  bitmapOf,
  branchOf,
  CHILDREN,
  isBranch,
  isBranchBytes,
  loadBranch,
  type Node,
  nodeSize,
  type Page,
} from './node.ts';

/**
 * Maximum number of entries in a page. As branches have 16 children, a page usually has at least a few dozen entries.
 * With half this limit, many branches above the pages would have leaves as children, which could never leave the
 * memory.
 */
export const PAGE_ENTRIES_MAX = 512;

/** Approximate memory that a branch needs in addition to its bytes. */
const BRANCH_BYTES = 256;

/**
 * A branch that can be paged out, and whether it was added to the tree or removed from it; or a new leaf in no page.
 */
export type PageChange = { readonly branch: Branch; readonly isNew: boolean } | { readonly leaf: Leaf };

const isAbovePages = (node: Node | null): node is Branch => isBranch(node) && node.size > PAGE_ENTRIES_MAX;

/**
 * Returns how the pages of two trees differ. Visits only what the trees do not share, and never reads a page from
 * storage.
 */
export function* pageChanges(before: Node | null, after: Node | null): Generator<PageChange> {
  const pairs: (readonly [Node | null, Node | null])[] = [[before, after]];
  for (let pair = pairs.pop(); pair !== undefined; pair = pairs.pop()) {
    const [from, to] = pair;
    if (from === to) continue;
    const fromChildren = childrenAbovePages(from);
    const toChildren = childrenAbovePages(to);
    for (let slot = 0; (fromChildren || toChildren) && slot < CHILDREN; slot++) {
      const child = [fromChildren?.[slot] ?? null, toChildren?.[slot] ?? null] as const;
      if (child[0] !== child[1]) pairs.push(child);
    }
    if (fromChildren === null && isBranch(from)) yield { branch: from, isNew: false };
    if (toChildren === null && isBranch(to)) yield { branch: to, isNew: true };
    if (to !== null && !isBranch(to)) yield { leaf: to };
  }
}

const childrenAbovePages = (node: Node | null): BranchContent['children'] | null =>
  isAbovePages(node) ? loadBranch(node).children : null;

/** Returns the approximate memory of a subtree, without the parts that are paged out. */
export function memoryOf(node: Node | null): number {
  if (node === null) return 0;
  if (!isBranch(node)) return leafMemory(node);
  if (node.children === null) return BRANCH_BYTES;
  let bytes = BRANCH_BYTES + node.committed!.length + OBJECT_BYTES;
  for (const child of node.children) bytes += memoryOf(child);
  return bytes;
}

/** Returns the approximate memory that a subtree needs in addition to `base`, from which it was made by an update. */
export function unsharedMemory(node: Node | null, base: Node | null): number {
  if (node === base) return 0;
  if (Array.isArray(node) && Array.isArray(base)) return leafMemory(node.filter(entry => !base.includes(entry)));
  if (!isBranch(node) || !isBranch(base) || node.children === null || base.children === null) return memoryOf(node);
  let bytes = BRANCH_BYTES + node.committed!.length + OBJECT_BYTES;
  for (let slot = 0; slot < CHILDREN; slot++) bytes += unsharedMemory(node.children[slot]!, base.children[slot]!);
  return bytes;
}

/** A leaf, or the bytes of a branch. */
export type Piece = Leaf | string;

const isOfBranch = (piece: Piece): boolean => typeof piece === 'string' && isBranchBytes(piece);

/** Lists everything below a branch: the bytes of each branch, followed by the pieces of its children in order. */
export function flattenBranch(branch: Branch): Piece[] {
  const pieces: Piece[] = [];
  addPieces(branch, pieces);
  return pieces;
}

function addPieces(branch: Branch, pieces: Piece[]): void {
  const { children, committed } = loadBranch(branch);
  pieces.push(committed);
  for (const child of children) {
    if (isBranch(child)) addPieces(child, pieces);
    else if (child !== null) pieces.push(child);
  }
}

/** Returns the total number of characters of the leaves among such pieces. */
export function leafBytesOf(pieces: readonly Piece[]): number {
  let bytes = 0;
  for (const piece of pieces) if (!isOfBranch(piece)) bytes += leafLength(piece);
  return bytes;
}

/** Reverses {@link flattenBranch}. */
export function unflattenBranch(pieces: readonly Piece[]): BranchContent {
  let next = 0;

  function readBranch(): BranchContent {
    const committed = pieces[next++] as string;
    const bitmap = bitmapOf(committed);
    const children = Array.from({ length: CHILDREN }, (_, slot) => ((bitmap & (1 << slot)) === 0 ? null : readNode()));
    return { children, committed };
  }

  function readNode(): Node {
    const piece = pieces[next]!;
    if (!isOfBranch(piece)) {
      next++;
      return piece;
    }
    const { children, committed } = readBranch();
    return branchOf(
      children.reduce((size, child) => size + nodeSize(child), 0),
      children,
      committed,
    );
  }

  return readBranch();
}

/**
 * Releases the memory of everything below `branch`, in every version of the tree that contains it. `page` must store
 * the same content.
 */
export function pageOut(branch: Branch, page: Page): void {
  branch.page = page;
  branch.children = null;
  branch.committed = null;
}

/** Puts the content of the branch's page back into memory. */
export function pageIn(branch: Branch, { children, committed }: BranchContent): void {
  assert(branch.page !== null, 'the branch has no page');
  branch.children = children;
  branch.committed = committed;
}
