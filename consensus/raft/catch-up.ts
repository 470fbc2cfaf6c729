/**
 * Catch-up between nodes at different heights, answers to peers that are behind, and the recovery of a server that lost
 * its record.
 */

import type { BlockId, Height, NodeId } from '../../ledger/types/ids.ts';
import { isCaughtUp, mayVoteAtOnce } from '../amnesia.ts';
import { allowAnswer, quarterTimeoutMs, syncFrom, syncIfBehind } from '../catch-up.ts';
import { type EventOf, send, setTimer } from '../state-machine.ts';
import { armAnswerTimer, freshReports, recoveryInput, requestStatus, type StatusRequest } from '../status.ts';
import { highestTerm, horizonOf, isBeyond } from './amnesia.ts';
import { lastOf, termOfHead } from './log.ts';
import type { Decision, Message, StatusMessage } from './messages.ts';
import { isValidator, markRecordChanged, type State } from './state.ts';

/** Sends a peer whose ledger ends at `height` the next decision or, if that is not available, this node's status. */
export function answerLaggingPeer(state: State, to: NodeId, height: Height): void {
  if (to === state.self || state.self === null || height >= decidedHeight(state)) return;
  if (!allowAnswer(state, to, isValidator(state, to))) return;
  send(state, [to], decisionAt(state, height + 1) ?? statusOf(state, 0));
}

/** The highest height that this node knows to be decided. */
const decidedHeight = ({ head, decision }: State): Height => head.header.height + (decision === null ? 0 : 1);

function decisionAt({ head, certificate, decision }: State, height: Height): Decision | null {
  const found = height === head.header.height ? certificate : height === head.header.height + 1 ? decision : null;
  if (found === null) return null;
  const { view: term, block, signatures } = found;
  return { type: 'decision', height, term, block, signatures };
}

function statusOf(state: State, nonce: number): StatusMessage {
  const { head, log, term, futureLog, amnesic } = state;
  const lastHeight = futureLog === null ? lastOf(head, log).height : futureLog.base + futureLog.log.length;
  return { type: 'status', height: head.header.height, nonce, term, lastHeight, recorded: !amnesic };
}

export function onStatusRequest(state: State, from: NodeId, request: StatusRequest): void {
  if (from === state.self || state.self === null) return;
  recordFinalHeight(state, from, request.height);
  if (!allowAnswer(state, from, isValidator(state, from))) return;
  send(state, [from], statusOf(state, request.nonce));
  // The sender has probably just started, and may have missed this node's earlier request.
  if (state.amnesic && isValidator(state, from) && !state.reports.has(from)) requestStatus(state, [from]);
}

export function onStatus(state: State, from: NodeId, status: StatusMessage): void {
  if (from === state.self) return;
  recordFinalHeight(state, from, status.height);
  if (!state.amnesic || status.nonce !== state.nonce || !isValidator(state, from)) return;
  const previous = state.reports.get(from);
  if (state.hasConsent && previous === undefined) armAnswerTimer(state);
  // Keep the first answer of a server with a record. If later answers replaced it, the position to catch up with would
  // keep moving away.
  const latest = { term: status.term, votedUpTo: status.recorded ? status.lastHeight : null };
  const isKept = status.recorded && previous !== undefined && previous.votedUpTo !== null;
  const report = { ...(isKept ? previous : latest), height: status.height, at: state.now };
  state.reports = new Map(state.reports).set(from, report);
}

/** Blocks that a server reports keep a recovering one from starting anew, whichever engine has decided them. */
export function onAhead(state: State, { validator, height }: EventOf<Message, 'ahead'>): void {
  if (!state.amnesic || !isValidator(state, validator)) return;
  const report = { height, term: 0, votedUpTo: null, at: state.now };
  state.reports = new Map(state.reports).set(validator, report);
}

/**
 * Ends the recovery of a server that lost its record, once it is safe to vote again. Its new record is durable before
 * its first vote.
 */
export function recover(state: State): void {
  const { self, head, reports } = state;
  if (!state.amnesic || self === null) return;
  const input = recoveryInput(state, self);
  state.horizon ??= horizonOf(head, input);
  const { horizon } = state;
  if (horizon !== null && isBeyond(head, horizon)) {
    startVoting(state, Math.max(horizon.term, state.seenTerm), self);
    return;
  }
  // With a live leader, a majority of every open set makes progress without this server, and its ledger will get beyond
  // the horizon.
  const isLed = state.leader !== null && state.now < state.leaderContactAt + state.params.viewTimeoutMsMax;
  if (!mayVoteAtOnce(input, isLed) || !isCaughtUp(input)) return;
  const term = Math.max(state.seenTerm, highestTerm(head, reports));
  startVoting(state, term, term > 0 ? self : null);
}

/** Starts to vote. If `vote` is this server's own key, it votes only in terms after `term`. */
function startVoting(state: State, term: number, vote: NodeId | null): void {
  state.amnesic = false;
  state.reports = new Map();
  state.horizon = null;
  state.term = Math.max(term, termOfHead(state.head));
  state.vote = vote;
  state.leader = null;
  markRecordChanged(state);
  for (const timer of ['status', 'answers']) setTimer(state, timer, null);
}

/** Repeats the status request of a recovering server. */
export function onStatusTimeout(state: State): void {
  state.reports = freshReports(state, state.reports);
  requestStatus(state, 'all');
  setTimer(state, 'status', state.now + quarterTimeoutMs(state));
}

export function recordFinalHeight(state: State, from: NodeId, height: Height): void {
  if (from === state.self) return;
  if (isValidator(state, from)) {
    if (height > (state.finalHeights.get(from) ?? -1)) state.finalHeights.set(from, height);
  } else if (height > (state.unverifiedFinal?.height ?? decidedHeight(state))) {
    state.unverifiedFinal = { from, height };
  }
}

/**
 * The highest reported final height. No server is dishonest here, so one report is enough. A report by a node that is
 * not a validator counts too: it may belong to a later validator set that this ledger has not reached yet.
 */
const highestReportedFinal = (state: State): Height =>
  Math.max(0, state.unverifiedFinal?.height ?? 0, ...state.finalHeights.values());

export const catchUp = (state: State): void =>
  syncIfBehind(state, highestReportedFinal(state) - decidedHeight(state), () => requestSync(state));

export function requestSync(state: State): void {
  const { finalHeights, unverifiedFinal, head } = state;
  const height = Math.max(decidedHeight(state), ...finalHeights.values());
  const from = [...finalHeights].filter(([, final]) => final > head.header.height).map(([key]) => key);
  if (height > decidedHeight(state)) syncFrom(state, height, from);
  // A separate request, because the host treats a height as proven if any of the senders is a validator. It is made
  // once per report: a height that a non-validator reported must not be requested forever.
  state.unverifiedFinal = null;
  if (unverifiedFinal !== null && unverifiedFinal.height > height)
    syncFrom(state, unverifiedFinal.height, [unverifiedFinal.from]);
}

/** Fetches a block from the nodes known to have it. A fetch is repeated at most once per base timeout. */
export function fetchBlock(state: State, block: BlockId, from: readonly NodeId[]): void {
  if (state.wanted === block) return;
  state.wanted = block;
  state.effects.push({ type: 'fetch', block, from });
  setTimer(state, 'fetch', state.now + state.params.viewTimeoutMs);
}
