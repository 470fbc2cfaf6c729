import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { prefixDigits, prefixTrie, unregisterPrefix } from './prefixes.ts';

/** Removes a registered prefix. Existing items are not affected. */
export const removePrefix = operation({
  kind: 'members.removePrefix',
  schema: struct({ digits: prefixDigits }),
  refusals: ['NOT_AUTHORISED', 'UNKNOWN_PREFIX'],
  overwrites: ({ digits }) => `prefix ${digits}`,
  apply({ state, sender, emit }, { digits }) {
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    const owner = prefixTrie.get(state, digits)?.owner ?? null;
    if (owner === null) return refuse('UNKNOWN_PREFIX', digits);
    unregisterPrefix(state, owner, digits);
    emit('members.prefixRemoved', { member: owner, digits });
    return done;
  },
});
