import {
  type Bytes,
  done,
  HASH_LENGTH,
  type Millis,
  operation,
  option,
  struct,
} from '../../../ledger/module/contract.ts';
import { idempotencyKey } from './idempotency.ts';
import {
  authorityRefusal,
  type Condition,
  condition,
  conditionRefusal,
  key,
  keyValues,
  nextRevision,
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
  refusals: ['CONDITION_FAILED', 'KEY_RESERVED', 'KEY_HELD'],
  subject: ({ key }) => key,
  overwrites: ({ key }) => `key ${key}`,
  expires: ({ ttlMs }) => ttlMs !== null,
  isIdempotencyKey: ({ key, value }, sender) =>
    key.startsWith(idempotencyKey(sender, '')) && value.length <= HASH_LENGTH,
  apply(context, { key, value, ttlMs, condition }) {
    const { state, sender, time, emit } = context;
    const current = valueAt(state, key, time);
    const refusal = conditionRefusal(current, condition) ?? authorityRefusal(context, key, current);
    if (refusal !== null) return refusal;
    const changed = nextRevision(state);
    // If an administrator overwrites another member's value, `created` changes, so that member loses its lock.
    const created = current?.member === sender.member ? current.created : changed;
    const until = ttlMs === null ? null : time + ttlMs;
    keyValues.set(state, { value, member: sender.member, created, changed, until }, key);
    const ends = until === null ? '' : String(until);
    emit('kv.changed', { key, revision: String(changed), created: String(created), until: ends });
    return done;
  },
});
