/** Puts concurrent requests into shared transactions: a group commit. */

import type { ChainStatus, FinalReceipt } from '../../../../client/api.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { type BatchLimits, firstBatch, isTooMuch, operationCapacity } from '../../../../client/transactions/batches.ts';
import { refusalFault } from '../../../../client/transactions/refusals.ts';
import { submitUntilFinal } from '../../../../client/transactions/submit.ts';
import { createTransactionBody, signBody } from '../../../../client/transactions/transaction.ts';
import { asVaultFault, type Signatory, waitingAtMost } from '../../../../client/wallet/signing-key.ts';
import { type Fault, FaultError } from '../../../../ledger/types/errors.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import type { Revision } from '../../rules/records.ts';
import type { Decline, DeclineCode } from '../../rules/request.ts';
import { REQUEST_TIMEOUT_MS, timedOut, tooLarge, tooMany } from './faults.ts';
import type { Follower } from './follower.ts';

const IN_FLIGHT_MAX = 4;
const WAITING_MAX = 20_000;
const WAITING_BYTES_MAX = 64 * 1024 * 1024;
const VALID_MS = 20_000;
/** Longer than it is valid, so that nothing overtakes a transaction whose outcome is unknown. */
const GIVE_UP_MS = 60_000;

export interface Outcome {
  /** The revisions before and after the request. The replica has reached both. */
  readonly before: Revision;
  readonly revision: Revision;
  readonly decline: Required<Decline> | null;
}

export interface SendOptions {
  /** Requests with the same one take effect in order. If one is lost, so are those that wait behind it. */
  readonly order?: string | undefined;
  /** Goes ahead of the others, and has no order. */
  readonly isUrgent?: true;
}

interface Waiting extends SendOptions, PromiseWithResolvers<Outcome> {
  readonly operation: Operation;
  readonly since: number;
  /** It was too much work together with others. */
  isAlone: boolean;
}

export interface WriterPorts {
  readonly rpc: Rpc;
  readonly wallet: Signatory;
  readonly status: Pick<ChainStatus, 'chainId' | 'limits'>;
  readonly follower: Pick<Follower, 'now' | 'reach'>;
  readonly stopped: AbortSignal;
  onFault(fault: Fault): void;
}

export class Writer {
  readonly #ports: WriterPorts;
  readonly #inFlight = new Set<readonly Waiting[]>();
  #capacity: BatchLimits<Pick<Waiting, 'operation'>>;
  #queue: Waiting[] = [];
  #queuedBytes = 0;
  #isScheduled = false;
  /** Orders with a request that nodes have dropped for the budget. Nothing may overtake it before it has expired. */
  readonly #dropped = new Map<string | undefined, FaultError>();

