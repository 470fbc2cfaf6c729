/**
 * Leader election: Ongaro and Ousterhout 2014, sections 5.2 and 5.4.1; thesis 3.10 (leadership transfer), 4.2.3
 * (disruptive servers), 6.2 (check-quorum) and 9.6 (pre-vote).
 */

import type { NodeId } from '../../ledger/types/ids.ts';
import { quarterTimeoutMs } from '../catch-up.ts';
import { type EventOf, send, setTimer } from '../state-machine.ts';
import { takeoverDelay } from '../timers.ts';
import { answerLaggingPeer, recordFinalHeight } from './catch-up.ts';
import { isMajority, isUpToDate, lastOf, type Position } from './log.ts';
import type { Message, PreVote, TimeoutNow, Vote, VoteRequest } from './messages.ts';
import { beat } from './replication.ts';
import { armElection, becomeFollower } from './role.ts';
import {
  hasRecord,
  isQuorumActive,
  isValidator,
  markLogComplete,
  markRecordChanged,
  mayVote,
  openSets,
  positionOf,
  type State,
  stepDownMs,
} from './state.ts';
import { TERM_MAX } from './term.ts';
import { leaseMs } from './timers.ts';

/**
 * Keeps the election timer running while this server may vote and does not lead. A server that is a majority alone does
 * not wait and campaigns at once.
 */
export function maintainElectionTimer(state: State): void {
  if (!mayVote(state) || state.role === 'leader') {
    setTimer(state, 'election', null);
    return;
  }
  if (!state.timers.has('election')) armElection(state);
  // The validator sets may have changed so that the votes granted so far are now sufficient.
  if (state.campaign !== null) completeCampaign(state);
  else if (isMajorityAlone(state)) startElection(state, false);
}

const isMajorityAlone = (state: State): boolean => isMajority(openSets(state), key => key === state.self);

/**
 * Whether this server could lead: it knows the validator set above each entry of its log, and knows of no final block
 * beyond its log.
 */
function canLead(state: State): boolean {
  const { log, head, finalHeights, term } = state;
  if (!mayVote(state) || term >= TERM_MAX || log.some(each => each.next === null)) return false;
  const { height } = lastOf(head, log);
  for (const final of finalHeights.values()) if (final > height) return false;
  return true;
}

/**
 * Runs when no leader was heard from for an election timeout. It first asks whether an election could be won
 * (pre-vote), so that the term of an isolated server does not keep growing. Nor does its timeout: it may be the only
 * server that can win when the others return, and grants that come late count for the next pre-vote.
 */
export function onElectionTimeout(state: State): void {
  state.leader = null;
  state.role = 'follower';
  state.campaign = null;
  if (canLead(state)) {
    const { head, term } = state;
    const last = positionOf(state);
    const { height } = head.header;
    state.campaign = { stage: 'pre', granted: new Set([state.self!]) };
    send(state, 'all', { type: 'pre-vote', term: term + 1, logTerm: last.term, lastHeight: last.height, height });
  }
  armElection(state);
}

/**
 * Stops following a suspected leader, and campaigns early if this server is next in line. If the leader is alive, the
 * others refuse the pre-vote, and its next append undoes both.
 */
export function onSuspected(state: State, { validator }: EventOf<Message, 'suspected'>): void {
  const due = state.timers.get('election');
  if (validator !== state.leader || due === undefined) return;
  state.leader = null;
  const delay = takeoverDelay(state, validator);
  if (delay !== null) setTimer(state, 'election', Math.min(due, state.now + delay));
}

/**
 * Starts an election (section 5.2): enters a new term and votes for itself. Both are durable before the vote requests
 * are sent.
 */
function startElection(state: State, transfer: boolean): void {
  if (!canLead(state)) return;
  becomeFollower(state, state.term + 1);
  const { self, term } = state;
  state.vote = self;
  state.role = 'candidate';
  state.attempts++;
  state.campaign = { stage: 'vote', granted: new Set([self!]) };
  const last = positionOf(state);
  send(state, 'all', { type: 'vote-request', term, logTerm: last.term, lastHeight: last.height, transfer });
  armElection(state);
  completeCampaign(state);
}

/**
 * Completes a pre-vote or an election once a majority of every validator set that the log leaves open has granted its
 * vote. A block is decided by the set of its own height. A candidate whose log lacks a committed block therefore also
 * needs a majority of the set whose majority has that block, whatever changes of validators happen in between.
 */
