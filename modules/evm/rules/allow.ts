import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { EVM_SINCE } from '../../../ledger/rules-version.ts';
import { accounts, keylessSenderOf, NO_KEY, putAccount } from '../../../ledger/system/members/account.ts';
import { members, missingRoles } from '../../../ledger/system/members/member.ts';
import { mayManage } from '../../../ledger/system/members/permissions.ts';
import { bool, struct } from '../../../ledger/types/codec.ts';
import { memberId } from '../../../ledger/types/ids.ts';
import { evmAddress } from './addresses.ts';
import { accountAt, senders } from './state.ts';

/** Lets an Ethereum address send transactions as an account of a member, or changes whether it may deploy. */
export const allow = operation({
  kind: 'evm.allow',
  since: EVM_SINCE,
  schema: struct({ address: evmAddress, member: memberId, mayDeploy: bool }),
  refusals: [
    'NOT_AUTHORISED', // neither an administrator nor a manager of that member
    'UNKNOWN_MEMBER',
    'MEMBER_LACKS_ROLE',
    'ADDRESS_TAKEN',
  ],
  overwrites: ({ address }) => `allowance ${address}`,
  apply({ state, sender, emit }, { address, member: id, mayDeploy }) {
    if (!mayManage(sender, id)) return refuse('NOT_AUTHORISED', sender.address);
    const member = members.get(state, id);
    if (member === null) return refuse('UNKNOWN_MEMBER', id);
    if (missingRoles(member, ['submit']) !== '') return refuse('MEMBER_LACKS_ROLE', 'submit');
    const at = accountAt(state, address);
    const account = accounts.get(state, at);
    const isFree = account === null || (account.keys[0] === NO_KEY && account.roles.length === 0);
    if (!isFree && account.member !== id) return refuse('ADDRESS_TAKEN', account.member);
    if (isFree) {
      putAccount(state, at, keylessSenderOf(id));
      emit('members.accountAdded', { account: at, member: id, roles: 'submit' });
    }
    senders.set(state, { mayDeploy }, address);
    emit('evm.allowed', { address, account: at, member: id, mayDeploy: String(mayDeploy) });
    return done;
  },
});

/** Ends that. The address keeps its tokens, and any member can allow it again. */
export const revoke = operation({
  kind: 'evm.revoke',
  since: EVM_SINCE,
  schema: struct({ address: evmAddress }),
  refusals: ['ADDRESS_NOT_ALLOWED', 'NOT_AUTHORISED'],
  overwrites: ({ address }) => `allowance ${address}`,
  apply({ state, sender, emit }, { address }) {
    if (senders.get(state, address) === null) return refuse('ADDRESS_NOT_ALLOWED', address);
    const at = accountAt(state, address);
    const account = accounts.get(state, at)!;
    if (!mayManage(sender, account.member)) return refuse('NOT_AUTHORISED', sender.address);
    // An account that was given further roles may be needed for them.
    if (account.keys[0] === NO_KEY && account.roles.every(role => role === 'submit'))
      putAccount(state, at, { ...account, roles: [] });
    senders.set(state, null, address);
    emit('evm.revoked', { address, account: at });
    return done;
  },
});
