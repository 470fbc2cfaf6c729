import {
  type Bytes,
  done,
  HASH_LENGTH,
  type Millis,
  operation,
  option,
  refuse,
  struct,
} from '../../module/contract.ts';
import { idempotencyKey, isAccountsIdempotencyKey, isIdempotencyEntry } from './idempotency.ts';
import {
  authorityRefusal,
  type Condition,
  condition,
  conditionRefusal,
  expiryOf,
  key,
  keyValues,
  nextRevision,
  TTL_MS_MAX,
  ttl,
  value,
  valueAt,
} from './key-value.ts';

export interface Put {
  readonly key: string;
  readonly value: Bytes;
  /** How long the value exists, in ms of block time from now on. Null if it does not expire. */
  readonly ttlMs: Millis | null;
  readonly condition: Condition | null;
}

/** Writes a value under a key. */
export const put = operation({
  kind: 'kv.put',
  schema: struct<Put>({ key, value, ttlMs: option(ttl), condition: option(condition) }),
  refusals: ['CONDITION_FAILED', 'KEY_RESERVED', 'KEY_HELD', 'CANNOT_EXPIRE'],
  subject: ({ key }) => key,
  overwrites: ({ key }) => `key ${key}`,
  expires: ({ key, value, ttlMs }) => ttlMs !== null && !isIdempotencyEntry(key, value),
  isIdempotencyKey: ({ key, value }, sender) =>
    key.startsWith(idempotencyKey(sender, '')) && value.length <= HASH_LENGTH,
  apply(context, { key, value, ttlMs, condition }) {
    const { state, sender, time, rulesVersion, emit } = context;
    const current = valueAt(state, key, time, rulesVersion);
    const refusal = conditionRefusal(current, condition) ?? authorityRefusal(context, key, current);
    if (refusal !== null) return refusal;
    const until = expiryOf(key, { value, until: ttlMs === null ? null : time + ttlMs }, rulesVersion);
    // A lease that only looks like an idempotency key would be held for ever. Earlier clients give the longest time.
    if (until === null && ttlMs !== null && ttlMs < TTL_MS_MAX && !isAccountsIdempotencyKey(key))
      return refuse('CANNOT_EXPIRE', key);
    const changed = nextRevision(state);
    // If an administrator overwrites another member's value, `created` changes, so that member loses its lock.
    const created = current?.member === sender.member ? current.created : changed;
    keyValues.set(state, { value, member: sender.member, created, changed, until }, key);
    const ends = until === null ? '' : String(until);
    emit('kv.changed', { key, revision: String(changed), created: String(created), until: ends });
    return done;
  },
});
