/**
 * The conditions that every transaction must meet to be recorded. A block with a transaction that fails one of them is
 * invalid. The mempool refuses such a transaction, or holds it back if the condition may be met later. Signatures are
 * verified separately, before these checks, because that needs no state.
 */

import type { BlockState } from './block-state.ts';
import { DailyUse, hasReserveLeft, mayUseReserve, nextDayAt } from './budget/use.ts';
import { configAfter, type Voted } from './chain-config.ts';
import { type DedupWindow, isRecorded } from './dedup-window.ts';
import { binaryPayload, type ModuleHost, moduleNameOf } from './module/installed.ts';
import type { LedgerModule } from './module/module.ts';
import type { ChainConfig, Envelope, Limits, OperationDefinition, Sender } from './module/operation.ts';
import { countOfflineIds, hasOfflineId } from './offline-transactions.ts';
import { BYTES_BUDGETED } from './rules-version.ts';
import { type SenderCache, type SenderState, senderStateOf } from './sender-cache.ts';
import type { StateReader } from './state/overlay.ts';
import { hasThresholdKeys } from './system/members/account.ts';
import { declaringSender } from './system/validators/declare-ready.ts';
import type { Address } from './types/address.ts';
import { decodeInPlace } from './types/codec.ts';
import { err, ok, type Result } from './types/errors.ts';
import type { ChainId, MemberId, Millis, TransactionId } from './types/ids.ts';
import type { JsonRecord } from './types/json-value.ts';
import type { Succession } from './types/succession.ts';
import { type IdentifiedTransaction, type Operation, summaryOf, type TransactionSummary } from './types/transaction.ts';

/**
 * What genesis sets, and what this release can execute. Votes change the engine and all parameters but
 * `limits.windowMs`: {@link configAfter} returns those in force.
 */
export interface Rules extends ChainConfig {
  /** The latest known version of the ledger's rules: `RULES_VERSION_MAX`. */
  readonly versionMax: number;
  /** By kind. */
  readonly operations: ReadonlyMap<string, OperationDefinition>;
  readonly modules: readonly LedgerModule[];
  readonly host: ModuleHost;
  readonly chainId: ChainId;
  readonly successions: readonly Succession[];
}

/** What a transaction is checked against: the state it would be applied to and the ids recorded so far. */
export interface AdmissionContext {
  readonly state: StateReader;
  /** Cache of sender records, as read from `state`. */
  readonly senders: SenderCache;
  readonly dedupWindow: DedupWindow;
  readonly time: Millis;
  /** The version of the ledger's rules that the block follows. */
  readonly rulesVersion: number;
  readonly voted: Voted;
  /** What members have used of their budgets on the day of `time`. */
  readonly use: DailyUse;
}

export const createAdmissionContext = (parent: BlockState, time: Millis): AdmissionContext => ({
  state: parent.tree,
  senders: parent.senders,
  dedupWindow: parent.dedupWindow,
  time,
  rulesVersion: parent.rulesVersion,
  voted: parent.voted,
  use: new DailyUse(parent.tree, time),
});

/**
 * Returns `before` if no block was added since it was created, so that results of checks against it still hold.
 * Otherwise returns `now`.
 */
export const refreshContext = (before: AdmissionContext, now: AdmissionContext): AdmissionContext =>
  now.dedupWindow === before.dedupWindow ? before : now;

export type RefusalCode =
  | 'WRONG_CHAIN'
  | 'TRANSACTION_TOO_LARGE'
  | 'TOO_MANY_OPERATIONS'
  | 'UNKNOWN_OPERATION'
  | 'MALFORMED_PAYLOAD'
  | 'EXPIRED'
  | 'BEYOND_WINDOW'
  | 'DUPLICATE'
  | 'UNKNOWN_SENDER'
  | 'WRONG_KEYS'
  | 'NOT_AUTHORISED'
  | 'OFFLINE_FULL'
  | 'OVER_BUDGET'
  | 'AFTER_NOT_RECORDED'
  | 'NONCE_USED'
  | 'NONCE_AHEAD';

