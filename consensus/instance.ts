/**
 * The parts of agreement on one height that do not depend on the voting protocol: fetching and executing blocks, and
 * handing the decided block to the ledger with its certificate. For engines that decide one height at a time and leave
 * the seal empty.
 */
import { assert } from '../ledger/types/assert.ts';
import type { CertificateRule } from '../ledger/types/certificate.ts';
import type { Header } from '../ledger/types/header.ts';
import type { BlockId, Height, NodeId } from '../ledger/types/ids.ts';
import { recordFinalHeight } from './catch-up.ts';
import { certificateOf, signersPower, type VoteCertificate } from './certificate.ts';
import type { BaseInstance, HeightState } from './state.ts';
import { type EventOf, setTimer } from './state-machine.ts';
import type { Decision } from './status.ts';

/** Maximum number of cached headers. Without it, a leader could fill the memory with blocks that nobody decides. */
const HEADERS_MAX = 16;

export const baseInstance = (height: Height): BaseInstance => ({
  height,
  verdicts: new Map(),
  wanted: null,
  job: null,
  buildAt: 0,
  decision: null,
  adopted: false,
});

/**
 * Caches the header of a block that this node has. If the cache is full, it evicts headers that are neither `needed`
 * nor decided.
 */
export function cacheHeader(
  state: HeightState,
  id: BlockId,
  header: Header,
  needed: readonly (BlockId | undefined)[],
): void {
  const { instance, headers } = state;
  if (header.height < instance.height || header.height > instance.height + 1) return;
  if (instance.wanted === id) instance.wanted = null;
  for (const other of headers.keys()) {
    if (headers.size < HEADERS_MAX) break;
    if (other !== instance.decision?.block && !needed.includes(other)) headers.delete(other);
  }
  headers.set(id, header);
}

/** Fetches a block's body from `holders`, the nodes known to have it. */
export function fetchBlock(state: HeightState, block: BlockId, holders: readonly NodeId[]): void {
  const { instance } = state;
  if (instance.wanted === block) return;
  instance.wanted = block;
  const from = [...new Set(holders)].filter(key => key !== state.self);
  state.effects.push({ type: 'fetch', block, from });
  armResend(state);
}

/** Schedules a resend of unanswered requests after the base timeout. */
export function armResend(state: HeightState): void {
  if (!state.timers.has('resend')) setTimer(state, 'resend', state.now + state.params.viewTimeoutMs);
}

/**
 * Whether `header` is a valid successor of the head by height, parent and seal. What it says about state is checked by
 * execution.
 */
export const extendsHead = ({ instance, head }: HeightState, { height, parent, seal }: Header): boolean =>
  height === instance.height && parent === head.id && seal.length === 0;

export function requestValidation({ instance: { verdicts }, effects }: HeightState, block: BlockId): void {
  if (verdicts.has(block)) return;
  verdicts.set(block, 'pending');
  effects.push({ type: 'validate', block });
}

export function onValidated<M>(
  { instance: { verdicts } }: HeightState,
  { block, next }: EventOf<M, 'validated'>,
): void {
  if (verdicts.get(block) === 'pending') verdicts.set(block, next === null ? 'invalid' : 'valid');
}

export function cancelBuild({ instance, effects }: HeightState): void {
  if (instance.job !== null) effects.push({ type: 'cancel', job: instance.job.id });
  instance.job = null;
}

/** Records the decision. From now on this node only answers messages about this height. */
export function markDecided(state: HeightState, decision: VoteCertificate): void {
  state.instance.decision = decision;
  state.lastBlockAt = state.now;
  cancelBuild(state);
  for (const timer of ['drift', 'propose']) setTimer(state, timer, null);
}

/**
 * Decides the height that has just opened if the vote record is of the next one and has the certificate. This validator
 * cannot vote here any more, so the others may depend on that certificate. After a succession it may be of an abandoned
 * branch, whose signers are no quorum here.
 */
export function restoreDecision(
  state: HeightState,
  { height, decision }: { readonly height: Height; readonly decision: VoteCertificate | null },
): void {
  if (decision === null || height !== state.instance.height + 1) return;
  if (signersPower(state.validators, decision.signatures) >= state.quorum) markDecided(state, decision);
}

/**
 * Processes a decision sent by a peer: accepts it for the current height, or requests block sync if it is for a later
 * one. Returns false if the decision is for a past height or its signatures are not a quorum of this height's
 * validators.
 */
export function acceptDecision(
  state: HeightState,
  from: NodeId,
  { height, view, block, signatures }: Decision,
): boolean {
  const { instance } = state;
  if (height < instance.height || signersPower(state.validators, signatures) < state.quorum) return false;
  recordFinalHeight(state, from, height);
  // A validator votes at a height only after the height below is final there.
  for (const { signer } of signatures) recordFinalHeight(state, signer, height - 1);
  if (height > instance.height) state.effects.push({ type: 'sync', height, from: [from] });
  else if (instance.decision === null) markDecided(state, { view, block, signatures });
  return true;
}

/** Hands the decided block to the ledger as soon as this node has it and has executed it. */
export function adopt(
  state: HeightState,
  rule: CertificateRule,
  holdersOf: (decision: VoteCertificate) => readonly NodeId[],
): void {
  const { instance, validators } = state;
  const { decision, height } = instance;
  if (decision === null || instance.adopted) return;
  const { block } = decision;
  const header = state.headers.get(block);
  if (header === undefined) {
    fetchBlock(state, block, holdersOf(decision));
    return;
  }
  assert(extendsHead(state, header), `a quorum decided a block that does not extend this ledger at height ${height}`);
  requestValidation(state, block);
  const verdict = instance.verdicts.get(block);
  assert(verdict !== 'invalid', `a quorum decided a block that is invalid here at height ${height}`);
  if (verdict !== 'valid') return;
  instance.adopted = true;
  setTimer(state, 'resend', null);
  const certificate = certificateOf(rule, validators, height, decision);
  state.effects.push({ type: 'adopt', head: block, final: height, certificate });
}
