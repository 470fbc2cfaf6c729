/**
 * Splits a state into chunks that can each be verified against the state root (docs/protocol/state.md). The
 * outline is the top of the tree, down to subtrees that are small enough to be sent in one piece. These subtrees are
 * the chunks.
 */
import { hexDigests, sha256Binary } from '#crypto';
import { type Bytes, compareText } from '../types/bytes.ts';
import { type Codec, list, struct, uint } from '../types/codec.ts';
import { type Hash, hash } from '../types/ids.ts';
import type { Coroutine } from '../types/support/coroutine.ts';
import { hashWrites, headsAt } from './change.ts';
import {
  ABSENT,
  bitmapOf,
  branchBytes,
  bySlot,
  CHILDREN,
  childDigest,
  digestOf,
  EMPTY_DIGEST,
  type Head,
  isBranch,
  nodeOf,
} from './node.ts';
import { STATE_KEY_BYTES_MAX } from './overlay.ts';
import { DEPTH_MAX, DIGEST_BYTES, type Digest, fromHash, HEX_DIGITS, pathsOf, toHash } from './path.ts';
import type { Tree } from './tree.ts';
import { comparePrefix } from './views.ts';

/** Maximum number of chunks of a state. A larger state is cut into larger chunks. */
export const CHUNKS_MAX = 2 ** 13;
const NODES_MAX = 2 * CHUNKS_MAX;

/** The tree structure above the chunks of a state. */
export interface Outline {
  /**
   * The nodes in depth-first order, each before its children: the bitmap of a branch, which is never 0, or 0 for a
   * chunk.
   */
  readonly shape: readonly number[];
  /** The digests of the chunks, in the same order. */
  readonly digests: readonly Hash[];
}

export const outline: Codec<Outline> = struct({
  shape: list(uint(0xffff), NODES_MAX),
  digests: list(hash, CHUNKS_MAX),
});

/** All entries whose paths have a common prefix. */
export interface Chunk {
  /** The common prefix, one lower-case hex digit for each nibble. Empty if the state is a single chunk. */
  readonly prefix: string;
  /** The digest of the subtree at this prefix. */
  readonly digest: Hash;
}

export type ChunkEntries = readonly (readonly [key: string, value: Bytes])[];

/** A state that was cut into chunks, in ascending order of prefix. */
export interface CutState {
  readonly outline: Outline;
  readonly chunks: readonly Chunk[];
}

/**
 * Cuts a tree into chunks of at most `bytesMax`, counting the values and 68 bytes for each entry, and of at most
 * `withKeysBytesMax` even if all keys have the maximum length: the tree does not know them. A leaf that is larger
 * becomes a chunk of its own. Returns null if there would be more chunks than an outline may have.
 */
export function* cutTree(
  tree: Tree,
  bytesMax: number,
  withKeysBytesMax = Number.POSITIVE_INFINITY,
): Coroutine<CutState | null> {
  const shape: number[] = [];
  const digests: Hash[] = [];
  const chunks: Chunk[] = [];

  function* addChunks(prefix: string): Coroutine<void> {
    yield;
    if (chunks.length > CHUNKS_MAX) return;
    const node = tree.nodeAt(prefix);
    if (!isBranch(node) || node.bytes <= Math.min(bytesMax, withKeysBytesMax - node.size * STATE_KEY_BYTES_MAX)) {
      const chunk = { prefix, digest: toHash(digestOf(node)) };
      shape.push(0);
      digests.push(chunk.digest);
      chunks.push(chunk);
      return;
    }
    shape.push(bitmapOf(node));
    for (const [slot, digest] of node.digests.entries())
      if (digest !== ABSENT) yield* addChunks(prefix + HEX_DIGITS[slot]);
  }

  yield* tree.prepareNodes();
  yield* addChunks('');
  return shape.length <= NODES_MAX && chunks.length <= CHUNKS_MAX ? { outline: { shape, digests }, chunks } : null;
}

