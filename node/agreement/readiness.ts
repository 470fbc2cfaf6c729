/** Decides whether a node is ready: able to do its part in the network and to serve clients. */

import type { Status } from '../../consensus/core.ts';
import { powerOf } from '../../consensus/quorum.ts';
import { STARTING } from '../../consensus/state-machine.ts';
import type { RegisteredValidator } from '../../ledger/system/validators/active-set.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import type { Log } from '../log/log.ts';

/** Longer than a start or a reconnect takes, so that neither is logged. */
const INTERVAL_MS = 10_000;

const NOT_VOTING =
  'a validator that does not vote yet: it is new or has no record of its votes, ' +
  'and first waits for blocks of the other validators; ' +
  'make sure that no other process has its key; ' +
  'if the network stands still meanwhile, see "Lost votes" in docs/recovery.md';

const CLOCK_UNCHECKED =
  'a validator that does not vote yet: it first compares its clock with those of its peers, and continues by itself; ' +
  'if this lasts, they take more than five seconds to answer: check their load, and the connections to them';

const fetchingBlocks = (votesFrom: Height): string =>
  'a validator that fetches blocks that it has lost: the record of its votes is intact, ' +
  `and it votes again by itself at height ${votesFrom}; ` +
  'in a standby pair, start the other node, which has them; ' +
  'if no other node has these blocks, see "Lost votes" in docs/recovery.md';

const VOTES_LOST =
  'a validator that has no record of its votes and hears no quorum of validators that have theirs, ' +
  'so that its votes could replace final blocks: if its data/ is only away, put that back; ' +
  'otherwise make sure that no other process has its key, and start all nodes that have kept their data; ' +
  'if those are no quorum, or its key is new, start it once with --votes-lost (first read "Lost votes" in docs/recovery.md)';

const abstaining = (validators: string): string =>
  `the connected validators are no quorum without these, which have lost the record of their votes: ${validators}; ` +
  'start all nodes that have kept their data, and see "Lost votes" in docs/recovery.md';

const awaitingBlocks = (validators: string): string =>
  'a validator that does not vote yet: it waits for blocks that these validators report and do not deliver: ' +
  `${validators}; ` +
  'ask their operators what /health/ready says there, and see "Lost votes" in docs/recovery.md';

/** Longer than view changes past several failing leaders take. */
const OVERDUE_MS = 60_000;

/**
 * How long a quorum must be missing before the reason mentions that validators may be gone for good. Removing them
 * earlier could split a network that is whole.
 */
const GONE_MS = 60 * 60 * 1_000;

/** Validators named in a reason, which has to fit on one line. `quorate node status` lists them all. */
const NAMED_MAX = 5;

/** Prefix of an engine's phase when it is stuck until someone intervenes. */
const STALLED = 'stalled: ';

const DAMAGED = 'a database of this node is damaged: the log says which one, and how to replace it';

/** A disk that takes so long for a write hangs. By default, the others have long gone on without this node. */
const WRITE_WAIT_MS_MAX = 5_000;

const STALLED_DISK =
  'the disk does not finish a write, so this node neither votes nor stores blocks: check the disk that holds data/; ' +
  'the node continues by itself when the write is done';

/** A store that cannot be written. */
export interface Unwritable {
  /** The name of its directory. */
  readonly store: string;
  readonly code: 'DISK_FULL' | 'STORE_FAILED';
}

const cannotWrite = ({ store, code }: Unwritable): string =>
  (code === 'DISK_FULL'
    ? `there is no space left to write data/${store}: free some on that disk; `
    : `an access to data/${store} has failed: the log names the cause; `) +
  'the node is ready again by itself when it can write there';

export const PAUSED =
  'this process or its machine was paused, and its peers have not confirmed since that it has all blocks; ' +
  'the node continues by itself when they do';

const withoutSigner = (fault: string): string =>
  `a validator that does not vote, because its signer does not sign: ${fault}; ` +
  'this node continues by itself once the signer that validator.signer names runs, has its key, and serves no other node';

