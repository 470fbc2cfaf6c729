/**
 * The rules of a block, in the order in which they are checked. Execution is deterministic: the result depends only on
 * the parent's state and the block. Each transaction is either recorded, with a receipt that says whether it succeeded,
 * or makes the block invalid.
 */

import {
  type AdmissionContext,
  checkAgainstState,
  checkDependency,
  checkForm,
  type DecodedOperation,
  isOffline,
  openEnvelope,
  type Rules,
  type TransactionRefusal,
} from './admission.ts';
import type { BlockState } from './block-state.ts';
import { receiptBytes } from './budget/measure.ts';
import { DailyUse } from './budget/use.ts';
import { configAfter } from './chain-config.ts';
import { extendDedupWindow } from './dedup-window.ts';
import { clipConcerns, createEventCollector } from './event-collector.ts';
import type { OpenBlock } from './module/module.ts';
import { type ChainConfig, type Context, type Outcome, refuse, type Sender } from './module/operation.ts';
import { storeOfflineId } from './offline-transactions.ts';
import {
  ACCESSES_LIMITED,
  BYTES_BUDGETED,
  LONG_RECEIPTS,
  RECEIPT_BYTES_LIMITED,
  TRANSACTION_WEIGHT_LIMITED,
  WEIGHT_LIMITED,
} from './rules-version.ts';
import { changesSenderRecord, senderCacheAfter } from './sender-cache.ts';
import { AccessLimitError, type Meter, type Work } from './state/meter.ts';
import { type ChangeSizes, FEW_WRITES_BYTES_MAX, Overlay } from './state/overlay.ts';
import { checkRulesKnown } from './system/validators/rules.ts';
import type { Address } from './types/address.ts';
import { assert } from './types/assert.ts';
import type { Bytes } from './types/bytes.ts';
import { err, FaultError, ok, type Result, unwrap } from './types/errors.ts';
import type { Height, Millis, TransactionId } from './types/ids.ts';
import { EVENTS_BYTES_MAX, EVENTS_MAX, type Receipt } from './types/receipt.ts';
import type { Successor } from './types/succession.ts';
import type { Coroutine } from './types/support/coroutine.ts';
import { type IdentifiedTransaction, summaryOf } from './types/transaction.ts';

/**
 * Why a block cannot contain a transaction at this point. A block that does is invalid, permanently and on every node.
 */
export interface InvalidTransaction {
  readonly code: TransactionRefusal['code'] | 'BLOCK_FULL' | 'SENDER_SHARE_EXCEEDED';
  readonly concerns: string;
  readonly transaction: TransactionId;
}

/** An operation threw an exception. This is a bug in its module, whatever the client sent. */
export interface ModuleFailure {
  readonly transaction: TransactionId;
  readonly kind: string;
  readonly error: unknown;
}

/** The result of executing a block, before anything is hashed. */
export interface ExecutionResult {
  readonly transactions: readonly IdentifiedTransaction[];
  readonly receipts: readonly Receipt[];
  readonly ids: ReadonlySet<TransactionId>;
  /** Net writes to the state; null deletes. */
  readonly changes: ReadonlyMap<string, Bytes | null>;
  /** The previous values under the keys of `changes`. Writing them restores the parent's state. */
  readonly undo: ReadonlyMap<string, Bytes | null>;
  /** What traceable operations have read from earlier ones of the block, by {@link inputKey}. */
  readonly inputs?: ReadonlyMap<string, Bytes | null> | undefined;
  /** For the developers of the modules. The ledger treats a failed operation as refused. */
  readonly failures: readonly ModuleFailure[];
}

/** Names an entry of the state as an operation has found it, by its place in the block. */
export const inputKey = (transaction: number, operation: number, key: string): string =>
  `${transaction} ${operation} ${key}`;

const invalid = (transaction: TransactionId, { code, concerns }: Omit<InvalidTransaction, 'transaction'>) =>
  err({ code, concerns, transaction });

/** Number of operations after which block execution yields. A transaction is never interrupted. */
const OPERATIONS_PER_STEP = 16;
/**
 * It also yields after this many accesses and bytes together: one operation can take as long as thousands of others.
 */
const WORK_PER_STEP = 8_192;

export interface BlockContent {
  readonly time: Millis;
  readonly transactions: readonly IdentifiedTransaction[];
  /** As in {@link Context}. Empty by default. */
  readonly successors?: readonly Successor[] | undefined;
}

