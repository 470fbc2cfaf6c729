import { done, operation, ROLES, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId } from '../../types/ids.ts';
import { name } from '../names.ts';
import { roleSet } from '../roles.ts';
import { members, putMember } from './member.ts';
import { hasNoVoter, startRepresentativeChange } from './permissions.ts';

/** Sets the name and roles of a member. A member without roles has left. */
export const updateMember = operation({
  kind: 'members.updateMember',
  usesReserve: true,
  schema: struct({ member: memberId, name, roles: roleSet }),
  refusals: [
    'NOT_AUTHORISED',
    'UNKNOWN_MEMBER',
    // to give a role other than `commission` to another member that has a validator, or to take one from it
    'MEMBER_HAS_VALIDATOR',
    'LAST_ADMINISTRATOR', // nobody could administer the network any more
    'MEMBER_HAS_VALIDATOR', // it has a validator and could not vote any more
  ],
  overwrites: ({ member }) => `member ${member}`,
  apply(context, { member: id, name, roles }) {
    const { state, sender, emit } = context;
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    const member = members.get(state, id);
    if (member === null) return refuse('UNKNOWN_MEMBER', id);
    // A new role counts, too: an account that kept it since the member had it before would represent the member again.
    const changesRepresentatives = ROLES.some(
      each => each !== 'commission' && member.roles.includes(each) !== roles.includes(each),
    );
    if (changesRepresentatives && !startRepresentativeChange(context, id)) return refuse('MEMBER_HAS_VALIDATOR', id);
    if (!putMember(state, id, { ...member, name, roles })) return refuse('LAST_ADMINISTRATOR', id);
    if (hasNoVoter(state, id)) return refuse('MEMBER_HAS_VALIDATOR', id);
    emit('members.memberUpdated', { member: id, name, roles: roles.join(' ') });
    return done;
  },
});
