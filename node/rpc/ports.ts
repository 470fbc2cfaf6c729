/**
 * The interfaces through which the API reads from the node. They are narrow on purpose: each namespace takes only the
 * readers that it uses. They return values of the ledger's own types, which the API converts to JSON.
 */

import type { OutcomeOf } from '../../client/transactions/outcome.ts';
import type { Evidence, Status } from '../../consensus/core.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import type { EnvelopeReader } from '../../ledger/mempool/envelopes.ts';
import type { ChainConfig, Limits, ModuleState } from '../../ledger/module/operation.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, ChainId, Hash, Height, Millis, PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { SuccessionSummary } from '../../ledger/types/succession.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { QuotaLimit } from '../../server/http/quota.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Requester, Waiter } from '../../server/scheduling/scheduler.ts';
import type { UnreadyReason } from '../agreement/readiness.ts';
import type { FinalityWaiters } from '../intake/finality-waiters.ts';
import type { Intake } from '../intake/intake.ts';
import type { Admission } from '../intake/outcomes.ts';
import type { MemberRecord } from '../membership/membership.ts';
import type { Standby } from '../standby/standby.ts';
import type { OrderedReader, StateIndex } from '../state/ordered/state-index.ts';
import type { PastVersions } from '../state/past-versions.ts';
import type { LazyList } from '../storage/block-store.ts';
import type { AccountHistory } from '../storage/indexes/account-history.ts';
import type { BlockIndex, BlockIndexReader } from '../storage/indexes/block-index.ts';
import type { FindNonEmpty } from '../storage/indexes/non-empty-blocks.ts';
import type { StateEntry } from '../storage/state-values.ts';

export type { LazyList, OrderedReader, StateEntry };

/** A value, or a promise of it. */
export type Awaitable<T> = T | Promise<T>;

interface SyncStatus {
  readonly syncing: boolean;
  /** Number of blocks between the final height and the highest height that this node has reason to believe in. */
  readonly blocksBehind: number;
}

export interface ChainStatus {
  readonly chainId: ChainId;
  readonly genesisId: Hash;
  readonly engine: string;
  /** What a certificate of the engine proves against: `byzantine` faults, only `crash` faults, or nothing. */
  readonly faultModel: 'byzantine' | 'crash' | 'none';
  /** What "final" means with this engine, as a sentence for people. */
  readonly finalityDescription: string;
  /** Number of blocks that must follow a block before it is final; 0 if blocks are final immediately. */
  readonly finalityDepth: number;
  /** Height of the head, which is above the final height only where finality takes depth. */
  readonly height: Height;
  readonly finalHeight: Height;
  readonly head: BlockId;
  /** Time of the head. */
  readonly time: Millis;
  /** The time that a block created now would get. */
  readonly now: Millis;
  readonly validators: number;
  /** The version of the rules that the network follows. */
  readonly rulesVersion: number;
  /** How far the time of a block may be ahead of a validator's clock, in ms. */
  readonly driftMs: Millis;
  readonly limits: Limits;
  readonly successions: readonly Pick<SuccessionSummary, 'height' | 'block'>[];
}

export interface StoredBlock {
  readonly block: IdentifiedBlock;
  /** null for genesis, and with an engine that has no certificates. */
  readonly certificate: Certificate | null;
}

/** A block with the ids of its transactions. */
export interface BlockSummary extends Pick<StoredBlock, 'certificate'>, Pick<IdentifiedBlock, 'id' | 'header'> {
  readonly transactions: readonly TransactionId[];
}

export interface RecordedTransaction {
  readonly transaction: IdentifiedTransaction;
  readonly receipt: Receipt;
  readonly height: Height;
  readonly index: number;
  readonly block: BlockId;
  /** Time of the block. */
  readonly time: Millis;
}

/**
 * A transaction in a block that is not final yet. The block can still be dropped, and the transaction recorded in
 * another one.
 */
export interface IncludedTransaction extends RecordedTransaction {
  /** Number of blocks that follow its block. */
  readonly depth: number;
}

