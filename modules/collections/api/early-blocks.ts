/**
 * Before version 7 of the rules, the state does not say who has registered an account or a node. A node that keeps a
 * collection derives that from the blocks, with the functions of the rules. This file follows their events.
 */
import { addressOf, type Genesis } from '../../../ledger/genesis/genesis.ts';
import { type Entry, entry } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { CONFIRMATIONS_KEPT } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import {
  type Change,
  founding,
  noteAccount,
  noteGenesis,
  noteMember,
  noteNode,
  unconfirmed,
} from '../../../ledger/system/members/confirmation.ts';
import { moveCountOf } from '../../../ledger/system/members/consent.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import type { RoleSet } from '../../../ledger/system/roles.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { bool, list, struct } from '../../../ledger/types/codec.ts';
import { type MemberId, memberId, type PublicKey } from '../../../ledger/types/ids.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { consent } from '../rules/membership.ts';

const rulesVersion = CONFIRMATIONS_KEPT;

/** As of the block that is followed. */
const accountMembers = entry(memberId, (address: Address) => `account/${address}`);
/** False once the member has left. */
export const joined = entry(bool, (name: string, member: MemberId) => `joined/${name}/${member}`);
/** The members that have joined a collection with the consent of an unconfirmed manager. */
export const intruders = entry(list(memberId, Number.MAX_SAFE_INTEGER), (name: string) => `doubt/joined/${name}`);
/** Such consents to a change that still waits. */
const falseConsents = entry(
  list(
    struct<{ readonly member: MemberId; readonly by: MemberId }>({ member: memberId, by: memberId }),
    Number.MAX_SAFE_INTEGER,
  ),
  (name: string) => `doubt/consent/${name}`,
);

/** Whether later blocks can change what a derived entry refuses. */
export const isOpenEntry = (path: string): boolean =>
  path.startsWith('doubt/') || path.startsWith(unconfirmed.path('' as Address));

/** Whether a block that the node lacks may have made an entry wrong in a way that gives access, or cannot be mended. */
export const isPerishableEntry = (path: string): boolean =>
  path.startsWith(accountMembers.path('' as Address)) || path.startsWith(founding.path('' as MemberId));

const FOLLOWED: ReadonlySet<string> = new Set([
  ...['memberAdded', 'accountAdded', 'accountUpdated', 'accountMoved', 'nodeAdded'].map(kind => `members.${kind}`),
  ...['consented', 'withdrawn', 'joined', 'left'].map(kind => `collections.${kind}`),
]);
export const isFollowed = ({ kind }: LedgerEvent): boolean => FOLLOWED.has(kind);

export function followGenesis(state: ModuleState, { members }: Genesis): void {
  for (const { id, accounts } of members) {
    const listed = accounts.map(account => ({ address: addressOf(account), roles: account.roles }));
    noteGenesis({ state, rulesVersion }, id, listed);
    for (const { address } of listed) accountMembers.set(state, id, address);
  }
}

/**
 * Whether a member's account or node was registered by somebody outside a collection, or lost its access. What an
 * administrator within the collection has registered before version 7 keeps its access: that one reads anyway.
 */
export function isForeign(
  derived: StateReader,
  subject: Address | PublicKey,
  member: MemberId | null,
  isInside: (member: MemberId) => boolean,
): boolean {
  const by = unconfirmed.get(derived, subject);
  return by !== null && (by === member || !isInside(by));
}

function changeList<T>(
  state: ModuleState,
  lists: Entry<readonly T[], [string]>,
  name: string,
  change: (items: readonly T[]) => readonly T[],
): void {
  const changed = change(lists.get(state, name) ?? []);
  lists.set(state, changed.length === 0 ? null : changed, name);
}

function followCollection({ state, sender }: Change, { kind, attributes }: LedgerEvent, isConsent: boolean): void {
  const name = attributes.collection!;
  const member = attributes.member as MemberId;
  const isIntruder = (each: MemberId | null): boolean => intruders.get(state, name)?.includes(each!) === true;
  const isInside = (each: MemberId): boolean => joined.get(state, name, each) === true && !isIntruder(each);
  const isFalse = isIntruder(sender.member) || isForeign(state, sender.address, sender.member, isInside);
  const by = (attributes.by ?? sender.member) as MemberId;
  changeList(state, falseConsents, name, all => all.filter(each => each.member !== member || each.by !== by));
  if (kind === 'collections.consented' && isFalse)
    changeList(state, falseConsents, name, all => [...all, { member, by }]);
  if (kind === 'collections.consented' || kind === 'collections.withdrawn') return;
  const joins = kind === 'collections.joined';
  const isForced = isConsent && (isFalse || falseConsents.get(state, name)?.some(each => each.member === member));
  changeList(state, intruders, name, all =>
    joins && isForced ? [...all, member] : all.filter(each => each !== member),
  );
  falseConsents.set(state, null, name);
  joined.set(state, joins, name, member);
  founding.set(state, null, member);
}

export interface Followed {
  readonly sender: Address;
  /** The kinds of its operations. */
  readonly kinds: readonly string[];
  readonly events: readonly LedgerEvent[];
}

/** `ledger` is the newest state. It tells the member of an account that no block here has added, and that never moved. */
export function followTransaction(state: ModuleState, ledger: StateReader, { sender, kinds, events }: Followed): void {
  const memberOf = (address: Address): MemberId | null =>
    accountMembers.get(state, address) ??
    (moveCountOf(ledger, address) === 0 ? (accounts.get(ledger, address)?.member ?? null) : null);
  const change: Change = { state, rulesVersion, sender: { address: sender, member: memberOf(sender) } };
  // A vote on an administrator updates an account too, and confirms nothing.
  const isUpdate = kinds.includes(updateAccount.kind);
  for (const event of events.filter(isFollowed)) {
    const { kind, attributes } = event;
    const address = attributes.account as Address;
    const member = (attributes.member ?? memberOf(address)) as MemberId | null;
    if (member === null) continue;
    const roles = (attributes.roles?.split(' ') ?? []) as RoleSet;
    const account = { member, roles, suspended: attributes.suspended === 'true' };
    if (kind === 'members.memberAdded') noteMember(change, member);
    else if (kind === 'members.nodeAdded') noteNode(change, attributes.key as PublicKey, member);
    else if (kind.startsWith('collections.')) followCollection(change, event, kinds.includes(consent.kind));
    else if (kind !== 'members.accountUpdated') {
      noteAccount(change, address, account, attributes.from !== member);
      if (kind === 'members.accountMoved' || roles.includes('manage')) accountMembers.set(state, member, address);
    } else if (isUpdate) noteAccount(change, address, account, false);
  }
}
