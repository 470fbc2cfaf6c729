/**
 * Changes to the state tree, each represented by a single string. A node creates one for each key at startup, and with
 * three objects for each, garbage collection would take as long as all the hashing.
 */
import { binaryStrings, sha256Binary, sha256Each } from '#crypto';
import { type Bytes, dataViewOf, EMPTY } from '../types/bytes.ts';
import { approximateOrder } from '../types/support/approximate-order.ts';
import { comparePaths, DIGEST_BYTES, type Digest, nibble, pathsOf } from './path.ts';
import { LENGTH_BYTES, packValue } from './value.ts';

/** Path, digest of the value, packed value. To delete an entry, the path alone. */
export type Change = string;

/** A {@link Change} that has a value. */
export type Entry = string;

/** Size of an entry without its value: its path, which is the digest of its key, and the digest of its value. */
export const ENTRY_BYTES = 2 * DIGEST_BYTES;

/** A key and its new value; null deletes. */
export type Write = readonly [key: string, value: Bytes | null];

/**
 * Returns the change for each write, in the same order. Pass many at once: they are hashed together and assembled as
 * bytes, in half the time of one after the other.
 */
export function hashWrites(writes: Iterable<Write>): Change[] {
  const keys: string[] = [];
  const values: (Bytes | null)[] = [];
  let length = 0;
  for (const [key, value] of writes) {
    keys.push(key);
    values.push(value);
    length += value === null ? DIGEST_BYTES : ENTRY_BYTES + LENGTH_BYTES + value.length;
  }
  const bytes = new Uint8Array(length);
  const changeSpans = new Array<number>(2 * keys.length);
  const valueSpans = new Array<number>(2 * keys.length);
  for (let i = 0, at = 0; i < keys.length; i++) {
    const value = values[i]!;
    changeSpans[2 * i] = at;
    at = value === null ? at + DIGEST_BYTES : packValue(value, bytes, at + ENTRY_BYTES);
    valueSpans[2 * i] = at - (value?.length ?? 0);
    changeSpans[2 * i + 1] = valueSpans[2 * i + 1] = at;
  }
  const paths = pathsOf(keys);
  const digests = sha256Each(EMPTY, bytes, valueSpans);
  const pathsView = dataViewOf(paths);
  const digestsView = dataViewOf(digests);
  const view = dataViewOf(bytes);
  for (let i = 0; i < keys.length; i++) {
    copyDigest(pathsView, i, view, changeSpans[2 * i]!);
    if (values[i] !== null) copyDigest(digestsView, i, view, changeSpans[2 * i]! + DIGEST_BYTES);
  }
  return binaryStrings(bytes, changeSpans);
}

function copyDigest(digests: DataView, index: number, to: DataView, at: number): void {
  for (let i = 0; i < DIGEST_BYTES; i += 4) to.setInt32(at + i, digests.getInt32(DIGEST_BYTES * index + i));
}

export const isEntry = (change: Change): change is Entry => change.length > DIGEST_BYTES;

export const valueDigest = (value: Bytes): Digest => sha256Binary(value);

/** Random paths in approximate order need less than half a move for each to be sorted. */
const MOVES_PER_CHANGE_MAX = 2;
const LEADING_NIBBLES = 4;

/**
 * Sorts changes by path, fastest if `depth` is the number of nibbles that all paths share. Returns false if a path
 * appears twice.
 */
export function sortByPath(changes: Change[], depth: number): boolean {
  const unsorted = changes.slice();
  const leading = new Uint16Array(changes.length);
  for (let i = 0; i < changes.length; i++)
    for (let at = depth; at < depth + LEADING_NIBBLES; at++) leading[i] = (leading[i]! << 4) | nibble(changes[i]!, at);
  const order = approximateOrder(leading);
  // Insertion sort, up to a bound: clients can search for keys whose paths begin alike.
  let movesLeft = MOVES_PER_CHANGE_MAX * changes.length;
  for (let i = 0; i < order.length; i++) {
    const change = unsorted[order[i]!]!;
    let at = i;
    for (; at > 0 && movesLeft > 0 && byPath(changes[at - 1]!, change) > 0; at--, movesLeft--)
      changes[at] = changes[at - 1]!;
    changes[at] = change;
  }
  return isAscending(changes) || isAscending(changes.sort(byPath));
}

const byPath = (a: Change, b: Change): number => comparePaths(a, 0, b, 0);

function isAscending(changes: readonly Change[]): boolean {
  for (let i = 1; i < changes.length; i++) if (byPath(changes[i - 1]!, changes[i]!) >= 0) return false;
  return true;
}