export interface TransactionRefusal {
  readonly code: RefusalCode;
  /** The id, name or number that was refused. */
  readonly concerns: string;
}

/** Whether a refusal concerns the `validUntil` of the transaction. */
export const concernsValidity = (code: string): boolean => code === 'EXPIRED' || code === 'BEYOND_WINDOW';

const refusal = (code: RefusalCode, concerns: string | number): Result<never, TransactionRefusal> =>
  err({ code, concerns: String(concerns) });

export interface DecodedOperation {
  readonly operation: OperationDefinition;
  readonly payload: unknown;
  /** Length of the encoded payload. */
  readonly payloadBytes: number;
}

type Form = Result<readonly DecodedOperation[], TransactionRefusal>;

/**
 * Checks whether the transaction is well-formed on this network, which needs no account. Refuses, in this order:
 * WRONG_CHAIN, what {@link checkSize} refuses, then for each operation UNKNOWN_OPERATION, MALFORMED_PAYLOAD.
 *
 * Do not keep the result while a transaction waits: decoded payloads can take twenty times the memory of their bytes.
 */
export function checkForm(
  rules: Rules,
  context: Pick<AdmissionContext, 'voted'>,
  transaction: IdentifiedTransaction,
): Form {
  const summary = summaryOf(transaction);
  if (summary.chainId !== rules.chainId) return refusal('WRONG_CHAIN', summary.chainId);
  const tooLarge = checkSize(configAfter(rules, context).limits, transaction);
  return tooLarge ?? decodeOperations(rules, context.voted, summary.operations);
}

/** Refuses, in this order: TRANSACTION_TOO_LARGE, TOO_MANY_OPERATIONS. Returns null if it is within the limits. */
export function checkSize(
  limits: Limits,
  transaction: IdentifiedTransaction,
): Result<never, TransactionRefusal> | null {
  const { size } = transaction;
  const { operationCount } = summaryOf(transaction);
  if (size > limits.transactionBytesMax) return refusal('TRANSACTION_TOO_LARGE', size);
  return operationCount > limits.operationsMax ? refusal('TOO_MANY_OPERATIONS', operationCount) : null;
}

/**
 * Only its execution needs the code of an installed module. So no upgrade makes a waiting transaction malformed, and no
 * such code runs outside the meter.
 */
function installedOperation({ host }: Rules, { modules }: Voted, kind: string): OperationDefinition | undefined {
  const name = moduleNameOf(kind);
  const version = modules.find(each => each.name === name);
  if (version === undefined) return undefined;
  return {
    kind,
    schema: binaryPayload,
    apply: (context, payload) => host(version).apply(context, kind, payload as JsonRecord),
  };
}

function decodeOperations(rules: Rules, voted: Voted, operations: readonly Operation[]): Form {
  const decoded = new Array<DecodedOperation>(operations.length);
  for (let i = 0; i < operations.length; i++) {
    const each = operations[i]!;
    const operation = rules.operations.get(each.kind) ?? installedOperation(rules, voted, each.kind);
    if (operation === undefined) return refusal('UNKNOWN_OPERATION', each.kind);
    const payload = decodeInPlace(operation.schema, each.payload);
    if (!payload.ok) {
      const { reason, offset } = payload.error;
      return refusal('MALFORMED_PAYLOAD', `${each.kind}: ${reason}, after ${offset} bytes`);
    }
    decoded[i] = { operation, payload: payload.value, payloadBytes: each.payload.length };
  }
  return ok(decoded);
}

/**
 * Returns whether the transaction's `validUntil` lies beyond the deduplication window at `time`. The ids of such
 * transactions are kept in state.
 */
export const isOffline = (rules: Rules, { validUntil }: TransactionSummary, time: Millis): boolean =>
  validUntil > time + rules.limits.windowMs;

