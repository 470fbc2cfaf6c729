/**
 * The rules of agreement on one height. Event handlers only record facts; {@link applyRules} then lets every rule whose
 * condition holds act once. No rule depends on the order in which facts arrived, and repeating a request has no effect.
 */

import { assert } from '../../ledger/types/assert.ts';
import { EMPTY } from '../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../ledger/types/certificate.ts';
import type { BlockId, Millis, NodeId } from '../../ledger/types/ids.ts';
import { quarterTimeoutMs } from '../catch-up.ts';
import { VIEW_MAX } from '../certificate.ts';
import {
  adopt,
  armResend,
  cancelBuild,
  extendsHead,
  fetchBlock,
  markDecided,
  requestValidation,
  restoreDecision,
} from '../instance.ts';
import { send, setTimer } from '../state-machine.ts';
import { decisionAt } from '../status.ts';
import { buildDue, proposalDue, viewTimeout } from '../timers.ts';
import { findQuorum, signersOf, votersPower } from '../votes.ts';
import { provenFinal } from './catch-up.ts';
import type { Message } from './messages.ts';
import { countLostTurn, isLeaderSkipped } from './skipped-leaders.ts';
import { type AcceptedProposal, type Instance, leaderAt, mayVote, type State, updateRecord } from './state.ts';
import type { Justification } from './statement.ts';
import { hasBegun, jumpTarget, requiredProposal } from './view-change.ts';

export function applyRules(state: State): void {
  followViewChange(state);
  beginView(state);
  build(state);
  checkProposal(state);
  prepare(state);
  commit(state);
  decide(state);
  adopt(state, BYZANTINE_COMMIT, ({ block }) => holdersOf(state, block));
  armViewTimer(state);
  armReminder(state);
}

/** PBFT 4.5.2, liveness rule 2: follows f + 1 validators, at least one of them honest, to a later view. */
function followViewChange(state: State): void {
  if (!mayVote(state) || state.instance.decision !== null) return;
  const { changes } = state.instance;
  // Fast path: in almost every step nobody has left the view.
  if (changes.size === 0) return;
  const target = jumpTarget(state.validators, state.quorum, changes);
  if (target > state.record.view) changeView(state, target);
}

/**
 * PBFT 4.5.2, rule 1: the timer of a view starts once a quorum is in it, so that the view number of an isolated node
 * does not keep growing.
 */
function beginView(state: State): void {
  const { instance, record } = state;
  if (instance.begun || !hasBegun(state.validators, state.quorum, record.view, instance.changes)) return;
  instance.begun = true;
  instance.begunAt = state.now;
}

/**
 * Moves to `view`, in which nothing is accepted yet. The caller either persists a round change to it or follows a
 * justified proposal, which needs no round change.
 */
export function enterView(state: State, view: number): void {
  const { instance } = state;
  if (instance.begun) countLostTurn(state, viewStart(state));
  cancelBuild(state);
  instance.begun = view === 0;
  instance.proposal = null;
  state.record = { ...state.record, view, hasSentRoundChange: false, proposal: null, prepare: null };
  state.viewChanges++;
  for (const timer of ['drift', 'propose']) setTimer(state, timer, null);
}

/** PBFT 4.4: leaves all views below `view` and sends a round change with the latest prepared certificate. */
function changeView(state: State, view: number): void {
  if (view > VIEW_MAX || !mayVote(state)) return;
  enterView(state, view);
  updateRecord(state, { hasSentRoundChange: true });
  send(state, 'all', { type: 'round-change', height: state.instance.height, view, prepared: state.record.prepared });
  armResend(state);
}

/** Leader: requests a new block or, if an earlier view may have decided a block, proposes that one again. */
function build(state: State): void {
  const { instance, record } = state;
  const { height, job } = instance;
  if (!mayVote(state) || instance.decision !== null || job !== null) return;
  if (!instance.begun || instance.proposal !== null || leaderAt(state, record.view) !== state.self) return;
  // Block sync will deliver the block of this height.
  if (provenFinal(state) >= height) return;
  const required =
    record.view === 0 ? null : requiredProposal(state.validators, state.quorum, record.view, instance.changes);
  if (record.view === 0) {
    const due = Math.max(instance.buildAt, buildDue(state));
    setTimer(state, 'propose', due > state.now ? due : null);
    if (due > state.now) return;
  } else if (required === null || instance.buildAt > state.now) {
    return;
  } else if (required.block !== null) {
    propose(state, required.block, 'repeated', required.justification);
    return;
  }
  instance.job = { id: `${height}/${record.view}`, required };
  state.effects.push({ type: 'build', job: instance.job.id, parent: state.head.id, seal: EMPTY, work: null });
}