/** What each code says about the node. Codes are part of the API: monitoring relies on them. */
export const UNREADY_CODES = {
  STORE_DAMAGED: 'found damage in its stored blocks or state: an operator has to repair it',
  DISK_STALLED: 'has waited five seconds for a write of its log or database, and continues when that is done',
  DISK_FULL: 'has no space left for one of its stores, and is ready again when there is some',
  STORE_FAILED:
    'cannot write one of its stores for another reason, such as permissions, and is ready again when it can',
  NO_SIGNER: 'gets no signatures from its signer, and does not vote',
  FORKED: 'follows another chain than the rest of the network: an operator has to act',
  NO_PEERS: 'is connected to no other node',
  NO_QUORUM:
    'reaches fewer validators than a block needs, directly or through others, not counting those with `VOTES_LOST`',
  CLOCK_UNCHECKED: 'has just started, and does not vote until it has compared its clock with those of its peers',
  FETCHING_BLOCKS: 'has the record of its votes, and votes again when it has fetched the blocks that it lost',
  AWAITING_BLOCKS: 'does not vote until it has blocks that other validators report and do not deliver',
  NOT_VOTING: 'is new or has no record of its votes, and waits for blocks of the other validators',
  VOTES_LOST: 'has no record of its votes, and hears no quorum of validators that have theirs: an operator has to act',
  NO_PROGRESS: 'is connected to enough validators, but a block is overdue by a minute',
  PAUSED: 'was frozen or suspended, and has not yet heard from its peers that it has all blocks',
  BEHIND: 'is more blocks behind than the request allows',
} as const;

export interface UnreadyReason {
  readonly code: keyof typeof UNREADY_CODES;
  /** One line for people. */
  readonly message: string;
}

/** What readiness depends on: the engine's status, and the node's view of the network. */
export interface ReadinessInput
  extends Pick<Status, 'voting' | 'votesFrom' | 'awaited' | 'isRecoveryBlocked' | 'phase' | 'missing'> {
  /** The node's validator key; null for an observer. */
  readonly self: NodeId | null;
  /** The validators that decide the next block. */
  readonly validators: ValidatorSet;
  /** The registered validators, with their names. */
  registered(): readonly RegisteredValidator[];
  /** The rule of the engine's certificates; null if blocks need no signatures. */
  readonly rule: CertificateRule | null;
  /** The fork that other nodes' blocks show; null if there is none. */
  readonly forkReason: string | null;
  /** For each connected node the validator that it runs, or null. */
  readonly peers: readonly (NodeId | null)[];
  /** The validators that answer, directly or through other nodes. */
  readonly reached: ReadonlySet<NodeId>;
  /** Connected validators that have lost their votes, and cannot recover. */
  readonly abstaining: ReadonlySet<NodeId>;
  /** The validators that this node has heard of since it started. */
  known(): ReadonlySet<NodeId>;
  /** Time since the last block, at most since the node started. */
  readonly idleMs: Millis;
  /** How long a block has been overdue. */
  readonly overdueMs: Millis;
  /** Why the signer of this validator does not sign; null if it does, or if the node has the key. */
  readonly signerFault: string | null;
  /** How long this node has been waiting for its log or its database. */
  readonly writeWaitMs: Millis;
  /** Whether a read of stored data has failed on damage since the node started. */
  readonly isDamaged: boolean;
  readonly unwritable: Unwritable | null;
  /** Whether this node may have missed blocks while it was paused. */
  readonly isStale: boolean;
}

const reason = (code: UnreadyReason['code'], message: string): UnreadyReason => ({ code, message });

/** Returns why a node is not ready; empty if it is. */
export const unreadyReasons = (input: ReadinessInput): readonly UnreadyReason[] =>
  [
    input.isDamaged ? reason('STORE_DAMAGED', DAMAGED) : null,
    input.writeWaitMs < WRITE_WAIT_MS_MAX ? null : reason('DISK_STALLED', STALLED_DISK),
    input.unwritable && reason(input.unwritable.code, cannotWrite(input.unwritable)),
    input.signerFault === null ? null : reason('NO_SIGNER', withoutSigner(input.signerFault)),
    inactiveReason(input) ?? (input.isStale ? reason('PAUSED', PAUSED) : null),
    hasLostVotes(input) ? reason('VOTES_LOST', VOTES_LOST) : null,
  ].filter(found => found !== null);

/** Without its signer, a validator can ask nobody. */
const hasLostVotes = ({ isRecoveryBlocked, signerFault, self, validators }: ReadinessInput): boolean =>
  isRecoveryBlocked === true && signerFault === null && validators.some(({ key }) => key === self);

/** Returns why the rest of the network is on another chain than this node; null if it is not. */
export const forkReasonOf = ({ phase, forkReason }: Pick<ReadinessInput, 'phase' | 'forkReason'>): string | null =>
  phase.startsWith(STALLED) ? phase.slice(STALLED.length) : forkReason;

/**
 * Returns why a node does not do its part; null if it does. A validator has to vote and to reach enough
 * others for a quorum, and blocks have to become final. Observers, validators that are not in the set yet, and miners
 * that are not alone have to be in touch with the network.
 */
