/**
 * A short sorted list of state keys in one array of bytes, with front coding: each entry has the number of bytes that
 * the code of the key shares with the one before it, the number of its other bytes, and these. A key is found, added
 * and deleted without decoding others.
 */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { CODE_BYTES_MAX, decodeKey, encodeKey } from './key-code.ts';

/** Larger leaves take longer to search and to change. In smaller ones, the overhead of each array matters more. */
const LEAF_BYTES_MAX = 4 * 1024;
/** Spare capacity of an array, so that the next keys need no new one. */
const SPARE_BYTES = 512;
/** Two numbers of 12 bits. */
const HEADER_BYTES = 3;

/** The code of the key that a method was called with. */
const code = new Uint8Array(CODE_BYTES_MAX);

/** Where the key in `code` is or belongs. */
interface Place {
  /** Offset of the first entry that is not before the key; the end if there is none. */
  readonly at: number;
  /** How many bytes the key shares with the entry before `at`, and with the one at `at`. */
  readonly sharedBefore: number;
  readonly sharedAt: number;
}

export class KeyLeaf {
  private bytes: Bytes;
  /** How many of the bytes are in use. */
  private end: number;

  constructor(bytes: Bytes = new Uint8Array(0)) {
    this.bytes = bytes;
    this.end = bytes.length;
  }

  /** What the constructor takes. It is valid until the next change. */
  get encoded(): Bytes {
    return this.bytes.subarray(0, this.end);
  }

  get memoryBytes(): number {
    return this.bytes.length;
  }

  get isEmpty(): boolean {
    return this.end === 0;
  }

  get isFull(): boolean {
    return this.end > LEAF_BYTES_MAX;
  }

  /** Returns whether the key was not there yet. */
  add(key: string): boolean {
    const length = encodeKey(key, code);
    const { at, sharedBefore, sharedAt } = this.find(length);
    if (this.isEntry(at, length, sharedAt)) return false;
    const added = HEADER_BYTES + length - sharedBefore;
    if (at === this.end) this.replace(at, at, added);
    else {
      // The next key shares at least as much with this one as with the one before.
      const more = sharedAt - this.sharedOf(at);
      const rest = this.restOf(at) - more;
      this.replace(at, at + HEADER_BYTES + more, added + HEADER_BYTES);
      this.writeHeader(at + added, sharedAt, rest);
    }
    this.writeHeader(at, sharedBefore, length - sharedBefore);
    for (let i = sharedBefore, to = at + HEADER_BYTES; i < length; i++) this.bytes[to++] = code[i]!;
    return true;
  }

  /** Returns whether the key was there. */
  delete(key: string): boolean {
    const length = encodeKey(key, code);
    const { at, sharedAt } = this.find(length);
    if (!this.isEntry(at, length, sharedAt)) return false;
    const shared = this.sharedOf(at);
    const next = this.next(at);
    // The next key needs the bytes that it shares with this one but not with the one before.
    const needed = next === this.end ? 0 : Math.max(0, this.sharedOf(next) - shared);
    if (needed === 0) this.replace(at, next, 0);
    else {
      const rest = this.restOf(next) + needed;
      this.replace(at + HEADER_BYTES + needed, next + HEADER_BYTES, 0);
      this.writeHeader(at, shared, rest);
    }
    return true;
  }

  /** Moves the last keys to a new leaf. */
  split(): readonly [start: string, last: KeyLeaf] {
    // Keys are often added in ascending order. Then the first leaf is complete, so it keeps more of them than the
    // other.
    const offsets = this.offsets((this.end * 3) / 4);
    const at = offsets.at(-1)!;
    const length = this.unpack(offsets);
    const others = this.bytes.subarray(this.next(at), this.end);
    const bytes = new Uint8Array(HEADER_BYTES + length + others.length);
    bytes.set(code.subarray(0, length), HEADER_BYTES);
    bytes.set(others, HEADER_BYTES + length);
    const last = new KeyLeaf(bytes);
    last.writeHeader(0, 0, length);
    this.bytes = this.bytes.slice(0, at);
    this.end = at;
    return [decodeKey(code, length), last];
  }