/** PBFT 4.2 pre-prepare, 4.4 new-view. A leader makes only one proposal per view, also across restarts. */
export function propose(
  state: State,
  block: BlockId,
  kind: AcceptedProposal['kind'],
  justification: Justification | null,
): void {
  const { instance, record } = state;
  assert(record.proposal === null && leaderAt(state, record.view) === state.self, 'a second proposal for one view');
  const held = state.headers.has(block);
  updateRecord(state, { proposal: { block, justification } }, held ? block : null);
  acceptProposal(state, block, kind, justification);
  if (held) state.effects.push({ type: 'publish', block });
  send(state, 'all', { type: 'proposal', height: instance.height, view: record.view, block, justification });
  armResend(state);
}

/** Accepts a justified proposal for the current view. */
export function acceptProposal(
  state: State,
  block: BlockId,
  kind: AcceptedProposal['kind'],
  justification: Justification | null,
): void {
  const { instance } = state;
  if (!instance.begun) instance.begunAt = state.now;
  instance.begun = true;
  const holders = justification?.prepares.map(each => each.signer) ?? [];
  instance.proposal = { block, kind, holders };
  instance.proposedAt ??= state.now;
}

/**
 * Fetches the proposed block and requests its execution. A fresh block with a timestamp in the future has to wait until
 * its time has come.
 */
function checkProposal(state: State): void {
  const { instance, record } = state;
  const { proposal } = instance;
  if (proposal === null || instance.decision !== null) return;
  const { block, kind } = proposal;
  const header = state.headers.get(block);
  if (header === undefined) {
    fetchBlock(state, block, holdersOf(state, block));
    return;
  }
  const isProposerValid = kind === 'repeated' || header.proposer === leaderAt(state, record.view);
  if (!isProposerValid && record.view > 0) {
    // A relaying peer can attach different round changes to a proposal, so that a repeated block looks fresh. Wait for
    // the leader's own copy instead of leaving the view.
    instance.proposal = null;
    return;
  }
  if (!extendsHead(state, header) || !isProposerValid || instance.verdicts.get(block) === 'invalid') {
    // No block can be decided in this view any more.
    changeView(state, record.view + 1);
    return;
  }
  const votableAt = header.time - state.params.driftMs;
  const isEarly = kind === 'fresh' && votableAt > state.now;
  // Set no timer for a block further in the future than the longest view: a leader could choose any timestamp.
  const shouldWait = isEarly && votableAt <= state.now + state.params.viewTimeoutMsMax;
  setTimer(state, 'drift', shouldWait ? votableAt : null);
  if (!isEarly) requestValidation(state, block);
}

/**
 * The nodes that should have the block, in the order in which to ask them: the leader, and all validators known to have
 * voted for it. A leader whose proposal of it has not arrived comes last, as its answer may not arrive either.
 */
function holdersOf(state: State, block: BlockId): readonly NodeId[] {
  const { instance } = state;
  const leader = leaderAt(state, state.record.view);
  const proposal = instance.proposal?.block === block ? instance.proposal : null;
  const from = [...(proposal?.holders ?? [])];
  for (const votes of [instance.prepares, instance.commits]) {
    for (const [signer, vote] of votes) if (vote.block === block) from.push(signer);
  }
  if (instance.decision?.block === block) from.push(...instance.decision.signatures.map(each => each.signer));
  return proposal === null ? [...from.filter(each => each !== leader), leader] : [leader, ...from];
}

/**
 * Whether a vote for `block` is still useful. It is if the block is already decided here: a dishonest validator may
 * have sent its commit only to this node, so that the others need this vote.
 */
const mayBeDecided = ({ decision }: Instance, block: BlockId): boolean => decision === null || decision.block === block;

/** PBFT 4.2 prepare. The block is durable before the prepare is sent, because it may have to be proposed again. */
function prepare(state: State): void {
  const { instance, record } = state;
  const { proposal, height } = instance;
  if (proposal === null || instance.adopted || record.prepare !== null || !mayVote(state)) return;
  const { block, kind } = proposal;
  if (!mayBeDecided(instance, block)) return;
  const header = state.headers.get(block);
  if (header === undefined || instance.verdicts.get(block) !== 'valid') return;
  if (kind === 'fresh' && header.time - state.params.driftMs > state.now) return;
  updateRecord(state, { prepare: block }, block);
  send(state, 'all', { type: 'prepare', height, view: record.view, block });
  armResend(state);
}

/**
 * PBFT 4.2 prepared, commit: the quorum of prepares is durable before the commit is sent, so that every later round
 * change includes it.
 */
