import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId, timestamp } from '../../types/ids.ts';
import { memberExists } from './member.ts';
import { mayManage } from './permissions.ts';
import { delegations, prefixDigits, prefixOwner } from './prefixes.ts';

/**
 * Allows another member to issue keys that start with `digits` until block time is past `until`. `digits` are a
 * registered prefix or start with one. A time in the past revokes the delegation.
 */
export const delegate = operation({
  kind: 'members.delegate',
  schema: struct({ digits: prefixDigits, to: memberId, until: timestamp }),
  refusals: [
    'UNKNOWN_PREFIX', // nobody owns it
    'NOT_AUTHORISED', // neither an administrator nor a manager of its owner
    'UNKNOWN_MEMBER',
    'ALREADY_OWNER',
  ],
  overwrites: ({ digits, to }) => `delegation ${digits} ${to}`,
  apply({ state, sender, time, emit }, { digits, to, until }) {
    const owner = prefixOwner(state, digits);
    if (owner === null) return refuse('UNKNOWN_PREFIX', digits);
    if (!mayManage(sender, owner)) return refuse('NOT_AUTHORISED', sender.address);
    if (!memberExists(state, to)) return refuse('UNKNOWN_MEMBER', to);
    if (to === owner) return refuse('ALREADY_OWNER', to);
    delegations.set(state, until < time ? null : { owner, until }, digits, to);
    emit('members.delegated', { member: owner, digits, to, until: String(until) });
    return done;
  },
});
