/**
 * Changes to the state tree, each represented by a single string. A node creates one for each key at startup, and with
 * three objects for each, garbage collection would take as long as all the hashing.
 */
import { binaryStrings, sha256Binary, sha256Each } from '#crypto';
import { approximateOrder } from '../types/approximate-order.ts';
import { assert } from '../types/assert.ts';
import { type Bytes, EMPTY } from '../types/bytes.ts';
import { comparePaths, DIGEST_BYTES, type Digest, pathsOf } from './path.ts';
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
  const [changeSpans, valueSpans] = [new Array<number>(2 * keys.length), new Array<number>(2 * keys.length)];
  for (let i = 0, at = 0; i < keys.length; i++) {
    const value = values[i]!;
    changeSpans[2 * i] = at;
    at = value === null ? at + DIGEST_BYTES : packValue(value, bytes, at + ENTRY_BYTES);
    valueSpans[2 * i] = at - (value?.length ?? 0);
    changeSpans[2 * i + 1] = valueSpans[2 * i + 1] = at;
  }
  const [paths, digests] = [pathsOf(keys), sha256Each(EMPTY, bytes, valueSpans)];
  for (let i = 0; i < keys.length; i++) {
    copyDigest(paths, i, bytes, changeSpans[2 * i]!);
    if (values[i] !== null) copyDigest(digests, i, bytes, changeSpans[2 * i]! + DIGEST_BYTES);
  }
  return binaryStrings(bytes, changeSpans);
}

function copyDigest(digests: Bytes, index: number, to: Bytes, at: number): void {
  for (let i = 0; i < DIGEST_BYTES; i++) to[at + i] = digests[DIGEST_BYTES * index + i]!;
}

export const isEntry = (change: Change): change is Entry => change.length > DIGEST_BYTES;

export const valueDigest = (value: Bytes): Digest => sha256Binary(value);

/** Sorts changes by path. Throws if a path appears twice, which is a bug. */
export function sortByPath(changes: Change[]): void {
  // Sorting a nearly sorted list takes fewer comparisons.
  const order = approximateOrder(changes.length, (index, at) => changes[index]!.charCodeAt(at));
  const unsorted = changes.slice();
  for (let i = 0; i < order.length; i++) changes[i] = unsorted[order[i]!]!;
  changes.sort((a, b) => comparePaths(a, 0, b, 0));
  for (let i = 1; i < changes.length; i++)
    assert(comparePaths(changes[i - 1]!, 0, changes[i]!, 0) < 0, 'duplicate key');
}
