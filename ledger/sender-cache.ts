/**
 * Cache of the sender records that admission needs. Each transaction needs its sender's record several times, and
 * records rarely change. The cache is passed on from block to block, on all branches, until a block changes a member or
 * a node. Accounts that a block has changed are left out of it. A transaction carries its record from one
 * step to the next, which saves finding it again among many.
 */

import type { Sender } from './module/operation.ts';
import { hasOfflineList, senderOfOfflineList } from './offline-transactions.ts';
import type { StateReader } from './state/overlay.ts';
import { ACCOUNT_PREFIX, type Account, accounts, senderOf } from './system/members/account.ts';
import { MEMBER_PREFIX } from './system/members/member.ts';
import { NODE_PREFIX, nodes } from './system/members/network-node.ts';
import type { Address } from './types/address.ts';
import type { MemberId, PublicKey } from './types/ids.ts';
import { BoundedMap } from './types/support/bounded-map.ts';
import { EncodedTransaction, type Transaction } from './types/transaction.ts';

export interface SenderState {
  readonly account: Account;
  readonly sender: Sender;
  /**
   * If false, no state that shares the cache has the id of an offline transaction of this account. A block that is
   * being executed finds its own ids in the deduplication window.
   */
  readonly mayHaveOfflineIds: boolean;
  /**
   * The key of an account that has only one, and may submit; otherwise null. Most accounts are like that, and checking
   * their transactions then touches this object alone, instead of six that the processor has to fetch from memory.
   */
  readonly submitKey: PublicKey | null;
  /** The `epoch` of the cache in which it was found last; 0 if it was never in one. */
  epoch: number;
}

/** Valid for the state that it was created for, and for those to which {@link senderCacheAfter} has passed it on. */
export interface SenderCache {
  /** No other cache has this number, and it changes whenever a record may have become outdated. */
  epoch: number;
  /** By address; null if there is no such account. */
  readonly records: Map<Address, SenderState | null>;
  /**
   * Accounts for which a block that passed this cache on has stored the id of an offline transaction. None may be
   * removed: its record could be read again from a state before that block, and the id would be overlooked after it.
   */
  readonly offlineSenders: Set<Address>;
  /** Accounts that may differ between the states that share the cache. They have no record, and none may be removed. */
  readonly changedAccounts: Set<Address>;
  /** How often one of `changedAccounts` was read from a state. */
  uncachedReads: number;
  /** The owners of registered nodes, which every message from a peer needs. */
  readonly nodeOwners: Map<PublicKey, MemberId>;
}

/**
 * Some 30 MB, and more senders than one member can have in the mempool, so that a record lasts from admission to
 * execution. Without a bound, transactions from unknown addresses would fill the memory.
 */
const RECORDS_MAX = 65_536;
/** The bound of `nodeOwners`, and of `offlineSenders` and `changedAccounts` together. */
const ENTRIES_MAX = 20_000;

let lastEpoch = 0;

export const createSenderCache = (): SenderCache => ({
  epoch: ++lastEpoch,
  records: new BoundedMap(RECORDS_MAX),
  offlineSenders: new Set(),
  changedAccounts: new Set(),
  uncachedReads: 0,
  nodeOwners: new Map(),
});

export function cachedSenderState(cache: SenderCache, state: StateReader, address: Address): SenderState | null {
  const cached = cache.records.get(address);
  const senderState = cached === undefined ? readSenderState(cache, state, address) : cached;
  if (cached === undefined && cache.changedAccounts.has(address)) {
    cache.uncachedReads++;
    return senderState;
  }
  if (cached === undefined) cache.records.set(address, senderState);
  if (senderState !== null) senderState.epoch = cache.epoch;
  return senderState;
}

/** Same as {@link cachedSenderState} for the sender of a transaction. */
export function senderStateOf(cache: SenderCache, state: StateReader, transaction: Transaction): SenderState | null {
  if (!(transaction instanceof EncodedTransaction)) return cachedSenderState(cache, state, transaction.body.sender);
  const carried = transaction.senderRecord as SenderState | null;
  if (carried !== null && carried.epoch === cache.epoch) return carried;
  const found = cachedSenderState(cache, state, transaction.summary.sender);
  transaction.senderRecord = found;
  return found;
}

/** Returns the member that the sender belongs to; null if there is no such account. */
export const memberOf = (cache: SenderCache, state: StateReader, transaction: Transaction): MemberId | null =>
  senderStateOf(cache, state, transaction)?.sender.member ?? null;

/**
 * Returns the member that owns a node, which may own many. Nodes that are not registered count as their own owner.
 * `state` must be that after a whole block.
 */
export function memberOfNode({ nodeOwners }: SenderCache, state: StateReader, key: PublicKey): MemberId | PublicKey {
  const cached = nodeOwners.get(key);
  if (cached !== undefined) return cached;
  const node = nodes.get(state, key);
  if (node === null) return key;
  if (nodeOwners.size < ENTRIES_MAX) nodeOwners.set(key, node.member);
  return node.member;
}

function readSenderState({ offlineSenders }: SenderCache, state: StateReader, address: Address): SenderState | null {
  const account = accounts.get(state, address);
  if (account === null) return null;
  const sender = senderOf(state, address, account);
  const submitKey = account.keys.length === 1 && sender.roles.includes('submit') ? account.keys[0]! : null;
  const mayHaveOfflineIds = offlineSenders.has(address) || hasOfflineList(state, address);
  return { account, sender, mayHaveOfflineIds, submitKey, epoch: 0 };
}

/** Returns whether a write under `key` changes an account or a member. */
export const changesSenderRecord = (key: string): boolean =>
  key.startsWith(ACCOUNT_PREFIX) || key.startsWith(MEMBER_PREFIX);

/** Once reads of changed accounts have cost as much as filling a new cache would, that is cheaper: it can hold them. */
const isWornOut = ({ records, uncachedReads }: SenderCache): boolean => uncachedReads > records.size;

function forget(cache: SenderCache, address: Address): void {
  cache.records.delete(address);
  cache.epoch = ++lastEpoch;
}

/**
 * Returns the cache for the state after writes under `keys`: the same one, or an empty one if a member or a node has
 * changed or the cache is worn out or full. `cache` stays valid for the states that have it.
 */
export function senderCacheAfter(cache: SenderCache, keys: Iterable<string>): SenderCache {
  const { offlineSenders, changedAccounts } = cache;
  if (isWornOut(cache) || offlineSenders.size + changedAccounts.size >= ENTRIES_MAX) return createSenderCache();
  for (const key of keys) {
    const offlineSender = senderOfOfflineList(key);
    if (offlineSender !== null && !offlineSenders.has(offlineSender)) {
      offlineSenders.add(offlineSender);
      forget(cache, offlineSender);
    } else if (key.startsWith(ACCOUNT_PREFIX)) {
      const address = key.slice(ACCOUNT_PREFIX.length) as Address;
      changedAccounts.add(address);
      forget(cache, address);
    } else if (key.startsWith(MEMBER_PREFIX) || key.startsWith(NODE_PREFIX)) return createSenderCache();
  }
  return cache;
}
