/**
 * Multi-Paxos: Lamport, The Part-Time Parliament, ACM TOCS 16(2), 1998, and Paxos Made Simple, 2001 (section numbers
 * below refer to the latter). README.md has the details.
 *
 * Roles      every validator is proposer, acceptor and learner. One of them is the distinguished proposer (the leader).
 *            Other nodes only learn.
 * Messages   prepare, promise, nack, accept, accepted, beat; decision and status for nodes that are behind.
 * Quorum     floor(P/2) + 1 of the total power P. Validators may stop and restart; none may be dishonest.
 * Persisted  before a prepare or a promise: the ballot. Before an acceptance: the block and its ballot. One record
 *            holds all of these; one sync per block in the normal case.
 * Deviates   at each acceptor a round belongs to the first proposer that requests it. One height is open at a time,
 *            since blocks are linked by hash. A ballot ends when the validator set changes.
 *
 * Safety. A majority has promised every ballot in which anything is proposed. Two majorities share an acceptor, and an
 * acceptor promises only one ballot per round. So each (height, round) has at most one proposer. That proposer proposes
 * only one block in it, because it takes a new round whenever it restarts.
 *
 * Let a majority A accept block B at (h, r), and let w > r be the first later round in which a different block is
 * proposed at h, by proposer P. A majority Q of the validators of h has promised w to P, for some height g ≤ h; the
 * validator set did not change between g and h. A and Q share an acceptor. It accepted B before it promised w, because
 * after the promise it ignores lower rounds.
 *
 * If g < h, this acceptor knew that g was decided when it accepted at h, and it makes no promise for a decided height.
 * So g = h. Its promise named B, or a block that it accepted at h in a later round between r and w. By the choice of w
 * that is B too. So the highest round named in the promises is at least r, its block is B, and P proposed B: a
 * contradiction.
 *
 * Promises and acceptances are durable before they are sent, so all of this holds across restarts.
 */

import { CRASH_ACK } from '../../ledger/types/certificate.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { bindingRecord } from '../amnesia.ts';
import { quarterTimeoutMs } from '../catch-up.ts';
import type { ConsensusCore, CoreDeps, CoreModule, Resume, Status } from '../core.ts';
import { markAlive, missingAfterMs, missingValidators, observeMessage, observeStatus } from '../failure-detector.ts';
import { advanceHead, initialHeightState, sameValidators } from '../heights.ts';
import { adopt, armResend, onValidated, restoreDecision } from '../instance.ts';
import { crashQuorum } from '../quorum.ts';
import { isValidator } from '../state.ts';
import { coreOf, dispatchMessage, type EventOf, ignore, type MessageHandlers, onWork } from '../state-machine.ts';
import {
  armStallTimer,
  onAhead,
  onStatus,
  onStatusRequest,
  recover,
  recoveryStatus,
  requestInitialStatus,
  STATUS_TIMER_HANDLERS,
} from '../status.ts';
import {
  answerChallenge,
  onAccept,
  onBeat,
  onPrepare,
  processProposal,
  replayEarly,
  sendAccepted,
} from './acceptor.ts';
import { EXTRA_HEIGHTS_SKIPPED } from './amnesia.ts';
import { catchUp, requestSync } from './catch-up.ts';
import { message as codec, MESSAGE_BYTES_MAX, signed } from './codec.ts';
import { decide, onAccepted, onDecision, replayEarlyDecision } from './learner.ts';
import { abandonBallot, armElection, drawBackoff, endBallot, hasLeader, nextProposalAt, onSuspected } from './lease.ts';
import { claimsOf, type Message } from './messages.ts';
import {
  armBallot,
  beat,
  becomeLeader,
  build,
  onBuilt,
  onNack,
  onPromise,
  resendRequests,
  startBallot,
} from './proposer.ts';
import { emptyRecord, recordIn, writeOf } from './record.ts';
import { mayVote, noteBlock, openHeight, openInstance, type State } from './state.ts';

export const paxos: CoreModule<Message> = {
  spec: { name: 'paxos', certificate: CRASH_ACK, messageBytesMax: MESSAGE_BYTES_MAX },
  codec,
  signed,
  handover: {
    firstRecord: height => writeOf(emptyRecord(height, height)),
    votesFrom: records => recordIn(records)!.votesFrom,
    hasAttachments: (_, { type }) => type === 'decision',
  },
  create: createCore,
};

function createCore(deps: CoreDeps): ConsensusCore<Message> {
  return coreOf<State, Message>({
    initial: (now, resume) => initial(deps, now, resume),
    begin,
    on: {
      message: onMessage,
      work: onWork,
      suspected: onSuspected,
      ahead: onAhead,
      // A node that still leads says so with its next heartbeat.
      connected: ignore,
      block: (state, { id, header }) => noteBlock(state, id, header),
      built: onBuilt,
      validated: onValidated,
      applied: onApplied,
    },
    timeouts: {
      election: startBallot,
      ballot: abandonBallot,
      beat,
      resend,
      sync: requestSync,
      ...STATUS_TIMER_HANDLERS,
    },
    advance,
    writes: ({ record }) => [writeOf(record)],
    claims,
    isVoter: isValidator,
    status,
  });
}

const MESSAGE_HANDLERS: MessageHandlers<State, Message> = {
  prepare: onPrepare,
  promise: onPromise,
  nack: onNack,
  accept: onAccept,
  accepted: onAccepted,
  beat: onBeat,
  decision: onDecision,
  'status-request': onStatusRequest,
  status: onStatus,
};

