/**
 * Transactions whose `validUntil` was beyond the deduplication window when they were recorded, usually because they
 * were signed offline or by several people. Their ids are kept in state until they expire, so that each is recorded
 * only once. The number for each account is bounded.
 */

import { entry } from './module/entry.ts';
import type { ModuleState } from './module/operation.ts';
import type { StateReader } from './state/overlay.ts';
import type { Address } from './types/address.ts';
import { assert } from './types/assert.ts';
import { decodeTrusted, list, struct } from './types/codec.ts';
import { HASH_LENGTH, hash, type Millis, type TransactionId, timestamp } from './types/ids.ts';
import type { Reader } from './types/reader.ts';

interface OfflineId {
  readonly id: TransactionId;
  readonly validUntil: Millis;
}

/** Bounds the size of an account's record, whatever limit genesis sets. */
export const OFFLINE_TRANSACTIONS_MAX = 1_000;

const LIST_PREFIX = 'transactions/offline/';

const lists = entry(
  list(struct<OfflineId>({ id: hash, validUntil: timestamp }), OFFLINE_TRANSACTIONS_MAX),
  (sender: Address) => LIST_PREFIX + sender,
);
const expiryOf = entry(timestamp, (id: TransactionId) => `transactions/offline-id/${id}`);

/** Returns whether the id of a recorded transaction is in state and has not expired at `time`. */
export function hasOfflineId(state: StateReader, id: TransactionId, time: Millis): boolean {
  const validUntil = expiryOf.get(state, id);
  return validUntil !== null && validUntil >= time;
}

/** Returns whether the state has ids of the sender's transactions, including expired ones. */
export const hasOfflineList = (state: StateReader, sender: Address): boolean => state.get(lists.path(sender)) !== null;

/** Returns the sender whose ids are listed under this key of the state, or null for any other key. */
export const senderOfOfflineList = (key: string): Address | null =>
  key.startsWith(LIST_PREFIX) ? (key.slice(LIST_PREFIX.length) as Address) : null;

/**
 * Returns how many ids of the sender's transactions are in state and have not expired at `time`. Anyone can make a node
 * count them, without a valid signature, so the ids themselves are skipped.
 */
export function countOfflineIds(state: StateReader, sender: Address, time: Millis): number {
  const bytes = state.get(lists.path(sender));
  const read = (reader: Reader): number => {
    let count = 0;
    for (let left = reader.varint(); left > 0; left--) {
      reader.skip(HASH_LENGTH);
      if (timestamp.read(reader) >= time) count++;
    }
    return count;
  };
  return bytes === null ? 0 : decodeTrusted({ read }, bytes);
}

/** Stores the id of a transaction until it expires, and removes the sender's expired ids. */
export function storeOfflineId(state: ModuleState, sender: Address, added: OfflineId, time: Millis): void {
  const before = lists.get(state, sender) ?? [];
  for (const each of before) if (each.validUntil < time) expiryOf.set(state, null, each.id);
  const live = before.filter(recent => recent.validUntil >= time);
  assert(live.length < OFFLINE_TRANSACTIONS_MAX, 'too many offline transactions');
  lists.set(state, [...live, added], sender);
  expiryOf.set(state, added.validUntil, added.id);
}
