/**
 * What the simulator knows about each engine: the faults that it must tolerate, the statements that it may make only
 * once, and the coverage that a campaign must reach.
 */

import type { CoreModule, OwnParams, Params } from '../../consensus/core.ts';
import { withHandover } from '../../consensus/handover/core.ts';
import { unwrap } from '../../consensus/handover/messages.ts';
import { engines } from '../../consensus/registry.ts';
import { assert } from '../../ledger/types/assert.ts';
import { BYZANTINE_COMMIT, type CertificateRule } from '../../ledger/types/certificate.ts';
import { type Epoch, VOTABLE_ENGINES } from '../../ledger/types/epoch.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import { judgeAnyEngine } from '../../node/signer/judgement.ts';
import type { CoveragePoint } from './checks.ts';

/**
 * A binding statement, such as a vote. A sender may repeat it, but never make another one for the same slot, even after
 * a crash.
 */
export interface Statement {
  /** What the statement is about, such as a type of vote with height and view. */
  readonly slot: string;
  readonly value: string;
  /** All nodes together may make only one statement for this slot. */
  readonly shared?: true;
}

export interface Profile {
  readonly module: CoreModule<unknown>;
  /** Of the engines that may run, the rule with the largest quorum. */
  readonly strictestRule: CertificateRule | null;
  /** `byzantine`: validators with less than a third of the power may break the protocol. `crash`: nodes only crash. */
  readonly faultModel: 'byzantine' | 'crash';
  /**
   * Whether the messages are those of `consensus/bft`. If so, Byzantine validators also forge justifications, and no
   * honest node may act on these.
   */
  readonly isThreePhase: boolean;
  /** Whether a validator that lost its disk can return without endangering safety. */
  readonly canSurviveWipe: boolean;
  /**
   * Longest partition or pause that the engine tolerates; Infinity if it tolerates any. If it is finite, the network
   * has to converge before the next partition.
   */
  readonly partitionMsMax: number;
  /** The networks that seeds choose from, each given as the voting powers of its validators. */
  readonly shapes: readonly (readonly number[])[];
  /** Genesis parameters that differ from those of the other simulated networks. */
  readonly params: Partial<Params>;
  /** Genesis parameters that only this engine has. */
  readonly own: OwnParams;
  /** Longest time that a healed network may take to decide three blocks. */
  readonly recoveryMsMax: number;
  /** Duration of the phase with faults, in virtual ms. */
  readonly faultMs: number;
  /** Number of seeds in `npm run test:long`. */
  readonly seeds: number;
  /** Largest average number of messages per block under faults, by type: 1.5 times the measured value. */
  readonly messagesPerBlockMax: Readonly<Record<string, number>>;
  /** Limits for the state of the engine's core: items by its own count, and bytes of its digest. */
  readonly heldMax: number;
  readonly digestBytesMax: number;
  /** The statement that a message makes; null if it does not bind its sender. */
  statementOf(message: unknown, to: readonly NodeId[] | 'all', from: NodeId): Statement | null;
  /** The coverage point that a message reaches; null if none. */
  coverageOf(message: unknown): CoveragePoint | null;
  /** Coverage that every campaign must reach to be meaningful. */
  readonly requiredCoverage: readonly CoveragePoint[];
}

type EngineRules = Pick<Profile, 'statementOf' | 'coverageOf' | 'requiredCoverage'> & Partial<Profile>;

/** The fields of engine messages that the rules below use. A message has only some of them. */
interface MessageFields {
  readonly type: string;
  readonly height: number;
  readonly view: number;
  readonly round: number;
  readonly term: number;
  readonly block: string;
  readonly proposer: string;
  readonly prepared: { readonly view: number; readonly block: string } | null;
  readonly justification: { readonly prepares: readonly unknown[] } | null;
  readonly fresh: boolean;
  readonly pre: boolean;
  readonly granted: boolean;
}

const BYZANTINE_SHAPES = [
  [1, 1, 1, 1],
  [1, 1, 1, 1],
  [1, 1, 1, 1, 1],
  [3, 2, 2, 1, 1],
  [1, 1, 1, 1, 1, 1, 1],
];
const CRASH_SHAPES = [
  [1, 1, 1],
  [1, 1, 1],
  [1, 1, 1, 1, 1],
  [1, 1, 1, 1],
  [3, 2, 2, 1, 1],
];

const LOAD_COVERAGE: readonly CoveragePoint[] = ['submitted again', 'transfer refused'];
/** Recovery of the log after power failures. */
const RECOVERY_COVERAGE: readonly CoveragePoint[] = [
  'lost persist',
  'torn tail',
  'restart',
  'recovered from disk',
  'replayed block',
];
const COMMON_COVERAGE: readonly CoveragePoint[] = [
  ...LOAD_COVERAGE,
  ...RECOVERY_COVERAGE,
  'block sync',
  'damage refused',
];

