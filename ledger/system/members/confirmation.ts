/**
 * Which accounts and nodes a member has not accepted as its own. An administrator can register them in its name, and
 * what is private to the member must not reach those.
 */

import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import { CONFIRMATIONS_KEPT, FORMER_ACCOUNTS_KEPT } from '../../rules-version.ts';
import type { StateReader } from '../../state/overlay.ts';
import type { Address } from '../../types/address.ts';
import { bool } from '../../types/codec.ts';
import { type MemberId, memberId, type PublicKey } from '../../types/ids.ts';
import { type Account, accounts } from './account.ts';

/** The member that has registered it; or its own member, if that has taken its access. */
export const unconfirmed = entry(memberId, (subject: Address | PublicKey) => `members/unconfirmed/${subject}`);

/** A member that has no manager yet cannot speak for itself. What it is given until then is its own. */
export const founding = entry(bool, (member: MemberId) => `members/founding/${member}`);

/** The member has had the account as its own. What that has signed outside the ledger stays attributable. */
export const formerAccounts = entry(
  bool,
  (member: MemberId, address: Address) => `members/formerAccount/${member}/${address}`,
);

/** Whether an account is or was a confirmed one of the member. Once that is true, it stays true. */
export const hasBelongedTo = (state: StateReader, address: Address, member: MemberId): boolean =>
  (accounts.get(state, address)?.member === member && unconfirmed.get(state, address) === null) ||
  formerAccounts.get(state, member, address) !== null;

export interface Change {
  readonly state: ModuleState;
  /** Its member is null where that is not known. */
  readonly sender: { readonly address: Address; readonly member: MemberId | null };
  readonly rulesVersion: number;
}

export type Standing = Pick<Account, 'member' | 'roles' | 'suspended'>;

const isActive = ({ roles, suspended }: Standing): boolean => !suspended && roles.includes('submit');

/** The member that is behind the sender; null if the sender speaks for `member`. */
function strangerTo(state: StateReader, sender: Change['sender'], member: MemberId): MemberId | null {
  if (founding.get(state, member)) return null;
  return unconfirmed.get(state, sender.address) ?? (sender.member === member ? null : (sender.member ?? member));
}

export function noteMember({ state, rulesVersion }: Omit<Change, 'sender'>, member: MemberId): void {
  if (rulesVersion >= CONFIRMATIONS_KEPT) founding.set(state, true, member);
}

/** Others can neither confirm an account that the member has, nor take that back. */
export function noteAccount(
  { state, sender, rulesVersion }: Change,
  address: Address,
  account: Standing,
  isNewToMember: boolean,
): void {
  if (rulesVersion < CONFIRMATIONS_KEPT) return;
  const { member, roles } = account;
  const stranger = strangerTo(state, sender, member);
  if (stranger === null) unconfirmed.set(state, isActive(account) ? null : member, address);
  else if (isNewToMember) unconfirmed.set(state, stranger, address);
  if (isActive(account) && roles.includes('manage') && founding.get(state, member)) founding.set(state, null, member);
}

/** The same for an account that was one of the member `from` until now. */
export function noteChangedAccount(change: Change, address: Address, account: Standing, from: MemberId): void {
  const { state, rulesVersion } = change;
  const wasConfirmed = rulesVersion >= FORMER_ACCOUNTS_KEPT && unconfirmed.get(state, address) === null;
  const hasMoved = account.member !== from;
  noteAccount(change, address, account, hasMoved);
  if (wasConfirmed && (hasMoved || unconfirmed.get(state, address) !== null))
    formerAccounts.set(state, true, from, address);
}

export function noteNode({ state, sender, rulesVersion }: Change, key: PublicKey, member: MemberId): void {
  if (rulesVersion >= CONFIRMATIONS_KEPT) unconfirmed.set(state, strangerTo(state, sender, member), key);
}

/** All members have agreed on the genesis. */
export function noteGenesis(
  { state, rulesVersion }: Omit<Change, 'sender'>,
  member: MemberId,
  accounts: readonly { readonly address: Address; readonly roles: Account['roles'] }[],
): void {
  if (rulesVersion < CONFIRMATIONS_KEPT) return;
  if (!accounts.some(({ roles }) => roles.includes('manage'))) founding.set(state, true, member);
  for (const { address, roles } of accounts) if (!roles.includes('submit')) unconfirmed.set(state, member, address);
}
