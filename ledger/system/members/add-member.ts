import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId } from '../../types/ids.ts';
import { name } from '../names.ts';
import { roleSet } from '../roles.ts';
import { noteMember } from './confirmation.ts';
import { memberExists, putMember } from './member.ts';

/** Admits an organisation, which has no accounts yet. */
export const addMember = operation({
  kind: 'members.addMember',
  schema: struct({ member: memberId, name, roles: roleSet }),
  refusals: ['NOT_AUTHORISED', 'MEMBER_EXISTS'],
  apply(context, { member, name, roles }) {
    const { state, sender, emit } = context;
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    if (memberExists(state, member)) return refuse('MEMBER_EXISTS', member);
    putMember(state, member, { name, roles, administrators: 0, nodes: 0, validatorNodes: 0 });
    noteMember(context, member);
    emit('members.memberAdded', { member, name, roles: roles.join(' ') });
    return done;
  },
});
