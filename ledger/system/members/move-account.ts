import { done, operation, refuse, weigh } from '../../module/operation.ts';
import { address } from '../../types/address.ts';
import { struct } from '../../types/codec.ts';
import { memberId } from '../../types/ids.ts';
import { roleSet } from '../roles.ts';
import { stakingParams } from '../staking/params.ts';
import { leaveOut, validatorsBackedOnlyBy } from '../staking/power.ts';
import { stakes } from '../staking/stake.ts';
import { accounts, putAccount } from './account.ts';
import { noteChangedAccount } from './confirmation.ts';
import { consents, incrementMoveCount, verifyConsents } from './consent.ts';
import { members, missingRoles } from './member.ts';
import {
  hasNoVoter,
  isRepresentative,
  makesAdministrator,
  mayManage,
  startRepresentativeChange,
} from './permissions.ts';
import { mayLackManager, noteManager } from './stepping-down.ts';

/** Beside that of its bytes, which alone would allow a second of secp256k1 in one transaction. */
const CONSENT_WEIGHT = 512;

/**
 * Moves an account to a member. This is needed because keys are public: a manager can register the keys of someone else
 * as an account of its own member. The account gets new roles, is no longer suspended, and keeps everything it has. An
 * administrator may do this. A manager of the receiving member may too, if the account's keys consent, so that nobody
 * can withhold an account from its owner. If the account has the last bond of the previous member on a validator of
 * that member, the validator is left out, as if the account had unbonded.
 */
export const moveAccount = operation({
  kind: 'members.moveAccount',
  verifiesSignatures: true,
  schema: struct({ account: address, member: memberId, roles: roleSet, consents }),
  refusals: [
    'NOT_AUTHORISED', // neither an administrator nor a manager of the receiving member
    'UNKNOWN_ACCOUNT',
    'UNKNOWN_MEMBER',
    'NOT_AUTHORISED', // the account is suspended, and only an administrator can change that
    'NO_CONSENT', // a manager submits no consents, or a submitted one is invalid
    'VOTE_NEEDED', // to give the account `administer`, or for a manager also to leave it that role
    // the account represents another member that has a validator, or a validator would be left out, and there is no
    // consent; or the account would represent another member that has a validator
    'MEMBER_HAS_VALIDATOR',
    'MEMBER_LACKS_ROLE',
    'LAST_ADMINISTRATOR', // nobody could administer the network any more
    'MEMBER_HAS_VALIDATOR', // the previous member has a validator and could not vote any more
    'LAST_VALIDATOR', // a validator that would be left out is the last one
    'LAST_MANAGER', // the previous member has a validator, and the ledger knows no other manager of it
  ],
  apply(context, { account: address, member: id, roles, consents: givenConsents }) {
    const { state, sender, emit } = context;
    weigh(context, CONSENT_WEIGHT * givenConsents.length);
    if (!mayManage(sender, id)) return refuse('NOT_AUTHORISED', sender.address);
    const account = accounts.get(state, address);
    if (account === null) return refuse('UNKNOWN_ACCOUNT', address);
    const member = members.get(state, id);
    if (member === null) return refuse('UNKNOWN_MEMBER', id);
    const isAdministrator = sender.roles.includes('administer');
    if (account.suspended && !isAdministrator) return refuse('NOT_AUTHORISED', sender.address);
    const hasConsents = givenConsents.length > 0;
    if (hasConsents ? !verifyConsents(context, address, account, id, givenConsents) : !isAdministrator)
      return refuse('NO_CONSENT', address);
    if (makesAdministrator(isAdministrator ? account.roles : [], roles)) return refuse('VOTE_NEEDED', id);
    const abandoned = id === account.member ? [] : validatorsBackedOnlyBy(state, address);
    const isNeeded = isRepresentative(account.roles) || abandoned.length > 0;
    if (!hasConsents && isNeeded && !startRepresentativeChange(context, account.member))
      return refuse('MEMBER_HAS_VALIDATOR', account.member);
    if (isRepresentative(roles) && !startRepresentativeChange(context, id)) return refuse('MEMBER_HAS_VALIDATOR', id);
    const missing = missingRoles(member, roles);
    if (missing !== '') return refuse('MEMBER_LACKS_ROLE', missing);
    if (!putAccount(state, address, { ...account, member: id, roles, suspended: false }))
      return refuse('LAST_ADMINISTRATOR', address);
    if (hasNoVoter(state, account.member)) return refuse('MEMBER_HAS_VALIDATOR', account.member);
    incrementMoveCount(state, address);
    noteChangedAccount(context, address, { member: id, roles, suspended: false }, account.member);
    emit('members.accountMoved', { account: address, from: account.member, member: id, roles: roles.join(' ') });
    for (const key of abandoned) {
      const outcome = leaveOut(context, stakingParams.get(state)!, key, stakes.get(state, key)!);
      if (!outcome.ok) return outcome;
    }
    noteManager(context, address, { member: id, roles, suspended: false });
    return mayLackManager(context, account) ? refuse('LAST_MANAGER', account.member) : done;
  },
});
