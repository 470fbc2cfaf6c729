/**
 * The authenticated state: a 16-ary trie over the SHA-256 of keys, in which a subtree of at most 16 entries is a single
 * sorted leaf. Its shape and its root depend only on the content, not on the order of updates. An update returns a new
 * tree and leaves the old one readable, so every block above the final one has its own (`version.ts`).
 */
import { assert } from '../types/assert.ts';
import type { Bytes } from '../types/bytes.ts';
import type { Hash } from '../types/ids.ts';
import type { Coroutine } from '../types/support/coroutine.ts';
import { addToParts, Changes, emptyParts, hashWrites, type Write } from './change.ts';
import { digestOf } from './node.ts';
import { toHash } from './path.ts';
import { Trie } from './trie.ts';
import { Version } from './version.ts';

export type Tree = Version;

type Writes = ReadonlyMap<string, Bytes | null>;

export const treeRoot = (tree: Tree): Hash => toHash(digestOf(tree.nodeAt('')));

export const treeSize = (tree: Tree): number => tree.nodeAt('').size;

function sorted(changes: Changes, sharedBytes = 0): Changes {
  const areDistinct = changes.sort(sharedBytes);
  assert(areDistinct, 'duplicate key');
  return changes;
}

/** Returns the tree with `writes` applied; null deletes. */
export const update = (tree: Tree, writes: Writes): Tree =>
  writes.size === 0 ? tree : tree.apply(sorted(hashWrites(writes)));

/** Like {@link update}, for a tree that will only be read. It does not delay the next update of `tree`. */
export const withWrites = (tree: Tree, writes: Writes): Tree =>
  new Version(tree.trie, { base: tree, changes: sorted(hashWrites(writes)) });

/** More writes are applied in several steps. A block can have hundreds of thousands, which take seconds. */
const WRITES_PER_STEP = 10_000;

/** Like {@link update}, but yields if there are many writes. */
export function* updateInSteps(tree: Tree, writes: Writes): Coroutine<Tree> {
  if (writes.size <= WRITES_PER_STEP) return update(tree, writes);
  const parts = emptyParts();
  const unhashed = writes.entries();
  for (let hashed = 0; hashed < writes.size; hashed += WRITES_PER_STEP) {
    addToParts(parts, unhashed.take(WRITES_PER_STEP));
    yield;
  }
  let version = tree;
  let isAlone = true;
  while (parts.length > 0) {
    const step = new Changes();
    while (parts.length > 0 && step.starts.length < WRITES_PER_STEP) step.addAll(parts.pop()!.bytes);
    version = version.apply(sorted(step));
    if (isAlone) yield;
    // Two updates that took turns would undo each other's work at every step.
    isAlone &&= version.isInTrie;
  }
  return version;
}

/** Adds entries to a trie that has no version yet. Their paths must share the first byte. */
export const addPart = (trie: Trie, part: Changes): void => void trie.apply(sorted(part, 1));

/** Number of entries that are hashed together when a tree is built. */
const ENTRIES_AT_ONCE = 1_000;

/** Builds a tree from entries with distinct keys. */
export function treeFrom(entries: Iterable<readonly [key: string, value: Bytes]>): Tree {
  const parts = emptyParts();
  const pending: Write[] = [];
  for (const each of entries) if (pending.push(each) === ENTRIES_AT_ONCE) addToParts(parts, pending.splice(0));
  addToParts(parts, pending);
  const trie = new Trie();
  while (parts.length > 0) addPart(trie, parts.shift()!);
  return new Version(trie);
}
