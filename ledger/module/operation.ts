/**
 * An operation: its name on the wire, the schema of its payload, and a function that applies it. It is pure, and uses
 * only its {@link Context}.
 */

import type { RecoverableSignature } from '../crypto/port.ts';
import { Overlay, type StateReader } from '../state/overlay.ts';
import type { Address } from '../types/address.ts';
import type { Bytes } from '../types/bytes.ts';
import type { Codec } from '../types/codec.ts';
import type { ChainId, Height, MemberId, Millis, TransactionId } from '../types/ids.ts';
import type { Successor } from '../types/succession.ts';
import type { Operation } from '../types/transaction.ts';

/**
 * What an account may do. An account has a role only if its member has it too.
 *
 * - `submit`: send transactions at all
 * - `commission`: commission items and record their events
 * - `validate`: vote on the validator set on behalf of its member
 * - `manage`: manage the accounts and nodes of its own member
 * - `administer`: administer the network: members, roles, prefixes, nodes
 *
 * Do not add a role: older releases refuse its bit in the payloads of existing operations, so the nodes would disagree.
 */
export const ROLES = ['submit', 'commission', 'validate', 'manage', 'administer'] as const;
export type Role = (typeof ROLES)[number];

/**
 * A view of the state that reads its own writes. Null means that there is no value. Keys are text paths that start with
 * the module's name.
 */
export interface ModuleState extends StateReader {
  set(key: string, value: Bytes | null): void;
}

/** The account that sent the transaction, as it was before the transaction. */
export interface Sender {
  readonly address: Address;
  readonly member: MemberId;
  /** The roles that both the account and its member have. */
  readonly roles: readonly Role[];
}

/** Timing parameters of the consensus engine, in ms. `consensus/core.ts` explains them. */
export interface EngineParams {
  readonly viewTimeoutMs: number;
  readonly viewTimeoutMsMax: number;
  readonly blockIntervalMinMs: number;
  readonly heartbeatMs: number;
  readonly driftMs: number;
}

/** The engine and the parameters of a network at one height. */
export interface ChainConfig {
  readonly engine: string;
  readonly consensus: EngineParams;
  readonly limits: Limits;
  readonly budget: { readonly bytesPerDay: number };
}

/** Limits of the network, from genesis or by vote. None is higher than that of the wire format. */
export interface Limits {
  readonly blockTransactionsMax: number;
  readonly blockBytesMax: number;
  /** Transactions of one sender in one block. */
  readonly senderTransactionsMax: number;
  readonly transactionBytesMax: number;
  readonly operationsMax: number;
  readonly eventBytesMax: number;
  /**
   * How far ahead of block time the `validUntil` of an ordinary transaction may be, in ms. This is also the window
   * within which transactions are deduplicated.
   */
  readonly windowMs: number;
  /** The maximum for all transactions, in ms, for signing offline or by several people. */
  readonly offlineWindowMs: number;
  /** Transactions of one account beyond the ordinary window at a time. */
  readonly offlineTransactionsMax: number;
}

export interface Context {
  readonly chainId: ChainId;
  readonly state: ModuleState;
  readonly sender: Sender;
  /** The block's time. */
  readonly time: Millis;
  readonly height: Height;
  readonly transaction: TransactionId;
  /** The place of the operation in its transaction, from 0. */
  readonly operationIndex: number;
  /** Set if the transaction is an envelope. Its signature has been verified. */
  readonly envelope?: Envelope | null;
  readonly limits: Limits;
  /** The version of the ledger's rules for this block. An operation behaves as that version says. */
  readonly rulesVersion: number;
  /** The engine and the parameters that are in force for this block. `limits` is a part of it. */
  readonly config: ChainConfig;
  /**
   * If this block is a succession, the validators that continue the network, in ascending order of key. Otherwise
   * empty.
   */
  readonly successors: readonly Successor[];
  /** Adds an event to the receipt, for indexes and subscribers. The events of a failed transaction are dropped. */
  emit(kind: string, attributes: Readonly<Record<string, string>>): void;
}

/**
 * The operation was applied, or refused with a stable upper-case code and the id, event or number that the refusal
 * concerns. `T` is what else is known if nothing is refused.
 */
