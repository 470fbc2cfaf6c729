import type { Context, Sender } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import type { MemberId } from '../../types/ids.ts';
import type { RoleSet } from '../roles.ts';
import { activeSet } from '../validators/active-set.ts';
import { changedAt } from '../validators/proposal.ts';
import { canVote } from './member.ts';

/** Returns whether the sender may act for `member`: as an administrator, or as a manager of that member. */
export const mayManage = (sender: Sender, member: MemberId): boolean =>
  sender.roles.includes('administer') || (sender.roles.includes('manage') && sender.member === member);

/**
 * Returns whether a change of roles makes an account an administrator. This requires a vote of the validators.
 * Otherwise an administrator could appoint others faster than the validators can remove them.
 */
export const makesAdministrator = (before: RoleSet, after: RoleSet): boolean =>
  after.includes('administer') && !before.includes('administer');

/** Returns whether an account with these roles can vote for its member, or decide who does. */
export const isRepresentative = (roles: RoleSet): boolean =>
  roles.includes('validate') || roles.includes('manage') || roles.includes('administer');

export const hasValidator = (state: StateReader, member: MemberId): boolean =>
  activeSet.get(state)!.validators.some(validator => validator.member === member);

/**
 * Returns whether a member has a validator but no account that can vote. Its power would count in every vote but could
 * never be in favour. No operation may cause this.
 */
export const hasNoVoter = (state: StateReader, member: MemberId): boolean =>
  hasValidator(state, member) && !canVote(state, member);

/**
 * Call this before a change of who represents `member`. Returns whether the sender may make it. It must also be allowed
 * to act for the member at all, see {@link mayManage}. While a member has a validator, only its own accounts may decide
 * this. Otherwise an administrator could vote on behalf of all members, although only a quorum has authority over a
 * member.
 *
 * A change by another member closes the proposals to give this member a validator. Otherwise an administrator could put
 * its own account in place of the member's just before the deciding vote, and have the member's vote from then on.
 */
export function startRepresentativeChange(
  { state, sender, height }: Pick<Context, 'state' | 'sender' | 'height'>,
  member: MemberId,
): boolean {
  if (sender.member === member) return true;
  changedAt.set(state, height, member);
  return !hasValidator(state, member);
}
