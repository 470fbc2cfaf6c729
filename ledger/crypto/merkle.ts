/**
 * Merkle trees of RFC 9162 §2.1: a leaf is SHA-256(0x00 ‖ data), an inner node SHA-256(0x01 ‖ left ‖ right), the empty
 * tree SHA-256 of nothing. They are built bottom-up: each level pairs the nodes of the level below from the left, and a
 * last node without a partner moves up unchanged. This gives the same tree as the RFC's recursive split at the largest
 * power of two.
 */
import { sha256Each, sha256Hex } from '#crypto';
import { assert } from '../types/assert.ts';
import { type Bytes, concatBytes, EMPTY, fromHex, toHex } from '../types/bytes.ts';
import { HASH_LENGTH, type Hash, isHash } from '../types/ids.ts';
import type { Spans } from './port.ts';

const LEAF = Uint8Array.of(0);
const NODE = Uint8Array.of(1);

/** Number of levels of a tree of up to 2^53 - 1 leaves. */
export const PATH_MAX = 53;

export const EMPTY_ROOT: Hash = sha256Hex(EMPTY);

export const leafHash = (data: Bytes): Hash => sha256Hex(LEAF, data);

const nodeHash = (left: Hash, right: Hash): Hash => sha256Hex(NODE, fromHex(left)!, fromHex(right)!);

/**
 * Inclusion proof: the position of a leaf in a tree of `size` leaves, and the sibling hashes from the leaf up to the
 * root.
 */
export interface Inclusion {
  readonly index: number;
  readonly size: number;
  readonly path: readonly Hash[];
}

const PAIR_BYTES = 2 * HASH_LENGTH;

/** Returns the spans of `count` consecutive parts of equal length. */
export function evenSpans(count: number, length: number): Spans {
  const spans = new Int32Array(2 * count);
  for (let i = 0; i < count; i++) {
    spans[2 * i] = length * i;
    spans[2 * i + 1] = length * (i + 1);
  }
  return spans;
}

/** Returns the root of a tree whose leaf data are the parts of `bytes` that `spans` describes. */
export function merkleRoot(bytes: Bytes, spans: Spans): Hash {
  if (spans.length === 0) return EMPTY_ROOT;
  let level = sha256Each(LEAF, bytes, spans);
  while (level.length > HASH_LENGTH) level = levelAbove(level);
  return toHex(level) as Hash;
}

/** A level is the concatenated hashes of its nodes. */
function levelAbove(level: Bytes): Bytes {
  const pairs = Math.floor(level.length / PAIR_BYTES);
  const above = sha256Each(NODE, level, evenSpans(pairs, PAIR_BYTES));
  return level.length === pairs * PAIR_BYTES ? above : concatBytes(above, level.subarray(pairs * PAIR_BYTES));
}

/**
 * Returns the hash of the complete subtree over the 2^level leaves from `position` · 2^level on. Complete subtrees
 * never change while a tree grows, so callers may cache or store them forever.
 */
export type CompleteNode = (level: number, position: number) => Hash;

/** Returns complete subtrees over the leaf hashes from `leafAt`. Computes those that `known` lacks anew every time. */
export function completeNodes(
  leafAt: (index: number) => Hash,
  known?: (level: number, position: number) => Hash | null,
): CompleteNode {
  const nodeAt: CompleteNode = (level, position) =>
    level === 0
      ? leafAt(position)
      : (known?.(level, position) ?? nodeHash(nodeAt(level - 1, 2 * position), nodeAt(level - 1, 2 * position + 1)));
  return nodeAt;
}

/** Returns any node of the tree of `size` leaves: a complete subtree or one on the right edge. */
function nodeOf(size: number, nodeAt: CompleteNode, level: number, position: number): Hash {
  if ((position + 1) * 2 ** level <= size) return nodeAt(level, position);
  const left = nodeOf(size, nodeAt, level - 1, 2 * position);
  const rightStart = (2 * position + 1) * 2 ** (level - 1);
  return rightStart < size ? nodeHash(left, nodeOf(size, nodeAt, level - 1, 2 * position + 1)) : left;
}