/** The three-phase engines (PBFT and proof of stake): at most one vote of each type in a view. */
const BFT: EngineRules = {
  isThreePhase: true,
  statementOf(message) {
    const { type, height, view, block, prepared } = message as MessageFields;
    if (type === 'proposal' || type === 'prepare' || type === 'commit')
      return { slot: `${type} ${height} ${view}`, value: block };
    if (type !== 'round-change') return null;
    return { slot: `${type} ${height} ${view}`, value: prepared === null ? '' : `${prepared.view} ${prepared.block}` };
  },
  coverageOf(message) {
    const { type, justification } = message as MessageFields;
    if (type === 'round-change') return 'view change';
    if (type === 'decision') return 'decision';
    return type === 'proposal' && (justification?.prepares.length ?? 0) > 0 ? 're-proposal' : null;
  },
  messagesPerBlockMax: {
    proposal: 2,
    prepare: 8.5,
    commit: 7,
    'round-change': 4.2,
    decision: 1.7,
    'status-request': 1.9,
    status: 3.2,
  },
  heldMax: 60,
  digestBytesMax: 100_000,
  requiredCoverage: [
    ...COMMON_COVERAGE,
    ...(['view change', 're-proposal', 'equivocation', 'decision', 'votes again after a wipe'] as const),
    ...(['lie refused', 'forged block refused', 'twins exposed'] as const),
    ...(['bad justification refused', 'false signature refused'] as const),
  ],
};

const RAFT: EngineRules = {
  statementOf(message, to, from) {
    const { type, height, term, block, pre, granted } = message as MessageFields;
    if (type === 'append') return { slot: `leader ${term}`, value: from, shared: true };
    if (type === 'ack') return { slot: `ack ${term} ${height}`, value: block, shared: true };
    return type === 'vote' && granted && !pre ? { slot: `vote ${term}`, value: String(to) } : null;
  },
  coverageOf(message) {
    const { type } = message as MessageFields;
    if (type === 'vote-request') return 'election';
    return type === 'decision' ? 'decision' : null;
  },
  messagesPerBlockMax: {
    append: 20,
    ack: 6.5,
    'append-reply': 53,
    decision: 2.7,
    'pre-vote': 0.42,
    'vote-request': 0.27,
    vote: 1.5,
    'status-request': 1.75,
    status: 2.6,
  },
  heldMax: 30,
  digestBytesMax: 40_000,
  requiredCoverage: [...COMMON_COVERAGE, 'election', 'votes again after a wipe'],
};

const PAXOS: EngineRules = {
  statementOf(message) {
    const { type, height, round, block, proposer } = message as MessageFields;
    if (type === 'promise') return { slot: `promise ${round}`, value: proposer };
    const isPhase2 = type === 'accept' || type === 'accepted';
    return isPhase2 ? { slot: `value ${height} ${round}`, value: block, shared: true } : null;
  },
  coverageOf(message) {
    const { type, fresh } = message as MessageFields;
    if (type === 'prepare') return 'election';
    if (type === 'accept' && !fresh) return 're-proposal';
    return type === 'decision' ? 'decision' : null;
  },
  messagesPerBlockMax: {
    prepare: 0.76,
    promise: 0.65,
    accept: 1.6,
    accepted: 5.6,
    beat: 16.5,
    nack: 0.27,
    decision: 1.75,
    'status-request': 1.7,
    status: 2.3,
  },
  heldMax: 30,
  digestBytesMax: 40_000,
  requiredCoverage: [...COMMON_COVERAGE, 'election', 're-proposal', 'decision', 'votes again after a wipe'],
};

/**
 * Proof of work has no binding statements. A block at a certain depth is final, provided that partitions are short
 * enough for that depth (`consensus/pow/README.md`). The difficulty is low, so that real nonces cost little time; the
 * block interval is long, so that runs have about as many blocks as with other engines.
 */
const POW_INTERVAL_MS = 3000;
const POW_DEPTH = 16;
/**
 * Safety margin for partitions, in block intervals. It covers a search and a fork from before the partition, clock
 * errors, and the time until the better branch has arrived everywhere.
 */
