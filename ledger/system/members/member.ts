import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { assert } from '../../types/assert.ts';
import { struct, uint } from '../../types/codec.ts';
import type { MemberId } from '../../types/ids.ts';
import { name } from '../names.ts';
import { hasAdministratorRoles, hasVoterRoles, type RoleSet, roleSet } from '../roles.ts';

/**
 * An organisation. Members are never deleted, because the history refers to them. A member that leaves loses its roles,
 * and with them all its accounts lose theirs.
 */
export interface Member {
  readonly name: string;
  /** The roles that its accounts can have. */
  readonly roles: RoleSet;
  /**
   * How many of its accounts have the roles to administer the network, whether or not the member has them. Suspended
   * accounts do not count.
   */
  readonly administrators: number;
  readonly nodes: number;
  /** How many of its nodes have the role `validator`. */
  readonly validatorNodes: number;
}

export const hasLeft = ({ roles }: { readonly roles: readonly string[] }): boolean => roles.length === 0;

export const MEMBER_PREFIX = 'members/member/';

export const members = entry(
  struct<Member>({ name, roles: roleSet, administrators: uint(), nodes: uint(), validatorNodes: uint() }),
  (id: MemberId) => MEMBER_PREFIX + id,
);

/** How many accounts can currently administer the network. */
export const administratorCount = entry(uint(), () => 'members/administrators');

/** Returns those of `roles` that the member does not have, as text. An account of the member could not use them. */
export const missingRoles = (member: Member, roles: RoleSet): string =>
  roles.filter(role => !member.roles.includes(role)).join(' ');

export const memberExists = (state: StateReader, id: MemberId): boolean => state.get(members.path(id)) !== null;

/** How many accounts of a member have the roles to vote for it and are not suspended. No entry if there are none. */
export const voterCount = entry(uint(), (id: MemberId) => `members/voters/${id}`);

/**
 * Returns whether a member can vote. Only members that can vote may have validators: their power counts in every vote
 * on the set, and nobody else can restore their ability to vote once they have a validator. The member must exist.
 */
export const canVote = (state: StateReader, id: MemberId): boolean =>
  hasVoterRoles(members.get(state, id)!.roles) && voterCount.get(state, id) !== null;

/**
 * Returns whether a member would have more validators than nodes with the role `validator` if it got one more. Such a
 * validator could not connect to anyone. The member must exist.
 */
export const lacksNode = (state: StateReader, id: MemberId, set: readonly { readonly member: MemberId }[]): boolean =>
  members.get(state, id)!.validatorNodes <= set.filter(validator => validator.member === id).length;

const administratorsOf = (member: Member | null): number =>
  member !== null && hasAdministratorRoles(member.roles) ? member.administrators : 0;

/**
 * Writes a member and updates the count of administrators. Returns whether any account can still administer the
 * network.
 */
export function putMember(state: ModuleState, id: MemberId, member: Member): boolean {
  const count =
    (administratorCount.get(state) ?? 0) - administratorsOf(members.get(state, id)) + administratorsOf(member);
  assert(count >= 0, 'negative number of administrators');
  members.set(state, member, id);
  administratorCount.set(state, count);
  return count > 0;
}