export function* executeBlock(
  rules: Rules,
  parent: BlockState,
  { time, transactions, successors }: BlockContent,
): Coroutine<Result<ExecutionResult, InvalidTransaction>> {
  const execution = new BlockExecution(rules, parent, time, successors);
  let operations = 0;
  let work = 0;
  for (let i = 0; i < transactions.length; i++) {
    const transaction = transactions[i]!;
    const receipt = execution.applyTransaction(transaction);
    if (!receipt.ok) return receipt;
    operations += summaryOf(transaction).operationCount;
    work += execution.lastWork().accesses + transaction.size;
    if (operations < OPERATIONS_PER_STEP && work < WORK_PER_STEP) continue;
    operations = 0;
    work = 0;
    yield;
  }
  // Returns the given list, not a copy, because its transactions root is cached by list.
  return ok({ ...execution.finish(), transactions });
}

const NOBODY: readonly Successor[] = [];

/** A block under construction on top of its parent. */
export class BlockExecution {
  readonly #rules: Rules;
  readonly #config: ChainConfig;
  readonly #height: Height;
  readonly #state: Overlay;
  readonly #ids = new Set<TransactionId>();
  readonly #transactions: IdentifiedTransaction[] = [];
  readonly #receipts: Receipt[] = [];
  readonly #failures: ModuleFailure[] = [];
  /** Number of transactions in this block by sender. */
  readonly #senderCounts = new Map<Address, number>();
  readonly #successors: readonly Successor[];
  readonly #inputs = new Map<string, Bytes | null>();
  readonly #openBlocks: readonly OpenBlock[];
  #admission: AdmissionContext;
  #bytes = 0;
  #weight = 0;

