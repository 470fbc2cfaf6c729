/**
 * Nodes of the state tree and their digests (docs/protocol/state.md), as values that never change. Proofs and outlines
 * are made from these. `trie.ts` keeps the same nodes in a form that is faster to change.
 */
import { sha256Binary } from '#crypto';
import { DIGEST_BYTES, type Digest, nibble } from './path.ts';

export const CHILDREN = 16;
/** A subtree with at most this many entries is a single leaf. */
export const LEAF_ENTRIES_MAX = 16;

/** The first bytes of nodes. RFC 9162 trees use 0 and 1, so their nodes cannot be confused with these. */
export const LEAF_PREFIX = 2;
export const BRANCH_PREFIX = 3;
/** Length of the prefix and the bitmap. */
export const BRANCH_HEAD = 3;

/** What a digest covers of an entry: its path, which is the digest of its key, and the digest of its value. */
export const ENTRY_BYTES = 2 * DIGEST_BYTES;
export const HEAD_BYTES = ENTRY_BYTES + 4;

/** A binary string: the {@link ENTRY_BYTES} of an entry, and the length of its value, or -1 for a deletion. */
export type Head = string;

export function valueLengthOf(head: Head): number {
  let length = 0;
  for (let at = ENTRY_BYTES; at < HEAD_BYTES; at++) length = (length << 8) | head.charCodeAt(at);
  return length;
}

interface Totals {
  /** The number of entries. */
  readonly size: number;
  /** The length of their heads and values. */
  readonly bytes: number;
}

/** Also stands for a subtree without entries. */
export interface LeafNode extends Totals {
  /** In ascending order of path. */
  readonly heads: readonly Head[];
}

export interface BranchNode extends Totals {
  /** By nibble. A subtree without entries has {@link ABSENT}. */
  readonly digests: readonly Digest[];
}

export type Node = LeafNode | BranchNode;

export const ABSENT: Digest = '';

export const isBranch = (node: Node): node is BranchNode => 'digests' in node;

/** Returns the bytes that the digest of a leaf covers. `entries` are concatenated in ascending order of path. */
export const leafBytes = (entries: string): string => String.fromCharCode(LEAF_PREFIX) + entries;

/**
 * Returns the bytes that the digest of a branch covers. Bit i of `bitmap` is set if child i exists, and `digests` are
 * the concatenated digests of the existing children.
 */
export const branchBytes = (bitmap: number, digests: string): string =>
  String.fromCharCode(BRANCH_PREFIX, bitmap >>> 8, bitmap & 0xff) + digests;

export const bitmapOf = ({ digests }: Pick<BranchNode, 'digests'>): number =>
  digests.reduce((bitmap, digest, slot) => (digest === ABSENT ? bitmap : bitmap | (1 << slot)), 0);

export const digestOf = (node: LeafNode | Pick<BranchNode, 'digests'>): Digest =>
  sha256Binary(
    'digests' in node
      ? branchBytes(bitmapOf(node), node.digests.join(''))
      : leafBytes(node.heads.map(head => head.slice(0, ENTRY_BYTES)).join('')),
  );

/** Returns what the parent of a node has in its place. */
export const childDigest = (node: Node): Digest => (node.size === 0 ? ABSENT : digestOf(node));

const totalsOf = (heads: readonly Head[]): Totals => ({
  size: heads.length,
  bytes: heads.reduce((sum, head) => sum + HEAD_BYTES + valueLengthOf(head), 0),
});

export const leafOf = (heads: readonly Head[]): LeafNode => ({ ...totalsOf(heads), heads });

export const EMPTY_DIGEST: Digest = digestOf(leafOf([]));

/** Divides entries among the children of a branch at `depth`, and keeps their order. */
export function bySlot(heads: readonly Head[], depth: number): Head[][] {
  const children = Array.from({ length: CHILDREN }, (): Head[] => []);
  for (const head of heads) children[nibble(head, depth)]!.push(head);
  return children;
}

/** Builds the node at `depth` from entries with distinct paths, in ascending order. */
export function nodeOf(heads: readonly Head[], depth: number): Node {
  if (heads.length <= LEAF_ENTRIES_MAX) return leafOf(heads);
  return { ...totalsOf(heads), digests: bySlot(heads, depth).map(child => childDigest(nodeOf(child, depth + 1))) };
}

/** Returns how many children in `bitmap` come before `slot`. */
export function rank(bitmap: number, slot: number): number {
  let count = 0;
  for (let rest = bitmap & ((1 << slot) - 1); rest > 0; rest &= rest - 1) count++;
  return count;
}
