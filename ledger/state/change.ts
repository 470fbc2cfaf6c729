/**
 * Changes to the state tree, as records in one buffer. With objects for each, garbage collection would take as long as
 * all the hashing. A record is the path, the digest of the value, its length in 4 bytes, and the value.
 */
import { binaryStrings, sha256Each } from '#crypto';
import { type Bytes, dataViewOf, EMPTY } from '../types/bytes.ts';
import { approximateOrder } from '../types/support/approximate-order.ts';
import { lowerBound } from '../types/support/lower-bound.ts';
import { ENTRY_BYTES, HEAD_BYTES, type Head } from './node.ts';
import { DIGEST_BYTES, pathsOf } from './path.ts';
import { bytesIn, comparePaths, comparePrefix, copyBytes, grown } from './views.ts';

/** The length in a record that deletes its entry. */
export const DELETED = -1;

/** The length of the value in the record at `at`. */
export const lengthAt = (view: DataView, at: number): number => view.getInt32(at + ENTRY_BYTES);

const recordBytes = (view: DataView, at: number): number => HEAD_BYTES + Math.max(0, lengthAt(view, at));

export class Changes {
  view: DataView;
  /** Where each record begins. */
  readonly starts: number[] = [];
  /** How much of `view` the records take. */
  length = 0;

  constructor(capacity = 0) {
    this.view = new DataView(new ArrayBuffer(capacity));
  }

  get bytes(): Bytes {
    return bytesIn(this.view, 0, this.length);
  }

  /** Adds a record for a value of `valueLength`, and returns its start. The caller fills in digests and value. */
  add(valueLength: number): number {
    const at = this.length;
    this.length += HEAD_BYTES + Math.max(0, valueLength);
    if (this.length > this.view.byteLength) this.view = grown(this.view, at, this.length);
    this.view.setInt32(at + ENTRY_BYTES, valueLength);
    this.starts.push(at);
    return at;
  }

  addRecord(view: DataView, at: number): void {
    const start = this.add(lengthAt(view, at));
    copyBytes(view, at, this.view, start, this.length - start);
  }

  /** Adds the {@link bytes} of other changes. */
  addAll(bytes: Bytes): void {
    const view = dataViewOf(bytes);
    for (let at = 0; at < bytes.length; at += recordBytes(view, at)) this.addRecord(view, at);
  }

  /** Sorts by path, fastest if all paths share their first `sharedBytes`. Returns false if a path appears twice. */
  sort(sharedBytes = 0): boolean {
    const { view, starts } = this;
    const byPath = (a: number, b: number): number => comparePaths(view, a, view, b);
    const isAscending = (): boolean => starts.every((start, i) => i === 0 || byPath(starts[i - 1]!, start) < 0);
    const unsorted = starts.slice();
    const leading = new Uint16Array(starts.length);
    for (let i = 0; i < starts.length; i++) leading[i] = view.getUint16(starts[i]! + sharedBytes);
    const order = approximateOrder(leading);
    // Insertion sort, up to a bound: clients can search for keys whose paths begin alike.
    let movesLeft = MOVES_PER_CHANGE_MAX * starts.length;
    for (let i = 0; i < order.length; i++) {
      const start = unsorted[order[i]!]!;
      let at = i;
      for (; at > 0 && movesLeft > 0 && byPath(starts[at - 1]!, start) > 0; at--, movesLeft--)
        starts[at] = starts[at - 1]!;
      starts[at] = start;
    }
    if (isAscending()) return true;
    starts.sort(byPath);
    return isAscending();
  }

  /** Returns the start of the record with the path at the beginning of `path`; -1 if there is none. Must be sorted. */
  find(path: DataView): number {
    const { view, starts } = this;
    const start = starts[lowerBound(starts.length, i => comparePaths(view, starts[i]!, path, 0) < 0)];
    return start !== undefined && comparePaths(view, start, path, 0) === 0 ? start : -1;
  }

  /** Returns the starts of the records whose paths begin with the hex digits `prefix`. Must be sorted. */
  startsUnder(prefix: string): number[] {
    const { view, starts } = this;
    const from = lowerBound(starts.length, i => comparePrefix(view, starts[i]!, prefix) < 0);
    const to = lowerBound(starts.length, i => comparePrefix(view, starts[i]!, prefix) <= 0);
    return starts.slice(from, to);
  }
}

/** Random paths in approximate order need less than half a move for each to be sorted. */
const MOVES_PER_CHANGE_MAX = 2;

/** Returns the records that begin at `starts`, without their values. */
export const headsAt = (view: DataView, starts: readonly number[]): Head[] =>
  binaryStrings(
    bytesIn(view, 0, view.byteLength),
    starts.flatMap(start => [start, start + HEAD_BYTES]),
  );

/** A key and its new value; null deletes. */
export type Write = readonly [key: string, value: Bytes | null];

/** Returns the change for each write, in the same order. Pass many at once: that halves the time of hashing. */
export function hashWrites(writes: Iterable<Write>): Changes {
  const keys: string[] = [];
  const values: (Bytes | null)[] = [];
  let length = 0;
  for (const [key, value] of writes) {
    keys.push(key);
    values.push(value);
    length += HEAD_BYTES + (value?.length ?? 0);
  }
  const changes = new Changes(length);
  const { view, starts } = changes;
  const bytes = bytesIn(view, 0, length);
  const spans = new Array<number>(2 * keys.length);
  for (let i = 0; i < keys.length; i++) {
    const value = values[i]!;
    const at = changes.add(value === null ? DELETED : value.length) + HEAD_BYTES;
    if (value !== null) bytes.set(value, at);
    spans[2 * i] = at;
    spans[2 * i + 1] = changes.length;
  }
  const paths = dataViewOf(pathsOf(keys));
  const digests = dataViewOf(sha256Each(EMPTY, bytes, spans));
  for (let i = 0; i < keys.length; i++) {
    copyBytes(paths, DIGEST_BYTES * i, view, starts[i]!, DIGEST_BYTES);
    copyBytes(digests, DIGEST_BYTES * i, view, starts[i]! + DIGEST_BYTES, DIGEST_BYTES);
  }
  return changes;
}

/**
 * Many changes are divided into parts by the first byte of their paths, and applied part by part: sorting all at once
 * would take longer than everything else.
 */
export const PARTS = 256;

export const emptyParts = (): Changes[] => Array.from({ length: PARTS }, () => new Changes());

/** Hashes writes, and adds each to its part. Returns the bytes that they take there. */
export function addToParts(parts: readonly Changes[], writes: Iterable<Write>): number {
  const { view, starts, length } = hashWrites(writes);
  for (const start of starts) parts[view.getUint8(start)]!.addRecord(view, start);
  return length;
}
