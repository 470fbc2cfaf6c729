/**
 * Status requests and answers: peers tell each other their final heights. A peer that still works on a decided height
 * receives the decision. A validator that lost its vote record learns from the answers when it may vote again
 * (amnesia.ts). For engines that decide one height at a time.
 */
import { bool, struct, uint } from '../ledger/types/codec.ts';
import { type Height, hash, height, type Millis, millis, type NodeId } from '../ledger/types/ids.ts';
import { type Answered, firstVoteHeight, hasQuorumOfRecords, type RecoveryInput, type Report } from './amnesia.ts';
import { allowAnswer, quarterTimeoutMs, recordFinalHeight } from './catch-up.ts';
import { signerSignatures, type VoteCertificate, view } from './certificate.ts';
import type { Status } from './core.ts';
import { powerOf } from './quorum.ts';
import { type Rng, u48 } from './rng.ts';
import type { HeightState, VotingState } from './state.ts';
import { isValidator } from './state.ts';
import { type EventOf, send, setTimer } from './state-machine.ts';
import { proposalDue } from './timers.ts';

/** Requests the receiver's final height. */
export interface StatusRequest {
  readonly type: 'status-request';
  /** The sender's final height, so that the receiver also learns which of the two is behind. */
  readonly height: Height;
  /** Copied into the answer, so that a replayed old answer is not accepted. */
  readonly nonce: number;
  /** The sender's clock. The request with the latest time is the one to answer, whichever arrives last. */
  readonly time: Millis;
}

export interface StatusMessage {
  readonly type: 'status';
  /** The sender's final height, even if its ledger has lost blocks since. */
  readonly height: Height;
  /** The nonce of the receiver's latest request; 0 if there was none. */
  readonly nonce: number;
  /** Whether the sender has its vote record and may vote at the next height. */
  readonly recorded: boolean;
}

/** The votes that made a block final, sent to a peer that still works on that height. */
export interface Decision extends VoteCertificate {
  readonly type: 'decision';
  readonly height: Height;
}

const NONCE_MAX = 2 ** 48 - 1;
export const nonce = uint(NONCE_MAX);
export const drawNonce = (generator: Rng): number => 1 + (u48(generator) % NONCE_MAX);

export const statusRequest = struct({ height, nonce, time: millis });
export const status = struct({ height, nonce, recorded: bool });
export const decision = struct({ height, view, block: hash, signatures: signerSignatures });

export function requestStatus(state: VotingState, to: readonly NodeId[] | 'all'): void {
  const { head, nonce, now: time } = state;
  send(state, to, { type: 'status-request', height: head.header.height, nonce, time });
}

/** Sends the first status request of a run, and repeats it while the vote record is missing. */
export function requestInitialStatus(state: VotingState): void {
  if (state.self !== null) requestStatus(state, 'all');
  if (!state.amnesic) return;
  setTimer(state, 'status', state.now + quarterTimeoutMs(state));
  armAnswerTimer(state);
}

/**
 * Restarts the time for late answers. It is longer with the operator's consent: where many validators lost their
 * records, a late one may be the only one with the blocks.
 */
export function armAnswerTimer(state: VotingState): void {
  const { viewTimeoutMs, viewTimeoutMsMax } = state.params;
  state.isWaitOver = false;
  setTimer(state, 'answers', state.now + (state.hasConsent ? viewTimeoutMsMax : viewTimeoutMs));
}

/**
 * Returns the reports that are recent enough. A node that reported blocks and then went away, or was voted out, must
 * not hold up the recovery.
 */
export const freshReports = <R extends Answered>({ now, params }: VotingState, reports: ReadonlyMap<NodeId, R>) =>
  new Map([...reports].filter(([, { at }]) => now < at + params.viewTimeoutMsMax));

/** Repeats the status request of a recovering validator. */
function repeatStatusRequest(state: HeightState): void {
  state.reports = freshReports(state, state.reports);
  state.statusRequestedAt = state.now;
  requestStatus(state, 'all');
  setTimer(state, 'status', state.now + quarterTimeoutMs(state));
}

/**
 * Sets the timer that fires when no block has been decided for `viewTimeoutMsMax` although one was due. This node then
 * asks all others for their status, and again after each further `viewTimeoutMsMax`. A node that is not a validator at
 * its current height depends on this: the validators of the next height do not know it and send it nothing.
 */
export function armStallTimer(state: HeightState): void {
  const isQuiet = state.self === null || state.instance.decision !== null;
  const since = Math.max(proposalDue(state.params, state.lastBlockAt, state.work), state.statusRequestedAt);
  setTimer(state, 'stall', isQuiet ? null : since + state.params.viewTimeoutMsMax);
}

function onStall(state: HeightState): void {
  state.statusRequestedAt = state.now;
  // Use a new nonce, so that replayed answers do not count as signs of life. A recovering validator keeps its nonce,
  // because it counts all answers since its start.
  if (!state.amnesic) state.nonce = drawNonce(state.rng);
  requestStatus(state, 'all');
}

type RecoveringState<R extends Report = Report> = VotingState & { readonly reports: ReadonlyMap<NodeId, R> };

/**
 * Returns the validators for whose blocks a recovering validator still waits, although no further block has arrived in
 * time. It waits for blocks that a minority reports only with a new key or the operator's consent.
 */
function awaitedValidators(state: RecoveringState): NodeId[] {
  const { amnesic, hasConsent, isNew, isWaitOver, head, self, validators, quorum, reports } = state;
  if (!amnesic || !isWaitOver) return [];
  const final = head.header.height;
  const reportsNoMore = (key: NodeId) => key === self || (reports.get(key)?.height ?? final + 1) <= final;
  if (!hasConsent && (!isNew || powerOf(validators, reportsNoMore) < quorum)) return [];
  return [...reports].filter(([, { height }]) => height > final).map(([key]) => key);
}