  constructor(ports: WriterPorts) {
    this.#ports = ports;
    this.#capacity = operationCapacity(ports.status.limits);
    const timer = setInterval(() => this.#timeOut(), 500);
    ports.stopped.addEventListener('abort', () => clearInterval(timer));
  }

  /** Rejects with one of the faults of faults.ts, or with that of the node. */
  async send(operation: Operation, options: SendOptions = {}): Promise<Outcome> {
    if (this.#dropped.has(options.order)) throw this.#dropped.get(options.order);
    const bytes = this.#capacity.sizeOf({ operation });
    if (bytes > this.#capacity.bytesMax) throw tooLarge();
    if (!options.isUrgent && (this.#queue.length >= WAITING_MAX || this.#queuedBytes > WAITING_BYTES_MAX))
      throw tooMany();
    const waiting = {
      ...options,
      ...Promise.withResolvers<Outcome>(),
      operation,
      since: performance.now(),
      isAlone: false,
    };
    if (options.isUrgent) this.#queue.unshift(waiting);
    else this.#queue.push(waiting);
    this.#queuedBytes += bytes;
    this.#schedule();
    return waiting.promise;
  }

  /** A vote can change them. */
  async refreshLimits(): Promise<void> {
    const status = await this.#ports.rpc.call('chain_getStatus', {}, { totalTimeoutMs: REQUEST_TIMEOUT_MS });
    if (status.ok) this.#capacity = operationCapacity(status.value.limits);
  }

  #setQueue(queue: Waiting[]): void {
    this.#queue = queue;
    this.#queuedBytes = queue.reduce((sum, waiting) => sum + this.#capacity.sizeOf(waiting), 0);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(() => {
      this.#isScheduled = false;
      for (let batch = this.#take(); batch.length > 0; batch = this.#take()) void this.#submit(batch);
    });
  }

  /** While a transaction is on its way, requests gather for the next, until that is full. */
  #take(): readonly Waiting[] {
    const { countMax, bytesMax } = this.#capacity;
    const isPressing = this.#inFlight.size === 0 || this.#queue[0]?.isUrgent;
    const mayBeFull = this.#queue.length >= countMax || this.#queuedBytes >= bytesMax;
    if (this.#inFlight.size >= IN_FLIGHT_MAX || !(isPressing || mayBeFull)) return [];
    const blocked = new Set([...this.#inFlight].flat().map(({ order }) => order));
    const ready = this.#queue.filter(({ order }) => order === undefined || !blocked.has(order));
    const alone = ready.findIndex(({ isAlone }) => isAlone);
    // A request that must go alone ends the batch before it, or is the whole batch if it is the first.
    const candidates = alone < 0 ? ready : ready.slice(0, Math.max(alone, 1));
    const batch = new Set(firstBatch<Waiting>(candidates, this.#capacity));
    this.#setQueue(this.#queue.filter(each => !batch.has(each)));
    return [...batch];
  }

  async #submit(batch: readonly Waiting[]): Promise<void> {
    const { rpc, wallet, status, follower, stopped: signal } = this.#ports;
    this.#inFlight.add(batch);
    const operations = batch.map(({ operation }) => operation);
    const draft = {
      chainId: status.chainId,
      sender: wallet.address,
      validUntil: follower.now() + VALID_MS,
      operations,
    };
    const key = waitingAtMost(wallet.key, { timeoutMs: REQUEST_TIMEOUT_MS, signal });
    const sent = await Promise.resolve(signBody(createTransactionBody(draft), key))
      .then(signed => submitUntilFinal(rpc, signed, { timeoutMs: GIVE_UP_MS, signal }))
      .catch(error => (signal.aborted ? null : asVaultFault(error)));
    if (sent === null) return;
    const isOverLimit = !sent.ok && isTooMuch(sent.error.code);
    if (isOverLimit) await this.refreshLimits();
    this.#inFlight.delete(batch);
    if (isOverLimit && batch.length === 1) batch[0]!.reject(tooLarge());
    else if (isOverLimit && firstBatch(batch, this.#capacity).length < batch.length)
      this.#setQueue([...batch, ...this.#queue]);
    else if (!sent.ok) {
      this.#ports.onFault(sent.error);
      this.#lose(batch, new FaultError(sent.error));
    } else if (sent.value.succeeded) this.#answer(batch, sent.value);
    else this.#sendAgain(batch, sent.value, refusalFault(sent.value, operations, wallet.address));
    this.#schedule();
  }

  #answer(batch: readonly Waiting[], { events }: FinalReceipt): void {
    const outcomes = events.filter(({ kind }) => kind === 'coordination.applied' || kind === 'coordination.declined');
    this.#ports.follower.reach(Number(outcomes.at(-1)!.attributes.position)).then(
      () => {
        for (const [at, { resolve }] of batch.entries()) {
          const { revision, before = revision, reason, step } = outcomes[at]!.attributes;
          const decline = reason === undefined ? null : { code: reason as DeclineCode, step: Number(step) };
          resolve({ before: Number(before), revision: Number(revision), decline });
        }
      },
      error => this.#lose(batch, error),
    );
  }

  /** One request has had the whole transaction refused. */
  #sendAgain(batch: readonly Waiting[], { operation, code }: FinalReceipt, fault: Fault): void {
    const refused = batch[operation]!;
    const isOfSize = isTooMuch(code) || code === 'TOO_MANY_CHANGES';
    refused.isAlone = isOfSize && batch.length > 1;
    if (!refused.isAlone) refused.reject(isOfSize ? tooLarge() : new FaultError(fault));
    this.#setQueue([...batch.filter(each => each !== refused || each.isAlone), ...this.#queue]);
  }

  #lose(lost: readonly Waiting[], error: unknown): void {
    const orders = new Set(lost.map(({ order }) => order));
    const all = new Set([...lost, ...this.#queue.filter(({ order }) => order !== undefined && orders.has(order))]);
    if (error instanceof FaultError && error.data?.lastError === 'OVER_BUDGET') this.#holdBack(orders, error);
    for (const { reject } of all) reject(error);
    this.#setQueue(this.#queue.filter(each => !all.has(each)));
  }

  #holdBack(orders: ReadonlySet<string | undefined>, { message, hint }: Fault): void {
    const refusal = new FaultError({ code: 'OVER_BUDGET', message, hint });
    for (const order of orders) {
      if (order === undefined) continue;
      this.#dropped.set(order, refusal);
      setTimeout(() => this.#dropped.delete(order), GIVE_UP_MS).unref();
    }
  }

  #timeOut(): void {
    const limit = performance.now() - REQUEST_TIMEOUT_MS;
    const late = this.#queue.filter(({ since }) => since < limit);
    if (late.length > 0) this.#lose(late, timedOut());
    for (const { since, reject } of [...this.#inFlight].flat()) if (since < limit) reject(timedOut());
  }
}