function commit(state: State): void {
  const { instance, record } = state;
  const { view, prepare: block } = record;
  if (block === null || !mayBeDecided(instance, block) || record.prepared?.view === view || !mayVote(state)) return;
  if (votersPower(state.validators, instance.prepares, view, block) < state.quorum) return;
  updateRecord(state, { prepared: { view, block, signatures: signersOf(instance.prepares, view, block) } });
  send(state, 'all', { type: 'commit', height: instance.height, view, block });
  armResend(state);
}

/** PBFT 4.2 committed: a quorum of commits in one view, whichever it is, makes the block final. */
function decide(state: State): void {
  const { instance } = state;
  if (instance.decision !== null) return;
  const found = findQuorum(state.validators, state.quorum, instance.commits);
  if (found !== null) markDecided(state, { view: found.view, block: found.block, signatures: found.signers });
}

/** Sets the view timer, after which this validator leaves the view. */
function armViewTimer(state: State): void {
  const { instance, params, record } = state;
  if (!mayVote(state) || instance.decision !== null || !instance.begun) {
    setTimer(state, 'view', null);
    return;
  }
  setTimer(state, 'view', viewStart(state) + (isLeaderSkipped(state) ? 0 : viewTimeout(params, record.view)));
}

/** The time of view 0 starts when there is something to propose; on an idle network that is the next heartbeat. */
function viewStart({ instance, params, record, lastBlockAt, work }: State): Millis {
  if (record.view > 0) return instance.begunAt;
  const due = Math.max(proposalDue(params, lastBlockAt, work), instance.begunAt);
  return Math.min(due, instance.proposedAt ?? due);
}

/**
 * Sets the timer for {@link remindLeader}. A leader that was kept from the last block would otherwise learn of it only
 * after its own timeout, when its turn is over. A single validator could so make the next one seem late for good.
 */
function armReminder(state: State): void {
  const { instance, record, certificate } = state;
  const isWaiting = record.view === 0 && instance.proposal === null && instance.decision === null;
  const isDue = isWaiting && certificate !== null && !instance.isLeaderReminded && mayVote(state);
  setTimer(state, 'reminder', isDue ? viewStart(state) + quarterTimeoutMs(state) : null);
}

/**
 * Sends the last decision to a leader whose proposal is overdue. This must not count against the limit on answers,
 * which anyone can use up by replaying the leader's messages.
 */
export function remindLeader(state: State): void {
  state.instance.isLeaderReminded = true;
  const leader = leaderAt(state, 0);
  const decision = decisionAt(state, state.head.header.height);
  if (decision !== null && leader !== state.self) send(state, [leader], decision);
}

/** Leaves the view when its timer fires. */
export function onViewTimeout(state: State): void {
  const { view } = state.record;
  const isMissed = state.instance.proposal === null;
  changeView(state, view + 1);
  // Only now, or the view would seem to have been skipped, and not count as a lost turn.
  if (isMissed) state.missedLeaders.add(leaderAt(state, view));
}

/**
 * Continues a height that has just opened. If the record contains votes from an earlier run, this validator is bound by
 * them and sends them again.
 */
export function resumeHeight(state: State): void {
  const { instance, record, futureRecord } = state;
  if (futureRecord !== null) restoreDecision(state, futureRecord);
  const voted = record.prepare ?? record.proposal?.block ?? null;
  instance.begun = record.view === 0 || voted !== null;
  // The proposal was already checked before the vote. Only the block still has to be available and executed again.
  if (voted !== null) acceptProposal(state, voted, 'repeated', record.proposal?.justification ?? null);
  resend(state);
}

/** Resends this validator's latest messages. Their number per base timeout is fixed, whatever the view. */
export function resend(state: State): void {
  const { instance, record } = state;
  const { height, wanted } = instance;
  instance.wanted = null;
  if (wanted !== null) fetchBlock(state, wanted, holdersOf(state, wanted));
  if (instance.decision !== null || !mayVote(state)) return;
  const repeat = (message: Message) => state.effects.push({ type: 'send', to: 'all', message, isRepeated: true });
  const { view, proposal, prepare, prepared } = record;
  if (proposal !== null) repeat({ type: 'proposal', height, view, ...proposal });
  if (prepare !== null) repeat({ type: 'prepare', height, view, block: prepare });
  if (prepared !== null && prepared.view === view) repeat({ type: 'commit', height, view, block: prepared.block });
  const isChangingView = record.hasSentRoundChange && prepare === null && proposal === null;
  if (isChangingView) repeat({ type: 'round-change', height, view, prepared });
  if (proposal !== null || prepare !== null || record.hasSentRoundChange) armResend(state);
}
