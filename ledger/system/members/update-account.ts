import { done, operation, refuse } from '../../module/operation.ts';
import { address } from '../../types/address.ts';
import { bool, struct } from '../../types/codec.ts';
import { roleSet } from '../roles.ts';
import { accounts, putAccount } from './account.ts';
import { noteChangedAccount } from './confirmation.ts';
import { members, missingRoles } from './member.ts';
import {
  hasNoVoter,
  isRepresentative,
  makesAdministrator,
  mayManage,
  startRepresentativeChange,
} from './permissions.ts';
import { mayLackManager, noteManager } from './stepping-down.ts';

/** Sets the roles of an account, and suspends or reactivates it. */
export const updateAccount = operation({
  kind: 'members.updateAccount',
  usesReserve: true,
  schema: struct({ account: address, roles: roleSet, suspended: bool }),
  refusals: [
    'UNKNOWN_ACCOUNT',
    // neither an administrator nor a manager of its member, or a manager and the account has `administer`
    'NOT_AUTHORISED',
    'VOTE_NEEDED', // to give it `administer`
    'MEMBER_HAS_VALIDATOR', // the account represents another member that has a validator, or would
    'MEMBER_LACKS_ROLE',
    'LAST_ADMINISTRATOR', // nobody could administer the network any more
    'MEMBER_HAS_VALIDATOR', // its member has a validator and could not vote any more
    'LAST_MANAGER', // its member has a validator, and the ledger knows no other manager of it
  ],
  overwrites: ({ account }) => `account ${account}`,
  apply(context, { account: address, roles, suspended }) {
    const { state, sender, emit } = context;
    const account = accounts.get(state, address);
    if (account === null) return refuse('UNKNOWN_ACCOUNT', address);
    const { member } = account;
    const isProtected = account.roles.includes('administer') && !sender.roles.includes('administer');
    if (isProtected || !mayManage(sender, member)) return refuse('NOT_AUTHORISED', sender.address);
    if (makesAdministrator(account.roles, roles)) return refuse('VOTE_NEEDED', member);
    if (isRepresentative([...account.roles, ...roles]) && !startRepresentativeChange(context, member))
      return refuse('MEMBER_HAS_VALIDATOR', member);
    const missing = missingRoles(members.get(state, member)!, roles);
    if (missing !== '') return refuse('MEMBER_LACKS_ROLE', missing);
    if (!putAccount(state, address, { ...account, roles, suspended })) return refuse('LAST_ADMINISTRATOR', address);
    if (hasNoVoter(state, member)) return refuse('MEMBER_HAS_VALIDATOR', member);
    noteManager(context, address, { member, roles, suspended });
    if (mayLackManager(context, account)) return refuse('LAST_MANAGER', member);
    noteChangedAccount(context, address, { member, roles, suspended }, member);
    emit('members.accountUpdated', { account: address, roles: roles.join(' '), suspended: String(suspended) });
    return done;
  },
});