  /** Visits the keys from `first` on, until `visit` returns false. Returns whether it never did. */
  ascend(first: string, visit: (key: string) => boolean): boolean {
    // `code` has the bytes that the entry shares with the one before it.
    for (let { at } = this.find(encodeKey(first, code)); at < this.end; at = this.next(at)) {
      const length = this.sharedOf(at) + this.restOf(at);
      this.copyCode(at, length);
      if (!visit(decodeKey(code, length))) return false;
    }
    return true;
  }

  /** The same in descending order, for the keys before `end`. */
  descend(end: string, visit: (key: string) => boolean): boolean {
    const offsets = this.offsets(this.find(encodeKey(end, code)).at);
    for (; offsets.length > 0; offsets.pop()) if (!visit(decodeKey(code, this.unpack(offsets)))) return false;
    return true;
  }

  /** The offsets of all entries before `end`. */
  private offsets(end: number): number[] {
    const offsets: number[] = [];
    for (let at = 0; at < end; at = this.next(at)) offsets.push(at);
    return offsets;
  }

  /** Writes the last of these entries to `code` and returns its length. */
  private unpack(offsets: readonly number[]): number {
    const last = offsets.at(-1)!;
    const length = this.sharedOf(last) + this.restOf(last);
    for (let i = offsets.length - 1, missing = length; missing > 0; i--) {
      this.copyCode(offsets[i]!, missing);
      missing = Math.min(missing, this.sharedOf(offsets[i]!));
    }
    return length;
  }

  /** Writes to `code` what the entry at an offset has of its first `length` bytes. */
  private copyCode(at: number, length: number): void {
    const shared = this.sharedOf(at);
    for (let i = shared, from = at + HEADER_BYTES; i < length; i++) code[i] = this.bytes[from++]!;
  }

  private find(length: number): Place {
    const { bytes, end } = this;
    let sharedBefore = 0;
    let at = 0;
    while (at < end) {
      const shared = this.sharedOf(at);
      const rest = this.restOf(at);
      // An entry that shares more with the previous one than the key does is before the key, too.
      if (shared < sharedBefore) return { at, sharedBefore, sharedAt: shared };
      if (shared === sharedBefore) {
        const offset = at + HEADER_BYTES - shared;
        const until = Math.min(shared + rest, length);
        let same = shared;
        while (same < until && bytes[offset + same] === code[same]) same++;
        if (same === length || (same < until && bytes[offset + same]! > code[same]!))
          return { at, sharedBefore, sharedAt: same };
        sharedBefore = same;
      }
      at += HEADER_BYTES + rest;
    }
    return { at, sharedBefore, sharedAt: 0 };
  }

  /** Whether the entry at an offset is the key, of which it has the first `shared` bytes. */
  private isEntry(at: number, length: number, shared: number): boolean {
    return at < this.end && shared === length && this.sharedOf(at) + this.restOf(at) === length;
  }

  private sharedOf(at: number): number {
    return (this.bytes[at]! << 4) | (this.bytes[at + 1]! >>> 4);
  }

  private restOf(at: number): number {
    return ((this.bytes[at + 1]! & 0xf) << 8) | this.bytes[at + 2]!;
  }

  private next(at: number): number {
    return at + HEADER_BYTES + this.restOf(at);
  }

  private writeHeader(at: number, shared: number, rest: number): void {
    this.bytes[at] = shared >>> 4;
    this.bytes[at + 1] = (shared << 4) | (rest >>> 8);
    this.bytes[at + 2] = rest;
  }

  /** Replaces the bytes between two offsets by `length` others, which the caller has to write. */
  private replace(from: number, to: number, length: number): void {
    const { bytes, end } = this;
    this.end = end + length - (to - from);
    if (this.end <= bytes.length && bytes.length - this.end <= 2 * SPARE_BYTES) {
      bytes.copyWithin(from + length, to, end);
      return;
    }
    this.bytes = new Uint8Array(this.end + SPARE_BYTES);
    this.bytes.set(bytes.subarray(0, from));
    this.bytes.set(bytes.subarray(to, end), from + length);
  }
}
