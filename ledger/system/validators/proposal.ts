import { entry } from '../../module/entry.ts';
import type { Context, ModuleState } from '../../module/operation.ts';
import { READINESS_DECLARED } from '../../rules-version.ts';
import type { StateReader } from '../../state/overlay.ts';
import { assert } from '../../types/assert.ts';
import { compareText, equalBytes } from '../../types/bytes.ts';
import { ascending, bool, encode, list, struct } from '../../types/codec.ts';
import {
  type Height,
  hash,
  height,
  type MemberId,
  type Millis,
  memberId,
  type TransactionId,
  timestamp,
} from '../../types/ids.ts';
import { VALIDATORS_MAX } from '../../types/validator.ts';
import { activeSet } from './active-set.ts';
import { type Change, change, changeTargets } from './change.ts';

/** Seven days: enough time for people to vote, but too short for a forgotten proposal to be accepted by surprise. */
export const PROPOSAL_LIFETIME_MS = 7 * 24 * 60 * 60 * 1000;
/** Open proposals of one member. Bounded for each member, so that none can keep others from proposing. */
export const OPEN_PROPOSALS_MAX = 4;

export interface Proposal {
  readonly change: Change;
  readonly proposer: MemberId;
  readonly height: Height;
  readonly expires: Millis;
  /** The members in favour, in ascending order. Votes are counted with the power that the members have at that time. */
  readonly votes: readonly MemberId[];
}

/**
 * Open proposals by the id of the transaction that created them. So a vote refers to exactly the proposal that its
 * signer has read.
 */
export const proposals = entry(
  struct<Proposal>({
    change,
    proposer: memberId,
    height,
    expires: timestamp,
    votes: ascending(memberId, VALIDATORS_MAX, compareText),
  }),
  (id: TransactionId) => `validators/proposal/${id}`,
);

export const openProposals = entry(list(hash, OPEN_PROPOSALS_MAX), (member: MemberId) => `validators/open/${member}`);

/** Present for a proposal that `validators.proposeUnchecked` has made. */
export const unchecked = entry(bool, (id: TransactionId) => `validators/unchecked/${id}`);

/**
 * Height at which a vote last changed a validator or an account, or another member last changed who represents a
 * member.
 */
export const changedAt = entry(height, (target: string) => `validators/changed/${target}`);

/**
 * Returns an open proposal, or null. A proposal is closed if it has expired, or if its target, the member that would
 * get a validator, or the new key of one was changed since: then nobody has voted on them as they are now.
 */
export function findOpenProposal(state: StateReader, id: TransactionId, time: Millis): Proposal | null {
  const proposal = proposals.get(state, id);
  if (proposal === null || proposal.expires < time) return null;
  return concernedBy(proposal.change).some(key => (changedAt.get(state, key) ?? 0) > proposal.height) ? null : proposal;
}

function concernedBy(change: Change): readonly string[] {
  if (change.type === 'add') return [change.key, change.member];
  return change.type === 'replace' ? [change.key, change.newKey] : changeTargets(change);
}

/** Returns the open proposals of the members that have validators, in the order of the set. */
export function proposalsOfValidators(state: StateReader, time: Millis): Map<TransactionId, Proposal> {
  const members = new Set(activeSet.get(state)!.validators.map(({ member }) => member));
  const ids = [...members].flatMap(member => openProposals.get(state, member) ?? []);
  const found = ids.map(id => [id, findOpenProposal(state, id, time)] as const);
  return new Map(found.filter((each): each is readonly [TransactionId, Proposal] => each[1] !== null));
}

type Moment = Pick<Context, 'state' | 'time' | 'rulesVersion'>;

function deleteProposal({ state, rulesVersion }: Moment, id: TransactionId): void {
  proposals.set(state, null, id);
  if (rulesVersion >= READINESS_DECLARED) unchecked.set(state, null, id);
}

/** {@link changedAt} cannot tell which proposals of this block came before the change. */
export function endProposalsOn(context: Moment, targets: readonly string[]): void {
  for (const [id, proposal] of proposalsOfValidators(context.state, context.time))
    if (concernedBy(proposal.change).some(key => targets.includes(key))) removeProposal(context, id);
}

/** Returns the ids of a member's open proposals. Deletes closed ones from the state. */
function dropClosed(context: Moment, member: MemberId): readonly TransactionId[] {
  const { state, time } = context;
  const open: TransactionId[] = [];
  for (const id of openProposals.get(state, member) ?? []) {
    if (findOpenProposal(state, id, time) === null) deleteProposal(context, id);
    else open.push(id);
  }
  return open;
}

export const isSameChange = (a: Change, b: Change): boolean => equalBytes(encode(change, a), encode(change, b));

/** Returns the member's open proposal of the same change, or null. */
export function findSameProposal(
  state: ModuleState,
  member: MemberId,
  proposed: Change,
  time: Millis,
): TransactionId | null {
  const isSame = (id: TransactionId) => {
    const open = findOpenProposal(state, id, time);
    return open !== null && isSameChange(open.change, proposed);
  };
  return openProposals.get(state, member)?.find(isSame) ?? null;
}

/** Opens a proposal without votes. Returns false if its member has the maximum number of open proposals. */
export function addProposal(context: Moment, id: TransactionId, proposal: Proposal): boolean {
  const { state } = context;
  const ids = dropClosed(context, proposal.proposer);
  if (ids.length >= OPEN_PROPOSALS_MAX) return false;
  proposals.set(state, proposal, id);
  openProposals.set(state, [...ids, id], proposal.proposer);
  return true;
}

export function removeProposal(context: Moment, id: TransactionId): void {
  const { state } = context;
  const proposal = proposals.get(state, id);
  assert(proposal !== null, 'closing an unknown proposal');
  deleteProposal(context, id);
  const ids = (openProposals.get(state, proposal.proposer) ?? []).filter(open => open !== id);
  openProposals.set(state, ids.length === 0 ? null : ids, proposal.proposer);
}
