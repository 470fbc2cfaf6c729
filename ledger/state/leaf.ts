/**
 * A leaf of the state tree has 1 to {@link LEAF_ENTRIES_MAX} entries in ascending order of path. Usually it is a single
 * string that consists of:
 *
 * - the bytes that its digest covers: a prefix, and the path and value digest of each entry
 * - the values of the entries in the same order, each preceded by its length
 * - the number of entries
 *
 * A million keys are a few hundred thousand such strings, which the garbage collector does not have to scan. With
 * separate objects for entries and values, the tree needed four times the memory, and most of the time of an update was
 * garbage collection.
 *
 * A leaf that is written with long values is a list of its entries instead, so that a change to one value does not copy
 * all others. Paging turns it into a string, or replaces its entries by stored ones in place. So the form depends on a
 * node's history, and must not affect any result.
 */
import { sha256Binary } from '#crypto';
import type { Bytes } from '../types/bytes.ts';
import { type Change, ENTRY_BYTES, type Entry, isEntry } from './change.ts';
import { comparePaths, type Digest } from './path.ts';
import { packedEnd, unpackValue } from './value.ts';

/** An entry whose value is outside of memory. */
export interface StoredEntry {
  /** Begins with the path and the value digest. */
  readonly head: string;
  /** Length of the whole entry. */
  readonly length: number;
  read(): Entry;
}

export type LeafEntry = Entry | StoredEntry;

export type Leaf = string | LeafEntry[];

/** Returns a string that begins like the entry, up to its value. */
export const headOf = (entry: LeafEntry): string => (typeof entry === 'string' ? entry : entry.head);

export const loadEntry = (entry: LeafEntry): Entry => (typeof entry === 'string' ? entry : entry.read());

/** A subtree with at most this many entries is a single leaf. */
export const LEAF_ENTRIES_MAX = 16;
/** A leaf is one string if its values have at most this many bytes on average, with their lengths. */
const JOINED_VALUE_BYTES_MAX = 128;
/** Approximate memory that a string or a list needs in addition to its content. */
export const OBJECT_BYTES = 32;

/** The first byte of a leaf. RFC 9162 trees use 0 and 1, so their nodes cannot be confused with these. */
const LEAF_PREFIX = '\u0002';
const LEAF_HEAD = LEAF_PREFIX.length;
const LEAF_TAIL = 1;

/** Returns the bytes that the digest of a leaf covers. `entries` are concatenated in ascending order of path. */
export const leafBytes = (entries: string): string => LEAF_PREFIX + entries;

const leafString = (entries: string, values: string, size: number): string =>
  leafBytes(entries) + values + String.fromCharCode(size);

const areShort = (valuesBytes: number, size: number): boolean => valuesBytes <= size * JOINED_VALUE_BYTES_MAX;

const entryStart = (index: number): number => LEAF_HEAD + index * ENTRY_BYTES;
const valuesStart = entryStart;

export const leafSize = (leaf: Leaf): number =>
  typeof leaf === 'string' ? leaf.charCodeAt(leaf.length - LEAF_TAIL) : leaf.length;

/** Returns how many bytes the digest of a leaf covers. */
export const committedLength = (leaf: Leaf): number => valuesStart(leafSize(leaf));

/** Returns the path and the value digest of each entry, concatenated. */
export function committedEntries(leaf: Leaf): string {
  if (typeof leaf === 'string') return leaf.slice(LEAF_HEAD, committedLength(leaf));
  let entries = '';
  for (const entry of leaf) entries += headOf(entry).slice(0, ENTRY_BYTES);
  return entries;
}

export const leafDigest = (leaf: Leaf): Digest =>
  sha256Binary(typeof leaf === 'string' ? leaf : leafBytes(committedEntries(leaf)), committedLength(leaf));

/** Returns the length that a leaf has as one string. */
export const leafLength = (leaf: Leaf): number =>
  typeof leaf === 'string' ? leaf.length : leaf.reduce((sum, { length }) => sum + length, LEAF_HEAD + LEAF_TAIL);

const entryMemory = (entry: LeafEntry): number =>
  typeof entry === 'string' ? entry.length + OBJECT_BYTES : entry.head.length + 2 * OBJECT_BYTES;

