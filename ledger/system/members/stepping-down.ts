/** Nobody else can manage a member that has a validator, so it must keep a manager. The ledger cannot list accounts. */
import { entry } from '../../module/entry.ts';
import type { Context } from '../../module/operation.ts';
import { MANAGERS_KEPT } from '../../rules-version.ts';
import { type Address, address } from '../../types/address.ts';
import type { MemberId } from '../../types/ids.ts';
import { hasManagerRoles } from '../roles.ts';
import { accounts } from './account.ts';
import type { Standing } from './confirmation.ts';
import { hasValidator } from './permissions.ts';

export const latestManager = entry(address, (member: MemberId) => `members/manager/${member}`);

const isManager = ({ roles, suspended }: Standing): boolean => !suspended && hasManagerRoles(roles);

export function noteManager({ state, rulesVersion }: Context, address: Address, account: Standing): void {
  if (rulesVersion >= MANAGERS_KEPT && isManager(account)) latestManager.set(state, address, account.member);
}

/** Call it after an account that was `before` has changed, and after {@link noteManager}. */
export function mayLackManager({ state, sender, rulesVersion }: Context, before: Standing): boolean {
  const { member } = before;
  if (rulesVersion < MANAGERS_KEPT || !isManager(before) || !hasValidator(state, member)) return false;
  return ![sender.address, latestManager.get(state, member)].some(known => {
    const account = known && accounts.get(state, known);
    return account?.member === member && isManager(account);
  });
}
