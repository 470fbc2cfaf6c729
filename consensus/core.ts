/**
 * The consensus contract between an engine and its host. An engine is a pure state machine: facts come in as events,
 * and requests go out as effects. Everything impure (clock, network, disk, keys, execution of the ledger) belongs to
 * the host. An engine orders headers and never sees block bodies. The same core runs in a node, in the simulator and
 * from a recorded trace.
 *
 * The host guarantees:
 * - `step` is called with one event at a time, never from within another `step`. `now` never decreases and is the
 *   core's only clock.
 * - An effect other than a timer is released only after every persist that precedes it, in the same step or an earlier
 *   one, is durable.
 * - Messages arrive within their size limit and decoded. The sender's signature and all `claims()` are verified. The
 *   core itself decides who may send what, by its validator set.
 * - A timer that was replaced or cancelled never fires. `built` and `validated` answer a request of the core.
 *   `validated` comes only once there is a verdict.
 * - The node stops if a quorum commits a block that this node found invalid.
 *
 * The core guarantees:
 * - `step` is synchronous and total. It never throws on input from peers; it throws `InvariantError` only on its own
 *   bugs.
 * - Effects with the same key (timer, job, block) are idempotent: repeating a request changes nothing.
 * - Everything the core stores has a constant upper bound.
 * - It persists a block before it signs anything that can become part of the block's certificate. If this node's
 *   signature is in the certificate of a block that its log never contained, the host concludes that votes were
 *   forgotten, and the validator has to wait like one without a record.
 */

import type { Bytes } from '../ledger/types/bytes.ts';
import type { Certificate, CertificateRule } from '../ledger/types/certificate.ts';
import type { Codec } from '../ledger/types/codec.ts';
import type { Epoch } from '../ledger/types/epoch.ts';
import type { Result } from '../ledger/types/errors.ts';
import type { Header } from '../ledger/types/header.ts';
import type { BlockId, ChainId, Height, Millis, NodeId } from '../ledger/types/ids.ts';
import type { ValidatorSet } from '../ledger/types/validator.ts';
import type { Claim } from './certificate.ts';

/** The name of a timer. Setting a timer that is already set replaces it. */
export type TimerId = string;
/** The id of one build request. It is never reused, even if the request was cancelled. */
export type JobId = string;

/** The configuration for the next height. */
export interface Config {
  readonly validators: ValidatorSet;
  /** By default those that the core was created with. An engine without certificates keeps these. */
  readonly params?: Params;
  /** The changes of the engine so far, in ascending order; by default none. Only `handover/` reads them. */
  readonly epochs?: readonly Epoch[];
}

/** Parameters that every engine has, from genesis or by vote. All times are in milliseconds. */
export interface Params {
  /** Timeout of view 0. It doubles with each view, up to `viewTimeoutMsMax`. */
  readonly viewTimeoutMs: number;
  readonly viewTimeoutMsMax: number;
  /** Pause between the adoption of a block and the proposal of the next one. `buildDue` says when it is shorter. */
  readonly blockIntervalMinMs: number;
  /** An idle network proposes an empty block this long after the last block. */
  readonly heartbeatMs: number;
  /** How far a new block's timestamp may lie in the future. A validator delays its vote for a block beyond that. */
  readonly driftMs: number;
}

/** Genesis parameters that only one engine has, by name. */
export type OwnParams = Readonly<Record<string, number>>;

/** Default and allowed range of an engine-specific parameter. The value is an integer. */
export interface OwnParamRule {
  /** The default if genesis does not set the parameter. Never change it: running networks depend on it. */
  readonly initial: number;
  readonly min: number;
  readonly max: number;
  /** The name of another engine-specific parameter whose value is an upper bound for this one. */
  readonly atMost?: string;
}

/** An engine's persisted records, by key. */
export type Records = ReadonlyMap<string, Bytes>;

export interface Write {
  readonly key: string;
  /** null deletes the record. */
  readonly value: Bytes | null;
}

/** The proof of work that a built block needs. Only the `pow` engine requests it. */
export interface Target {
  /** The block's id, as a number, is at most this. */
  readonly target: bigint;
  /** The earliest time that the block may have. The host's clock may have been set back. */
  readonly earliest: Millis;
}

/**
 * Proof of equivocation: two signed statements that an honest validator never signs both. Anyone can verify it with the
 * offender's public key alone.
 */
export interface Evidence {
  readonly offender: NodeId;
  readonly height: Height;
  readonly view: number;
  /** The message type that was signed twice, such as `prepare`. */
  readonly phase: string;
  readonly first: { readonly signed: Bytes; readonly signature: Bytes };
  readonly second: { readonly signed: Bytes; readonly signature: Bytes };
}