/** Proves that the leaf at `index` is in the tree of the first `size` leaves. */
export function inclusionOf(index: number, size: number, nodeAt: CompleteNode): Inclusion {
  assert(index >= 0 && index < size, 'no such leaf');
  const path: Hash[] = [];
  let position = index;
  let width = size;
  for (let level = 0; width > 1; level++) {
    const sibling = position % 2 === 0 ? position + 1 : position - 1;
    if (sibling < width) path.push(nodeOf(size, nodeAt, level, sibling));
    position = Math.floor(position / 2);
    width = Math.ceil(width / 2);
  }
  return { index, size, path };
}

/**
 * Hashes the tree that {@link merkleRoot} builds of the same arguments. Returns a function that proves that the leaf at
 * `index` is in it. The function keeps two hashes for each leaf, but not `bytes`.
 */
export function inclusionProver(bytes: Bytes, spans: Spans): (index: number) => Inclusion {
  const size = spans.length / 2;
  const levels = [sha256Each(LEAF, bytes, spans)];
  while (levels.at(-1)!.length > HASH_LENGTH) levels.push(levelAbove(levels.at(-1)!));
  const nodeAt: CompleteNode = (level, position) => toHex(levels[level]!, HASH_LENGTH * position, HASH_LENGTH) as Hash;
  return index => inclusionOf(index, size, nodeAt);
}

/**
 * Verifies that a leaf with the hash `leaf` is at the position in `inclusion`, in the tree with this root (RFC 9162
 * §2.1.3.2).
 */
export function verifyInclusion(root: Hash, leaf: Hash, { index, size, path }: Inclusion): boolean {
  if (!Number.isSafeInteger(index) || !Number.isSafeInteger(size) || index < 0 || index >= size) return false;
  if (!isHash(root) || !isHash(leaf) || !path.every(isHash)) return false;
  let node = leaf;
  let position = index;
  let width = size;
  let used = 0;
  while (width > 1) {
    const isRight = position % 2 === 1;
    if (isRight || position + 1 < width) {
      const sibling = path[used++];
      if (sibling === undefined) return false;
      node = isRight ? nodeHash(sibling, node) : nodeHash(node, sibling);
    }
    position = Math.floor(position / 2);
    width = Math.ceil(width / 2);
  }
  return used === path.length && node === root;
}

/** The least that is needed to append to a tree: its size, and the roots of its complete subtrees, largest first. */
export interface Frontier {
  readonly size: number;
  readonly peaks: readonly Hash[];
}

export const EMPTY_FRONTIER: Frontier = { size: 0, peaks: [] };

/** Returns the subtrees that the next leaf completes, by level: the first is the leaf itself. */
export function nodesCompletedBy({ size, peaks }: Frontier, leaf: Hash): readonly Hash[] {
  const nodes = [leaf];
  // Each trailing one bit of the size is a peak that is now paired.
  for (let rest = size; rest % 2 === 1; rest = Math.floor(rest / 2))
    nodes.push(nodeHash(peaks.at(-nodes.length)!, nodes.at(-1)!));
  return nodes;
}

/** Returns the tree with one more leaf. `frontier` is not modified, so forks can share it. */
export function appendLeaf(frontier: Frontier, leaf: Hash): Frontier {
  const completed = nodesCompletedBy(frontier, leaf);
  const peaks = frontier.peaks.slice(0, frontier.peaks.length + 1 - completed.length);
  peaks.push(completed.at(-1)!);
  return { size: frontier.size + 1, peaks };
}

export function frontierRoot(frontier: Frontier): Hash {
  if (frontier.size === 0) return EMPTY_ROOT;
  return frontier.peaks.reduceRight((right, left) => nodeHash(left, right));
}
