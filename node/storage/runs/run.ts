/**
 * A sorted run: the index entries of consecutive blocks, in pages (docs/protocol/storage.md, "Runs"). An entry is a tag
 * of 8 bytes and a position. Entries are ordered by the first half of the tag, and then by position. Each higher level
 * of pages has the first entry of every page below it, so a search reads one page of each level.
 */
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import { BUCKET, heightKey } from '../level/database-keys.ts';
import type { Level } from '../level/level.ts';

export const ENTRY_BYTES = 16;
export const PAGE_ENTRIES = 256;
const PAGE_BYTES = PAGE_ENTRIES * ENTRY_BYTES;

export const orderAt = (entries: DataView, at: number): number => entries.getUint32(at);
export const checkAt = (entries: DataView, at: number): number => entries.getUint32(at + 4);
export const positionAt = (entries: DataView, at: number): number => entries.getFloat64(at + 8);

export function setEntry(entries: DataView, at: number, order: number, check: number, position: number): void {
  entries.setUint32(at, order);
  entries.setUint32(at + 4, check);
  entries.setFloat64(at + 8, position);
}

/** The two halves of a tag. */
export interface Tag {
  readonly order: number;
  readonly check: number;
}

export interface Run {
  readonly first: Height;
  readonly last: Height;
  /** The number of entries, at least 1. */
  readonly count: number;
}

function keyOf(bucket: number, { first, last }: Run, length: number): Bytes {
  const key = new Uint8Array(length);
  key.set(heightKey(bucket, last));
  key.set(heightKey(bucket, first).subarray(1), 9);
  return key;
}

export const runKey = (run: Run): Bytes => keyOf(BUCKET.run, run, 17);

/** Returns the heights in a {@link runKey}. */
export const heightsOf = (key: Bytes): Pick<Run, 'first' | 'last'> => ({
  last: Number(dataViewOf(key).getBigUint64(1)),
  first: Number(dataViewOf(key).getBigUint64(9)),
});

export function pageKey(run: Run, page: number): Bytes {
  const key = keyOf(BUCKET.runPage, run, 21);
  dataViewOf(key).setUint32(17, page);
  return key;
}

/** Returns the number of the first page of each level, from the lowest on, and then the number of all pages. */
function levelStarts({ count }: Run): number[] {
  const starts = [0];
  let pages = count;
  do {
    pages = Math.ceil(pages / PAGE_ENTRIES);
    starts.push(starts.at(-1)! + pages);
  } while (pages > 1);
  return starts;
}

export const pageCount = (run: Run): number => levelStarts(run).at(-1)!;

export function readPage(database: Level, run: Run, page: number): DataView {
  const bytes = database.get(pageKey(run, page));
  if (bytes === null)
    throw storeDamaged(database.path, `the index of the blocks ${run.first} to ${run.last} has a gap`);
  return dataViewOf(bytes);
}

export const UP = 1;
export const DOWN = -1;
export type Direction = typeof UP | typeof DOWN;

type ReadPage = (page: number) => DataView;

/** Returns how many entries come before the place of an order and a position. */
function countBefore(run: Run, order: number, position: number, read: ReadPage): number {
  const isBefore = (page: DataView, at: number): boolean =>
    orderAt(page, at) === order ? positionAt(page, at) < position : orderAt(page, at) < order;
  // The last entry of each level that comes before the place names the page of the next lower one.
  let last = 0;
  for (const start of levelStarts(run).slice(0, -1).reverse()) {
    const page = read(start + last);
    last = last * PAGE_ENTRIES + lowerBound(page.byteLength / ENTRY_BYTES, i => isBefore(page, ENTRY_BYTES * i)) - 1;
    if (last < 0) break;
  }
  return last + 1;
}

/** Yields the positions of a tag: upwards from `bound` on, or downwards from below it. */
export function* positionsIn(
  run: Run,
  tag: Tag,
  bound: number,
  direction: Direction,
  read: ReadPage,
): Generator<number> {
  let index = countBefore(run, tag.order, bound, read) - (direction === DOWN ? 1 : 0);
  while (index >= 0 && index < run.count) {
    const page = read(Math.floor(index / PAGE_ENTRIES));
    for (
      let at = ENTRY_BYTES * (index % PAGE_ENTRIES);
      at >= 0 && at < page.byteLength;
      at += ENTRY_BYTES * direction
    ) {
      if (orderAt(page, at) !== tag.order) return;
      if (checkAt(page, at) === tag.check) yield positionAt(page, at);
      index += direction;
    }
  }
}

interface OpenPage {
  view: DataView;
  length: number;
  number: number;
}

/** Makes the pages of a run from all its entries, in order. */
export class RunWriter {
  /** The pages that are complete, by number. The caller may remove them. */
  readonly pages = new Map<number, DataView>();
  readonly #open: OpenPage[];

  constructor(run: Run) {
    this.#open = levelStarts(run)
      .slice(0, -1)
      .map(number => ({ view: new DataView(new ArrayBuffer(PAGE_BYTES)), length: 0, number }));
  }

  add(entries: DataView, at: number, level = 0): void {
    const page = this.#open[level]!;
    if (page.length === 0 && level + 1 < this.#open.length) this.add(entries, at, level + 1);
    setEntry(page.view, page.length, orderAt(entries, at), checkAt(entries, at), positionAt(entries, at));
    page.length += ENTRY_BYTES;
    if (page.length < PAGE_BYTES) return;
    this.pages.set(page.number++, page.view);
    page.view = new DataView(new ArrayBuffer(PAGE_BYTES));
    page.length = 0;
  }

  finish(): void {
    for (const { view, length, number } of this.#open)
      if (length > 0) this.pages.set(number, new DataView(view.buffer, 0, length));
  }
}