/**
 * Checks expiry, uniqueness and sender. Refuses, in this order: UNKNOWN_OPERATION (the network does not yet follow the
 * rules that introduced it), EXPIRED, BEYOND_WINDOW, DUPLICATE, UNKNOWN_SENDER (no account, and no validator that
 * declares its readiness), WRONG_KEYS (a signature is not by a key of the account, or the number of signatures is not
 * its threshold), what an {@link Envelope} is refused for,
 * NOT_AUTHORISED (no `submit` role), OFFLINE_FULL, OVER_BUDGET (concerns the time at which the next day begins).
 */
export function checkAgainstState(
  rules: Rules,
  context: AdmissionContext,
  transaction: IdentifiedTransaction,
): Result<Sender, TransactionRefusal> {
  const { id } = transaction;
  const summary = summaryOf(transaction);
  const { sender: address, validUntil, soleKey } = summary;
  const { time } = context;
  const { limits, engine } = configAfter(rules, context);
  const early = context.rulesVersion < rules.versionMax ? laterOperation(rules, context, summary) : null;
  if (early !== null) return refusal('UNKNOWN_OPERATION', early);
  if (validUntil < time) return refusal('EXPIRED', validUntil);
  if (validUntil > time + limits.offlineWindowMs) return refusal('BEYOND_WINDOW', validUntil);
  const senderState = senderStateOf(context.senders, context.state, transaction);
  if (wasRecordedBy(rules, context, senderState, id)) return refusal('DUPLICATE', id);
  const sender = senderState?.sender ?? declaringSender(context, engine, transaction);
  if (sender === null) return refusal('UNKNOWN_SENDER', address);
  if (senderState === null) {
    // Only the ids of accounts are looked up beyond the window.
    if (isOffline(rules, summary, time)) return refusal('BEYOND_WINDOW', validUntil);
  } else if (soleKey === null || soleKey !== senderState.submitKey) {
    if (summary.signatureCount === 0) {
      const verdict = judgeEnvelope(rules, context, transaction);
      if (verdict !== null) return refusal(verdict, address);
    } else if (!hasThresholdKeys(senderState.account, transaction.signatures)) return refusal('WRONG_KEYS', address);
    if (!sender.roles.includes('submit')) return refusal('NOT_AUTHORISED', address);
  }
  if (isOffline(rules, summary, time) && countOfflineIds(context.state, address, time) >= limits.offlineTransactionsMax)
    return refusal('OFFLINE_FULL', address);
  if (isBudgetSpent(rules, context, sender.member)) {
    const isExempt = mayUseReserve(rules.operations, summary.operations, sender) && hasReserveLeft(context.use, sender);
    if (!isExempt) return refusal('OVER_BUDGET', nextDayAt(time));
  }
  return ok(sender);
}

/** The transaction that reaches the budget is valid, so that none is too large for it, and none has to be undone. */
export const isBudgetSpent = (rules: Rules, context: AdmissionContext, member: MemberId): boolean =>
  context.rulesVersion >= BYTES_BUDGETED &&
  context.use.ofMember(member).bytes >= configAfter(rules, context).budget.bytesPerDay;

/** The `validUntil` of an envelope is a multiple of this. */
export const envelopeStepMs = ({ windowMs }: Limits): Millis => Math.min(60_000, Math.ceil(windowMs / 4));

/** A transaction is judged several times between its arrival and its block. */
const envelopes = new WeakMap<IdentifiedTransaction, Envelope>();

/** For the maker of a valid envelope, who has opened it already. */
export const keepOpened = (transaction: IdentifiedTransaction, envelope: Envelope): void =>
  void envelopes.set(transaction, envelope);

/** Whether a transaction can only be valid as an envelope. */
export const isEnvelope = (transaction: IdentifiedTransaction): boolean => summaryOf(transaction).signatureCount === 0;