/** Returns what a validator without a record waits for. */
export function recoveryStatus(state: RecoveringState): Pick<Status, 'awaited' | 'isRecoveryBlocked'> {
  const isBlocked = state.amnesic && !state.isNew && !hasQuorumOfRecords(recoveryInput(state, state.self!));
  return { awaited: awaitedValidators(state), ...(isBlocked && { isRecoveryBlocked: true }) };
}

export function onAnswerTimeout(state: VotingState): void {
  state.isWaitOver = true;
}

/** Handlers of the timers that this file sets. */
export const STATUS_TIMER_HANDLERS = { status: repeatStatusRequest, stall: onStall, answers: onAnswerTimeout };

/**
 * Sends the decision, or this node's status, to a peer that still works on a decided height. A message that arrives
 * shortly after the decision was probably sent before the peer could learn of it, and gets no answer unless it
 * `isRequest`.
 */
export function answerLaggingPeer(state: HeightState, to: NodeId, height: Height, isRequest: boolean): void {
  if (to === state.self || state.self === null) return;
  if (!isRequest && state.now < state.lastBlockAt + 2 * quarterTimeoutMs(state)) return;
  if (!allowAnswer(state, to, isValidator(state, to))) return;
  send(state, [to], decisionAt(state, height) ?? statusOf(state, state.statusRequests.get(to)?.nonce ?? 0));
}

/** Returns the decision of the open height or of the head; null for other heights, or if this node does not have it. */
export function decisionAt({ instance, head, certificate }: HeightState, height: Height): Decision | null {
  const open = height === instance.height ? instance.decision : null;
  const found = open ?? (height === head.header.height ? certificate : null);
  return found && { type: 'decision', height, ...found };
}

/**
 * Builds a status message. If the ledger lost blocks, its head is below what was final when this validator last voted.
 * Recovering validators rely on the latter, so the higher of the two is reported.
 */
function statusOf({ head, amnesic, lastRunHeight, record }: HeightState, nonce: number): StatusMessage {
  const height = Math.max(head.header.height, lastRunHeight - 1);
  return { type: 'status', height, nonce, recorded: !amnesic && record.votesFrom <= height + 1 };
}

export function onStatusRequest(state: HeightState, from: NodeId, request: StatusRequest): void {
  const { self, statusRequests, amnesic, reports } = state;
  if (from === self || self === null) return;
  recordFinalHeight(state, from, request.height);
  const isKnown = isValidator(state, from);
  if (isKnown) noteStatusRequest(state, from, request);
  if (!allowAnswer(state, from, isKnown)) return;
  send(state, [from], statusOf(state, statusRequests.get(from)?.nonce ?? request.nonce));
  // The sender has probably just started, and may have missed this node's earlier request.
  if (amnesic && isKnown && !reports.has(from)) requestStatus(state, [from]);
}

/**
 * Remembers the latest request of a validator. Every status sent to it answers that one. Otherwise anyone could repeat
 * its old messages, and the answers to these would use up the limit.
 */
function noteStatusRequest({ statusRequests, now }: HeightState, from: NodeId, { nonce, time }: StatusRequest): void {
  if (time < (statusRequests.get(from)?.time ?? 0)) return;
  // A validator whose clock was ahead must be able to replace its request after the clock is set back.
  statusRequests.set(from, { nonce, time: Math.min(time, now) });
}

export function onStatus(state: HeightState, from: NodeId, { height, nonce, recorded }: StatusMessage): void {
  if (from === state.self) return;
  recordFinalHeight(state, from, height);
  if (!state.amnesic || nonce !== state.nonce || !isValidator(state, from)) return;
  const previous = state.reports.get(from);
  // A validator that answers late may be connected to others that this ledger does not know. Give them time, too.
  if (state.hasConsent && previous === undefined) armAnswerTimer(state);
  // Keep the lowest bound. If later answers replaced it, the height to catch up with would keep moving away.
  const votedUpTo = recorded ? Math.min(previous?.votedUpTo ?? Infinity, height + 1) : null;
  state.reports = new Map(state.reports).set(from, { height, votedUpTo, at: state.now });
}

/** Blocks that a validator reports keep a recovering one from starting anew, whichever engine has decided them. */
export function onAhead(state: HeightState, { validator, height }: EventOf<unknown, 'ahead'>): void {
  if (state.amnesic && isValidator(state, validator))
    state.reports = new Map(state.reports).set(validator, { height, votedUpTo: null, at: state.now });
}

export function recoveryInput<R extends Report>(state: RecoveringState<R>, self: NodeId): RecoveryInput<R> {
  const { head, validators, quorum, reports, isWaitOver, hasConsent, isNew } = state;
  return { validators, quorum, self, final: head.header.height, reports, isWaitOver, hasConsent, isNew };
}

/**
 * Ends the recovery of a validator that lost its vote record, once the reports show from which height on it may vote.
 * That height is persisted before its first vote. `extraHeights` are skipped in addition, for engines in which a lost
 * promise affects more heights than a vote does.
 */
export function recover<R extends { readonly votesFrom: Height }>(
  state: HeightState & { record: R },
  extraHeights = 0,
): void {
  if (!state.amnesic || state.self === null) return;
  const first = firstVoteHeight(recoveryInput(state, state.self));
  if (first === null) return;
  state.amnesic = false;
  state.reports = new Map();
  // A validator that starts at the open height has a new key or the operator's consent, and skips no heights.
  state.record = { ...state.record, votesFrom: first === state.instance.height ? first : first + extraHeights };
  state.isRecordChanged = true;
  setTimer(state, 'status', null);
}
