/**
 * Raft: Ongaro and Ousterhout, USENIX ATC 2014 (section numbers below refer to this paper), and Ongaro's thesis,
 * Stanford 2014. README.md has the details.
 *
 * Roles      leader, follower, candidate. A node that is in no validator set of an open height only learns what was
 *            decided.
 * Messages   pre-vote, vote-request, vote; append, append-reply, ack; decision and status for nodes that are behind;
 *            timeout-now.
 * Quorum     floor(P/2) + 1 of the total power P. Servers may stop and restart; none is dishonest.
 * Persisted  before a vote or a vote request: the term and the vote. Before an append or an ack: the block and the log
 *            that contains it. All of these are written together; one sync per block at each server.
 * Deviates   the log consists of the blocks above the ledger's head, and an append carries all of it, so there is no
 *            nextIndex or matchIndex. A server records the last term in which it had the complete log of the leader,
 *            its log term. Elections compare this instead of the term of the last entry, so a leader can commit
 *            inherited entries without one of its own. An ack is a vote that anyone can verify, and the leader
 *            announces a decision with a majority of acks. To win an election, a candidate needs a majority in every
 *            validator set that its log leaves open, so validators may change in any way. There are no read requests
 *            and no log compaction: the ledger is the snapshot.
 * Safety     README.md has the argument.
 */

import { assert } from '../../ledger/types/assert.ts';
import { CRASH_ACK } from '../../ledger/types/certificate.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Millis, NodeId } from '../../ledger/types/ids.ts';
import { forgetNonValidators } from '../catch-up.ts';
import type { ConsensusCore, CoreDeps, CoreModule, Resume, Status } from '../core.ts';
import { missingAfterMs } from '../failure-detector.ts';
import { configure, initialVotingState } from '../heights.ts';
import { crashQuorum } from '../quorum.ts';
import {
  coreOf,
  dispatchMessage,
  type EventOf,
  ignore,
  type MessageHandlers,
  onWork,
  setTimer,
} from '../state-machine.ts';
import { onAnswerTimeout, recoveryStatus, requestInitialStatus } from '../status.ts';
import { catchUp, onAhead, onStatus, onStatusRequest, onStatusTimeout, recover, requestSync } from './catch-up.ts';
import { message as codec, MESSAGE_BYTES_MAX, signed } from './codec.ts';
import { adopt, countAcks, onDecision, replayEarly } from './commit.ts';
import {
  maintainElectionTimer,
  onBeat,
  onElectionTimeout,
  onPreVote,
  onSuspected,
  onTimeoutNow,
  onVote,
  onVoteRequest,
  transferLeadership,
} from './election.ts';
import { entriesAbove, LOG_ENTRIES_MAX, termOfHead } from './log.ts';
import { claimsOf, type Message } from './messages.ts';
import { logTermRecord, recordIn, writeOf } from './record.ts';
import {
  acknowledge,
  appendFromLeader,
  build,
  onAck,
  onAppend,
  onAppendReply,
  onBuilt,
  validateLog,
} from './replication.ts';
import { becomeFollower } from './role.ts';
import { HEADERS_MAX, isValidator, mayVote, restoreLog, type State, stepDownMs } from './state.ts';

export const raft: CoreModule<Message> = {
  spec: { name: 'raft', certificate: CRASH_ACK, messageBytesMax: MESSAGE_BYTES_MAX },
  codec,
  signed,
  handover: {
    firstRecord: height => writeOf({ term: 0, vote: null, base: height - 1, log: [] }),
    // A server that recovers writes no record before it may vote.
    votesFrom: () => 0,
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
      election: onElectionTimeout,
      beat: onBeat,
      sync: requestSync,
      fetch: state => {
        state.wanted = null;
      },
      status: onStatusTimeout,
      answers: onAnswerTimeout,
    },
    advance,
    writes: ({ term, vote, log, logTerm, head }) => [
      writeOf({ term, vote, base: head.header.height, log: log.map(each => each.id) }),
      logTermRecord.writeOf(logTerm),
    ],
    claims,
    isVoter: isValidator,
    status,
  });
}