const POW_SLACK_INTERVALS = 4;
const POW: EngineRules = {
  statementOf: () => null,
  coverageOf: () => null,
  canSurviveWipe: false,
  params: { viewTimeoutMs: POW_INTERVAL_MS },
  own: { finalityDepth: POW_DEPTH, hardnessStartBits: 6, hardnessMinBits: 2 },
  partitionMsMax: (POW_DEPTH / 2 - POW_SLACK_INTERVALS) * POW_INTERVAL_MS,
  shapes: [
    [1, 1, 1],
    [1, 1, 1, 1],
    [1, 1, 1, 1],
    [1, 1, 1, 1, 1],
  ],
  recoveryMsMax: 240_000,
  messagesPerBlockMax: { tip: 13 },
  heldMax: 100,
  digestBytesMax: 160_000,
  requiredCoverage: [
    ...RECOVERY_COVERAGE,
    ...(['fork', 'reorganisation', 'transactions returned to the mempool'] as const),
  ],
};

/**
 * Rules for an engine without an entry below. The general invariants apply: agreement, certificates, durability and
 * progress.
 */
const DEFAULT_RULES: EngineRules = {
  statementOf: () => null,
  coverageOf: () => null,
  requiredCoverage: COMMON_COVERAGE,
};

const ENGINE_RULES: ReadonlyMap<string, EngineRules> = new Map([
  ['pbft', BFT],
  ['pos', BFT],
  ['raft', RAFT],
  ['paxos', PAXOS],
  ['pow', POW],
]);

/** The engines under which a block is final at once, with a certificate. */
export const certifyingEngines: readonly string[] = [...engines.values()].flatMap(({ spec }) =>
  spec.certificate === null ? [] : spec.name,
);

/** Limit for message types that have no limit of their own. */
const MESSAGES_PER_BLOCK_MAX = 100;

/** The message types that exceed their limit per block. */
export const excessive = ({ messagesPerBlockMax }: Profile, perBlock: Readonly<Record<string, number>>): string[] =>
  Object.entries(perBlock)
    .filter(([type, count]) => count > (messagesPerBlockMax[type] ?? MESSAGES_PER_BLOCK_MAX))
    .map(([type]) => type);

/** The name of the networks whose validators keep changing the engine. */
export const HANDOVER = 'handover';

/** No validator is Byzantine: any of the engines may have to run. A statement binds within its epoch. */
function handoverProfile(first: string): Profile {
  const profile = profileOf(first);
  const rulesIn = (epoch: Epoch | null): EngineRules => ENGINE_RULES.get(epoch?.engine ?? first)!;
  return {
    ...profile,
    module: { ...withHandover(profile.module), judgeSigning: judgeAnyEngine },
    strictestRule: BYZANTINE_COMMIT,
    faultModel: 'crash',
    isThreePhase: false,
    shapes: [...CRASH_SHAPES.slice(1), ...BYZANTINE_SHAPES.slice(0, 2)],
    faultMs: 30_000,
    seeds: 2000,
    messagesPerBlockMax: {},
    heldMax: BFT.heldMax!,
    digestBytesMax: BFT.digestBytesMax!,
    statementOf(sent, to, from) {
      const { epoch, message } = unwrap(sent);
      const statement = rulesIn(epoch).statementOf(message, to, from);
      return statement && { ...statement, slot: `${statement.slot} after ${epoch?.after ?? 0}` };
    },
    coverageOf: sent => rulesIn(unwrap(sent).epoch).coverageOf(unwrap(sent).message),
    requiredCoverage: [
      ...COMMON_COVERAGE,
      ...(['view change', 'election', 'votes again after a wipe'] as const),
      ...(['to raft', 'to paxos', 'to pbft', 'last block of an engine lost'] as const),
    ],
  };
}

/** The seed chooses the first engine of a {@link HANDOVER} network. */
export function profileOf(engine: string, seed = 0): Profile {
  if (engine === HANDOVER) return handoverProfile(VOTABLE_ENGINES[seed % VOTABLE_ENGINES.length]!);
  const module = engines.get(engine);
  assert(module, `unknown engine ${engine}`);
  const faultModel = module.spec.certificate?.faultModel ?? 'crash';
  return {
    module,
    strictestRule: module.spec.certificate,
    faultModel,
    isThreePhase: false,
    canSurviveWipe: true,
    partitionMsMax: Number.POSITIVE_INFINITY,
    shapes: faultModel === 'byzantine' ? BYZANTINE_SHAPES : CRASH_SHAPES,
    params: {},
    own: {},
    // After many view changes the view timeout is at its maximum: time for several of these, with a margin.
    recoveryMsMax: 60_000,
    faultMs: 60_000,
    seeds: 200,
    messagesPerBlockMax: {},
    heldMax: 1000,
    digestBytesMax: 400_000,
    ...(ENGINE_RULES.get(engine) ?? DEFAULT_RULES),
  };
}
