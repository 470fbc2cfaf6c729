/**
 * Verifies the checksums of the blocks that LevelDB reads from a table (doc/table_format.md in its sources). Every
 * check throws STORE_DAMAGED, or an error of the file system.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { basename } from 'node:path';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import { storeDamaged } from '../../../home/disk-faults.ts';
import { Cursor, checksumOf, type Key, withoutSuffix } from './encoding.ts';

/** A block is not verified again for so long. It was just read, so LevelDB gets it from memory and not from the disk. */
export const TRUST_MS = 200;

const FOOTER_BYTES = 48;
const MAGIC = 0xdb4775248b80fb57n;
/** A block is followed by its type, and the checksum of both. */
const TRAILER_BYTES = 5;
/** What a data block takes in a {@link Layout}. */
const LISTED_BLOCK_BYTES = 160;

interface Extent {
  readonly offset: number;
  readonly bytes: number;
}

interface DataBlock extends Extent {
  /** No key of the block is greater, and no key of a later block is less. */
  readonly separator: Key;
  /** null until the block is verified. */
  lastKey: Key | null;
}

/** What the footer and the index blocks say. */
interface Layout {
  readonly readAt: Millis;
  readonly blocks: readonly DataBlock[];
  readonly filterBlock: Extent;
  /** null until they are verified. */
  filters: Buffer | null;
}

/** Holds one block after the other, unless it is larger. */
const scratch = Buffer.allocUnsafe(128 * 1024);

const readExtent = (fields: Cursor): Extent => ({ offset: fields.varint(), bytes: fields.varint() });

/** Calls `visit` with the entries of a block, or only with those from the last key that is stored in full. */
function forEachEntry(block: Buffer, which: 'all' | 'last', visit: (key: string, value: Cursor) => void): void {
  const end = block.length - 4 * (1 + block.readUInt32LE(block.length - 4));
  const fields = new Cursor(block, which === 'all' ? 0 : block.readUInt32LE(block.length - 8));
  for (let key = ''; fields.offset < end;) {
    const shared = fields.varint();
    const added = fields.varint();
    const valueBytes = fields.varint();
    key = key.slice(0, shared) + fields.text(added);
    const next = fields.offset + valueBytes;
    visit(key, fields);
    fields.offset = next;
  }
}

export class Table {
  readonly bytes: number;
  readonly #directory: string;
  readonly path: string;
  #layout: Layout | null = null;
  #descriptor: number | null = null;

  /** `path` is the name under which the file is read, and `directory` the database that faults name. */
  constructor(directory: string, path: string, bytes: number) {
    this.#directory = directory;
    this.path = path;
    this.bytes = bytes;
  }

  /** The memory that {@link forget} frees. */
  get cachedBytes(): number {
    const layout = this.#layout;
    return layout === null ? 0 : LISTED_BLOCK_BYTES * layout.blocks.length + (layout.filters?.length ?? 0);
  }

  forget(): void {
    this.#layout = null;
  }

  /** Verifies what LevelDB reads to look up a key. `hash` is its filter hash. */
  checkKey(key: Key, hash: number): void {
    this.#closing(() => {
      // However old the filters are, they tell the truth, and damage cannot hide a key that the table never had.
      if (this.#candidates(this.#layout ?? this.#freshLayout(), key, hash).length === 0) return;
      for (const block of this.#candidates(this.#freshLayout(), key, hash)) this.#checkData(block);
    });
  }