  /**
   * `time` must be later than the parent's. Throws RULES_TOO_NEW if this release does not know the rules of the block,
   * and MODULE_NOT_INSTALLED if the node lacks one of its modules.
   */
  constructor(rules: Rules, parent: BlockState, time: Millis, successors: readonly Successor[] = NOBODY) {
    unwrap(checkRulesKnown(parent.rulesVersion, rules.versionMax));
    for (const version of parent.voted.modules) rules.host(version);
    this.#rules = rules;
    this.#config = configAfter(rules, parent);
    this.#height = parent.header.height + 1;
    this.#state = new Overlay(parent.tree);
    this.#successors = successors;
    const dedupWindow = extendDedupWindow(parent.dedupWindow, time, this.#ids);
    const { senders, rulesVersion, voted } = parent;
    const use = new DailyUse(parent.tree, time);
    this.#admission = { state: this.#state, senders, dedupWindow, time, rulesVersion, voted, use };
    const context = { state: this.#state, height: this.#height, time, rulesVersion, config: this.#config, parent };
    this.#openBlocks = rules.modules.flatMap(module => module.openBlock?.(context) ?? []);
  }

  /** Whether no further transaction may follow, however small it is. */
  isFull(): boolean {
    if (this.#transactions.length >= this.#config.limits.blockTransactionsMax) return true;
    return this.#weight >= FULL_WEIGHT && this.#admission.rulesVersion >= WEIGHT_LIMITED;
  }

  /**
   * Records a transaction and returns its receipt. If no valid block can contain the transaction at this point, returns
   * the reason and changes nothing.
   */
  applyTransaction(transaction: IdentifiedTransaction): Result<Receipt, InvalidTransaction> {
    const { id, size } = transaction;
    const form = checkForm(this.#rules, this.#admission, transaction);
    if (!form.ok) return invalid(id, form.error);
    const sender = checkAgainstState(this.#rules, this.#admission, transaction);
    if (!sender.ok) return invalid(id, sender.error);
    const after = checkDependency(this.#rules, this.#admission, transaction);
    if (!after.ok) return invalid(id, after.error);
    const { limits } = this.#config;
    const { address } = sender.value;
    const share = this.#senderCounts.get(address) ?? 0;
    if (share >= limits.senderTransactionsMax) return invalid(id, { code: 'SENDER_SHARE_EXCEEDED', concerns: address });
    if (this.isFull() || this.#bytes + size > limits.blockBytesMax)
      return invalid(id, { code: 'BLOCK_FULL', concerns: String(this.#transactions.length) });
    this.#ids.add(id);
    this.#bytes += size;
    this.#senderCounts.set(address, share + 1);
    const receipt = this.#execute(transaction, sender.value, form.value);
    this.#transactions.push(transaction);
    this.#receipts.push(receipt);
    return ok(receipt);
  }

  #execute(transaction: IdentifiedTransaction, sender: Sender, operations: readonly DecodedOperation[]): Receipt {
    const state = this.#state;
    const { time, rulesVersion } = this.#admission;
    const { id } = transaction;
    const summary = summaryOf(transaction);
    const checkpoint = state.checkpoint();
    // What admission has read must not count: it depends on the cache of senders.
    state.meter.startTransaction();
    if (isOffline(this.#rules, summary, time))
      storeOfflineId(state, sender.address, { id, validUntil: summary.validUntil }, time);
    const config = this.#config;
    const context = {
      chainId: this.#rules.chainId,
      state,
      sender,
      time,
      height: this.#height,
      transaction: id,
      operationIndex: 0,
      envelope: openEnvelope(this.#rules, transaction),
      limits: config.limits,
      rulesVersion,
      config,
      successors: this.#successors,
      emit: collector.emit,
    };
    state.meter.startOperations(
      accessesMaxOf(rulesVersion, operations),
      rulesVersion >= TRANSACTION_WEIGHT_LIMITED ? TRANSACTION_WEIGHT_MAX : null,
    );
    const receipt = applyOperations(state, context, operations, this.#apply);
    state.meter.stop();
    for (const block of this.#openBlocks) block.add(receipt);
    this.#weight += state.meter.weight;
    if (rulesVersion >= BYTES_BUDGETED) {
      const bytes = transaction.size + receiptBytes(receipt) + state.storedBytesSince(checkpoint);
      this.#admission.use.charge(sender, bytes, config.budget.bytesPerDay);
    }
    // The next transaction must see a changed record, and the states that share the cache must not.
    if (state.wroteSince(checkpoint, changesSenderRecord)) {
      const keys = state.keysSince(checkpoint).filter(changesSenderRecord);
      this.#admission = { ...this.#admission, senders: senderCacheAfter(this.#admission.senders, keys) };
    }
    state.releaseCheckpoints();
    return receipt;
  }

  readonly #apply: Apply = (context, operation, index) => {
    const { meter } = this.#state;
    if (!operation.operation.isTraceable) return applyOne(meter, context, operation, this.#failures);
    return this.#state.watch(
      () => applyOne(meter, context, operation, this.#failures),
      (key, value) => this.#inputs.set(inputKey(this.#receipts.length, index, key), value),
    );
  };

  /** The work of the transaction that {@link applyTransaction} has just recorded. */
  lastWork(): Work {
    const { accesses, weight, changes } = this.#state.meter;
    return { accesses, weight, changes };
  }

  finish(): ExecutionResult {
    const state = this.#state;
    for (const block of this.#openBlocks) block.close();
    this.#admission.use.writeTo(state);
    return {
      transactions: this.#transactions,
      receipts: this.#receipts,
      ids: this.#ids,
      changes: state.writes(),
      undo: state.undoData(),
      inputs: this.#inputs,
      failures: this.#failures,
    };
  }
}

/**
 * Shared by all blocks. The operations of a transaction run without interruption, so two transactions never use it at
 * the same time.
 */
const collector = createEventCollector();

/**
 * No transaction may follow once a block has this weight. Otherwise a dishonest proposer could fill a block with
 * transactions that each take a second, or change tens of thousands of entries. The one that reaches it is valid, so
 * that every transaction fits into a block, and a proposer never has to undo one.
 */
const FULL_WEIGHT = 200_000;

/**
 * A transaction is never interrupted, and one view must cover building and validating it: one that takes longer is
 * never recorded, and stalls the network at each attempt. This is enough for the longest proof of a deal, and to move
 * one container, whatever other members have stated about the contents.
 */
const TRANSACTION_WEIGHT_MAX = 250_000;
/** Reads take longer than their weight says, so a transaction that only reads has to end sooner. */
const ACCESSES_MAX = 120_000;

/** The limit until the weight is limited too, plus one for each byte of the payloads. */
const BASE_ACCESSES = 200_000;

function accessesMaxOf(rulesVersion: number, operations: readonly DecodedOperation[]): number | null {
  if (rulesVersion >= TRANSACTION_WEIGHT_LIMITED) return ACCESSES_MAX;
  if (rulesVersion < ACCESSES_LIMITED) return null;
  return operations.reduce((accesses, { payloadBytes }) => accesses + payloadBytes, BASE_ACCESSES);
}

const UNWEIGHED_EVENTS_MAX = 2_000;

const weighsItsEvents = ({ operation }: DecodedOperation): boolean => operation.weighsItsEvents === true;

const eventsMaxOf = (rulesVersion: number, operations: readonly DecodedOperation[]): number =>
  rulesVersion >= LONG_RECEIPTS && operations.every(weighsItsEvents) ? EVENTS_MAX : UNWEIGHED_EVENTS_MAX;

/**
 * For each byte that long keys add to the indexes of every node, beyond the size of the payload and of the replaced
 * entries. It stands for disk space: one long id can be copied into hundreds of keys in a millisecond.
 */
const LONG_KEY_BYTE_WEIGHT = 32;

const weightOfLongKeys = ({ longKeyBytes, replacedBytes }: ChangeSizes, { payloadBytes }: DecodedOperation): number =>
  LONG_KEY_BYTE_WEIGHT * Math.max(0, longKeyBytes - payloadBytes - replacedBytes);

/**
 * State entries that an operation may change without being counted: a fixed number, plus one for each
 * {@link BYTES_PER_CHANGE} bytes of its payload.
 */
const FREE_CHANGES = 100;
const BYTES_PER_CHANGE = 3;
/**
 * Bound on the counted changes of all operations of a transaction: enough to empty one full container. Every node
 * executes a transaction without interruption. Without the bound, a short transaction could empty a hundred containers,
 * fail at the end, and be sent again forever.
 */
const COUNTED_CHANGES_MAX = 8_000;

/**
 * Bytes that an operation may write, including keys: a fixed number, plus a multiple of its payload and of the size of
 * the replaced entries. Every node stores the written data permanently. Without the bound, a small payload could be
 * copied to many long keys.
 */
const FREE_BYTES = 16 * 1024;
const WRITTEN_PER_BYTE = 64;
const WRITTEN_PER_REPLACED = 4;
assert(FEW_WRITES_BYTES_MAX <= FREE_BYTES, 'unmeasured writes could exceed the limit');

/** How many changes of an operation count towards {@link COUNTED_CHANGES_MAX}. */
const countedChanges = ({ entries }: ChangeSizes, { payloadBytes }: DecodedOperation): number =>
  Math.max(0, entries - FREE_CHANGES - Math.floor(payloadBytes / BYTES_PER_CHANGE));

const writesTooMuch = (
  { writtenBytes, replacedBytes }: ChangeSizes,
  { operation, payloadBytes }: DecodedOperation,
): boolean =>
  !operation.boundsItsWrites &&
  writtenBytes > FREE_BYTES + WRITTEN_PER_BYTE * payloadBytes + WRITTEN_PER_REPLACED * replacedBytes;

type Apply = (context: Context, operation: DecodedOperation, index: number) => Outcome;

/**
 * Applies all operations or none. If one is refused, those before it are rolled back, and the receipt has the code of
 * the refusal.
 */
function applyOperations(
  state: Overlay,
  context: Context & { operationIndex: number },
  operations: readonly DecodedOperation[],
  apply: Apply,
): Receipt {
  const start = state.checkpoint();
  const { transaction, rulesVersion } = context;
  const bytesMax = rulesVersion >= RECEIPT_BYTES_LIMITED ? EVENTS_BYTES_MAX : Number.POSITIVE_INFINITY;
  collector.reset(eventsMaxOf(rulesVersion, operations), bytesMax);
  let counted = 0;
  for (let index = 0; index < operations.length; index++) {
    const operation = operations[index]!;
    const before = state.checkpoint();
    context.operationIndex = index;
    let outcome = apply(context, operation, index);
    if (outcome.ok && collector.isTooLarge()) outcome = refuse('RECEIPT_TOO_LARGE');
    // Most operations write only a few entries. That is cheap to detect, whereas measuring the changes is not.
    if (outcome.ok && !state.hasFewWritesSince(before)) {
      const changes = state.changesSince(before);
      state.meter.changes += changes.entries;
      counted += countedChanges(changes, operation);
      if (counted > COUNTED_CHANGES_MAX) outcome = refuse('TOO_MANY_CHANGES', `${counted} entries`);
      else if (writesTooMuch(changes, operation)) outcome = refuse('TOO_MANY_CHANGES', `${changes.writtenBytes} bytes`);
      else if (!state.meter.tryWeighExtra(weightOfLongKeys(changes, operation))) outcome = refuse('TOO_MUCH_WORK');
    }
    if (outcome.ok) continue;
    state.rollback(start);
    state.meter.changes = 0;
    const concerns = clipConcerns(outcome.concerns);
    return { transaction, succeeded: false, operation: index, code: outcome.code, concerns, events: [] };
  }
  return { transaction, succeeded: true, operation: 0, code: '', concerns: '', events: collector.events() };
}

/**
 * Applies one operation. An exception counts as a refusal, and its writes are rolled back. Otherwise a client that
 * finds a bug in a module could stop all nodes with it, one after the other. If only some nodes throw, their state
 * roots differ, which is detected. A {@link FaultError} comes from failing storage and says nothing about the
 * operation, so it is rethrown.
 */
function applyOne(
  meter: Meter,
  context: Context,
  { operation, payload, payloadBytes }: DecodedOperation,
  failures: ModuleFailure[],
): Outcome {
  try {
    if (operation.verifiesSignatures) meter.weighSignatures(payloadBytes);
    return operation.apply(context, payload);
  } catch (error) {
    if (error instanceof FaultError) throw error;
    if (error instanceof AccessLimitError) return refuse('TOO_MUCH_WORK');
    const { kind } = operation;
    failures.push({ transaction: context.transaction, kind, error });
    return refuse('MODULE_FAILED', kind);
  }
}