/**
 * Reads final blocks. Methods return null for what does not exist, or is not stored on this node.
 *
 * All of them return immediately except `waitForBlock`, `transactionsAt` and `nonEmptyHeights`. A handler should read
 * before it first waits: after that, the scheduler no longer controls when it runs, and a thousand handlers could read
 * at once and block the event loop.
 */
export interface ChainReader {
  readonly outcomeOf: OutcomeOf;
  /** Looks at every peer and every validator, so ordinary reads must not call it. */
  syncStatus(): SyncStatus;
  status(): ChainStatus;
  /** The same as in the status, without the cost of creating one for every call. */
  readonly finalHeight: Height;
  /**
   * The lowest height whose complete block is stored. Above 0 if this node started from a snapshot, or prunes old
   * blocks.
   */
  readonly oldestHeight: Height;
  /** What accounts had before the first block, which no receipt tells. */
  readonly genesis: Pick<Genesis, 'tokens' | 'staking'>;
  /** The engine and the parameters of genesis, before any vote. */
  readonly firstConfig: ChainConfig;
  block(at: Height | BlockId): StoredBlock | null;
  /** Much cheaper than {@link block}, as no transaction is decoded or hashed. */
  blockSummary(at: Height | BlockId): BlockSummary | null;
  /**
   * Resolves once the block at a height is final, after the timeout, or with `busy` immediately if too many calls wait
   * already. Only call it for a height above {@link finalHeight}: for a final block it would wait until the timeout.
   */
  readonly waitForBlock: FinalityWaiters['waitForBlock'];
  header(height: Height): { readonly id: BlockId; readonly header: Header } | null;
  receipts(height: Height): readonly Receipt[] | null;
  /** For reading few transactions of a block. */
  lazyTransactions(height: Height): LazyList<IdentifiedTransaction> | null;
  transaction(id: TransactionId): RecordedTransaction | null;
  /**
   * Reads the transactions at `indexes` of one block, once the scheduler allows it. For methods that read many blocks.
   * None if the waiter's signal is aborted by then, because the database may be closed.
   */
  transactionsAt(height: Height, indexes: readonly number[], waiter: Waiter): Promise<readonly RecordedTransaction[]>;
  /** Finds a transaction in a block that is not final yet; null if it is in none. */
  included(id: TransactionId): IncludedTransaction | null;
  /** null if this node does not keep histories. */
  readonly history: AccountHistory | null;
  /** Needs a permit for `search`. */
  readonly nonEmptyHeights: FindNonEmpty;
  /** Reads an index that a module has declared. */
  index<T>(index: BlockIndex<T>): BlockIndexReader<T>;
  /** The lowest height from `low` to `high` whose block time is not before `time`, or `high` if there is none. */
  heightAtTime(time: Millis, low: Height, high: Height): Height;
}

/**
 * Submits transactions. `caller` identifies the client: the capacity for verification and waiting is shared fairly
 * between callers.
 */
export interface Submitter extends Pick<Intake, 'submitEnvelope'> {
  /**
   * Submits transactions, and returns the outcome of each in order. If the node is over capacity, it refuses them with
   * BUSY and `data.retryAfterMs` before it decodes anything or verifies any signature.
   */
  submit(transactions: readonly Bytes[], caller: CallerId): Promise<readonly Admission[]>;
  /**
   * Resolves as soon as the outcome of a transaction is known, or with `admitted` if it is not known within
   * `timeoutMs`.
   */
  wait(id: TransactionId, timeoutMs: number, signal: AbortSignal, caller: CallerId): Promise<Admission>;
  /** Returns the receipt that the transaction would get on the current head, without recording anything. */
  simulate(transaction: Bytes, caller: CallerId): Awaitable<Result<Receipt, Fault>>;
}

/** One version of the state. */
export type StateVersion = Pick<ModuleState, 'get'>;

