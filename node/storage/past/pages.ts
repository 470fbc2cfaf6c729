/** How the past state lies in the database (docs/protocol/storage.md, "The past state"). */

import { hashTexts } from '../../../ledger/crypto/hash-texts.ts';
import { BLOCK_TRANSACTIONS_MAX } from '../../../ledger/types/block.ts';
import { type Bytes, dataViewOf, equalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, type Codec, decode, encode, fixed, list, option, struct } from '../../../ledger/types/codec.ts';
import { HASH_LENGTH, type Height } from '../../../ledger/types/ids.ts';
import { storeDamaged } from '../../home/disk-faults.ts';
import { BUCKET, heightKey } from '../level/database-keys.ts';
import type { Level } from '../level/level.ts';
import { KIND, type Names, numberOf } from '../runs/names.ts';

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
export interface Records {
  readonly texts: readonly string[];
  readonly values: readonly (Bytes | null)[];
}

export interface EncodedRecords {
  readonly pages: readonly (readonly [key: Bytes, value: Bytes])[];
  /** The index of each position is the number of a page. */
  readonly names: Names;
}

const lengthOf = (value: Bytes | null): number => DIGEST_BYTES + (value?.length ?? 0);

export function encodeRecords(secret: Bytes, height: Height, { texts, values }: Records): EncodedRecords {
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

export function readPage(database: Level, height: Height, number: number): readonly StoredRecord[] {
  const encoded = database.get(pageKey(height, number));
  const decoded = encoded && decode(page, encoded);
  if (!decoded?.ok) throw storeDamaged(database.path, `the state before block ${height} is missing`);
  return decoded.value;
}

/** Returns the value for the digest of a text; undefined if the page has none. */
export function valueIn(records: readonly StoredRecord[], digest: Bytes): Bytes | null | undefined {
  const wanted = digest.subarray(0, DIGEST_BYTES);
  return records.find(record => equalBytes(record.digest, wanted))?.value;
}
