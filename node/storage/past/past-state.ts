/**
 * Keeps the values that each block has replaced, for as long as the block. The value of a key after a block is the one
 * that the next change has replaced, and the runs find that change, however long ago it was.
 */
import { LRUCache } from 'lru-cache';
import type { FinalBlock } from '../../../ledger/chain.ts';
import { hashTexts } from '../../../ledger/crypto/hash-texts.ts';
import { BLOCK_TRANSACTIONS_MAX } from '../../../ledger/types/block.ts';
import { type Bytes, dataViewOf, equalBytes, equalOptionalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, type Codec, decode, encode, fixed, list, option, struct } from '../../../ledger/types/codec.ts';
import { HASH_LENGTH, type Height } from '../../../ledger/types/ids.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import { BUCKET, heightKey } from '../level/database-keys.ts';
import type { Level } from '../level/level.ts';
import { FINAL, PAST, putMeta, readMeta } from '../metadata.ts';
import type { NameIndex } from '../runs/name-index.ts';
import { KIND, type Names, numberOf, tagOf } from '../runs/names.ts';

export type PastBlock = Pick<FinalBlock, 'block' | 'receipts' | 'changes' | 'undo' | 'inputs'>;

/** What a module wants to read of the past. Both parts are on disk: a change needs a new format. */
export interface PastIndex {
  readonly type: 'past';
  /** The keys of the state whose values are kept. */
  readonly prefixes: readonly string[];
  /** Further texts by which a block is found, like a key that it has changed. Each has a space, which keys lack. */
  namesOf(block: PastBlock): readonly string[];
}

export interface Change {
  readonly height: Height;
  readonly replaced: Bytes | null;
}

const CACHE_BYTES = 16 * 1024 * 1024;
/** The memory of a decoded record besides its value. */
const RECORD_OVERHEAD_BYTES = 256;

/** Begins to keep the past with the next block, unless the database does already. */
export async function openPastState(
  database: Level,
  names: NameIndex,
  indexes: readonly PastIndex[],
  oldest: () => Height,
): Promise<PastState> {
  const stored = readMeta(database, PAST);
  const { from } = stored ?? { from: (readMeta(database, FINAL)?.height ?? 0) + 1 };
  if (stored === null) await database.write(batch => putMeta(batch, PAST, { from }), true);
  return new PastState(database, names, indexes, () => Math.max(from, oldest()));
}

export class PastState {
  /** Returns the final blocks that the database may not have yet, oldest first. The store's writer sets it. */
  unwritten: () => readonly PastBlock[] = () => [];
  readonly #database: Level;
  readonly #names: NameIndex;
  readonly #indexes: readonly PastIndex[];
  readonly #prefixes: readonly string[];
  readonly #firstBlock: () => Height;
  readonly #blockNames = new WeakMap<PastBlock['undo'], readonly string[]>();
  readonly #pages = new LRUCache<string, ReturnType<typeof readPage>>({
    maxSize: CACHE_BYTES,
    sizeCalculation: records =>
      records.reduce((sum, { value }) => sum + RECORD_OVERHEAD_BYTES + (value?.length ?? 0), 1),
  });

  constructor(database: Level, names: NameIndex, indexes: readonly PastIndex[], firstBlock: () => Height) {
    this.#database = database;
    this.#names = names;
    this.#indexes = indexes;
    this.#prefixes = indexes.flatMap(({ prefixes }) => prefixes);
    this.#firstBlock = firstBlock;
  }

  /** The lowest height after which the state can be read. */
  get oldest(): Height {
    return this.#firstBlock() - 1;
  }

  isKept(key: string): boolean {
    return this.#prefixes.some(prefix => key.startsWith(prefix));
  }

  /** What must be written with a block. */
  recordsOf(block: PastBlock): EncodedRecords {
    const { height } = block.block.header;
    const texts: string[] = [];
    const values: (Bytes | null)[] = [];
    const add = (value: Bytes | null, text: string): void => {
      texts.push(text);
      values.push(value);
    };
    if (height > this.oldest) {
      block.undo.forEach((value, key) => {
        if (this.isKept(key)) add(value, key);
      });
      for (const name of this.#namesOf(block)) add(null, name);
      block.inputs?.forEach(add);
    }
    return encodeRecords(this.#names.secret, height, { texts, values });
  }

  /** Whether the database has what a block that was executed again has replaced. */
  matches(block: PastBlock): boolean {
    const { pages, names } = this.recordsOf(block);
    return (
      pages.every(([key, page]) => equalOptionalBytes(this.#database.get(key), page)) &&
      this.#names.check(block.block.header.height, names).isComplete
    );
  }

  /** The first change of a key, or block with a name, in the blocks after `after`, which is not below {@link oldest}. */
  firstChange(key: string, after: Height, upTo: Height): Change | null {
    return this.#first(key, after + 1, upTo, block => {
      if (this.isKept(key)) return block.undo.get(key);
      return this.#namesOf(block).includes(key) ? null : undefined;
    });
  }

  /** One of the `inputs` of a block; undefined if it has none under that key. */
  input(height: Height, key: string): Bytes | null | undefined {
    return this.#first(key, height, height, block => block.inputs?.get(key))?.replaced;
  }

  /** Finds the first record of a text in the blocks from `from` to `to`. */
  #first(
    text: string,
    from: Height,
    to: Height,
    inUnwritten: (block: PastBlock) => Bytes | null | undefined,
  ): Change | null {
    const digest = hashTexts(this.#names.secret, [text]);
    for (const { height, index } of this.#names.between(tagOf(digest, KIND.past), from, to)) {
      const name = `${height} ${index}`;
      const records = this.#pages.get(name) ?? readPage(this.#database, height, index);
      this.#pages.set(name, records);
      const replaced = valueIn(records, digest);
      if (replaced !== undefined) return { height, replaced };
    }
    for (const block of this.unwritten()) {
      const { height } = block.block.header;
      const replaced = height >= from && height <= to ? inUnwritten(block) : undefined;
      if (replaced !== undefined) return { height, replaced };
    }
    return null;
  }

  #namesOf(block: PastBlock): readonly string[] {
    return this.#blockNames.getOrInsertComputed(block.undo, () => this.#indexes.flatMap(index => index.namesOf(block)));
  }
}