export type Event<M> =
  | { readonly type: 'message'; readonly from: NodeId; readonly message: M; readonly signature: Bytes }
  | { readonly type: 'timeout'; readonly timer: TimerId }
  /**
   * `since` is when the oldest transaction that could go into a block began to wait; null if none is waiting. A
   * transaction waits until its block is final. So while a block is undecided, this does not show whether there is
   * anything for the next one. The host reports what a block has left before `applied`: a leader would otherwise take
   * the recorded transactions for a backlog, and build an empty block. `isAlone` says that a single transaction waits,
   * and that the last block had at most one.
   */
  | { readonly type: 'work'; readonly since: Millis | null; readonly isAlone?: boolean }
  /**
   * Another validator has probably stopped: its connection was closed, while those with a quorum are open. The host may
   * be wrong, and does not notice every failure. So a core may only do earlier what a timeout would do anyway, and only
   * until it hears from that validator again.
   */
  | { readonly type: 'suspected'; readonly validator: NodeId }
  /** A validator has connected, so the host does not suspect it. It may still have to catch up. */
  | { readonly type: 'connected'; readonly validator: NodeId }
  /**
   * A validator says that it has this height final, and runs a later engine. It answers no status request of this one.
   */
  | { readonly type: 'ahead'; readonly validator: NodeId; readonly height: Height }
  /** This node has the block, and its body matches the transactions root in the header. */
  | { readonly type: 'block'; readonly id: BlockId; readonly header: Header }
  /** Answers a `build` request. null: there is no block for now, and the core may ask again later. */
  | {
      readonly type: 'built';
      readonly job: JobId;
      readonly block: { readonly id: BlockId; readonly header: Header } | null;
    }
  /**
   * The block was executed on top of its parent. `next` is the configuration for the height above it; null means that
   * the block is permanently invalid.
   */
  | { readonly type: 'validated'; readonly block: BlockId; readonly next: Config | null }
  /** The ledger has a new head, through `adopt` or block sync. This closes every instance at or below its height. */
  | { readonly type: 'applied'; readonly head: BlockId; readonly header: Header; readonly config: Config };

export type Effect<M> =
  /** Writes engine records and whole blocks. They become durable together, in one sync. */
  | { readonly type: 'persist'; readonly writes: readonly Write[]; readonly blocks: readonly BlockId[] }
  /**
   * Sends a message, which the host signs. If it is also for this node, as one to 'all' is, it is delivered back to
   * this core as a `message` event. `isRepeated`: nothing was decided since the core sent this message, so it may not
   * have arrived.
   */
  | {
      readonly type: 'send';
      readonly to: readonly NodeId[] | 'all';
      readonly message: M;
      readonly isRepeated?: boolean;
    }
  /**
   * Sets the timer of that name and replaces an earlier one; null cancels it. `after` is relative to the current step.
   */
  | { readonly type: 'timer'; readonly timer: TimerId; readonly after: Millis | null }
  /**
   * Requests a new block on `parent` with this seal. The answer is a `built` event with the same `job`. It is delayed
   * if transactions are waiting but none of them goes into the block, for example because an undecided ancestor has
   * them.
   */
  | {
      readonly type: 'build';
      readonly job: JobId;
      readonly parent: BlockId;
      readonly seal: Bytes;
      readonly work: Target | null;
    }
  | { readonly type: 'cancel'; readonly job: JobId }
  /** Requests execution of a block. The request stays pending until it is answered or the block's height is final. */
  | { readonly type: 'validate'; readonly block: BlockId }
  /**
   * Fetches a block's body from `from`, the nodes known to have it, the likeliest to answer first. The answer is a
   * `block` event. `count` is set for an old block that nobody publishes any more: the core will request its ancestors
   * next, so the host can fetch `count` blocks at once, this one included.
   */
  | { readonly type: 'fetch'; readonly block: BlockId; readonly from: readonly NodeId[]; readonly count?: number }
  /**
   * Sends a block to all nodes. Their cores get it as a `block` event only once they have requested it with `fetch`. If
   * it is more than one height above a node's head, that node assumes that its parent is final at the sender. If it is
   * more than two above, the node ignores it, and has to fetch it later.
   */
  | { readonly type: 'publish'; readonly block: BlockId }
  /**
   * Starts block sync: other nodes have certified blocks up to at least this height. If `from` contains no validator,
   * or with `isClaim`, the height is unconfirmed.
   */
  | { readonly type: 'sync'; readonly height: Height; readonly from: readonly NodeId[]; readonly isClaim?: true }
  /**
   * Tells the ledger to follow `head` and to treat everything up to `final` as final. Engines with instant finality
   * adopt one block per height, with its certificate, and `final` is the height of `head`. Block sync cannot deliver a
   * block without a certificate.
   */
  | { readonly type: 'adopt'; readonly head: BlockId; readonly final: Height; readonly certificate: Certificate | null }
  | { readonly type: 'report'; readonly evidence: Evidence };

/** What a core starts from: its own records, the blocks persisted above the ledger's head, and that head. */
export interface Resume {
  readonly records: Records;
  readonly blocks: readonly { readonly id: BlockId; readonly header: Header }[];
  readonly head: BlockId;
  /** The header of `head`. */
  readonly header: Header;
  readonly config: Config;
  /**
   * The operator's consent to vote without a vote record (`node start --votes-lost`). If the others are no quorum, the
   * core then votes as soon as it has every block that any responding node reports and no new block has arrived for
   * `viewTimeoutMsMax`. Without it, a core first leaves some heights to the other validators (amnesia.ts).
   */
  readonly votesLost: boolean;
  /** Whether the host knows that this key has never voted. The core then needs no consent. */
  readonly isNew?: boolean;
}

