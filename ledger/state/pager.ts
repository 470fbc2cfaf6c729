/**
 * Owns the pages and the long values of a trie. Above a limit of memory it moves those that were not used lately to
 * swap space (the clock algorithm), and reads them back on access. A long value stays there once it was moved.
 */
import { type Bytes, dataViewOf } from '../types/bytes.ts';
import { lengthAt } from './change.ts';
import { HEAD_BYTES } from './node.ts';
import { emptyPage, LONG_VALUE_BYTES, pageLength, RECORDS_AT, recordsIn, shiftBounds } from './page.ts';
import { bytesIn, copyBytes, copyOf, grown } from './views.ts';

/** The position of some bytes in swap space, with their checksum. */
export interface SwapPointer {
  readonly offset: number;
  readonly bytes: number;
  readonly checksum: number;
}

export interface SwapSpace {
  /** Returns null if the bytes could not be written. */
  write(bytes: Bytes): SwapPointer | null;
  /** Returns an array with its own buffer. */
  read(pointer: SwapPointer): Bytes;
  free(pointer: SwapPointer): void;
}

/** A node with more entries than fit into a leaf, or the root. It stays in memory when its page does not. */
export class Branch {
  /** As in `Node`. */
  size = 0;
  bytes = 0;
  /** The children that are branches, by nibble; null if there are none. */
  children: (Branch | null)[] | null = null;
  /** Only for the pager. A page can be in memory, in swap space, or in both. */
  page: DataView | null = null;
  stored: SwapPointer | null = null;
  isUsed = false;
}

/** Approximate memory of a buffer besides its bytes. */
const BUFFER_BYTES = 320;

/** A reference begins with an offset in swap space, or with the negative key of a value in memory. */
const OFFSET_AT = HEAD_BYTES;
const CHECKSUM_AT = OFFSET_AT + 8;

const pointerAt = (page: DataView, at: number): SwapPointer => ({
  offset: page.getFloat64(at + OFFSET_AT),
  bytes: lengthAt(page, at),
  checksum: page.getUint32(at + CHECKSUM_AT),
});

/** A page that a method returns is valid until the next call of {@link trim}, or of {@link splice} for its branch. */
export class Pager {
  /** Approximate memory of the pages and long values. */
  bytes = 0;
  /** The number of pages that are only in swap space. */
  swapped = 0;
  readonly #resident = new Set<Branch>();
  readonly #values = new Map<number, Bytes>();
  #hand = this.#resident.values();
  #lastKey = 0;
  #swap: SwapSpace | null = null;
  #bytesMax = Number.POSITIVE_INFINITY;

  limit(bytesMax: number, swap: SwapSpace): void {
    this.#bytesMax = bytesMax;
    this.#swap = swap;
    this.trim();
  }

  /** Returns a new branch whose page has room for `capacity` bytes of records. */
  create(capacity: number): Branch {
    const branch = new Branch();
    this.#setPage(branch, emptyPage(capacity));
    return branch;
  }

  /** Frees the page of a branch. Its long values must have moved to another. */
  drop(branch: Branch): void {
    this.edit(branch);
    this.#setPage(branch, null);
  }

  read(branch: Branch): DataView {
    branch.isUsed = true;
    if (branch.page !== null) return branch.page;
    this.#setPage(branch, dataViewOf(this.#swap!.read(branch.stored!)));
    this.swapped--;
    return branch.page!;
  }

  /** Like {@link read}, for a page that will be changed. */
  edit(branch: Branch): DataView {
    const page = this.read(branch);
    if (branch.stored !== null) this.#swap!.free(branch.stored);
    branch.stored = null;
    return page;
  }

  /** Makes room for `added` bytes in place of `removed` ones, at a position within the leaf in `slot`. */
  splice(branch: Branch, slot: number, at: number, removed: number, added: number): DataView {
    let page = this.edit(branch);
    if (added === removed) return page;
    const before = pageLength(page);
    const after = before + added - removed;
    if (after > page.byteLength) page = this.#setPage(branch, grown(page, before, after));
    if (at + removed < before) bytesIn(page, 0, page.byteLength).copyWithin(at + added, at + removed, before);
    shiftBounds(page, slot, added - removed);
    return 2 * after < page.byteLength ? this.#setPage(branch, grown(page, after, after)) : page;
  }

