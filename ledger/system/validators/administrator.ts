import { type Context, done, type Outcome, ROLES, refuse } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Account, accounts, putAccount, senderOf } from '../members/account.ts';
import { type Member, members, putMember } from '../members/member.ts';
import { hasAdministratorRoles, type RoleSet } from '../roles.ts';
import type { AdministratorChange } from './change.ts';

const ADMINISTRATOR_ROLES: RoleSet = ['submit', 'administer'];
const withAdministratorRoles = (roles: RoleSet): RoleSet =>
  ROLES.filter(role => roles.includes(role) || ADMINISTRATOR_ROLES.includes(role));

/**
 * Returns how an account and its member would be after a vote. To make the account an administrator, both get the
 * required roles, even if an administrator took them away before. To remove an administrator, only the role
 * `administer` is taken from the account. Refuses, in this order: UNKNOWN_ACCOUNT, NOTHING_TO_CHANGE.
 */
export function administratorAfter(
  state: StateReader,
  { account: address, administers: shouldBe }: AdministratorChange,
): Outcome<{ readonly account: Account; readonly member: Member }> {
  const account = accounts.get(state, address);
  if (account === null) return refuse('UNKNOWN_ACCOUNT', address);
  const member = members.get(state, account.member)!;
  const isAdministrator = shouldBe
    ? hasAdministratorRoles(senderOf(state, address, account).roles)
    : account.roles.includes('administer');
  if (isAdministrator === shouldBe) return refuse('NOTHING_TO_CHANGE', address);
  if (!shouldBe)
    return { ok: true, member, account: { ...account, roles: account.roles.filter(r => r !== 'administer') } };
  return {
    ok: true,
    member: { ...member, roles: withAdministratorRoles(member.roles) },
    account: { ...account, roles: withAdministratorRoles(account.roles), suspended: false },
  };
}

/**
 * Applies a vote on an administrator. Refuses what {@link administratorAfter} refuses, then LAST_ADMINISTRATOR (nobody
 * could administer the network any more).
 */
export function setAdministrator({ state, emit }: Context, change: AdministratorChange): Outcome {
  const next = administratorAfter(state, change);
  if (!next.ok) return next;
  const { account, member } = next;
  putMember(state, account.member, member);
  if (!putAccount(state, change.account, account)) return refuse('LAST_ADMINISTRATOR', change.account);
  emit('members.accountUpdated', {
    account: change.account,
    roles: account.roles.join(' '),
    suspended: String(account.suspended),
  });
  return done;
}