/** Returns the approximate memory of a leaf. */
export const leafMemory = (leaf: Leaf): number =>
  OBJECT_BYTES + (typeof leaf === 'string' ? leaf.length : leaf.reduce((sum, entry) => sum + entryMemory(entry), 0));

/** Returns the same leaf as one string, however long its values are. */
export const joinedLeaf = (leaf: readonly LeafEntry[]): string => join(leaf, 0, leaf.length);

/** Returns the leaf with the entries from index `from` to `to`, which are in ascending order of path. */
export function leafOf(entries: readonly LeafEntry[], from: number, to: number): Leaf {
  let valuesBytes = 0;
  for (let i = from; i < to; i++) valuesBytes += entries[i]!.length - ENTRY_BYTES;
  return areShort(valuesBytes, to - from) ? join(entries, from, to) : entries.slice(from, to);
}

function join(parts: readonly LeafEntry[], from: number, to: number): string {
  let entries = '';
  let values = '';
  for (let i = from; i < to; i++) {
    const part = loadEntry(parts[i]!);
    entries += part.slice(0, ENTRY_BYTES);
    values += part.slice(ENTRY_BYTES);
  }
  return leafString(entries, values, to - from);
}

/** Returns the entries of a leaf in ascending order of path. */
export const entriesOf = (leaf: Leaf): readonly LeafEntry[] =>
  typeof leaf === 'string' ? split(leaf.slice(LEAF_HEAD), leaf.slice(committedLength(leaf)), leafSize(leaf)) : leaf;

/** `entries` begins with the paths and value digests of `size` entries, and `values` with their values. */
function split(entries: string, values: string, size: number): Entry[] {
  const parts: Entry[] = [];
  let valueAt = 0;
  for (let i = 0; i < size; i++) {
    const end = packedEnd(values, valueAt);
    parts.push(entries.slice(i * ENTRY_BYTES, (i + 1) * ENTRY_BYTES) + values.slice(valueAt, end));
    valueAt = end;
  }
  return parts;
}

/** Returns the value of the entry with this path, or null if there is none. */
export function findInLeaf(leaf: Leaf, path: Digest): Bytes | null {
  const size = leafSize(leaf);
  const isJoined = typeof leaf === 'string';
  // Each entry is in another line of the processor's cache, and so is each long value: as few as possible are read.
  for (let low = 0, high = size; low < high; ) {
    const middle = (low + high) >>> 1;
    const order = isJoined
      ? comparePaths(leaf, entryStart(middle), path, 0)
      : comparePaths(headOf(leaf[middle]!), 0, path, 0);
    if (order < 0) low = middle + 1;
    else if (order > 0) high = middle;
    else if (!isJoined) return unpackValue(loadEntry(leaf[middle]!), ENTRY_BYTES);
    else {
      let valueAt = valuesStart(size);
      for (let i = 0; i < middle; i++) valueAt = packedEnd(leaf, valueAt);
      return unpackValue(leaf, valueAt);
    }
  }
  return null;
}

/**
 * Applies the changes from index `from` to `to`, which are in ascending order of path. The result has any number of
 * entries. It is a string only if it is a leaf.
 */
export const mergeIntoLeaf = (
  leaf: Leaf,
  changes: readonly Change[],
  from: number,
  to: number,
): string | LeafEntry[] =>
  typeof leaf === 'string' ? mergeIntoString(leaf, changes, from, to) : mergeIntoList(leaf, changes, from, to);

function mergeIntoList(leaf: readonly LeafEntry[], changes: readonly Change[], from: number, to: number): LeafEntry[] {
  const merged: LeafEntry[] = [];
  let index = 0;
  for (let i = from; i < to; i++) {
    const change = changes[i]!;
    for (; index < leaf.length; index++) {
      const order = comparePaths(headOf(leaf[index]!), 0, change, 0);
      if (order > 0) break;
      if (order < 0) merged.push(leaf[index]!);
    }
    if (isEntry(change)) merged.push(change);
  }
  while (index < leaf.length) merged.push(leaf[index++]!);
  return merged;
}

function mergeIntoString(leaf: string, changes: readonly Change[], from: number, to: number): string | Entry[] {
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
  values += leaf.slice(valuesCopied, leaf.length - LEAF_TAIL);
  const isJoinable = size > 0 && size <= LEAF_ENTRIES_MAX && areShort(values.length, size);
  return isJoinable ? leafString(entries, values, size) : split(entries, values, size);
}