export type Outcome<T = unknown> = ({ readonly ok: true } & T) | Refusal;

export interface Refusal {
  readonly ok: false;
  readonly code: string;
  readonly concerns: string;
}

export const done: Outcome = { ok: true };
export const refuse = (code: string, concerns = ''): Refusal => ({ ok: false, code, concerns });

/**
 * For an operation whose payload has a signature and a nonce of its own. A transaction with nothing but that operation
 * then needs no signature. Anyone can make such an envelope, so it can differ only in the minute of its expiry.
 */
export interface Envelope {
  readonly nonce: bigint;
  /** Names what was signed, which can arrive in several envelopes. */
  readonly hash: string;
  /** In a mempool it replaces those with its nonce and a lower bid. */
  readonly bid: bigint;
  /** The address that must have made the signature, if the transaction is from its sender. */
  readonly signer: Bytes;
  /** Nodes verify it like the signatures of any transaction, so rules do not. */
  signature(): RecoverableSignature;
  /** Returns why no block may record it; null if one may, now or once its nonce is next. */
  judge(state: StateReader, rulesVersion: number): 'WRONG_KEYS' | 'NOT_AUTHORISED' | 'NONCE_USED' | null;
  /** Whether earlier nonces are unused. */
  isAhead(state: StateReader): boolean;
}

/** An operation. If the type of its payload is not known, only pass payloads that its own schema has decoded. */
export interface OperationDefinition<P = unknown> {
  /** `module.operation`: part of the protocol. */
  readonly kind: string;
  /** The version of the ledger's rules that introduced the operation; the first by default. */
  readonly since?: number;
  /** Must be set if `apply` verifies signatures in the payload, which then counts towards the weight of the block. */
  readonly verifiesSignatures?: true;
  /** Set if it weighs what it stores itself. The limit on written bytes, which goes by the payload, then does not apply. */
  readonly boundsItsWrites?: true;
  /** Set if each of its events weighs at least 16. A transaction of such operations may emit as many as fit its weight. */
  readonly weighsItsEvents?: true;
  /** Set if nodes keep what it has read from earlier operations of its block, so that they can run it again alone. */
  readonly isTraceable?: true;
  /** Set if it suspends, votes or replaces keys: a member can send it when its budget of bytes is spent. */
  readonly usesReserve?: true;
  /** Whether it only stores a name under which its transaction is done once. That may precede what uses the reserve. */
  isIdempotencyKey?(payload: P, sender: Address): boolean;
  /** Returns null if the payload cannot be from that sender on that network. The result is kept while it waits. */
  openEnvelope?(payload: P, transaction: { readonly chainId: ChainId; readonly sender: Address }): Envelope | null;
  readonly schema: Codec<P>;
  /** The codes with which `apply` can refuse, in the order of its checks. Its module explains them. */
  readonly refusals?: readonly string[];
  /** Names what the operation is about in the message of a refusal. By default that is its `token`, if it has one. */
  subject?(payload: P, operations: readonly Operation[]): string;
  /**
   * For clients: names the setting that the operation overwrites, if it does nothing else. Operations that undo each
   * other name the same one.
   */
  overwrites?(payload: P, sender: Address): string;
  /** For clients: whether what the operation writes expires, so that it is sent again to renew that. */
  expires?(payload: P): boolean;
  /** Checks and applies the operation. If it refuses, the caller rolls back its writes. */
  apply(context: Context, payload: P): Outcome;
}

export function operation<P>(definition: OperationDefinition<P>): OperationDefinition<P> {
  return definition;
}

/**
 * Charges the transaction for work that is no access to the state, in units of about a microsecond. Call it before the
 * work: it ends a transaction that exceeds its limit. Does nothing before `TRANSACTION_WEIGHT_LIMITED`.
 */
export function weigh({ state }: Pick<Context, 'state'>, weight: number): void {
  if (state instanceof Overlay) state.meter.weighExtra(weight);
}

/** The weight of the transaction so far, for an operation that does as much as fits and leaves the rest to the next. */
export const weightSoFar = ({ state }: Pick<Context, 'state'>): number =>
  state instanceof Overlay ? state.meter.weight : 0;
