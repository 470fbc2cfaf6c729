/**
 * Key-value store. A value belongs to the member that wrote it, for as long as it exists. With a time to live it is a
 * lease, and creating a key only if it is absent acquires a lock: Burrows, The Chubby lock service (OSDI 2006).
 * Revisions work as in etcd.
 */

import {
  type Bytes,
  bytes,
  type Context,
  entry,
  isAddress,
  type MemberId,
  type Millis,
  type ModuleState,
  memberExists,
  memberId,
  option,
  type Refusal,
  refuse,
  type StateReader,
  struct,
  timestamp,
  uint,
  uninternedText,
  union,
} from '../../module/contract.ts';
import { IDEMPOTENCY_KEYS_KEPT, RULES_VERSION_MAX } from '../../rules-version.ts';
import { idempotencyKey, isIdempotencyEntry } from './idempotency.ts';

export const KEY_BYTES_MAX = 200;
/** Every node stores every value. Store the hash of longer data instead. */
export const VALUE_BYTES_MAX = 4 * 1024;
export const TTL_MS_MAX = 366 * 24 * 60 * 60 * 1_000;

/** `/` separates levels for listing keys. */
export const KEY_PATTERN = /^[!-~]{1,200}$/;
export const KEY_FORM = `1 to ${KEY_BYTES_MAX} printable ASCII characters without spaces`;
export const isKey = (value: string): boolean => KEY_PATTERN.test(value);
export const key = uninternedText(KEY_BYTES_MAX, isKey, KEY_FORM);
export const value = bytes(VALUE_BYTES_MAX);
export const ttl = uint(TTL_MS_MAX);

/** Number of a change. Counts the changes of all keys, from 1 on. */
export type Revision = number;

export interface KeyValue {
  readonly value: Bytes;
  /** The member that owns the value. */
  readonly member: MemberId;
  /**
   * The revision at which this member took the key: it stays the same until the key is deleted, expires or is taken
   * over by another member. It is the fencing token of a lock.
   */
  readonly created: Revision;
  readonly changed: Revision;
  /** Block time after which the key counts as absent. Null if it does not expire. */
  readonly until: Millis | null;
}

export const keyValues = entry(
  struct<KeyValue>({ value, member: memberId, created: uint(), changed: uint(), until: option(timestamp) }),
  (keyName: string) => `kv/value/${keyName}`,
);

/** The last revision. */
export const revision = entry(uint(), () => 'kv/revision', { writesLazily: true });

export function nextRevision(state: ModuleState): Revision {
  const next = (revision.get(state) ?? 0) + 1;
  revision.set(state, next);
  return next;
}

/** A condition on the current value of a key, which must hold for an operation to be applied. */
export type Condition =
  | { readonly type: 'absent' }
  | { readonly type: 'created'; readonly revision: Revision }
  | { readonly type: 'changed'; readonly revision: Revision };

export const ABSENT: Condition = { type: 'absent' };

const atRevision = struct<{ revision: Revision }>({ revision: uint() });
export const condition = union({ absent: [0, struct({})], created: [1, atRevision], changed: [2, atRevision] });

/**
 * When a value expires; null if it does not. An idempotency key outlasts the time with which earlier rules have stored
 * it. Readers give no `rulesVersion`, so that they find such a key in a network that still runs those rules, too.
 */
export const expiryOf = (
  keyName: string,
  { value, until }: Pick<KeyValue, 'value' | 'until'>,
  rulesVersion: number = RULES_VERSION_MAX,
): Millis | null =>
  until === null || (rulesVersion >= IDEMPOTENCY_KEYS_KEPT && isIdempotencyEntry(keyName, value)) ? null : until;

export const isLive = (
  keyName: string,
  current: KeyValue | null,
  time: Millis,
  rulesVersion?: number,
): current is KeyValue => current !== null && (expiryOf(keyName, current, rulesVersion) ?? time) >= time;

/** Returns the value of a key at `time`, or null. */
export function valueAt(state: StateReader, keyName: string, time: Millis, rulesVersion?: number): KeyValue | null {
  const current = keyValues.get(state, keyName);
  return isLive(keyName, current, time, rulesVersion) ? current : null;
}

/**
 * Refuses with CONDITION_FAILED, and the current revision or nothing, unless the condition holds. Returns null if it
 * holds.
 */
export function conditionRefusal(current: KeyValue | null, condition: Condition | null): Refusal | null {
  if (condition === null) return null;
  const holds = condition.type === 'absent' ? current === null : current?.[condition.type] === condition.revision;
  return holds ? null : refuse('CONDITION_FAILED', current === null ? '' : String(current.changed));
}

/** The part of a key that can name the account or member it belongs to. Empty if the key has no `/`. */
export const ownerPart = (keyName: string): string => keyName.slice(0, Math.max(keyName.indexOf('/'), 0));

/**
 * Checks whether the sender may change a key. A key that starts with an account's address and `/` belongs to that
 * account, one that starts with a member's id and `/` to that member. Any other key belongs to the member that has
 * written its current value. An administrator may change every key except the idempotency keys of an account, because
 * the account relies on them to pay only once. Refuses with KEY_RESERVED (it belongs to another account or member by
 * its name) or KEY_HELD (another member has written it).
 */
export function authorityRefusal(
  { state, sender }: Context,
  keyName: string,
  current: KeyValue | null,
): Refusal | null {
  const owner = ownerPart(keyName);
  if (owner === sender.address) return null;
  if (isAddress(owner) && keyName.startsWith(idempotencyKey(owner, ''))) return refuse('KEY_RESERVED', owner);
  if (sender.roles.includes('administer') || owner === sender.member) return null;
  if (isAddress(owner)) return refuse('KEY_RESERVED', owner);
  if (owner !== '' && memberExists(state, owner as MemberId)) return refuse('KEY_RESERVED', owner);
  return current === null || current.member === sender.member ? null : refuse('KEY_HELD', current.member);
}