// How the past state lies in the database (docs/protocol/storage.md, "The past state").

/** A record has so much of the digest of its name. A tag alone could be that of another. */
const DIGEST_BYTES = 16;
/** A page is read as a whole. It ends with the record in which it reaches this length. */
const PAGE_BYTES = 4 * 1024;
const BYTES_MAX = 2 ** 30;

interface StoredRecord {
  readonly digest: Bytes;
  readonly value: Bytes | null;
}

const page: Codec<readonly StoredRecord[]> = list(
  struct({ digest: fixed(DIGEST_BYTES), value: option(bytes(BYTES_MAX)) }),
  BYTES_MAX,
);

export function pageKey(height: Height, number: number): Bytes {
  const key = new Uint8Array(11);
  key.set(heightKey(BUCKET.past, height));
  dataViewOf(key).setUint16(9, number);
  return key;
}

/** Texts, and the value of each. */
interface Records {
  readonly texts: readonly string[];
  readonly values: readonly (Bytes | null)[];
}

interface EncodedRecords {
  readonly pages: readonly (readonly [key: Bytes, value: Bytes])[];
  /** The index of each position is the number of a page. */
  readonly names: Names;
}

const lengthOf = (value: Bytes | null): number => DIGEST_BYTES + (value?.length ?? 0);

function encodeRecords(secret: Bytes, height: Height, { texts, values }: Records): EncodedRecords {
  const digests = hashTexts(secret, texts);
  const total = values.reduce((sum, value) => sum + lengthOf(value), 0);
  const pageBytes = Math.max(PAGE_BYTES, total / (BLOCK_TRANSACTIONS_MAX - 1));
  const pages: [Bytes, Bytes][] = [];
  const positions: number[] = [];
  while (positions.length < values.length) {
    const position = numberOf({ height, index: pages.length });
    const records: StoredRecord[] = [];
    for (let i = positions.length, length = 0; i < values.length && length < pageBytes; i++) {
      records.push({ digest: digests.subarray(HASH_LENGTH * i, HASH_LENGTH * i + DIGEST_BYTES), value: values[i]! });
      positions.push(position);
      length += lengthOf(values[i]!);
    }
    pages.push([pageKey(height, pages.length), encode(page, records)]);
  }
  return { pages, names: { kind: KIND.past, digests, positions } };
}

function readPage(database: Level, height: Height, number: number): readonly StoredRecord[] {
  const encoded = database.get(pageKey(height, number));
  const decoded = encoded && decode(page, encoded);
  if (!decoded?.ok) throw storeDamaged(database.path, `the state before block ${height} is missing`);
  return decoded.value;
}

/** Returns the value for the digest of a text; undefined if the page has none. */
function valueIn(records: readonly StoredRecord[], digest: Bytes): Bytes | null | undefined {
  const wanted = digest.subarray(0, DIGEST_BYTES);
  return records.find(record => equalBytes(record.digest, wanted))?.value;
}
