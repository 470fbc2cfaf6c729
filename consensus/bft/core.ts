/**
 * The three-phase core that pbft and pos share: Castro and Liskov, _Practical Byzantine Fault Tolerance_, OSDI '99 and
 * TOCS 20(4), 2002 (section numbers below refer to the latter), with the view change in QBFT's form (Moniz 2020;
 * Saltini and Hyland-Wood 2019). README.md has the details.
 *
 * Roles      every validator is a replica. One of them leads each (height, view), as the engine's {@link LeaderOf}
 *            determines. Other nodes observe.
 * Messages   proposal, prepare, commit, round-change; decision and status for nodes that are behind.
 * Quorum     floor(2P/3) + 1 of the total power P.
 * Persisted  before a prepare: the block and the vote. Before a commit: the quorum of prepares. Before a proposal or a
 *            round change: the proposal or round change itself. One record holds all of these; the normal case takes
 *            two syncs per block.
 * Deviates   one height at a time and no checkpoints, since blocks are linked by hash and the ledger is the checkpoint.
 *            A view change concerns one height. The leader prepares too. A new leader repeats the highest prepared
 *            block and proves it with the prepares of that block alone.
 *
 * Safety. Suppose a quorum commits block B at (h, v). Every honest member of that quorum had durably stored a quorum of
 * prepares for (v, B) before it sent its commit. Two quorums of one view share an honest validator, which prepares only
 * one block per view, also across restarts. So nothing but B is prepared in v.
 *
 * Let w be the first later view in which another block is prepared. An honest validator prepared it, so it saw a quorum
 * of round changes to w. One of these comes from an honest validator that committed B. It sent its commit before its
 * round change, because it never commits in a view that it has left. Its round change therefore names (v, B) or a later
 * prepared certificate, which is also for B, as w is the first view with another block. So the highest prepared view
 * named in the round changes is at least v and, if a quorum of prepares backs it, belongs to B. A proposal of any other
 * block is not justified, and no honest validator prepares it: a contradiction.
 */

import { assert } from '../../ledger/types/assert.ts';
import { BYZANTINE_COMMIT } from '../../ledger/types/certificate.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Millis, NodeId } from '../../ledger/types/ids.ts';
import { bindingRecord } from '../amnesia.ts';
import { forgetNonValidators, quarterTimeoutMs } from '../catch-up.ts';
import { signersPower } from '../certificate.ts';
import {
  ATTACHMENTS_UNVERIFIED,
  type ConsensusCore,
  type CoreDeps,
  type CoreModule,
  type Resume,
  type Status,
} from '../core.ts';
import { markAlive, missingValidators, observeMessage, observeStatus } from '../failure-detector.ts';
import { advanceHead, initialHeightState } from '../heights.ts';
import { acceptDecision, cacheHeader, onValidated } from '../instance.ts';
import { byzantineQuorum } from '../quorum.ts';
import { isValidator } from '../state.ts';
import { coreOf, dispatchMessage, type EventOf, type MessageHandlers, onWork, setTimer } from '../state-machine.ts';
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
import { proposalDue } from '../timers.ts';
import { catchUp, isCloseToHead, requestSync } from './catch-up.ts';
import { message as codec, MESSAGE_BYTES_MAX } from './codec.ts';
import { hasValidAttachments, onViewMessage, replayEarly } from './message-handlers.ts';
import { claimsOf, type Message, signed } from './messages.ts';
import { applyRules, onViewTimeout, propose, remindLeader, resend, resumeHeight } from './phases.ts';
import { emptyRecord, recordIn, writeOf } from './record.ts';
import { judgeSigning } from './signing.ts';
import { isLate } from './skipped-leaders.ts';
import { type LeaderOf, leaderAt, mayVote, openHeight, openInstance, type State } from './state.ts';

/**
 * Creates the engine `name`, whose leaders `leaderOf` selects. Everything else is the same for all engines of this
 * family, including what is signed.
 */
export const bft = (name: string, leaderOf: LeaderOf): CoreModule<Message> => ({
  spec: { name, certificate: BYZANTINE_COMMIT, messageBytesMax: MESSAGE_BYTES_MAX },
  codec,
  signed,
  judgeSigning,
  handover: {
    firstRecord: height => writeOf(emptyRecord(height, height, null)),
    votesFrom: records => recordIn(records)!.votesFrom,
    hasAttachments: (chainId, message) => claimsOf(chainId, message).length > 0,
  },
  create: deps => createCore({ ...deps, leaderOf }),
});

interface Deps extends CoreDeps {
  readonly leaderOf: LeaderOf;
}

const createCore = (deps: Deps): ConsensusCore<Message> =>
  coreOf<State, Message>({
    initial: (now, resume) => initial(deps, now, resume),
    begin,
    on: {
      message: onMessage,
      work: onWork,
      suspected: onSuspected,
      ahead: onAhead,
      connected: ({ suspects }, { validator }) => suspects.delete(validator),
      block: (state, { id, header }) => noteBlock(state, id, header),
      built: onBuilt,
      validated: onValidated,
      applied: onApplied,
    },
    timeouts: {
      view: onViewTimeout,
      reminder: remindLeader,
      resend,
      sync: requestSync,
      ...STATUS_TIMER_HANDLERS,
    },
    advance(state) {
      recover(state);
      applyRules(state);
      armStallTimer(state);
      catchUp(state);
    },
    writes: ({ record }) => [writeOf(record)],
    claims,
    isVoter: isValidator,
    status,
  });

const MESSAGE_HANDLERS: MessageHandlers<State, Message> = {
  proposal: onViewMessage,
  prepare: onViewMessage,
  commit: onViewMessage,
  'round-change': onViewMessage,
  decision: acceptDecision,
  'status-request': onStatusRequest,
  status: onStatus,
};