/** Returns null if the transaction is no valid envelope. */
export function openEnvelope(rules: Rules, transaction: IdentifiedTransaction): Envelope | null {
  if (!isEnvelope(transaction)) return null;
  const summary = summaryOf(transaction);
  const { validUntil, after, operationCount } = summary;
  if (operationCount !== 1 || after !== null || validUntil % envelopeStepMs(rules.limits) !== 0) return null;
  const known = envelopes.get(transaction);
  if (known !== undefined) return known;
  const { salt, operations } = transaction.body;
  const operation = rules.operations.get(operations[0]!.kind);
  if (operation?.openEnvelope === undefined || salt.some(byte => byte !== 0)) return null;
  const payload = decodeInPlace(operation.schema, operations[0]!.payload);
  const envelope = payload.ok ? operation.openEnvelope(payload.value, summary) : null;
  if (envelope !== null) envelopes.set(transaction, envelope);
  return envelope;
}

/** Judges a transaction without signatures. */
function judgeEnvelope(
  rules: Rules,
  { state, time, rulesVersion }: AdmissionContext,
  transaction: IdentifiedTransaction,
): ReturnType<Envelope['judge']> {
  const envelope = isOffline(rules, summaryOf(transaction), time) ? null : openEnvelope(rules, transaction);
  return envelope === null ? 'WRONG_KEYS' : envelope.judge(state, rulesVersion);
}

/** The name under which others wait for a transaction, and the name that it waits for itself. */
export interface Ordering {
  readonly name: string;
  readonly awaited: string | null;
  readonly envelope: Envelope | null;
}

export const nonceName = (sender: Address, nonce: bigint): string => `${sender}/${nonce}`;

/** The names are ids, except that envelopes follow each other by their sender and nonce. */
export function orderingOf(rules: Rules, transaction: IdentifiedTransaction): Ordering {
  const { sender, after } = summaryOf(transaction);
  const envelope = openEnvelope(rules, transaction);
  if (envelope === null) return { name: transaction.id, awaited: after, envelope };
  return { name: nonceName(sender, envelope.nonce), awaited: nonceName(sender, envelope.nonce - 1n), envelope };
}

/**
 * Returns the kind of an operation that a later version of the rules introduces, as older releases refuse it, too. Does
 * not decode the payloads: anyone can send large ones, and most useless transactions are refused by the checks after
 * it.
 */
const laterOperation = (
  rules: Rules,
  { rulesVersion }: AdmissionContext,
  { operations }: TransactionSummary,
): string | null =>
  operations.find(({ kind }) => (rules.operations.get(kind)?.since ?? 0) > rulesVersion)?.kind ?? null;

/**
 * Returns whether a transaction was recorded: within the deduplication window, or earlier if its id is kept in state.
 */
export const wasRecorded = (rules: Rules, { state, dedupWindow, time }: AdmissionContext, id: TransactionId): boolean =>
  isRecorded(dedupWindow, id, time, rules.limits.windowMs) || hasOfflineId(state, id, time);

/**
 * Same as {@link wasRecorded}, for a transaction whose sender is known. Much faster, because it reads the state only
 * for senders of offline transactions.
 */
export function isDuplicate(rules: Rules, context: AdmissionContext, transaction: IdentifiedTransaction): boolean {
  const senderState = senderStateOf(context.senders, context.state, transaction);
  return wasRecordedBy(rules, context, senderState, transaction.id);
}

const wasRecordedBy = (
  rules: Rules,
  { state, dedupWindow, time }: AdmissionContext,
  sender: SenderState | null,
  id: TransactionId,
): boolean =>
  isRecorded(dedupWindow, id, time, rules.limits.windowMs) ||
  (sender?.mayHaveOfflineIds === true && hasOfflineId(state, id, time));

/**
 * Refuses with AFTER_NOT_RECORDED while the transaction that this one names as `after` is not recorded. The check may
 * pass later, unless that transaction was recorded so long ago that its id is forgotten. Refuses an envelope with
 * NONCE_AHEAD while earlier nonces are unused.
 */
export function checkDependency(
  rules: Rules,
  context: AdmissionContext,
  transaction: IdentifiedTransaction,
): Result<null, TransactionRefusal> {
  const { after, sender } = summaryOf(transaction);
  if (openEnvelope(rules, transaction)?.isAhead(context.state)) return refusal('NONCE_AHEAD', sender);
  return after === null || wasRecorded(rules, context, after) ? ok(null) : refusal('AFTER_NOT_RECORDED', after);
}
