/**
 * An index of the transactions that concern an account or a key of the kv module: those that the account sent, those
 * whose events name it, and those that changed the key. An operator can turn it off: it costs two more entries for a
 * payment, and consensus does not use it.
 */

import { isKeyChange } from '../../ledger/modules/kv/changes.ts';
import { pathsOf } from '../../ledger/state/path.ts';
import { ADDRESS_BYTES, ADDRESS_LENGTH, type Address, addressBytes, isAddress } from '../../ledger/types/address.ts';
import { BLOCK_TRANSACTIONS_MAX, type IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { decode, encode, list, uint } from '../../ledger/types/codec.ts';
import { HASH_LENGTH, type Height } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { summaryOf } from '../../ledger/types/transaction.ts';
import type { TransactionPosition } from './block-store.ts';
import { BUCKET, forEachHashKey, heightInKey, newestFirstKey } from './database-keys.ts';
import { storeDamaged } from './fault.ts';
import type { Level, LevelBatch } from './level.ts';
import { deleteMeta, FINAL, HISTORY, putMeta, readMeta } from './metadata.ts';
import { encodeIntegers } from './scratch.ts';

export interface AccountHistory {
  /** Blocks below this height are not covered: the index was off, or they were deleted. */
  readonly from: Height;
  /**
   * Returns the positions of up to `limit` (below 1000) transactions older than `after` that concern an address, or a
   * kv key given by its {@link kvHistoryId}. The newest come first.
   */
  page(id: HistoryId, after: TransactionPosition, limit: number): Promise<readonly TransactionPosition[]>;
}

/** An account, or a kv key. */
export type HistoryId = Address | KvHistoryId;
type KvHistoryId = `kv/${string}`;

/** Returns the id under which changes of a kv key are indexed. */
export const kvHistoryId = (key: string): KvHistoryId => `kv/${key}`;

/**
 * Number of bytes of a hash in database keys. Every payment has two such keys. Nobody can find two hashes that begin
 * with the same 20 bytes.
 */
const HASH_BYTES = 20;

/** What all keys begin with, with room for the id. */
const PREFIX: Bytes = new Uint8Array(1 + HASH_BYTES).fill(BUCKET.history, 0, 1);

/** Returns a hash for each address, concatenated. Only its first bytes are set: those with which the address ends. */
function accountHashes(addresses: readonly Address[]): Bytes {
  const hashes = new Uint8Array(HASH_LENGTH * addresses.length);
  for (let index = 0; index < addresses.length; index++) {
    const bytes = addressBytes(addresses[index]!)!;
    for (let i = 0; i < HASH_BYTES; i++) hashes[HASH_LENGTH * index + i] = bytes[ADDRESS_BYTES - HASH_BYTES + i]!;
  }
  return hashes;
}

/** Returns what all keys of an id begin with. */
function prefixOf(id: HistoryId): Bytes {
  const prefix = PREFIX.slice();
  prefix.set((isAddress(id) ? accountHashes([id]) : pathsOf([id])).subarray(0, HASH_BYTES), 1);
  return prefix;
}

const indexes = list(uint(BLOCK_TRANSACTIONS_MAX), BLOCK_TRANSACTIONS_MAX);

/** The indexes of a block's transactions that concern one id. Most have only one, for which no array is allocated. */
type Concerning = number | number[];

function note<K>(found: Map<K, Concerning>, name: K, index: number): void {
  const existing = found.get(name);
  if (existing === undefined) found.set(name, index);
  else if (typeof existing === 'number') {
    if (existing !== index) found.set(name, [existing, index]);
  } else if (existing.at(-1) !== index) existing.push(index);
}

/** Returns the transactions of a block by the accounts and by the kv keys that they concern. */
function concernedBy({ transactions }: IdentifiedBlock, receipts: readonly Receipt[]) {
  const accounts = new Map<Address, Concerning>();
  const keys = new Map<string, Concerning>();
  // Looking an address up takes less time than checking it again.
  const isAccount = (text: string): text is Address =>
    text.length === ADDRESS_LENGTH && (accounts.has(text as Address) || isAddress(text));
  for (let index = 0; index < transactions.length; index++) {
    const { sender } = summaryOf(transactions[index]!);
    note(accounts, sender, index);
    for (const { kind, attributes } of receipts[index]!.events) {
      if (isKeyChange(kind)) note(keys, attributes.key!, index);
      for (const name in attributes) {
        const value = attributes[name]!;
        if (value !== sender && isAccount(value)) note(accounts, value, index);
      }
    }
  }
  return { accounts, keys };
}

/** The first number of a list is its length. */
const encodeIndexes = (at: Concerning): Bytes => (typeof at === 'number' ? encodeIntegers(1, at) : encode(indexes, at));

/** Adds a block's index entries to the batch, or deletes them if `isKept` is false. */
function changeEntries(batch: LevelBatch, block: IdentifiedBlock, receipts: readonly Receipt[], isKept: boolean): void {
  const { accounts, keys } = concernedBy(block, receipts);
  const hashes = concatBytes(accountHashes([...accounts.keys()]), pathsOf([...keys.keys()].map(kvHistoryId)));
  const values = [...accounts.values(), ...keys.values()];
  // All entries share one key buffer, in which only the hash changes: the batch copies it.
  const key = newestFirstKey(PREFIX, block.header.height);
  forEachHashKey(key, HASH_BYTES, hashes, i =>
    isKept ? batch.put(key, encodeIndexes(values[i]!)) : batch.delete(key),
  );
}

export const putHistory = (batch: LevelBatch, block: IdentifiedBlock, receipts: readonly Receipt[]): void =>
  changeEntries(batch, block, receipts, true);

export const pruneHistory = (batch: LevelBatch, block: IdentifiedBlock, receipts: readonly Receipt[]): void =>
  changeEntries(batch, block, receipts, false);

/**
 * Turns the index on or off as `isEnabled` says; undefined leaves it as it is. Returns the height from which on it
 * covers all blocks, or null if it is off. When turned on, it starts with the next block.
 */
export async function applyHistorySetting(level: Level, isEnabled?: boolean): Promise<Height | null> {
  const since = readMeta(level, HISTORY);
  if (isEnabled === undefined || isEnabled === (since !== null)) return since?.from ?? null;
  if (!isEnabled) {
    await level.write(batch => deleteMeta(batch, HISTORY), true);
    return null;
  }
  const from = (readMeta(level, FINAL)?.height ?? -1) + 1;
  await level.write(batch => putMeta(batch, HISTORY, { from }), true);
  return from;
}

/**
 * Opens the index. `start` is the result of {@link applyHistorySetting}; blocks below `oldest()` may have been deleted.
 */
export function openAccountHistory(level: Level, start: Height, oldest: () => Height): AccountHistory {
  const first = (): Height => Math.max(start, oldest());
  return {
    get from() {
      return first();
    },
    async page(id, after, limit) {
      const from = first();
      const prefix = prefixOf(id);
      const positions: TransactionPosition[] = [];
      // One entry more than asked for: the first may be that of `after`'s own block, with nothing older in it.
      for (const [key, value] of await level.page(prefix, newestFirstKey(prefix, after.height + 1), limit + 1)) {
        const height = heightInKey(key);
        // One entry may hold thousands of positions, so entries beyond the limit are not decoded.
        if (height < from || positions.length >= limit) break;
        const found = decode(indexes, value);
        if (!found.ok) throw storeDamaged(level.path, 'an entry of an account’s history does not decode');
        for (const index of found.value.toReversed())
          if (height < after.height || index < after.index) positions.push({ height, index });
      }
      return positions.slice(0, limit);
    },
  };
}