/**
 * Returns the chunks of the state with this root, in ascending order of prefix. Returns null if the outline does not
 * match the root.
 */
export function verifiedChunks(root: Hash, { shape, digests }: Outline): readonly Chunk[] | null {
  const chunks: Chunk[] = [];
  let next = 0;

  /** Reads the next subtree and returns its digest, or null if the outline is invalid. */
  function read(prefix: string): Digest | null {
    const bitmap = shape[next++];
    if (bitmap === 0) {
      const digest = digests[chunks.length];
      if (digest === undefined) return null;
      chunks.push({ prefix, digest });
      return fromHash(digest);
    }
    if (bitmap === undefined || prefix.length >= DEPTH_MAX) return null;
    let joined = '';
    for (let slot = 0; slot < CHILDREN; slot++) {
      if ((bitmap & (1 << slot)) === 0) continue;
      const child = read(prefix + HEX_DIGITS[slot]);
      if (child === null) return null;
      joined += child;
    }
    return sha256Binary(branchBytes(bitmap, joined));
  }

  const digest = read('');
  const isComplete = next === shape.length && chunks.length === digests.length;
  return digest !== null && isComplete && toHash(digest) === root ? chunks : null;
}

/**
 * Entries that are hashed or sorted in one step. All those of a large chunk would block the event loop for a second.
 */
export const CHUNK_ENTRIES_PER_STEP = 2_000;

/** Returns whether `entries`, in any order, are exactly the entries of the chunk. Yields regularly. */
export function* verifyChunk({ prefix, digest }: Chunk, entries: ChunkEntries): Coroutine<boolean> {
  const heads: Head[] = [];
  for (let at = 0; at < entries.length; at += CHUNK_ENTRIES_PER_STEP) {
    const { view, starts } = hashWrites(entries.slice(at, at + CHUNK_ENTRIES_PER_STEP));
    if (starts.some(start => comparePrefix(view, start, prefix) !== 0)) return false;
    heads.push(...headsAt(view, starts));
    yield;
  }
  const found = heads.length === 0 ? EMPTY_DIGEST : yield* digestInSteps(heads, prefix.length);
  return found === fromHash(digest);
}

const haveSamePath = (a: Head, b: Head): boolean => a.startsWith(b.slice(0, DIGEST_BYTES));

/** Returns `childDigest` of the subtree at `depth` that has these entries; null if a path appears twice. */
function* digestInSteps(heads: Head[], depth: number): Coroutine<Digest | null> {
  if (heads.length <= CHUNK_ENTRIES_PER_STEP) {
    const hasRepeat = heads.sort(compareText).some((head, i) => i > 0 && haveSamePath(head, heads[i - 1]!));
    return hasRepeat ? null : childDigest(nodeOf(heads, depth));
  }
  // Copies of one entry would never be divided.
  if (heads.every(head => haveSamePath(head, heads[0]!))) return null;
  const digests: Digest[] = [];
  for (const child of bySlot(heads, depth)) {
    yield;
    const digest = yield* digestInSteps(child, depth + 1);
    if (digest === null) return null;
    digests.push(digest);
  }
  return digestOf({ digests });
}

/**
 * Returns a function that returns, for each entry, the index of the chunk to which its key belongs; -1 if there is
 * none. Pass many entries at once: their keys are hashed together.
 */
export function chunkFinder(chunks: readonly Chunk[]): (entries: ChunkEntries) => number[] {
  const indexes = new Map(chunks.map(({ prefix }, index) => [prefix, index]));
  const lengths = [...new Set(chunks.map(({ prefix }) => prefix.length))].sort((a, b) => b - a);

  function indexOf(hexPath: Hash): number {
    for (const length of lengths) {
      const index = indexes.get(hexPath.slice(0, length));
      if (index !== undefined) return index;
    }
    return -1;
  }

  return entries => hexDigests(pathsOf(entries.map(([key]) => key))).map(indexOf);
}