function completeCampaign(state: State): void {
  const { campaign } = state;
  if (campaign === null || !isMajority(openSets(state), key => campaign.granted.has(key))) return;
  if (campaign.stage === 'pre') {
    startElection(state, false);
    return;
  }
  state.role = 'leader';
  if (state.log.length > 0) markLogComplete(state);
  state.leader = state.self;
  state.leaderContactAt = state.now;
  state.campaign = null;
  state.attempts = 0;
  state.buildAt = 0;
  state.incoming = null;
  // Every validator gets a full timeout to respond.
  for (const set of openSets(state)) for (const { key } of set) state.contacts.set(key, state.now);
  setTimer(state, 'election', null);
  onBeat(state);
}

/** Sends a heartbeat, or steps down if the leader has had no contact with a majority for too long (thesis 6.2). */
export function onBeat(state: State): void {
  if (!isQuorumActive(state, state.now - stepDownMs(state))) {
    becomeFollower(state, state.term);
    return;
  }
  beat(state);
  // Four heartbeats per minimum election timeout: one or two may be lost before a follower campaigns (section 5.6).
  setTimer(state, 'beat', state.now + quarterTimeoutMs(state));
}

const hasLiveLeader = ({ leader, self, leaderContactAt, now, params }: State): boolean =>
  leader !== null && (leader === self || now < leaderContactAt + leaseMs(params));

/**
 * Section 5.4.1: whether the candidate's log is up to date. A log that ends below this ledger's head lacks a final
 * block.
 */
function isEligible(state: State, { logTerm, lastHeight }: PreVote | VoteRequest): boolean {
  const theirs: Position = { term: logTerm, height: lastHeight };
  return lastHeight >= state.head.header.height && isUpToDate(theirs, positionOf(state));
}

/**
 * Answers a pre-vote (thesis 9.6). This changes neither term nor vote. This server answers even if, by its own log, it
 * is in no validator set, and it votes in that case too (thesis 4.1): the candidate's log may contain a block that
 * admits this server, which only a leader can tell it.
 */
export function onPreVote(state: State, from: NodeId, request: PreVote): void {
  recordFinalHeight(state, from, request.height);
  if (!hasRecord(state) || !isValidator(state, from)) {
    answerLaggingPeer(state, from, request.height);
    return;
  }
  const granted = request.term > state.term && !hasLiveLeader(state) && isEligible(state, request);
  const term = granted ? request.term : state.term;
  send(state, [from], { type: 'vote', term, pre: true, granted, height: state.head.header.height });
}

/**
 * Answers a vote request (figure 2, RequestVote). A server votes once per term, and the vote is durable before the
 * answer is sent.
 */
export function onVoteRequest(state: State, from: NodeId, request: VoteRequest): void {
  if (!hasRecord(state) || !isValidator(state, from)) return;
  // Thesis 4.2.3: a removed server must not depose a leader that is working.
  if (hasLiveLeader(state) && !request.transfer) return;
  if (request.term > state.term) becomeFollower(state, request.term);
  const canVote = state.vote === null || state.vote === from;
  const granted = request.term === state.term && state.role === 'follower' && canVote && isEligible(state, request);
  if (granted) {
    if (state.vote === null) markRecordChanged(state);
    state.vote = from;
    state.campaign = null;
    armElection(state);
  }
  send(state, [from], { type: 'vote', term: state.term, pre: false, granted, height: state.head.header.height });
}

export function onVote(state: State, from: NodeId, { term, pre, granted, height }: Vote): void {
  recordFinalHeight(state, from, height);
  if (!mayVote(state) || !isValidator(state, from)) return;
  const { campaign } = state;
  const requestedTerm = pre ? state.term + 1 : state.term;
  if (granted && campaign !== null && campaign.stage === (pre ? 'pre' : 'vote') && term === requestedTerm) {
    state.campaign = { ...campaign, granted: new Set(campaign.granted).add(from) };
    completeCampaign(state);
  } else if (!granted && term > state.term) {
    becomeFollower(state, term);
  }
}

/**
 * The leader steps down and chose this server as its successor. It skips the pre-vote, which all servers that still
 * hear the leader would refuse.
 */
export function onTimeoutNow(state: State, from: NodeId, { term }: TimeoutNow): void {
  if (mayVote(state) && term === state.term && from === state.leader) startElection(state, true);
}

/**
 * Hands leadership over when the leader is no longer a validator at the next height. The successor is a validator that
 * acknowledged the last block (thesis 3.10 and 4.2.2).
 */
export function transferLeadership(state: State, ackers: ReadonlySet<NodeId>): void {
  const { term, self, validators } = state;
  const successor = validators.find(({ key }) => key !== self && ackers.has(key));
  if (successor !== undefined) send(state, [successor.key], { type: 'timeout-now', term });
  becomeFollower(state, term);
}
