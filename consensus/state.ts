/**
 * State shared by the engines: {@link VotingState} for all that count votes of validators, {@link HeightState} for
 * those that decide one height at a time. Also how this state is initialised and moves to the next height.
 */
import { assert } from '../ledger/types/assert.ts';
import type { Header } from '../ledger/types/header.ts';
import type { BlockId, ChainId, Height, Millis, NodeId } from '../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../ledger/types/validator.ts';
import type { Reports } from './amnesia.ts';
import { forgetNonValidators, isValidator, type NON_VALIDATOR } from './catch-up.ts';
import type { VoteCertificate } from './certificate.ts';
import type { Config, CoreDeps, Params, Resume } from './core.ts';
import type { LastSeen } from './failure-detector.ts';
import { type BaseInstance, cancelBuild } from './instance.ts';
import { type Rng, rng } from './rng.ts';
import { type CoreState, type EventOf, initialCoreState, setTimer } from './state-machine.ts';
import { armAnswerTimer, drawNonce, type StatusRequest } from './status.ts';

export interface Head {
  readonly id: BlockId;
  readonly header: Header;
}

export interface VotingState<M = unknown> extends CoreState<M> {
  readonly self: NodeId | null;
  readonly chainId: ChainId;
  readonly params: Params;
  readonly rng: Rng;

  head: Head;
  /** The validators of the height above the head. */
  validators: ValidatorSet;
  quorum: number;
  /** When the ledger adopted its last block. {@link HeightState} engines also set this when a block is decided. */
  lastBlockAt: Millis;
  /** Since when the oldest eligible transaction has been waiting; null if none is. */
  work: Millis | null;
  /** The certificate of the head; null if block sync delivered it. */
  certificate: VoteCertificate | null;

  /** Whether the vote record is missing. If so, this node must not vote. */
  amnesic: boolean;
  /** Whether the operator consents to voting without a vote record. */
  readonly hasConsent: boolean;
  /**
   * Whether a node with consent also waits for validators that its ledger does not know. Its ledger may start at
   * genesis again while validators admitted later decide.
   */
  readonly shouldAwaitUnknown: boolean;
  nonce: number;
  /** Whether the time for late answers to a status request is over. */
  isWaitOver: boolean;
  /** The highest final height known of each validator. */
  readonly finalHeights: Map<NodeId, Height>;
  /** When this node last answered each peer. All non-validators share one entry. */
  readonly answeredAt: Map<NodeId | typeof NON_VALIDATOR, Millis>;
}

export interface HeightState<M = unknown> extends VotingState<M> {
  readonly instance: BaseInstance;
  /** The persisted vote record. This validator does not vote below the height `votesFrom`. */
  record: { readonly votesFrom: Height };
  reports: Reports;
  /**
   * The height that was open when the previous run last wrote its record. The ledger may have lost blocks since. 0 if
   * there was no record.
   */
  readonly lastRunHeight: Height;
  /** When this node last sent a status request to all. */
  statusRequestedAt: Millis;
  /** The latest status request of each validator. */
  readonly statusRequests: Map<NodeId, Pick<StatusRequest, 'nonce' | 'time'>>;
  /** Headers of the blocks that this node has for this height and the next. */
  readonly headers: Map<BlockId, Header>;
  /** Messages of validators about later heights, kept until these open. */
  readonly early: Map<NodeId, unknown>;
  readonly lastSeen: Map<NodeId, LastSeen>;
  equivocations: number;
}

/** Returns the lowest power that is a quorum of `total`. */
type QuorumOf = (total: number) => number;

/** Creates the initial state. `isRecorded`: whether the vote record of earlier runs exists. */
export function initialVotingState<M>(
  { self, chainId, params, seed }: CoreDeps,
  now: Millis,
  { head, header, config: { validators }, votesLost, isNew = false }: Resume,
  quorumOf: QuorumOf,
  isRecorded: boolean,
): VotingState<M> {
  const generator = rng(seed);
  return {
    ...initialCoreState<M>(now),
    self,
    chainId,
    params,
    rng: generator,
    head: { id: head, header },
    validators,
    quorum: quorumOf(totalPower(validators)),
    lastBlockAt: now,
    work: null,
    certificate: null,
    amnesic: self !== null && !isRecorded,
    hasConsent: votesLost,
    shouldAwaitUnknown: votesLost && !isNew,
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

export function configure(state: VotingState, { validators }: Config, quorumOf: QuorumOf): void {
  // Allow more time for answers: the new validators may know more than those asked so far, and whoever delivered this
  // block may have further ones.
  if (state.amnesic && (state.shouldAwaitUnknown || !sameValidators(state.validators, validators)))
    armAnswerTimer(state);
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
