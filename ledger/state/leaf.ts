/**
 * A leaf of the state tree is a single string that consists of:
 *
 * - the bytes that its digest covers: a prefix and 1 to {@link LEAF_ENTRIES_MAX} entries in ascending order of path
 * - the values of the entries in the same order, each preceded by its length
 * - the number of entries
 *
 * A million keys are a few hundred thousand such strings, which the garbage collector does not have to scan. With
 * separate objects for entries and values, the tree needed four times the memory, and most of the time of an update was
 * garbage collection.
 */
import type { Bytes } from '../types/bytes.ts';
import { type Change, type Entry, isEntry } from './change.ts';
import { comparePaths, DIGEST_BYTES, type Digest } from './path.ts';
import { packedEnd, unpackValue } from './value.ts';

export type Leaf = string;

/** Size of an entry: its path, which is the digest of its key, and the digest of its value. */
export const ENTRY_BYTES = 2 * DIGEST_BYTES;
/** A subtree with at most this many entries is a single leaf. */
export const LEAF_ENTRIES_MAX = 16;

/** The first byte of a leaf. RFC 9162 trees use 0 and 1, so their nodes cannot be confused with these. */
const LEAF_PREFIX = '\u0002';
const LEAF_HEAD = LEAF_PREFIX.length;

/** The parts of a leaf. */
export interface LeafContent {
  /** Path and value digest of each entry, concatenated in ascending order of path. */
  readonly entries: string;
  /** The values, encoded by {@link packValue} and concatenated in the same order. */
  readonly values: string;
  readonly size: number;
}

/** Returns the bytes that the digest of a leaf covers. `entries` are concatenated in ascending order of path. */
export const leafBytes = (entries: string): string => LEAF_PREFIX + entries;

export const leafOf = ({ entries, values, size }: LeafContent): Leaf =>
  leafBytes(entries) + values + String.fromCharCode(size);

export const leafSize = (leaf: Leaf): number => leaf.charCodeAt(leaf.length - 1);

/** Returns how many characters at the start of a leaf its digest covers. */
export const committedLength = (leaf: Leaf): number => valuesStart(leafSize(leaf));

export const contentOf = (leaf: Leaf): LeafContent => {
  const size = leafSize(leaf);
  const start = valuesStart(size);
  return { entries: leaf.slice(LEAF_HEAD, start), values: leaf.slice(start, valuesEnd(leaf)), size };
};

const entryStart = (index: number): number => LEAF_HEAD + index * ENTRY_BYTES;
const valuesStart = entryStart;
const valuesEnd = (leaf: Leaf): number => leaf.length - 1;

/** Returns the value of the entry with this path, or null if there is none. */
export function findInLeaf(leaf: Leaf, path: Digest): Bytes | null {
  const size = leafSize(leaf);
  // Each entry is in another line of the processor's cache, and so is each long value: as few as possible are read.
  for (let low = 0, high = size; low < high; ) {
    const middle = (low + high) >>> 1;
    const order = comparePaths(leaf, entryStart(middle), path, 0);
    if (order < 0) low = middle + 1;
    else if (order > 0) high = middle;
    else {
      let valueAt = valuesStart(size);
      for (let i = 0; i < middle; i++) valueAt = packedEnd(leaf, valueAt);
      return unpackValue(leaf, valueAt);
    }
  }
  return null;
}

/** Returns the leaf's content after the changes from index `from` to `to`, which are in ascending order of path. */
export function mergeIntoLeaf(leaf: Leaf, changes: readonly Change[], from: number, to: number): LeafContent {
  const before = leafSize(leaf);
  let entries = '';
  let values = '';
  let size = before;
  /** The first entry of the leaf that is not merged yet, and the position of its value. */
  let index = 0;
  let valueAt = valuesStart(before);
  /** Positions up to which entries and values were copied. */
  let entriesCopied = LEAF_HEAD;
  let valuesCopied = valueAt;
  for (let i = from; i < to; i++) {
    const change = changes[i]!;
    let order = 1;
    for (; index < before; index++) {
      order = comparePaths(leaf, entryStart(index), change, 0);
      if (order >= 0) break;
      order = 1;
      valueAt = packedEnd(leaf, valueAt);
    }
    entries += leaf.slice(entriesCopied, entryStart(index));
    values += leaf.slice(valuesCopied, valueAt);
    if (order === 0) {
      index++;
      valueAt = packedEnd(leaf, valueAt);
      size--;
    }
    entriesCopied = entryStart(index);
    valuesCopied = valueAt;
    if (!isEntry(change)) continue;
    entries += change.slice(0, ENTRY_BYTES);
    values += change.slice(ENTRY_BYTES);
    size++;
  }
  entries += leaf.slice(entriesCopied, valuesStart(before));
  values += leaf.slice(valuesCopied, valuesEnd(leaf));
  return { entries, values, size };
}

/** Returns the entries of `content` one by one. */
export function splitEntries({ entries, values, size }: LeafContent): Entry[] {
  const parts: Entry[] = [];
  let valueAt = 0;
  for (let i = 0; i < size; i++) {
    const end = packedEnd(values, valueAt);
    parts.push(entries.slice(i * ENTRY_BYTES, (i + 1) * ENTRY_BYTES) + values.slice(valueAt, end));
    valueAt = end;
  }
  return parts;
}

/** Returns the content of a leaf with the entries from index `from` to `to`. */
export function joinEntries(parts: readonly Entry[], from: number, to: number): LeafContent {
  let entries = '';
  let values = '';
  for (let i = from; i < to; i++) {
    entries += parts[i]!.slice(0, ENTRY_BYTES);
    values += parts[i]!.slice(ENTRY_BYTES);
  }
  return { entries, values, size: to - from };
}
