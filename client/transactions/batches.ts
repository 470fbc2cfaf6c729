/** Sends more operations than fit into one transaction. */
import type { Fault, Result } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction, Operation } from '../../ledger/types/transaction.ts';
import type { ChainStatus, FinalReceipt } from '../api.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { startTimer, TIMER_MS_MAX } from '../rpc/timer.ts';
import { type SubmitManyOptions, submitMany } from './submit-many.ts';

type Outcome = Result<FinalReceipt, Fault>;

/** How many items one transaction takes. */
export interface BatchLimits<T> {
  readonly countMax: number;
  readonly bytesMax: number;
  sizeOf(item: T): number;
}

/** Upper bounds on what a transaction with one signature has besides its operations, and an operation besides its payload. */
const OVERHEAD_BYTES = 384;
const OPERATION_BYTES = 32;

/** The capacity of the transactions of a network, for items that are one operation each. */
export const operationCapacity = (
  limits: Pick<ChainStatus['limits'], 'operationsMax' | 'transactionBytesMax'>,
): BatchLimits<{ readonly operation: Operation }> => ({
  countMax: limits.operationsMax,
  bytesMax: limits.transactionBytesMax - OVERHEAD_BYTES,
  sizeOf: ({ operation }) => operation.payload.length + OPERATION_BYTES,
});

/** Returns the first items that fit into a transaction, and at least one if there is any. */
export function firstBatch<T>(items: readonly T[], { countMax, bytesMax, sizeOf }: BatchLimits<T>): readonly T[] {
  let bytes = 0;
  const end = items.findIndex((item, i) => {
    bytes += sizeOf(item);
    return i === countMax || (i > 0 && bytes > bytesMax);
  });
  return items.slice(0, end === -1 ? items.length : end);
}

/** Whether a refusal means that the operations are too much for one transaction, but may fit into several. */
export const isTooMuch = (code: string): boolean =>
  ['TRANSACTION_TOO_LARGE', 'TOO_MANY_OPERATIONS', 'RECEIPT_TOO_LARGE', 'TOO_MUCH_WORK'].includes(code);

/** Fills one transaction after the other. How much work its items take shows only when the ledger refuses it. */
export class BatchSender<T> {
  readonly #capacity: BatchLimits<T>;
  readonly #send: (batch: readonly T[]) => Promise<Outcome>;
  #countMax: number;
  #successes = 0;
  #successesToGrow = 2;

  /** `send` may report a refusal as a fault or as a receipt. */
  constructor(capacity: BatchLimits<T>, send: (batch: readonly T[]) => Promise<Outcome>) {
    this.#capacity = capacity;
    this.#send = send;
    this.#countMax = capacity.countMax;
  }

  /** Sends the first items, and halves them while they are too much. Only a single item can be refused for that. */
  async sendFirst(items: readonly T[]): Promise<{ readonly batch: readonly T[]; readonly outcome: Outcome }> {
    for (;;) {
      const batch = firstBatch(items, { ...this.#capacity, countMax: this.#countMax });
      const outcome = await this.#send(batch);
      if (outcome.ok && outcome.value.succeeded) this.#grow();
      if (batch.length === 1 || !isTooMuch(outcome.ok ? outcome.value.code : outcome.error.code))
        return { batch, outcome };
      this.#shrink(batch.length);
    }
  }

  #grow(): void {
    this.#successes++;
    if (this.#successes >= this.#successesToGrow)
      this.#countMax = Math.min(2 * this.#countMax, this.#capacity.countMax);
  }

  #shrink(refusedCount: number): void {
    this.#countMax = Math.floor(refusedCount / 2);
    // After each larger batch that fails, wait longer before the next: all items may be alike, and refusals stay on
    // the ledger.
    if (this.#successes >= this.#successesToGrow) this.#successesToGrow *= 4;
    this.#successes = 0;
  }
}

export interface ChainOptions<T> {
  readonly transactionBytesMax: number;
  /** Transactions that are submitted at once. Nodes keep only 1 MB of those of a sender that wait for one another. */
  readonly batchSize: number | (() => number);
  /** How long to wait for the next outcome. By default until the transactions expire. */
  readonly timeoutMs?: number | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Called only when the item is about to be sent, so that it does not expire while earlier ones are recorded. */
  sign(item: T, after: TransactionId | null): Promise<IdentifiedTransaction> | IdentifiedTransaction;
  /** Such an item is left out: no node would accept it, and all later ones would wait for it. */
  onTooLarge(item: T, bytes: number): void;
  onOutcome(item: T, outcome: Outcome, transaction: TransactionId): void;
}

/**
 * Sends a transaction for each item, which the ledger records after the one before it. Unlike a {@link BatchSender},
 * this puts many into one block. Returns false if it has timed out: items without an outcome may still take effect.
 */
export async function sendChain<T>(
  nodes: readonly Rpc[],
  items: Iterable<T>,
  options: ChainOptions<T>,
): Promise<boolean> {
  const { batchSize, timeoutMs, signal } = options;
  const sent = new Map<TransactionId, T>();
  async function* transactions(): AsyncGenerator<IdentifiedTransaction> {
    let after: TransactionId | null = null;
    for (const item of items) {
      const signed = await options.sign(item, after);
      if (signed.size > options.transactionBytesMax) {
        options.onTooLarge(item, signed.size);
        continue;
      }
      after = signed.id;
      sent.set(signed.id, item);
      yield signed;
    }
  }

  return submitUnlessStalled(nodes, transactions(), timeoutMs, {
    concurrency: 1,
    batchSize,
    ...(signal && { signal }),
    onOutcome({ id }, outcome) {
      options.onOutcome(sent.get(id)!, outcome, id);
      sent.delete(id);
    },
  });
}

/** Like {@link submitMany}. Returns false if it has given up, because no outcome has arrived for `timeoutMs`. */
export async function submitUnlessStalled(
  nodes: readonly Rpc[],
  transactions: AsyncIterable<IdentifiedTransaction>,
  timeoutMs: number = TIMER_MS_MAX,
  { signal, onOutcome, ...options }: SubmitManyOptions,
): Promise<boolean> {
  const stalled = new AbortController();
  const stall = (): void => stalled.abort();
  let timer = startTimer(stall, timeoutMs);
  try {
    await submitMany(nodes, transactions, {
      ...options,
      signal: signal ? AbortSignal.any([stalled.signal, signal]) : stalled.signal,
      onOutcome(transaction, outcome) {
        clearTimeout(timer);
        timer = startTimer(stall, timeoutMs);
        onOutcome?.(transaction, outcome);
      },
    });
    return true;
  } catch (error) {
    if (stalled.signal.aborted) return false;
    throw error;
  } finally {
    clearTimeout(timer);
  }
}