function initial({ leaderOf, ...deps }: Deps, now: Millis, resume: Resume): State {
  const { header, records, votesLost } = resume;
  const stored = deps.self === null ? null : bindingRecord(recordIn(records), votesLost);
  const height = header.height + 1;
  const base = initialHeightState<Message>(deps, now, resume, byzantineQuorum, stored);
  const state: State = {
    ...base,
    leaderOf,
    instance: openInstance(height, now),
    record: emptyRecord(stored?.votesFrom ?? 0, height, base.certificate),
    futureRecord: stored !== null && stored.height >= height ? stored : null,
    early: new Map(),
    missedLeaders: new Set(),
    suspects: new Set(),
    lostTurns: new Map(),
    viewChanges: 0,
  };
  openHeight(state);
  return state;
}

function begin(state: State, { blocks }: Resume): void {
  for (const { id, header } of blocks) noteBlock(state, id, header);
  requestInitialStatus(state);
  for (const { key } of state.validators) markAlive(state, key);
  recover(state);
  resumeHeight(state);
}

function onMessage(state: State, event: EventOf<Message, 'message'>): void {
  const { from, message } = event;
  // A validator that restarts votes or proposes at its old height, long before it can lead again.
  if (isValidator(state, from) && provesLiveness(state, from, message) && isCloseToHead(state, message.height)) {
    state.missedLeaders.delete(from);
    state.suspects.delete(from);
  }
  dispatchMessage(MESSAGE_HANDLERS, state, event);
}

function onSuspected(state: State, { validator }: EventOf<Message, 'suspected'>): void {
  if (isValidator(state, validator)) state.suspects.add(validator);
}

/** Message types in the order in which an honest validator sends them within a view. */
const MESSAGE_ORDER = ['round-change', 'proposal', 'prepare', 'commit'];

function provesLiveness(state: State, from: NodeId, message: Message): boolean {
  if (message.type === 'status') return observeStatus(state, from, message);
  // Only a new height counts, because anyone can replay old requests.
  if (message.type === 'status-request') return message.height > (state.finalHeights.get(from) ?? -1);
  const step = MESSAGE_ORDER.indexOf(message.type);
  return (
    'view' in message &&
    step >= 0 &&
    observeMessage(state, from, message.height, message.view * MESSAGE_ORDER.length + step)
  );
}

function noteBlock(state: State, id: BlockId, header: Header): void {
  cacheHeader(state, id, header, [state.instance.proposal?.block, state.record.prepared?.block]);
}

function onBuilt(state: State, { job, block }: EventOf<Message, 'built'>): void {
  const { instance } = state;
  if (instance.job === null || instance.job.id !== job) return;
  const { required } = instance.job;
  instance.job = null;
  if (block === null) {
    instance.buildAt = state.now + quarterTimeoutMs(state);
    setTimer(state, 'propose', instance.buildAt);
    return;
  }
  assert(block.header.proposer === state.self, 'a block built here names another proposer');
  noteBlock(state, block.id, block.header);
  instance.verdicts.set(block.id, 'valid');
  propose(state, block.id, 'fresh', required?.justification ?? null);
}

function onApplied(state: State, event: EventOf<Message, 'applied'>): void {
  if (event.header.height < state.instance.height) return;
  advanceHead(state, event, byzantineQuorum);
  forgetNonValidators(key => isValidator(state, key), [state.missedLeaders, state.suspects, state.lostTurns]);
  state.lostTurns.delete(event.header.proposer);
  setTimer(state, 'view', null);
  openHeight(state);
  resumeHeight(state);
  replayEarly(state);
}

/**
 * Attachments cost a hundred times as much to verify as a vote, and any validator can make any number of them from its
 * own keys. So they are verified only if they can be of use, to this node or to those that it relays the message to.
 */
function claims(state: State, message: Message) {
  const { instance, validators, quorum } = state;
  const { height } = message;
  if (
    message.type === 'decision' &&
    (height < instance.height || signersPower(validators, message.signatures) < quorum)
  )
    return null;
  const claims = claimsOf(state.chainId, message);
  if (claims.length === 0 || (message.type !== 'proposal' && message.type !== 'round-change')) return claims;
  // Peers may still work on the height of the head. Beyond the next height, votes and decisions show the same progress.
  if (Math.abs(height - instance.height) <= 1 && hasValidAttachments(state, message)) return claims;
  // The sender may need an answer, or contradict itself. But a later height may have opened when the message is
  // handled, with other validators, among which the attachments would count.
  return height <= instance.height ? ATTACHMENTS_UNVERIFIED : null;
}

function status(state: State): Status {
  const { instance, record, params, lastBlockAt, work } = state;
  return {
    height: instance.height,
    view: record.view,
    phase: phaseOf(state),
    leader: leaderAt(state, record.view),
    missing: missingValidators(state, proposalDue(params, lastBlockAt, work)),
    late: [...state.lostTurns.keys()].filter(key => isLate(state, key)),
    voting: mayVote(state),
    ...(state.futureRecord === null ? {} : { votesFrom: record.votesFrom }),
    ...recoveryStatus(state),
    viewChanges: state.viewChanges,
    equivocations: state.equivocations,
    held:
      instance.prepares.size +
      instance.commits.size +
      instance.changes.size +
      instance.proposals.size +
      state.headers.size +
      [...state.early.values()].flat().length +
      state.timers.size,
  };
}

function phaseOf({ instance, record, amnesic }: State): string {
  if (amnesic) return 'recovering';
  if (instance.decision !== null) return 'decided';
  if (record.prepared?.view === record.view) return 'prepared';
  if (instance.proposal !== null) return 'pre-prepared';
  return instance.begun ? 'waiting' : 'view-change';
}
