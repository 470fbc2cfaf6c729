/**
 * The page of a branch is one buffer: the digests of its children, their bitmap, where each leaf ends, and the records
 * (`change.ts`) of those children that are leaves, in ascending order of path. In place of a long value, a record has a
 * reference, so that a change moves few bytes and one key does not load hundreds of values from the disk.
 */
import { sha256Binary } from '#crypto';
import type { Bytes } from '../types/bytes.ts';
import { lengthAt } from './change.ts';
import {
  BRANCH_HEAD,
  BRANCH_PREFIX,
  CHILDREN,
  ENTRY_BYTES,
  HEAD_BYTES,
  LEAF_ENTRIES_MAX,
  LEAF_PREFIX,
} from './node.ts';
import { DIGEST_BYTES, type Digest } from './path.ts';
import { bytesIn, comparePaths, copyBytes, setDigest } from './views.ts';

const BITMAP_AT = CHILDREN * DIGEST_BYTES;
/** The start of each leaf, and the end of the last. */
const BOUNDS_AT = BITMAP_AT + 4;
export const RECORDS_AT = BOUNDS_AT + 4 * (CHILDREN + 1);

export const LONG_VALUE_BYTES = 512;
const REFERENCE_BYTES = 12;

/** The bytes that the record of a value takes in a page. */
export const spaceFor = (length: number): number => HEAD_BYTES + (length < LONG_VALUE_BYTES ? length : REFERENCE_BYTES);

const nextRecord = (page: DataView, at: number): number => at + spaceFor(lengthAt(page, at));

/** Where the leaf in `slot` begins, and the one before ends. */
export const leafStart = (page: DataView, slot: number): number => page.getUint32(BOUNDS_AT + 4 * slot, true);

export const pageLength = (page: DataView): number => leafStart(page, CHILDREN);

/** Moves the end of the leaf in `slot`, and the bounds of all later ones. */
export function shiftBounds(page: DataView, slot: number, by: number): void {
  for (let later = slot + 1; later <= CHILDREN; later++)
    page.setUint32(BOUNDS_AT + 4 * later, leafStart(page, later) + by, true);
}

export function emptyPage(capacity: number): DataView {
  const page = new DataView(new ArrayBuffer(RECORDS_AT + capacity));
  shiftBounds(page, -1, RECORDS_AT);
  return page;
}

/** Returns the starts of the records between two positions. */
export function recordsIn(page: DataView, from: number, to: number): number[] {
  const starts: number[] = [];
  for (let at = from; at < to; at = nextRecord(page, at)) starts.push(at);
  return starts;
}

/** Returns the start of the record with a path. If there is none, returns the complement (`~`) of where it belongs. */
export function findRecord(page: DataView, slot: number, path: DataView, pathAt: number): number {
  const end = leafStart(page, slot + 1);
  let at = leafStart(page, slot);
  for (; at < end; at = nextRecord(page, at)) {
    const order = comparePaths(page, at, path, pathAt);
    if (order === 0) return at;
    if (order > 0) break;
  }
  return ~at;
}

export const hasChild = (page: DataView, slot: number): boolean => (page.getUint16(BITMAP_AT) & (1 << slot)) !== 0;

/** An empty digest removes the child. */
export function setChildDigest(page: DataView, slot: number, digest: Digest): void {
  const others = page.getUint16(BITMAP_AT) & ~(1 << slot);
  page.setUint16(BITMAP_AT, digest.length === 0 ? others : others | (1 << slot));
  if (digest.length > 0) setDigest(page, DIGEST_BYTES * slot, digest);
}

/** What a digest covers is gathered here. */
const gathered = new DataView(new ArrayBuffer(1 + LEAF_ENTRIES_MAX * ENTRY_BYTES));
const beginnings: Bytes[] = [];

function hashGathered(length: number): Digest {
  beginnings[length] ??= bytesIn(gathered, 0, length);
  return sha256Binary(beginnings[length]);
}

/** Returns the digest of the leaf in `slot`, which is empty if it has no entries; null if it has too many. */
export function hashLeaf(page: DataView, slot: number): Digest | null {
  const end = leafStart(page, slot + 1);
  let length = 1;
  for (let at = leafStart(page, slot); at < end; at = nextRecord(page, at), length += ENTRY_BYTES) {
    if (length === gathered.byteLength) return null;
    copyBytes(page, at, gathered, length, ENTRY_BYTES);
  }
  gathered.setUint8(0, LEAF_PREFIX);
  return length === 1 ? '' : hashGathered(length);
}

export function hashBranch(page: DataView): Digest {
  let length = BRANCH_HEAD;
  gathered.setUint8(0, BRANCH_PREFIX);
  gathered.setUint16(1, page.getUint16(BITMAP_AT));
  for (let slot = 0; slot < CHILDREN; slot++) {
    if (!hasChild(page, slot)) continue;
    copyBytes(page, DIGEST_BYTES * slot, gathered, length, DIGEST_BYTES);
    length += DIGEST_BYTES;
  }
  return hashGathered(length);
}