  /**
   * Verifies what an iterator reads from the key `from` up to the first key after `to`, where it stops. Returns whether
   * the table has such a key.
   */
  checkRange(from: Key, to: Key): boolean {
    return this.#closing(() => {
      const { blocks } = this.#freshLayout();
      for (let at = lowerBound(blocks.length, i => blocks[i]!.separator < from); at < blocks.length; at++)
        if (this.#checkData(blocks[at]!) > to) return true;
      return false;
    });
  }

  /** Verifies the whole file, and yields after each block. */
  *checkAll(): Generator<undefined, void> {
    const { blocks, filterBlock } = this.#closing(() => this.#readLayout());
    for (const block of [...blocks, filterBlock]) {
      this.#closing(() => this.#readBlock(block));
      yield;
    }
  }

  #candidates(layout: Layout, key: Key, hash: number): DataBlock[] {
    const { blocks, filterBlock } = layout;
    layout.filters ??= Buffer.from(this.#readBlock(filterBlock));
    const found: DataBlock[] = [];
    for (let at = lowerBound(blocks.length, i => blocks[i]!.separator < key); at < blocks.length; at++) {
      const block = blocks[at]!;
      if (mayContain(layout.filters, block.offset, hash)) found.push(block);
      if (block.separator > key) break;
    }
    return found;
  }

  #freshLayout(): Layout {
    if (this.#layout === null || performance.now() - this.#layout.readAt >= TRUST_MS) this.#layout = this.#readLayout();
    return this.#layout;
  }

  #readLayout(): Layout {
    const readAt = performance.now();
    const footerOffset = this.bytes - FOOTER_BYTES;
    const footer = this.#read({ offset: footerOffset, bytes: FOOTER_BYTES });
    if (footer.readBigUInt64LE(FOOTER_BYTES - 8) !== MAGIC) this.#fail(footerOffset);
    const fields = new Cursor(footer);
    const metaBlock = readExtent(fields);
    const indexBlock = readExtent(fields);
    // The library always configures a filter, which is the only entry.
    const filterBlocks: Extent[] = [];
    forEachEntry(this.#readBlock(metaBlock), 'all', (_, value) => filterBlocks.push(readExtent(value)));
    const blocks: DataBlock[] = [];
    forEachEntry(this.#readBlock(indexBlock), 'all', (key, value) => {
      const { offset, bytes } = readExtent(value);
      blocks.push({ offset, bytes, separator: withoutSuffix(key), lastKey: null });
    });
    return { readAt, blocks, filterBlock: filterBlocks[0] ?? this.#fail(metaBlock.offset), filters: null };
  }

  /** Returns the last key of the block. */
  #checkData(block: DataBlock): Key {
    if (block.lastKey === null)
      forEachEntry(this.#readBlock(block), 'last', key => {
        block.lastKey = withoutSuffix(key);
      });
    return block.lastKey!;
  }

  /** The result is valid until the next read from any table. */
  #readBlock({ offset, bytes }: Extent): Buffer {
    const stored = this.#read({ offset, bytes: bytes + TRAILER_BYTES });
    if (checksumOf(stored.subarray(0, bytes + 1)) !== stored.readUInt32LE(bytes + 1)) this.#fail(offset);
    return stored.subarray(0, bytes);
  }

  #read({ offset, bytes }: Extent): Buffer {
    if (!(offset >= 0 && offset + bytes <= this.bytes)) this.#fail(offset);
    const buffer = bytes <= scratch.length ? scratch.subarray(0, bytes) : Buffer.allocUnsafe(bytes);
    this.#descriptor ??= openSync(this.path, 'r');
    if (readSync(this.#descriptor, buffer, 0, bytes, offset) < bytes) this.#fail(offset);
    return buffer;
  }

  /** No file stays open between checks: a database can have tens of thousands. */
  #closing<T>(read: () => T): T {
    try {
      return read();
    } finally {
      if (this.#descriptor !== null) closeSync(this.#descriptor);
      this.#descriptor = null;
    }
  }

  #fail(offset: number): never {
    throw storeDamaged(
      this.#directory,
      `the block at byte ${offset} of ${basename(this.path)} is not as it was written`,
    );
  }
}

// Reads the Bloom filters of a table (table/filter_block.cc, util/bloom.cc and util/hash.cc in LevelDB's sources).

const SEED = 0xbc9f1d34;
const FACTOR = 0xc6a4a793;

export function filterHash(key: Key): number {
  let hash = SEED ^ Math.imul(key.length, FACTOR);
  for (let at = 0; at < key.length; at += 4) {
    const length = Math.min(4, key.length - at);
    let word = 0;
    for (let i = 0; i < length; i++) word |= key.charCodeAt(at + i) << (8 * i);
    hash = Math.imul(hash + word, FACTOR);
    hash ^= hash >>> (length === 4 ? 16 : 24);
  }
  return hash >>> 0;
}

/** Whether the data block at `blockOffset` may have a key with this {@link filterHash}. */
function mayContain(filters: Buffer, blockOffset: number, hash: number): boolean {
  // The filters are followed by their offsets, the offset of that list, and the logarithm of the bytes per filter.
  const listed = filters.readUInt32LE(filters.length - 5) + 4 * (blockOffset >>> filters.at(-1)!);
  const start = filters.readUInt32LE(listed);
  const end = filters.readUInt32LE(listed + 4);
  const bits = 8 * (end - 1 - start);
  const step = (hash >>> 17) | (hash << 15);
  // The last byte of a filter is the number of bits that each key sets.
  for (let probe = 0; probe < filters[end - 1]!; probe++) {
    const bit = ((hash + probe * step) >>> 0) % bits;
    if ((filters[start + (bit >>> 3)]! & (1 << (bit & 7))) === 0) return false;
  }
  return true;
}