  /** Returns a copy of the value of the record at `at`. */
  valueAt(page: DataView, at: number): Bytes {
    const length = lengthAt(page, at);
    if (length < LONG_VALUE_BYTES) return copyOf(page, at + HEAD_BYTES, length);
    const pointer = pointerAt(page, at);
    return this.#values.get(pointer.offset)?.slice() ?? this.#swap!.read(pointer);
  }

  /** Copies a record with its value into a page, which must have room for it. */
  putRecord(from: DataView, fromAt: number, page: DataView, at: number): void {
    const length = lengthAt(from, fromAt);
    copyBytes(from, fromAt, page, at, length < LONG_VALUE_BYTES ? HEAD_BYTES + length : HEAD_BYTES);
    if (length < LONG_VALUE_BYTES) return;
    page.setFloat64(at + OFFSET_AT, --this.#lastKey);
    this.#values.set(this.#lastKey, copyOf(from, fromAt + HEAD_BYTES, length));
    this.bytes += BUFFER_BYTES + length;
  }

  /** Copies a record with its value out of a page. The caller must then remove or replace it there. */
  takeRecord(page: DataView, at: number, to: DataView, toAt: number): void {
    const length = lengthAt(page, at);
    copyBytes(page, at, to, toAt, length < LONG_VALUE_BYTES ? HEAD_BYTES + length : HEAD_BYTES);
    if (length < LONG_VALUE_BYTES) return;
    const pointer = pointerAt(page, at);
    bytesIn(to, toAt + HEAD_BYTES, length).set(this.#values.get(pointer.offset) ?? this.#swap!.read(pointer));
    if (this.#values.delete(pointer.offset)) this.bytes -= BUFFER_BYTES + length;
    else this.#swap!.free(pointer);
  }

  /** Moves pages to swap space until the rest fits. After a failed write, everything stays in memory. */
  trim(): void {
    while (this.bytes > this.#bytesMax && this.#resident.size > 0) {
      const { value: branch } = this.#hand.next();
      if (branch === undefined) this.#hand = this.#resident.values();
      else if (branch.isUsed) branch.isUsed = false;
      else if (!this.#swapOut(branch)) this.#bytesMax = Number.POSITIVE_INFINITY;
    }
  }

  #swapOut(branch: Branch): boolean {
    const page = branch.page!;
    if (branch.stored === null && this.#storeValues(page))
      branch.stored = this.#swap!.write(bytesIn(page, 0, pageLength(page)));
    if (branch.stored === null) return false;
    this.#setPage(branch, null);
    this.swapped++;
    return true;
  }

  #storeValues(page: DataView): boolean {
    for (const at of recordsIn(page, RECORDS_AT, pageLength(page))) {
      const key = lengthAt(page, at) < LONG_VALUE_BYTES ? 0 : page.getFloat64(at + OFFSET_AT);
      const value = this.#values.get(key);
      if (value === undefined) continue;
      const pointer = this.#swap!.write(value);
      if (pointer === null) return false;
      page.setFloat64(at + OFFSET_AT, pointer.offset);
      page.setUint32(at + CHECKSUM_AT, pointer.checksum);
      this.#values.delete(key);
      this.bytes -= BUFFER_BYTES + value.length;
    }
    return true;
  }

  #setPage<T extends DataView | null>(branch: Branch, page: T): T {
    if (branch.page !== null) this.bytes -= BUFFER_BYTES + branch.page.byteLength;
    if (page !== null) this.bytes += BUFFER_BYTES + page.byteLength;
    if (page === null) this.#resident.delete(branch);
    else this.#resident.add(branch);
    branch.page = page;
    return page;
  }
}
