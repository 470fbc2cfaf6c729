import { holdersFields } from '../../crypto/keys.ts';
import { changeCount, entry } from '../../module/entry.ts';
import type { ModuleState, Role, Sender } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Address, address } from '../../types/address.ts';
import { assert } from '../../types/assert.ts';
import { bool, type Codec, mapped, struct } from '../../types/codec.ts';
import { type MemberId, memberId, type PublicKey } from '../../types/ids.ts';
import type { KeySignature } from '../../types/transaction.ts';
import { hasAdministratorRoles, hasVoterRoles, type RoleSet, roleSet } from '../roles.ts';
import { members, putMember, voterCount } from './member.ts';

/** The keys that control an account: any `threshold` of `keys` sign for it. `keys` are in ascending order. */
export interface Holders {
  readonly threshold: number;
  readonly keys: readonly PublicKey[];
}

/** Requires a threshold from 1 to the number of keys. Otherwise nobody could use the account, or anybody. */
export const holders: Codec<Holders> = mapped(
  struct<Holders>(holdersFields),
  (value, reader) =>
    value.threshold >= 1 && value.threshold <= value.keys.length
      ? value
      : reader.fail('threshold is not between 1 and the number of keys'),
  value => value,
);

/**
 * An account keeps its address when its keys are replaced. The address is derived from the first keys, and this record
 * has the current ones.
 */
export interface Account extends Holders {
  readonly member: MemberId;
  readonly roles: RoleSet;
  /** A suspended account keeps its tokens but cannot do anything. */
  readonly suspended: boolean;
}

/** An account must have a key. This one is a point of small order, under which no signature is valid. */
export const NO_KEY = `01${'0'.repeat(64)}` as PublicKey;

/** The account of an Ethereum address that may send. */
export const keylessSenderOf = (member: MemberId): Account => ({
  member,
  roles: ['submit'],
  suspended: false,
  threshold: 1,
  keys: [NO_KEY],
});

export const ACCOUNT_PREFIX = 'members/account/';

export const accounts = entry(
  struct<Account>({ member: memberId, roles: roleSet, suspended: bool, ...holdersFields }),
  (address: Address) => ACCOUNT_PREFIX + address,
);

/** A key that could sign for the account alone. What it has signed outside the ledger stays attributable. */
export const formerKeys = entry(bool, (address: Address, key: PublicKey) => `members/formerKey/${address}/${key}`);

/** Index of a member's accounts, for listing them. */
export const accountIndex = entry(
  address,
  (member: MemberId, address: Address) => `members/accounts/${member}/${address}`,
);

const administratorsIn = (account: Account | null): number =>
  account !== null && !account.suspended && hasAdministratorRoles(account.roles) ? 1 : 0;

const isVoter = ({ suspended, roles }: Account): boolean => !suspended && hasVoterRoles(roles);

/**
 * Writes an account and updates the counts of voters and administrators. Returns whether any account can still
 * administer the network.
 */
export function putAccount(state: ModuleState, address: Address, account: Account): boolean {
  const before = accounts.get(state, address);
  accounts.set(state, account, address);
  if (before !== null && isVoter(before)) changeCount(voterCount, state, before.member, -1);
  if (isVoter(account)) changeCount(voterCount, state, account.member, 1);
  if (before?.member === account.member)
    return changeAdministratorCount(state, account.member, administratorsIn(account) - administratorsIn(before));
  accountIndex.set(state, address, account.member, address);
  const hasAdministrator = changeAdministratorCount(state, account.member, administratorsIn(account));
  if (before === null) return hasAdministrator;
  accountIndex.set(state, null, before.member, address);
  // Update this count last, so that the result includes both members.
  return changeAdministratorCount(state, before.member, -administratorsIn(before));
}

/**
 * Changes the number of a member's accounts that have the roles to administer the network. Returns whether any account
 * can still administer it.
 */
function changeAdministratorCount(state: ModuleState, id: MemberId, change: number): boolean {
  const member = members.get(state, id);
  assert(member !== null, 'account of an unknown member');
  return change === 0 || putMember(state, id, { ...member, administrators: member.administrators + change });
}

const NO_ROLES: RoleSet = [];

/**
 * Returns the account as a sender, with the roles that its member has too. A suspended account has none. Must read
 * nothing but the member: `sender-cache.ts` keeps the result until that or the account changes.
 */
export function senderOf(state: StateReader, address: Address, account: Account): Sender {
  const memberRoles = account.suspended ? NO_ROLES : (members.get(state, account.member)?.roles ?? NO_ROLES);
  const isShared = (role: Role): boolean => memberRoles.includes(role);
  const { member, roles } = account;
  return { address, member, roles: roles.every(isShared) ? roles : roles.filter(isShared) };
}

/** Returns whether there are exactly as many signatures as the threshold requires, all by keys of the account. */
export function hasThresholdKeys(account: Holders, signatures: readonly KeySignature[]): boolean {
  if (signatures.length !== account.threshold) return false;
  for (const { key } of signatures) if (!account.keys.includes(key)) return false;
  return true;
}
