/** The transactions in the mempool: which are ready for a block, which are held back, and the totals of both. */

import type { Ordering } from '../admission.ts';
import type { InvalidTransaction } from '../execute.ts';
import type { MemberId, Millis, TransactionId } from '../types/ids.ts';
import { append, appendLink, type Link, type LinkedList, remove } from '../types/support/linked-list.ts';
import { type IdentifiedTransaction, summaryOf } from '../types/transaction.ts';
import { Envelopes } from './envelopes.ts';
import type { MempoolLimits } from './limits.ts';
import { createQueues, type Queue, type Queues, type Waiting } from './queues.ts';

/** Expired transactions are dropped at full seconds, so that the whole pool is searched at most once in each. */
export const sweepAfter = (validUntil: Millis): Millis => validUntil - (validUntil % 1_000) + 1_000;

interface Stop {
  readonly resumesAt: Millis;
  /** No more than the member's share of the pool. */
  readonly dropped: Set<TransactionId>;
}

export class PoolContents {
  readonly all = new Map<TransactionId, Waiting>();
  /** Transactions that could go into a block, longest waiting first. */
  readonly ready: LinkedList<Link<Waiting>> = { first: null, last: null };
  readonly queues: Queues = createQueues();
  readonly envelopes = new Envelopes();
  /** Ids of held transactions by the name that they wait for. */
  readonly held = new Map<string, Set<TransactionId>>();
  /** The same transactions, in the order in which they are checked again. */
  readonly toReview = new Set<Waiting>();
  /** Ids of transactions that a block skipped. They are checked again when the next block is final. */
  readonly suspects = new Set<TransactionId>();
  /**
   * The oldest transaction for which a block had no capacity left. Its sender comes first until it is recorded: smaller
   * ones that still fit would otherwise use up the turns of its sender and member, block after block.
   */
  leftOut: Waiting | null = null;
  /** The block time from which on the pool may have expired transactions. */
  nextSweep: Millis = Number.POSITIVE_INFINITY;
  /** The members whose transactions were checked when their budget was spent, for as long as it stays so. */
  readonly stopped = new Map<MemberId, Stop>();
  backlog = 0;
  readonly #senderBacklogMax: number;

  constructor({ senderBacklogMax }: MempoolLimits) {
    this.#senderBacklogMax = senderBacklogMax;
  }

  /** Adds a transaction that is not in the pool. It is held back until `awaited` is recorded, unless that is null. */
  add(
    now: Millis,
    queue: Queue,
    transaction: IdentifiedTransaction,
    isVerified: boolean,
    { name, awaited, envelope }: Ordering,
  ): void {
    const summary = summaryOf(transaction);
    const waiting: Waiting = {
      transaction,
      name,
      awaited,
      envelope,
      queue,
      isVerified,
      since: now,
      readyLink: null,
      previous: null,
      next: null,
    };
    this.all.set(transaction.id, waiting);
    if (envelope !== null) this.envelopes.add(waiting, envelope);
    this.queues.countIn(queue, summary.sender, transaction.size, summary.signatureCost);
    this.nextSweep = Math.min(this.nextSweep, sweepAfter(summary.validUntil));
    if (awaited === null) this.#makeReady(waiting, now);
    else this.#hold(waiting, awaited);
  }

  /** Releases the transactions that were held back for `name`. */
  release(name: string, now: Millis): void {
    if (this.held.size === 0) return;
    for (const follower of this.held.get(name) ?? []) {
      const waiting = this.all.get(follower)!;
      this.#countHeld(waiting, -1);
      this.#makeReady(waiting, now);
    }
    this.held.delete(name);
  }

  drop(id: TransactionId): void {
    const waiting = this.all.get(id);
    if (waiting === undefined) return;
    const { transaction, queue, awaited, envelope } = waiting;
    const { sender, signatureCost } = summaryOf(transaction);
    this.all.delete(id);
    if (envelope !== null) this.envelopes.remove(waiting, envelope);
    if (waiting === this.leftOut) this.leftOut = null;
    if (this.suspects.size > 0) this.suspects.delete(id);
    if (waiting.readyLink !== null) {
      this.queues.endTurn(queue);
      remove(this.ready, waiting.readyLink);
      remove(queue, waiting);
    } else this.#countHeld(waiting, -1);
    this.queues.countOut(queue, sender, transaction.size, signatureCost);
    this.#recount(queue);
    if (awaited === null) return;
    const siblings = this.held.get(awaited);
    siblings?.delete(id);
    if (siblings?.size === 0) this.held.delete(awaited);
  }

  noteSkipped(id: TransactionId, code: InvalidTransaction['code']): void {
    const waiting = this.all.get(id);
    if (waiting === undefined) return;
    this.suspects.add(id);
    if (
      code === 'BLOCK_FULL' &&
      waiting.readyLink !== null &&
      waiting.since < (this.leftOut?.since ?? Number.POSITIVE_INFINITY)
    )
      this.leftOut = waiting;
  }

  /** Updates the backlog. Call this when the number of a sender's ready transactions has changed. */
  #recount(queue: Queue): void {
    const inBacklog = Math.min(queue.cost - queue.heldCost, this.#senderBacklogMax);
    this.backlog += inBacklog - queue.inBacklog;
    queue.inBacklog = inBacklog;
  }

  #makeReady(waiting: Waiting, now: Millis): void {
    waiting.since = now;
    waiting.readyLink = appendLink(this.ready, waiting);
    append(waiting.queue, waiting);
    this.#recount(waiting.queue);
  }

  #hold(waiting: Waiting, awaited: string): void {
    const { id } = waiting.transaction;
    const siblings = this.held.get(awaited);
    if (siblings === undefined) this.held.set(awaited, new Set([id]));
    else siblings.add(id);
    this.#countHeld(waiting, 1);
  }

  #countHeld(waiting: Waiting, more: 1 | -1): void {
    const { transaction, queue } = waiting;
    if (more === 1) this.toReview.add(waiting);
    else this.toReview.delete(waiting);
    const bytes = more * transaction.size;
    for (const load of [queue, queue.owner, this.queues.total]) {
      load.heldTransactions += more;
      load.heldBytes += bytes;
      load.heldCost += more * summaryOf(transaction).signatureCost;
    }
  }
}
