/**
 * The lease of the distinguished proposer (the leader). While the leader is in contact and makes progress, acceptors
 * promise nothing to other proposers; otherwise proposers would keep invalidating each other's ballots. The lease only
 * affects progress. Safety rests on the promises alone, whatever the clocks say.
 */

import type { Millis } from '../../ledger/types/ids.ts';
import { cancelBuild } from '../instance.ts';
import { below } from '../rng.ts';
import { type EventOf, setTimer } from '../state-machine.ts';
import { proposalDue, takeoverDelay, viewTimeout } from '../timers.ts';
import type { Message } from './messages.ts';
import type { Ballot } from './record.ts';
import { type Leader, mayVote, type State } from './state.ts';

/** When the next proposal is due. */
export const nextProposalAt = ({ params, lastBlockAt, work }: State): Millis => proposalDue(params, lastBlockAt, work);

/**
 * When the lease ends: after the base timeout without a message from the leader, or when nothing has been decided for
 * `viewTimeoutMsMax` although a proposal was due.
 */
export function leaseEnd(state: State, { since, lastContactAt }: Leader): Millis {
  const { viewTimeoutMs, viewTimeoutMsMax } = state.params;
  return Math.min(lastContactAt + viewTimeoutMs, Math.max(nextProposalAt(state), since) + viewTimeoutMsMax);
}

/** Whether there is a leader now. If this node leads, that is true until it gives up its ballot. */
export function hasLeader(state: State): boolean {
  const { leader, ownBallot } = state;
  if (ownBallot?.leading === true) return true;
  return leader !== null && state.now < leaseEnd(state, leader);
}

/** Draws a random backoff below `spanMs`, so that waiting nodes do not all start a ballot at the same time. */
export function drawBackoff(state: State, spanMs: Millis): void {
  state.backoffMs = below(state.rng, Math.max(1, spanMs));
}

/** Renews the lease for a ballot that this node's promise permits. This ends this node's own ballot if it is lower. */
export function renewLease(state: State, { round, proposer }: Ballot): void {
  const { leader, ownBallot } = state;
  if (ownBallot !== null && ownBallot.round < round) endBallot(state);
  if (leader !== null && leader.round === round && leader.proposer === proposer) {
    leader.lastContactAt = state.now;
    leader.challenge = null;
    return;
  }
  if (leader !== null && leader.round > round && hasLeader(state)) return;
  state.leader = { round, proposer, since: state.now, lastContactAt: state.now, challenge: null };
  state.leaderChanges++;
  drawBackoff(state, state.params.viewTimeoutMs);
}

/**
 * Ends the lease of a suspected leader, until its next message. Only the nodes that are next in line start a ballot
 * earlier for that.
 */
export function onSuspected(state: State, { validator }: EventOf<Message, 'suspected'>): void {
  const { leader } = state;
  if (leader?.proposer !== validator || !hasLeader(state)) return;
  const delay = takeoverDelay(state, validator);
  if (delay === null) state.leaderlessSince = leaseEnd(state, leader);
  else state.backoffMs = delay;
  leader.lastContactAt = state.now - state.params.viewTimeoutMs;
}

/** Ends this node's own ballot, if it has one, whether it leads or is still in phase 1. */
export function endBallot(state: State): void {
  if (state.ownBallot === null) return;
  if (state.leader?.proposer === state.self) state.leader = null;
  state.ownBallot = null;
  state.leaderlessSince = state.now;
  cancelBuild(state);
}

/**
 * Gives up this node's own ballot. The random backoff grows with each consecutive failure, which ends duels between
 * proposers.
 */
export function abandonBallot(state: State): void {
  endBallot(state);
  state.attempts++;
  drawBackoff(state, viewTimeout(state.params, state.attempts));
}

/** Sets the timer for starting a ballot: there is no leader, and something to propose. */
export function armElection(state: State): void {
  const { ownBallot, leader, instance, leaderlessSince, backoffMs } = state;
  if (ownBallot !== null || instance.decision !== null || !mayVote(state, instance.height)) {
    setTimer(state, 'election', null);
    return;
  }
  const leaderlessAt = leader === null ? leaderlessSince : Math.max(leaderlessSince, leaseEnd(state, leader));
  setTimer(state, 'election', Math.max(leaderlessAt, nextProposalAt(state)) + backoffMs);
}
