/**
 * Cache of the sender records that admission needs. Each transaction needs its sender's record several times, and
 * records rarely change. The cache is passed on from block to block until a block writes to a key that it was read
 * from.
 */
import { type Account, accounts, senderOf } from './modules/members/account.ts';
import type { Sender } from './modules/operation.ts';
import { type OfflineId, offlineIdsOf } from './offline-transactions.ts';
import type { StateReader } from './state/overlay.ts';
import type { Address } from './types/address.ts';
import type { MemberId, PublicKey } from './types/ids.ts';

export interface SenderState {
  readonly account: Account;
  readonly sender: Sender;
  /** Ids of the account's transactions that are kept in state, including expired ones. */
  readonly offlineIds: readonly OfflineId[];
  /**
   * The key of an account that has only one, and may submit; otherwise null. Most accounts are like that, and checking
   * their transactions then touches this object alone, instead of six that the processor has to fetch from memory.
   */
  readonly submitKey: PublicKey | null;
}

/**
 * Records by address; null if there is no such account. Valid for all states that have the same values under the keys
 * that {@link affectsSenderCache} selects.
 */
export type SenderCache = Map<Address, SenderState | null>;

/**
 * A client can send transactions from any number of unknown addresses. Without this bound they would fill the memory.
 */
const SENDERS_MAX = 20_000;

export function cachedSenderState(cache: SenderCache, state: StateReader, address: Address): SenderState | null {
  let senderState = cache.get(address);
  if (senderState === undefined) {
    senderState = readSenderState(state, address);
    if (cache.size >= SENDERS_MAX) cache.clear();
    cache.set(address, senderState);
  }
  return senderState;
}

/** Returns the member that the account belongs to; null if there is no such account. */
export const memberOf = (cache: SenderCache, state: StateReader, address: Address): MemberId | null =>
  cachedSenderState(cache, state, address)?.sender.member ?? null;

export function readSenderState(state: StateReader, address: Address): SenderState | null {
  const account = accounts.get(state, address);
  if (account === null) return null;
  const sender = senderOf(state, address, account);
  const submitKey = account.keys.length === 1 && sender.roles.includes('submit') ? account.keys[0]! : null;
  return { account, sender, offlineIds: offlineIdsOf(state, address), submitKey };
}

/**
 * Returns whether a write under `key` may change a cached record. Accounts and members are stored under the first
 * prefix, ids of offline transactions under the second.
 */
export const affectsSenderCache = (key: string): boolean =>
  key.startsWith('members/') || key.startsWith('transactions/');

/**
 * Returns the cache for the state after a block that wrote `changes`: the same one, or an empty one if a cached record
 * may have changed.
 */
export function senderCacheAfter(cache: SenderCache, changes: ReadonlyMap<string, unknown>): SenderCache {
  for (const key of changes.keys()) if (affectsSenderCache(key)) return new Map();
  return cache;
}