/** Reads the final state. Versions are kept for the heights `oldest` to `newest`. */
export interface StateReader {
  range(): { readonly oldest: Height; readonly newest: Height };
  /** The state after the block at `height`; null if it is not or no longer in range, or the request is cancelled. */
  at(height: Height, requester: Requester): Awaitable<StateVersion | null>;
  newest(): StateVersion;
  readonly past: PastVersions;
  /**
   * The entries whose keys begin with `prefix` and come after `after`, in order, at `minHeight` or any later height.
   */
  list(
    prefix: string,
    after: string | null,
    limit: number,
    minHeight: Height,
    bytesMax?: number,
  ): Awaitable<readonly StateEntry[]>;
  /** All tokens of the newest version in ascending order; null if there are too many to check each of them. */
  tokens(): readonly string[] | null;
  /** Reads an index that a module has declared. */
  index(index: StateIndex): OrderedReader;
}

/** Creates proof bundles in their canonical encoding. */
export interface Prover {
  transaction(id: TransactionId, waiter?: Waiter): Awaitable<Result<Bytes, Fault>>;
  /** `height` must be in the range of the state reader. */
  state(key: string, height: Height, waiter?: Waiter): Awaitable<Result<Bytes, Fault>>;
}

export interface PoolStatus {
  readonly transactions: number;
  readonly bytes: number;
  readonly transactionsMax: number;
  readonly bytesMax: number;
  /** Since when the longest-waiting transaction that could go into a block has waited; null if none waits. */
  readonly oldestSince: Millis | null;
}

export interface PoolReader {
  status(): PoolStatus;
  get(id: TransactionId): IdentifiedTransaction | null;
  readonly envelopes: EnvelopeReader;
}

export interface NodeInfo {
  /** The key that identifies this node to other nodes. */
  readonly nodeKey: PublicKey;
  /** null: the node is an observer. */
  readonly validatorKey: PublicKey | null;
  readonly startedAt: Millis;
  /**
   * How far the clock of this machine is ahead of the validators' clocks, in ms; null until the node has heard from a
   * quorum.
   */
  readonly clockAheadMs: Millis | null;
  readonly consensus: Status;
}

export interface PeerRecord {
  readonly nodeKey: PublicKey;
  /** The remote address of the connection. */
  readonly address: string;
  readonly direction: 'inbound' | 'outbound';
  /** null: the peer is an observer, or its key is not known yet. */
  readonly validatorKey: PublicKey | null;
  /** The height that the peer last reported; null before the first report. */
  readonly height: Height | null;
  /** The latest version of the ledger's rules that its release knows. */
  readonly rulesVersionMax: number;
  readonly connectedAt: Millis;
}

export interface NodeReader {
  /** Only for a node of a standby pair. */
  readonly standby?: Pick<Standby, 'role' | 'fault' | 'promote'> | null;
  info(): NodeInfo;
  peers(): readonly PeerRecord[];
  members(): readonly MemberRecord[];
  /** Oldest first. */
  evidence(): readonly Evidence[];
  /** Why this node is not ready, such as having no peers; empty if it is. Does not include how far it is behind. */
  unreadyReasons(): readonly UnreadyReason[];
}

/** Why a connection was closed at once: all callers together, or its own, have too many of its kind. */
export const CONNECTION_LIMITS = [
  'connections',
  'connections_of_address',
  'websockets',
  'websockets_of_address',
] as const;
export type ConnectionLimit = (typeof CONNECTION_LIMITS)[number];

export interface ServerReporter extends Reporter {
  /** Called whenever a quota refuses or delays something, which may be before any method is called. */
  recordThrottling(limit: QuotaLimit): void;
  /** Called for every connection that is refused because of a limit. */
  recordRefusal(limit: ConnectionLimit, address: string | undefined): void;
}

/** Records calls in the metrics, and errors in the log. */
export interface Reporter {
  /** Called after every call of an existing method. `code` is null on success. */
  recordCall(method: string, code: string | null, durationMs: number): void;
  /** Called with unexpected errors, which never go to the caller. */
  recordError(what: string, error: unknown): void;
}
