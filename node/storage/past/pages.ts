/** How the past state lies in the database (docs/protocol/storage.md, "The past state"). */
import { LRUCache } from 'lru-cache';
import { fromBinaryString, sha256Text } from '#crypto';
import { type Bytes, dataViewOf, equalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, type Codec, decode, encode, fixed, list, option, struct, uint } from '../../../ledger/types/codec.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import { BUCKET, heightKey } from '../level/database-keys.ts';
import type { Level } from '../level/level.ts';
import type { StateValues } from '../state-store.ts';

/** A node of the level n covers FANOUT^n blocks, and is stored under the height of the last. */
export interface NodeId {
  readonly level: number;
  readonly last: Height;
}

export const FANOUT = 16;
/** In place of a level: the inputs of a block's operations. */
export const INPUTS = 255;

const TAG_BYTES = 16;
/** An entry of the index has so many bits of a tag, and one for each child. That fits into a number. */
const POSITION_BITS = 36;
export const MASKS = 2 ** FANOUT;
const ENTRY_BYTES = 8;
/** A page is read and decoded as a whole. */
const RECORD_PAGE_BYTES = 4 * 1024;
export const INDEX_PAGE_ENTRIES = 1_024;
const BYTES_MAX = 2 ** 30;
const CACHE_BYTES = 16 * 1024 * 1024;
/** The memory of a decoded record besides its bytes. */
const RECORD_OVERHEAD_BYTES = 256;

export const tagOf = (key: string): Bytes => fromBinaryString(sha256Text(key), 0, TAG_BYTES);

export const positionOf = (tag: Bytes): number =>
  (((tag[0]! * 256 + tag[1]!) * 256 + tag[2]!) * 256 + tag[3]!) * 16 + (tag[4]! >> 4);

/** A node has 2^bits pages, which divide the positions among them. */
export const pageOf = (position: number, bits: number): number => Math.floor(position / 2 ** (POSITION_BITS - bits));

/** The bits for so many pages. */
export const bitsFor = (pages: number): number => Math.ceil(Math.log2(Math.max(1, pages)));

export interface StoredRecord {
  readonly tag: Bytes;
  readonly value: Bytes | null;
}

/** Of a block it has records, and of a higher level entries: position · {@link MASKS} + children, in ascending order. */
export interface Page {
  readonly bits: number;
  readonly records: readonly StoredRecord[];
  readonly entries: Bytes;
}

const page: Codec<Page> = struct({
  bits: uint(POSITION_BITS),
  records: list(struct({ tag: fixed(TAG_BYTES), value: option(bytes(BYTES_MAX)) }), BYTES_MAX),
  entries: bytes(BYTES_MAX),
});

export function pageKey({ level, last }: NodeId, number: number): Bytes {
  const key = new Uint8Array(14);
  key.set(heightKey(BUCKET.past, last));
  key[9] = level;
  dataViewOf(key).setUint32(10, number);
  return key;
}

export type EncodedPage = readonly [key: Bytes, value: Bytes];

export function* encodeRecords(node: NodeId, values: StateValues): Coroutine<EncodedPage[]> {
  let size = 0;
  for (const value of values.values()) size += TAG_BYTES + (value?.length ?? 0);
  const bits = bitsFor(Math.min(values.size, size / RECORD_PAGE_BYTES));
  const pages = Array.from({ length: 2 ** bits }, (): StoredRecord[] => []);
  let count = 0;
  for (const [key, value] of values) {
    const tag = tagOf(key);
    pages[pageOf(positionOf(tag), bits)]!.push({ tag, value });
    if (++count % 256 === 0) yield;
  }
  const encoded: EncodedPage[] = [];
  for (const [number, records] of pages.entries()) {
    encoded.push([pageKey(node, number), encode(page, { bits, records, entries: new Uint8Array() })]);
    yield;
  }
  return encoded;
}

export function encodeEntries(node: NodeId, bits: number, number: number, entries: readonly number[]): EncodedPage {
  const encoded = new Uint8Array(ENTRY_BYTES * entries.length);
  const view = dataViewOf(encoded);
  for (const [at, entry] of entries.entries()) view.setFloat64(ENTRY_BYTES * at, entry);
  return [pageKey(node, number), encode(page, { bits, records: [], entries: encoded })];
}

export const recordIn = ({ records }: Page, tag: Bytes): StoredRecord | undefined =>
  records.find(record => equalBytes(record.tag, tag));

/** A bit for each child that may have changed a key with this position. */
export function childrenIn({ entries }: Page, position: number): number {
  const view = dataViewOf(entries);
  const count = entries.length / ENTRY_BYTES;
  const at = lowerBound(count, each => view.getFloat64(ENTRY_BYTES * each) < position * MASKS);
  const children = at < count ? view.getFloat64(ENTRY_BYTES * at) - position * MASKS : MASKS;
  return children < MASKS ? children : 0;
}

export function positionsIn({ records, entries }: Page): number[] {
  const positions = records.map(({ tag }) => positionOf(tag));
  const view = dataViewOf(entries);
  for (let at = 0; at < entries.length; at += ENTRY_BYTES) positions.push(Math.floor(view.getFloat64(at) / MASKS));
  return positions;
}

export function readPage(database: Level, node: NodeId, number: number): Page | null {
  const encoded = database.get(pageKey(node, number));
  if (encoded === null) return null;
  const decoded = decode(page, encoded);
  if (!decoded.ok) throw storeDamaged(database.path, `the past state of block ${node.last} does not decode`);
  return decoded.value;
}

/** Finds the page of a node that has a position; null if the database lacks it. */
export type FindPage = (node: NodeId, position: number) => Page | null;

export function pageFinder(database: Level): FindPage {
  const cache = new LRUCache<string, Page>({
    maxSize: CACHE_BYTES,
    sizeCalculation: ({ records, entries }) =>
      records.reduce((sum, { value }) => sum + RECORD_OVERHEAD_BYTES + (value?.length ?? 0), 512 + entries.length),
  });

  function read(node: NodeId, number: number): Page | null {
    const name = `${node.level} ${node.last} ${number}`;
    const cached = cache.get(name);
    if (cached !== undefined) return cached;
    const stored = readPage(database, node, number);
    if (stored !== null) cache.set(name, stored);
    return stored;
  }

  return (node, position) => {
    const first = read(node, 0);
    return first === null || first.bits === 0 ? first : read(node, pageOf(position, first.bits));
  };
}
