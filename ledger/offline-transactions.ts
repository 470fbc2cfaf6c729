/**
 * Transactions whose `validUntil` was beyond the deduplication window when they were recorded, usually because they
 * were signed offline or by several people. Their ids are kept in state until they expire, so that each is recorded
 * only once. The number for each account is bounded.
 */

import { entry, type ModuleState } from './modules/operation.ts';
import type { StateReader } from './state/overlay.ts';
import type { Address } from './types/address.ts';
import { assert } from './types/assert.ts';
import { list, struct } from './types/codec.ts';
import { hash, type Millis, millis, type TransactionId } from './types/ids.ts';

export interface OfflineId {
  readonly id: TransactionId;
  readonly validUntil: Millis;
}

/** Bounds the size of an account's record, whatever limit genesis sets. */
export const OFFLINE_TRANSACTIONS_MAX = 1_000;

const lists = entry(
  list(struct<OfflineId>({ id: hash, validUntil: millis }), OFFLINE_TRANSACTIONS_MAX),
  (sender: Address) => `transactions/offline/${sender}`,
);
const expiryOf = entry(millis, (id: TransactionId) => `transactions/offline-id/${id}`);

/** Returns whether the id of a recorded transaction is in state and has not expired at `time`. Works for any sender. */
export function hasOfflineId(state: StateReader, id: TransactionId, time: Millis): boolean {
  const validUntil = expiryOf.get(state, id);
  return validUntil !== null && validUntil >= time;
}

const NONE: readonly OfflineId[] = [];

/** Returns the ids of the sender's transactions that are in state, including expired ones. */
export const offlineIdsOf = (state: StateReader, sender: Address): readonly OfflineId[] =>
  lists.get(state, sender) ?? NONE;

/** Same as {@link hasOfflineId}, for one sender: searches the list from {@link offlineIdsOf}. */
export function includesOfflineId(ids: readonly OfflineId[], id: TransactionId, time: Millis): boolean {
  for (const each of ids) if (each.id === id && each.validUntil >= time) return true;
  return false;
}

export const countUnexpired = (ids: readonly OfflineId[], time: Millis): number =>
  ids.filter(each => each.validUntil >= time).length;

/** Stores the id of a transaction until it expires, and removes the sender's expired ids. */
export function storeOfflineId(state: ModuleState, sender: Address, added: OfflineId, time: Millis): void {
  const before = offlineIdsOf(state, sender);
  for (const each of before) if (each.validUntil < time) expiryOf.set(state, null, each.id);
  const live = before.filter(each => each.validUntil >= time);
  assert(live.length < OFFLINE_TRANSACTIONS_MAX, 'too many offline transactions');
  lists.set(state, [...live, added], sender);
  expiryOf.set(state, added.validUntil, added.id);
}