/** The state of a core, in the same form for the command line, metrics and replay. */
export interface Status {
  readonly height: Height;
  readonly view: number;
  /**
   * The engine's current phase, such as `prepared`. If the engine cannot continue until someone acts, this starts with
   * `stalled:`, followed by the reason.
   */
  readonly phase: string;
  readonly leader: NodeId | null;
  /** Validators not heard from in the last few heights or, if nothing is being decided, for a long time. */
  readonly missing: readonly NodeId[];
  /** Validators whose last turns have timed out. Set only by engines whose leaders take turns. */
  readonly late?: readonly NodeId[];
  /**
   * Whether this node votes now. False for an observer and for a validator that is still recovering from lost records.
   */
  readonly voting: boolean;
  /**
   * The height at which this validator votes again. Set if it kept its vote record but lost blocks that it voted for.
   */
  readonly votesFrom?: Height;
  /** Validators that report blocks which do not arrive. This one votes again when it has these blocks. */
  readonly awaited?: readonly NodeId[];
  /** Set if this validator has lost its record, and those that answer it with theirs are no quorum. */
  readonly isRecoveryBlocked?: true;
  /** View changes since the start. */
  readonly viewChanges: number;
  readonly equivocations: number;
  /** Number of messages, blocks and timers in memory. Compare it with their bounds to detect leaks. */
  readonly held: number;
  /**
   * The final height of a better branch whose blocks are still being fetched. Set only by engines that fetch branches
   * themselves.
   */
  readonly target?: Height;
}

/**
 * Stands for the claims of a message whose attachments the core will not use, and is recognised by identity. The host
 * verifies only the sender's signature. It must not relay the message: peers would penalise it for an invalid
 * attachment.
 */
export const ATTACHMENTS_UNVERIFIED: readonly Claim[] = [];

export interface ConsensusCore<M> {
  start(now: Millis, resume: Resume): Effect<M>[];
  step(now: Millis, event: Event<M>): Effect<M>[];
  /**
   * Returns the signatures that a message carries in addition to its own, to be verified in bulk before `step`. null:
   * the message is no longer useful, drop it. {@link ATTACHMENTS_UNVERIFIED}: only its sender's signature is needed.
   */
  claims(message: M): readonly Claim[] | null;
  status(): Status;
  /** Returns a canonical encoding of the core's whole state. Equal histories give equal bytes. Only tests use it. */
  digest(): Bytes;
}

export interface CoreSpec {
  /** The engine's name in genesis. */
  readonly name: string;
  /**
   * How a block's certificate is formed and what it proves. null: the engine produces no certificates, and a block is
   * never absolutely final.
   */
  readonly certificate: CertificateRule | null;
  /** Maximum size of an encoded message. */
  readonly messageBytesMax: number;
  /** The engine-specific parameters that genesis may set. Default: none. */
  readonly ownParams?: Readonly<Record<string, OwnParamRule>>;
  /**
   * Returns how many blocks have to follow a block before it is final, given all engine-specific parameters. Default:
   * 0, a block is final immediately.
   */
  finalityDepth?(own: OwnParams): number;
}

/** What a core is created with. */
export interface CoreDeps {
  /** This node's key; null for an observer, which follows the chain and never votes. */
  readonly self: NodeId | null;
  readonly chainId: ChainId;
  readonly params: Params;
  /** The engine-specific parameters that genesis sets, already validated. Missing ones have their default. */
  readonly own?: OwnParams;
  readonly seed: bigint;
}

export interface CoreModule<M> {
  readonly spec: CoreSpec;
  readonly codec: Codec<M>;
  /** Returns the bytes that a message's signature covers. Attachments are not part of them. */
  signed(chainId: ChainId, message: M): Bytes;
  /** Missing if what this engine's validators sign does not show whether they contradict themselves. */
  readonly judgeSigning?: JudgeSigning;
  /** Set if a network can move to this engine, and away from it. */
  readonly handover?: Handover<M>;
  create(deps: CoreDeps): ConsensusCore<M>;
}

/** What `handover/` has to know about the records and messages of an engine. */
export interface Handover<M> {
  /** Returns the record of a validator that takes part from `height` on, and has not voted yet. */
  firstRecord(height: Height): Write;
  /** Returns the lowest height at which these records let their validator vote. */
  votesFrom(records: Records): Height;
  /** Whether a message carries signatures in addition to its own. */
  hasAttachments(chainId: ChainId, message: M): boolean;
}

/**
 * Decides for a signer that knows nothing but what it has signed whether an honest validator may sign `payload`.
 * `promises` are the signed statements that still bind the key. Returns those that bind it from then on, a bounded
 * number, or the reason for a refusal. Returns the same array if the signature promises nothing new.
 */
export type JudgeSigning = (
  chainId: ChainId,
  promises: readonly Bytes[],
  payload: Bytes,
) => Result<readonly Bytes[], string>;
