import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId } from '../../types/ids.ts';
import { memberExists } from './member.ts';
import { findOverlap, prefixDigits, registerPrefix } from './prefixes.ts';

/** Registers a GS1 prefix of 4 to 12 digits, or a complete key that was issued individually. */
export const addPrefix = operation({
  kind: 'members.addPrefix',
  schema: struct({ member: memberId, digits: prefixDigits }),
  refusals: [
    'NOT_AUTHORISED',
    'UNKNOWN_MEMBER',
    // it starts with a registered prefix, or a registered one starts with it; this includes the member's own
    'PREFIX_OVERLAP',
  ],
  overwrites: ({ digits }) => `prefix ${digits}`,
  apply({ state, sender, emit }, { member, digits }) {
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    if (!memberExists(state, member)) return refuse('UNKNOWN_MEMBER', member);
    const other = findOverlap(state, digits);
    if (other !== null) return refuse('PREFIX_OVERLAP', other);
    registerPrefix(state, member, digits);
    emit('members.prefixAdded', { member, digits });
    return done;
  },
});
