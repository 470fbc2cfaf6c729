import { accountAddress } from '../../crypto/keys.ts';
import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId } from '../../types/ids.ts';
import { roleSet } from '../roles.ts';
import { accounts, holders, putAccount } from './account.ts';
import { noteAccount } from './confirmation.ts';
import { members, missingRoles } from './member.ts';
import { isRepresentative, makesAdministrator, mayManage, startRepresentativeChange } from './permissions.ts';
import { noteManager } from './stepping-down.ts';

/** Adds an account to a member. Its address is derived from its keys. */
export const addAccount = operation({
  kind: 'members.addAccount',
  schema: struct({ member: memberId, holders, roles: roleSet }),
  refusals: [
    'NOT_AUTHORISED', // neither an administrator nor a manager of that member
    'VOTE_NEEDED', // to give it the role `administer`
    'UNKNOWN_MEMBER',
    'MEMBER_HAS_VALIDATOR', // the account could represent another member that has a validator
    'MEMBER_LACKS_ROLE',
    'ACCOUNT_EXISTS',
  ],
  apply(context, { member: id, holders: { threshold, keys }, roles }) {
    const { state, sender, emit } = context;
    if (!mayManage(sender, id)) return refuse('NOT_AUTHORISED', sender.address);
    if (makesAdministrator([], roles)) return refuse('VOTE_NEEDED', id);
    const member = members.get(state, id);
    if (member === null) return refuse('UNKNOWN_MEMBER', id);
    if (isRepresentative(roles) && !startRepresentativeChange(context, id)) return refuse('MEMBER_HAS_VALIDATOR', id);
    const missing = missingRoles(member, roles);
    if (missing !== '') return refuse('MEMBER_LACKS_ROLE', missing);
    const address = accountAddress(threshold, keys);
    if (accounts.get(state, address) !== null) return refuse('ACCOUNT_EXISTS', address);
    putAccount(state, address, { member: id, roles, suspended: false, threshold, keys });
    noteAccount(context, address, { member: id, roles, suspended: false }, true);
    noteManager(context, address, { member: id, roles, suspended: false });
    emit('members.accountAdded', { account: address, member: id, roles: roles.join(' ') });
    return done;
  },
});