const MESSAGE_HANDLERS: MessageHandlers<State, Message> = {
  'pre-vote': onPreVote,
  'vote-request': onVoteRequest,
  vote: onVote,
  append: onAppend,
  'append-reply': onAppendReply,
  ack: onAck,
  decision: onDecision,
  'timeout-now': onTimeoutNow,
  'status-request': onStatusRequest,
  status: onStatus,
};

function initial(deps: CoreDeps, now: Millis, resume: Resume): State {
  const record = deps.self === null ? null : recordIn(resume.records);
  const base = initialVotingState<Message>(deps, now, resume, crashQuorum, record !== null);
  const state: State = {
    ...base,
    term: record?.term ?? 0,
    vote: record?.vote ?? null,
    log: [],
    logTerm: (record && logTermRecord.recordIn(resume.records)) ?? 0,
    futureLog: record,
    role: 'follower',
    leader: null,
    leaderContactAt: now,
    campaign: null,
    attempts: 0,
    acks: new Map(),
    contacts: new Map(),
    job: null,
    buildAt: 0,
    incoming: null,
    ackedTo: 0,
    decision: null,
    adopted: false,
    early: new Map(),
    headers: new Map(resume.blocks.map(({ id, header }) => [id, header])),
    verdicts: new Map(),
    wanted: null,
    reports: new Map(),
    horizon: null,
    seenTerm: 0,
    unverifiedFinal: null,
    elections: 0,
  };
  restoreLog(state);
  return state;
}

/** Resumes the commitments of the previous run and asks the other nodes for their status. */
function begin(state: State): void {
  const { self, log, now, validators, contacts } = state;
  for (const { key } of validators) contacts.set(key, now);
  adoptFinalTerm(state);
  const last = log.at(-1);
  // The proposer of the last block leads this term. Give it the usual time to be heard.
  if (last?.term === state.term && last.header.proposer !== self) state.leader = last.header.proposer;
  requestInitialStatus(state);
}

function advance(state: State): void {
  recover(state);
  validateLog(state);
  appendFromLeader(state);
  acknowledge(state);
  countAcks(state);
  adopt(state);
  build(state);
  maintainElectionTimer(state);
  catchUp(state);
}

function onMessage(state: State, event: EventOf<Message, 'message'>): void {
  const { from, message } = event;
  // Messages sent to all are delivered back to the sender. Only its own acks matter.
  if (from === state.self && message.type !== 'ack') return;
  // A leader counts only replies to its appends as contact, see `onAppendReply` and `onAck`.
  if (state.role !== 'leader' && isValidator(state, from)) state.contacts.set(from, state.now);
  noteTerm(state, from, message);
  dispatchMessage(MESSAGE_HANDLERS, state, event);
}

/** Tracks the highest term that any validator is in. A pre-vote only names a term that the sender might enter. */
function noteTerm(state: State, from: NodeId, message: Message): void {
  if (!('term' in message) || message.type === 'pre-vote' || !isValidator(state, from)) return;
  if (message.type === 'vote' && message.pre) return;
  state.seenTerm = Math.max(state.seenTerm, message.term);
}

function noteBlock(state: State, id: BlockId, header: Header): void {
  const { headers, head, futureLog, incoming, decision } = state;
  const distance = header.height - head.header.height;
  if (distance < 1 || distance > LOG_ENTRIES_MAX) return;
  if (state.wanted === id) {
    state.wanted = null;
    setTimer(state, 'fetch', null);
  }
  const needed = new Set([...(futureLog?.log ?? []), ...(incoming?.message.entries ?? []), decision?.block]);
  for (const other of headers.keys()) {
    if (headers.size < HEADERS_MAX) break;
    if (!needed.has(other)) headers.delete(other);
  }
  headers.set(id, header);
}

