/** How the state that the engines share is initialised, and how it moves to the next height. */
import { assert } from '../ledger/types/assert.ts';
import type { Height, Millis } from '../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../ledger/types/validator.ts';
import { forgetNonValidators } from './catch-up.ts';
import type { VoteCertificate } from './certificate.ts';
import type { Config, CoreDeps, Resume } from './core.ts';
import { cancelBuild } from './instance.ts';
import { rng } from './rng.ts';
import { type HeightState, isValidator, type VotingState } from './state.ts';
import { type EventOf, initialCoreState, setTimer } from './state-machine.ts';
import { armAnswerTimer, drawNonce } from './status.ts';

/** Returns the lowest power that is a quorum of `total`. */
type QuorumOf = (total: number) => number;

/** Creates the initial state. `isRecorded`: whether the vote record of earlier runs exists. */
export function initialVotingState<M>(
  { self, chainId, params, seed }: CoreDeps,
  now: Millis,
  { head, header, config, votesLost, isNew = false }: Resume,
  quorumOf: QuorumOf,
  isRecorded: boolean,
): VotingState<M> {
  const { validators } = config;
  const generator = rng(seed);
  return {
    ...initialCoreState<M>(now),
    self,
    chainId,
    params: config.params ?? params,
    rng: generator,
    head: { id: head, header },
    validators,
    quorum: quorumOf(totalPower(validators)),
    lastBlockAt: now,
    work: null,
    isWorkAlone: false,
    certificate: null,
    amnesic: self !== null && !isRecorded,
    hasConsent: votesLost,
    isNew: isNew && !votesLost,
    nonce: drawNonce(generator),
    isWaitOver: false,
    finalHeights: new Map(),
    answeredAt: new Map(),
  };
}

/** Creates the initial state. `stored`: the record of an earlier run, or null if there is none that still applies. */
export function initialHeightState<M>(
  deps: CoreDeps,
  now: Millis,
  resume: Resume,
  quorumOf: QuorumOf,
  stored: { readonly height: Height; readonly decision: VoteCertificate | null } | null,
): Omit<HeightState<M>, 'instance' | 'record' | 'early'> {
  return {
    ...initialVotingState<M>(deps, now, resume, quorumOf, stored !== null),
    certificate: stored?.decision?.block === resume.head ? stored.decision : null,
    reports: new Map(),
    lastRunHeight: stored?.height ?? 0,
    statusRequestedAt: now,
    statusRequests: new Map(),
    headers: new Map(),
    lastSeen: new Map(),
    equivocations: 0,
  };
}

export const sameValidators = (a: ValidatorSet, b: ValidatorSet): boolean =>
  a.length === b.length && a.every(({ key, power }, i) => key === b[i]!.key && power === b[i]!.power);

export function configure(state: VotingState, { validators, params }: Config, quorumOf: QuorumOf): void {
  state.params = params ?? state.params;
  // Allow more time for answers: the new validators may know more than those asked so far, and whoever delivered this
  // block may have further ones.
  if (state.amnesic && (state.hasConsent || !sameValidators(state.validators, validators))) armAnswerTimer(state);
  state.validators = validators;
  state.quorum = quorumOf(totalPower(validators));
}

/**
 * Moves to the ledger's new head, which is at the height that was open here or above it, and discards everything about
 * closed heights. This cancels the build request and the timers `drift`, `propose`, `resend` and `sync`, so an engine
 * must set them again if it still needs them.
 */
export function advanceHead(
  state: HeightState,
  { head, header, config }: EventOf<unknown, 'applied'>,
  quorumOf: QuorumOf,
): void {
  const { decision, height } = state.instance;
  const isDecidedBlock = header.height === height && decision !== null;
  assert(
    !isDecidedBlock || decision.block === head,
    `the ledger adopted a different block than the one decided at height ${height}`,
  );
  cancelBuild(state);
  state.certificate = isDecidedBlock ? decision : null;
  state.head = { id: head, header };
  state.lastBlockAt = state.now;
  configure(state, config, quorumOf);
  const { early, finalHeights, answeredAt, statusRequests, lastSeen, headers } = state;
  forgetNonValidators(key => isValidator(state, key), [early, finalHeights, answeredAt, statusRequests, lastSeen]);
  for (const timer of ['drift', 'propose', 'resend', 'sync']) setTimer(state, timer, null);
  for (const [id, each] of headers) if (each.height <= header.height) headers.delete(id);
}