function initial(deps: CoreDeps, now: Millis, resume: Resume): State {
  const { header, records, votesLost } = resume;
  const stored = deps.self === null ? null : bindingRecord(recordIn(records), votesLost);
  const height = header.height + 1;
  const state: State = {
    ...initialHeightState<Message>(deps, now, resume, crashQuorum, stored),
    instance: openInstance(height),
    record: stored ?? emptyRecord(0, height),
    ownBallot: null,
    leader: null,
    seenRound: 0,
    attempts: 0,
    leaderlessSince: now,
    backoffMs: 0,
    renewedAt: 0,
    early: new Map(),
    earlyDecisions: new Map(),
    leaderChanges: 0,
  };
  openHeight(state);
  return state;
}

/** Resumes the commitments of the previous run and asks the other nodes for their status. */
function begin(state: State, { blocks }: Resume): void {
  const { instance, record } = state;
  for (const { id, header } of blocks) if (header.height >= instance.height) noteBlock(state, id, header);
  // Wait for two heartbeat intervals, in case there is a leader already.
  state.leaderlessSince = state.now + 2 * quarterTimeoutMs(state);
  drawBackoff(state, 2 * quarterTimeoutMs(state));
  requestInitialStatus(state);
  for (const { key } of state.validators) markAlive(state, key);
  restoreDecision(state, record);
  recover(state, EXTRA_HEIGHTS_SKIPPED);
  resend(state);
}

function advance(state: State): void {
  recover(state, EXTRA_HEIGHTS_SKIPPED);
  answerChallenge(state);
  becomeLeader(state);
  build(state);
  processProposal(state);
  decide(state);
  adopt(state, CRASH_ACK, ({ signatures }) => signatures.map(each => each.signer));
  armBallot(state);
  armElection(state);
  armStallTimer(state);
  catchUp(state);
}

function onMessage(state: State, event: EventOf<Message, 'message'>): void {
  const { from, message } = event;
  if (isValidator(state, from)) {
    if (message.type === 'status') observeStatus(state, from, message);
    else if (message.type !== 'status-request' && 'height' in message) observeMessage(state, from, message.height, 0);
  }
  dispatchMessage(MESSAGE_HANDLERS, state, event);
}

/** Resends unanswered requests, once per base timeout. The rules fetch missing blocks again. */
function resend(state: State): void {
  state.instance.wanted = null;
  const before = state.effects.length;
  resendRequests(state);
  sendAccepted(state);
  if (state.effects.length > before) armResend(state);
}

function onApplied(state: State, event: EventOf<Message, 'applied'>): void {
  if (event.header.height < state.instance.height) return;
  const { ownBallot, leader, self } = state;
  const { proposal, decision } = state.instance;
  const isSameSet = sameValidators(state.validators, event.config.validators);
  // A leader that an acceptor refused is in phase 1 again. Its proposal may be decided nevertheless.
  const isLeader = ownBallot?.leading === true || (proposal?.proposer === self && proposal.round === decision?.view);
  advanceHead(state, event, crashQuorum);
  state.attempts = 0;
  if (leader !== null && !isValidator(state, leader.proposer)) state.leader = null;
  openHeight(state);
  restoreDecision(state, state.record);
  if (ownBallot !== null && !(ownBallot.leading && isSameSet)) {
    // The promises came from another validator set, or were for a height that is now closed.
    endBallot(state);
    if (isLeader) startBallot(state);
    else drawBackoff(state, 2 * quarterTimeoutMs(state));
  }
  replayEarly(state);
  replayEarlyDecision(state);
}

function claims({ instance, chainId }: State, message: Message) {
  return message.type === 'decision' && message.height < instance.height ? null : claimsOf(chainId, message);
}

function status(state: State): Status {
  const { instance, record, leader, ownBallot } = state;
  return {
    height: instance.height,
    view: Math.max(record.promised?.round ?? 0, leader?.round ?? 0),
    phase: phaseOf(state),
    leader: hasLeader(state) ? (leader?.proposer ?? null) : null,
    missing: hearsAllValidators(state) ? missingValidators(state, nextProposalAt(state)) : [],
    voting: mayVote(state, instance.height),
    ...(record.height > instance.height ? { votesFrom: Math.max(record.votesFrom, record.height) } : {}),
    ...recoveryStatus(state),
    viewChanges: state.leaderChanges,
    equivocations: state.equivocations,
    held:
      instance.acceptances.size +
      instance.verdicts.size +
      (ownBallot?.promises.size ?? 0) +
      state.headers.size +
      state.early.size +
      state.earlyDecisions.size +
      state.timers.size,
  };
}

/**
 * Whether this node hears from all validators. The leader does. If nothing has been decided for a long time, every node
 * sends status requests to all.
 */
const hearsAllValidators = (state: State): boolean =>
  state.ownBallot?.leading === true || nextProposalAt(state) <= state.now - missingAfterMs(state.params);

function phaseOf({ instance, record, amnesic, ownBallot }: State): string {
  if (amnesic) return 'recovering';
  if (instance.decision !== null) return 'decided';
  if (ownBallot !== null && !ownBallot.leading) return 'preparing';
  if (record.height === instance.height && record.accepted !== null) return 'accepted';
  if (instance.proposal !== null) return 'proposed';
  return ownBallot === null ? 'waiting' : 'leading';
}