function onValidated({ verdicts }: State, { block, next }: EventOf<Message, 'validated'>): void {
  if (verdicts.get(block) === 'pending') verdicts.set(block, next ?? 'invalid');
}

function onApplied(state: State, { head, header, config }: EventOf<Message, 'applied'>): void {
  const previous = state.head;
  const { height } = header;
  if (height <= previous.header.height) return;
  const decision = height === previous.header.height + 1 ? state.decision : null;
  assert(
    decision === null || decision.block === head,
    `the ledger adopted a different block than the one decided at height ${height}`,
  );
  const ackers = new Set(state.acks.get(height)?.keys());
  const wasInLog = state.log.some(each => each.id === head);
  state.certificate = decision;
  state.decision = null;
  state.lastBlockAt = state.now;
  state.head = { id: head, header };
  state.log = entriesAbove(state.head, state.log);
  for (const open of state.acks.keys()) if (open <= height) state.acks.delete(open);
  configure(state, config, crashQuorum);
  restoreLog(state);
  forgetNonValidators(key => isValidator(state, key), [state.contacts, state.finalHeights, state.answeredAt]);
  for (const [id, each] of state.headers) if (each.height <= height) state.headers.delete(id);
  for (const id of state.verdicts.keys()) if (!isOpen(state, id)) state.verdicts.delete(id);
  // The host drops pending fetches when a height is closed.
  state.wanted = null;
  replayEarly(state);
  adoptFinalTerm(state);
  // The ledger adopted another leader's block, so this node's term or campaign is over, even if it has not heard from
  // that leader.
  if (!wasInLog && (state.role === 'leader' || state.campaign !== null)) becomeFollower(state, state.term);
  if (state.role === 'leader' && !mayVote(state)) transferLeadership(state, ackers);
}

const isOpen = ({ headers, log }: State, id: BlockId): boolean => headers.has(id) || log.some(each => each.id === id);

/** Moves to the term of the final block, if that is later than this node's. */
function adoptFinalTerm(state: State): void {
  const term = termOfHead(state.head);
  if (state.self !== null && !state.amnesic && state.futureLog === null && term > state.term)
    becomeFollower(state, term);
}

/**
 * Returns the acks inside a decision. Every node verifies them, not only those that will count them, because it relays
 * the message to others.
 */
function claims({ head, chainId }: State, message: Message) {
  if (message.type !== 'decision') return [];
  return message.height > head.header.height ? claimsOf(chainId, message) : null;
}

function status(state: State): Status {
  const { head, term, leader } = state;
  const acks = [...state.acks.values()].reduce((sum, each) => sum + each.size, 0);
  return {
    height: head.header.height + 1,
    view: term,
    phase: phaseOf(state),
    leader,
    missing: missingValidators(state),
    voting: mayVote(state),
    ...(state.futureLog === null ? {} : { votesFrom: state.futureLog.base + 1 }),
    ...recoveryStatus(state),
    viewChanges: state.elections,
    equivocations: 0,
    held: acks + state.log.length + state.headers.size + state.verdicts.size + state.early.size + state.timers.size,
  };
}

/**
 * Returns the validators that count as missing. Normally only the leader hears from all validators. If there has been
 * no leader for a long time, all live validators campaign and receive answers, so they know too.
 */
function missingValidators(state: State): NodeId[] {
  const { validators, contacts, now, params, role, self, leader, leaderContactAt } = state;
  const since = now - (role === 'leader' ? stepDownMs(state) : missingAfterMs(params));
  const isLeaderless = leader === null && leaderContactAt <= since && mayVote(state);
  if (role !== 'leader' && !isLeaderless) return [];
  return validators.map(each => each.key).filter(key => key !== self && (contacts.get(key) ?? 0) <= since);
}

function phaseOf(state: State): string {
  if (state.amnesic || state.futureLog !== null) return 'recovering';
  if (!mayVote(state)) return 'learner';
  return state.campaign?.stage === 'pre' ? 'pre-candidate' : state.role;
}
