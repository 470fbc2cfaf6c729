import { done, operation, option, refuse, struct } from '../../module/contract.ts';
import { authorityRefusal, condition, conditionRefusal, isLive, key, keyValues, nextRevision } from './key-value.ts';

/** Deletes a key. An expired key counts as absent, and anyone can delete it. */
export const remove = operation({
  kind: 'kv.delete',
  schema: struct({ key, condition: option(condition) }),
  refusals: ['UNKNOWN_KEY', 'CONDITION_FAILED', 'KEY_RESERVED', 'KEY_HELD'],
  subject: ({ key }) => key,
  overwrites: ({ key }) => `key ${key}`,
  apply(context, { key, condition }) {
    const { state, time, rulesVersion, emit } = context;
    const entry = keyValues.get(state, key);
    if (entry === null) return refuse('UNKNOWN_KEY', key);
    const live = isLive(key, entry, time, rulesVersion) ? entry : null;
    const refusal = conditionRefusal(live, condition) ?? (live && authorityRefusal(context, key, live));
    if (refusal !== null) return refusal;
    keyValues.set(state, null, key);
    emit('kv.deleted', { key, revision: String(nextRevision(state)), created: String(entry.created) });
    return done;
  },
});
