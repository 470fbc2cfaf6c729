import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { assert } from '../../types/assert.ts';
import { compareText, equalBytes } from '../../types/bytes.ts';
import { ascending, encode, list, struct } from '../../types/codec.ts';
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
  const { change, height } = proposal;
  const concerned = [...changeTargets(change)];
  if (change.type === 'add') concerned.push(change.member);
  if (change.type === 'replace') concerned.push(change.newKey);
  return concerned.some(key => (changedAt.get(state, key) ?? 0) > height) ? null : proposal;
}

/** Returns the ids of a member's open proposals. Deletes closed ones from the state. */
function dropClosed(state: ModuleState, member: MemberId, time: Millis): readonly TransactionId[] {
  const open: TransactionId[] = [];
  for (const id of openProposals.get(state, member) ?? []) {
    if (findOpenProposal(state, id, time) === null) proposals.set(state, null, id);
    else open.push(id);
  }
  return open;
}

/** Returns the member's open proposal of the same change, or null. */
export function findSameProposal(
  state: ModuleState,
  member: MemberId,
  proposed: Change,
  time: Millis,
): TransactionId | null {
  const encoded = encode(change, proposed);
  const isSame = (id: TransactionId) => {
    const open = findOpenProposal(state, id, time);
    return open !== null && equalBytes(encode(change, open.change), encoded);
  };
  return openProposals.get(state, member)?.find(isSame) ?? null;
}

/** Opens a proposal without votes. Returns false if its member has the maximum number of open proposals. */
export function addProposal(state: ModuleState, id: TransactionId, proposal: Proposal, time: Millis): boolean {
  const ids = dropClosed(state, proposal.proposer, time);
  if (ids.length >= OPEN_PROPOSALS_MAX) return false;
  proposals.set(state, proposal, id);
  openProposals.set(state, [...ids, id], proposal.proposer);
  return true;
}

export function removeProposal(state: ModuleState, id: TransactionId): void {
  const proposal = proposals.get(state, id);
  assert(proposal !== null, 'closing an unknown proposal');
  proposals.set(state, null, id);
  const ids = (openProposals.get(state, proposal.proposer) ?? []).filter(open => open !== id);
  openProposals.set(state, ids.length === 0 ? null : ids, proposal.proposer);
}