function inactiveReason(input: ReadinessInput): UnreadyReason | null {
  const { self, validators, rule, peers, idleMs } = input;
  const forkReason = forkReasonOf(input);
  if (forkReason !== null) return reason('FORKED', forkReason);
  const decides = self !== null && validators.some(({ key }) => key === self);
  const connected = new Set<NodeId | null>([self, ...peers, ...input.reached]);
  if (!decides || (rule === null && validators.length > 1)) return isolationReason(input, connected);
  const power = powerOf(validators, key => connected.has(key));
  const quorum = rule?.quorum(totalPower(validators)) ?? 0;
  if (power < quorum)
    return reason(
      'NO_QUORUM',
      `connected to validators of power ${power}, itself included; a block needs ${quorum}; ` +
        `check the network and these validators: ${namesOf(input, key => !connected.has(key))}; ` +
        'the node continues by itself when enough are back' +
        (idleMs < GONE_MS ? '' : '; if they are gone for good, see "A lost quorum" in docs/recovery.md'),
    );
  if (hasLostVotes(input)) return awaitingReason(input);
  const abstains = (key: NodeId): boolean => input.abstaining.has(key);
  if (power - powerOf(validators, abstains) < quorum) return reason('NO_QUORUM', abstaining(namesOf(input, abstains)));
  if (!input.voting && input.signerFault === null) return silenceReason(input);
  if (input.overdueMs < OVERDUE_MS) return null;
  const silent = namesOf(input, key => input.missing.includes(key));
  return reason(
    'NO_PROGRESS',
    'no block becomes final, though enough validators are connected' +
      (silent === '' ? '' : `: nothing arrives from ${silent}; ask their operators what /health/ready says there`),
  );
}

/**
 * Returns why a node that does not vote may not hear of new blocks. It need not have heard of every validator yet, so
 * it only counts those as lost that have fallen silent.
 */
function isolationReason(input: ReadinessInput, connected: ReadonlySet<NodeId | null>): UnreadyReason | null {
  const { validators, rule, peers } = input;
  if (peers.length === 0) return reason('NO_PEERS', 'connected to no other node; quorate doctor says why');
  if (rule === null) return null;
  const known = input.known();
  const reachesAny = validators.some(({ key }) => connected.has(key));
  const isLost = (key: NodeId): boolean =>
    connected.has(key) ? input.abstaining.has(key) : known.has(key) || !reachesAny;
  if (powerOf(validators, key => !isLost(key)) >= rule.quorum(totalPower(validators))) return null;
  return reason(
    'NO_QUORUM',
    `reaches fewer validators than a block needs; check the network and these validators: ${namesOf(input, isLost)}`,
  );
}

/** Returns why a validator does not vote although it is connected to a quorum. */
function silenceReason(input: ReadinessInput): UnreadyReason {
  const { votesFrom } = input;
  if (input.phase === STARTING.phase) return reason('CLOCK_UNCHECKED', CLOCK_UNCHECKED);
  if (votesFrom !== undefined) return reason('FETCHING_BLOCKS', fetchingBlocks(votesFrom));
  return awaitingReason(input) ?? reason('NOT_VOTING', NOT_VOTING);
}

function awaitingReason(input: ReadinessInput): UnreadyReason | null {
  const { awaited = [] } = input;
  if (awaited.length === 0) return null;
  return reason('AWAITING_BLOCKS', awaitingBlocks(namesOf(input, key => awaited.includes(key))));
}

const namesOf = ({ registered }: ReadinessInput, isNamed: (key: NodeId) => boolean): string =>
  describeValidators(registered().filter(({ key }) => isNamed(key)));

export function describeValidators(validators: readonly RegisteredValidator[]): string {
  const names = validators.slice(0, NAMED_MAX).map(({ name, member }) => `${name} of ${member}`);
  const more = validators.length - names.length;
  return names.join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/**
 * Logs when the node stops being ready, with the reason, and when it is ready again. Returns a function that ends this.
 */
export function logReadiness(reasons: () => readonly UnreadyReason[], log: Pick<Log, 'info' | 'warn'>): () => void {
  let loggedReason = '';
  const timer = setInterval(() => {
    const reason = reasons()
      .map(({ message }) => message)
      .join('; ');
    if (reason === loggedReason) return;
    loggedReason = reason;
    if (reason === '') log.info({}, 'this node can do its part again');
    else log.warn({ reason }, 'this node cannot do its part');
  }, INTERVAL_MS);
  return () => clearInterval(timer);
}
