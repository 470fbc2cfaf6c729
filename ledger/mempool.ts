/**
 * Transactions that wait for a block. The pool is bounded in bytes and number: in total, for each member, and for each
 * sender. When it is full, it refuses new transactions; it never evicts accepted ones.
 *
 * Blocks are filled round robin: senders take turns, and each sender's transactions are taken in order of arrival. A
 * sender that floods the pool therefore delays only itself.
 *
 * A transaction that names another one as `after` is held back until that one is recorded. It can wait for as long as
 * it is valid, so held transactions may use only an eighth of each bound.
 *
 * The figures by which a node decides that it is busy count each transaction with the cost of its signatures, which is
 * 1 for most (`types/signature-cost.ts`).
 */

import {
  type AdmissionContext,
  checkAgainstState,
  checkDependency,
  checkForm,
  type Rules,
  type TransactionRefusal,
} from './admission.ts';
import type { TransactionSource } from './build.ts';
import { append, appendLink, type Link, type Linked, type LinkedList, remove } from './linked-list.ts';
import { addLoad, countedCost, isOver, type Load, MEMPOOL_LIMITS, type MempoolLimits } from './mempool-limits.ts';
import { memberOf } from './sender-cache.ts';
import type { Address } from './types/address.ts';
import { err, ok, type Result } from './types/errors.ts';
import type { MemberId, Millis, TransactionId } from './types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from './types/transaction.ts';

export type PoolRefusal =
  | TransactionRefusal
  | { readonly code: 'ALREADY_WAITING' | 'POOL_FULL' | 'MEMBER_FULL' | 'SENDER_FULL'; readonly concerns: string };

export interface Mempool extends TransactionSource {
  readonly transactions: number;
  /** How many of the transactions could go into a block now, and their cost. */
  readonly ready: number;
  readonly readyCost: number;
  /**
   * The cost of the ready transactions that are ahead of a new one. Of each sender only the first few count, as senders
   * take turns.
   */
  readonly backlog: number;
  readonly bytes: number;
  /** Returns whether `bytes` more would exceed the pool's bounds. Check this before decoding or verifying anything. */
  isFull(bytes: number): boolean;
  /**
   * Returns why there is no room for a transaction: POOL_FULL, MEMBER_FULL or SENDER_FULL, checked in this order.
   * Returns null if there is room, or if the transaction is in the pool already. Check this before verifying
   * signatures: a refused transaction is not remembered, so its signatures would be verified again each time it
   * arrives.
   */
  capacityRefusal(context: AdmissionContext, transaction: IdentifiedTransaction): PoolRefusal | null;
  /**
   * Adds a transaction whose signatures are valid. It replaces one with the same id, unless that {@link isSigned}.
   * `now` is a time of the clock that {@link oldestWaitingSince} uses. Refuses, in this order: ALREADY_WAITING,
   * POOL_FULL, MEMBER_FULL, SENDER_FULL, and what `checkForm` and `checkAgainstState` refuse. A caller that has run both
   * passes the context that it used as `checkedIn`. The first is then skipped, and so is the second if it is `context`.
   */
  admit(
    now: Millis,
    context: AdmissionContext,
    transaction: IdentifiedTransaction,
    checkedIn?: AdmissionContext,
  ): Result<null, PoolRefusal>;
  /**
   * Same as {@link admit}, for a transaction whose signatures this node has not verified. Whoever builds a block with
   * it must verify them, and report the result to {@link applySignatureVerdict}.
   */
  admitUnverified(
    now: Millis,
    context: AdmissionContext,
    transaction: IdentifiedTransaction,
    checkedIn?: AdmissionContext,
  ): Result<null, PoolRefusal>;
  /**
   * Reports whether the signatures of an unverified transaction are valid. If not, it is dropped. Does nothing if the
   * transaction is not in the pool with these signatures.
   */
  applySignatureVerdict(transaction: IdentifiedTransaction, isValid: boolean): void;
  has(id: TransactionId): boolean;
  readonly senders: number;
  costBySender(sender: Address): number;
  /** Returns the member to which a sender's transactions are counted; null if it has none in the pool. */
  memberOf(sender: Address): MemberId | null;
  /**
   * Returns how much cost a member may add if `max` is divided equally among the members that have transactions in the
   * pool, including this one. Negative if the member exceeds its share.
   */
  remainingShare(member: MemberId, max: number): number;
  /**
   * Returns whether a transaction with this id is in the pool and needs no other signatures: its own were verified, and
   * are by keys that its sender still has.
   */
  isSigned(context: AdmissionContext, id: TransactionId): boolean;
  /** Returns whether this transaction is in the pool with the same signatures, and they were verified. */
  hasVerified(transaction: IdentifiedTransaction): boolean;
  get(id: TransactionId): IdentifiedTransaction | null;
  /**
   * Call this after a block has become final. Drops the transactions that it recorded and those that have expired, and
   * releases those that were held back for a recorded one. Returns the ids that were dropped without being recorded.
   */
  onBlockFinal(now: Millis, context: AdmissionContext, recorded: Iterable<TransactionId>): TransactionId[];
  /** Returns since when the oldest transaction that could go into a block has waited; null if there is none. */
  oldestWaitingSince(): Millis | null;
}

interface Waiting extends Linked<Waiting> {
  readonly transaction: IdentifiedTransaction;
  isVerified: boolean;
  /** When the transaction was added, or released after being held back. */
  since: Millis;
  /** The queue of its sender. The transaction is linked into it once it could go into a block. */
  readonly queue: Queue;
  /** Link in the list of all transactions that could go into a block; null while it is held back. */
  readyLink: Link<Waiting> | null;
}

/** Totals for all senders of one member. */
interface MemberLoad extends Load {
  /** Null for senders without an account. */
  readonly member: MemberId | null;
}

/**
 * Transactions of one sender that could go into a block, in order of arrival, with the totals for that sender. Queues
 * are themselves linked in the order in which senders take turns.
 */
interface Queue extends LinkedList<Waiting>, Linked<Queue>, Load {
  /** The totals of the member to which the sender belonged when the queue was created. */
  readonly memberLoad: MemberLoad;
  /** How much of this sender counts in the backlog. */
  inBacklog: number;
}

/** After skipping this many invalid transactions of a sender, a block takes no more from it: the search must end. */
const SKIPPED_MAX = 8;

/** Expired transactions are dropped at full seconds, so that the whole pool is searched at most once in each. */
const sweepAfter = (validUntil: Millis): Millis => validUntil - (validUntil % 1_000) + 1_000;

/** How far the transactions of one sender were offered to a block. */
interface Turn {
  next: Waiting | null;
  skipped: number;
}

const NO_LOAD: Readonly<Load> = { transactions: 0, bytes: 0, cost: 0, heldTransactions: 0, heldBytes: 0, heldCost: 0 };

const alreadyWaiting = (id: TransactionId): Result<null, PoolRefusal> => err({ code: 'ALREADY_WAITING', concerns: id });

const errorOf = <E>(result: Result<unknown, E>): E | null => (result.ok ? null : result.error);

export function createMempool(rules: Rules, limits: MempoolLimits = MEMPOOL_LIMITS): Mempool {
  const all = new Map<TransactionId, Waiting>();
  /** Transactions that could go into a block, longest waiting first. */
  const ready: LinkedList<Link<Waiting>> = { first: null, last: null };
  const queues = new Map<Address, Queue>();
  const members = new Map<MemberId | null, MemberLoad>();
  /** The same queues, in the order in which senders take turns. */
  const turnOrder: LinkedList<Queue> = { first: null, last: null };
  /** Ids of held transactions by the id that they wait for. */
  const held = new Map<TransactionId, Set<TransactionId>>();
  /** Ids of transactions that a block skipped. They are checked again when the next block is final. */
  const suspects = new Set<TransactionId>();
  /** The block time from which on the pool may have expired transactions. */
  let nextSweep = Number.POSITIVE_INFINITY;
  let backlog = 0;
  const total: Load = { ...NO_LOAD };

  /** Returns the sender's queue, or a new one. A new queue is registered when its first transaction is counted. */
  function queueOf(context: AdmissionContext, sender: Address): Queue {
    const known = queues.get(sender);
    if (known !== undefined) return known;
    const member = memberOf(context.senders, context.state, sender);
    return {
      first: null,
      last: null,
      transactions: 0,
      bytes: 0,
      cost: 0,
      heldTransactions: 0,
      heldBytes: 0,
      heldCost: 0,
      memberLoad: members.get(member) ?? { ...NO_LOAD, member },
      inBacklog: 0,
      previous: null,
      next: null,
    };
  }

  /** Counts a transaction that is added to a queue. */
  function countIn(queue: Queue, sender: Address, size: number, cost: number): void {
    const { memberLoad } = queue;
    if (queue.transactions === 0) {
      queues.set(sender, queue);
      append(turnOrder, queue);
      if (memberLoad.transactions === 0) members.set(memberLoad.member, memberLoad);
    }
    addLoad(queue, 1, size, cost);
    addLoad(memberLoad, 1, size, cost);
    addLoad(total, 1, size, cost);
  }

  /**
   * Counts a transaction that is removed. The sender moves to the end of the order, so that no sender always comes
   * after the same others.
   */
  function countOut(queue: Queue, sender: Address, size: number, cost: number): void {
    const { memberLoad } = queue;
    addLoad(queue, -1, -size, -cost);
    addLoad(memberLoad, -1, -size, -cost);
    addLoad(total, -1, -size, -cost);
    remove(turnOrder, queue);
    if (queue.transactions > 0) append(turnOrder, queue);
    else queues.delete(sender);
    if (memberLoad.transactions === 0) members.delete(memberLoad.member);
  }

  /** Updates the backlog. Call this when the number of a sender's ready transactions has changed. */
  function recount(queue: Queue): void {
    const inBacklog = Math.min(queue.cost - queue.heldCost, limits.senderBacklogMax);
    backlog += inBacklog - queue.inBacklog;
    queue.inBacklog = inBacklog;
  }

  function makeReady(waiting: Waiting, now: Millis): void {
    waiting.since = now;
    waiting.readyLink = appendLink(ready, waiting);
    append(waiting.queue, waiting);
    recount(waiting.queue);
  }

  function hold(waiting: Waiting, after: TransactionId): void {
    const { id } = waiting.transaction;
    const siblings = held.get(after);
    if (siblings === undefined) held.set(after, new Set([id]));
    else siblings.add(id);
    countHeld(waiting, 1);
  }

  function countHeld({ transaction, queue }: Waiting, more: 1 | -1): void {
    const bytes = more * transaction.size;
    for (const each of [queue, queue.memberLoad, total]) {
      each.heldTransactions += more;
      each.heldBytes += bytes;
      each.heldCost += more * summaryOf(transaction).signatureCost;
    }
  }

  /** Releases the transactions that were held back for `id`. */
  function release(id: TransactionId, now: Millis): void {
    if (held.size === 0) return;
    for (const each of held.get(id) ?? []) {
      const waiting = all.get(each)!;
      countHeld(waiting, -1);
      makeReady(waiting, now);
    }
    held.delete(id);
  }

  function drop(id: TransactionId): void {
    const waiting = all.get(id);
    if (waiting === undefined) return;
    const { transaction, queue } = waiting;
    const { sender, after, signatureCost } = summaryOf(transaction);
    all.delete(id);
    if (suspects.size > 0) suspects.delete(id);
    if (waiting.readyLink !== null) {
      remove(ready, waiting.readyLink);
      remove(queue, waiting);
    } else countHeld(waiting, -1);
    countOut(queue, sender, transaction.size, signatureCost);
    recount(queue);
    if (after === null) return;
    const siblings = held.get(after);
    siblings?.delete(id);
    if (siblings?.size === 0) held.delete(after);
  }

  const mustHold = (context: AdmissionContext, transaction: IdentifiedTransaction): boolean =>
    summaryOf(transaction).after !== null && !checkDependency(rules, context, transaction).ok;

  const isSigned = (context: AdmissionContext, waiting: Waiting | undefined): boolean =>
    waiting?.isVerified === true &&
    errorOf(checkAgainstState(rules, context, waiting.transaction))?.code !== 'WRONG_KEYS';

  /** Returns which bound one more transaction in a sender's queue would exceed. */
  function capacityRefusalOf(queue: Queue, transaction: IdentifiedTransaction, isHeld: boolean): PoolRefusal | null {
    const { memberLoad } = queue;
    const { size } = transaction;
    if (isOver(total, size, isHeld, limits.transactionsMax, limits.bytesMax))
      return { code: 'POOL_FULL', concerns: String(total.bytes) };
    if (isOver(memberLoad, size, isHeld, limits.memberTransactionsMax, limits.memberBytesMax))
      return { code: 'MEMBER_FULL', concerns: String(memberLoad.member) };
    if (isOver(queue, size, isHeld, limits.senderTransactionsMax, limits.senderBytesMax))
      return { code: 'SENDER_FULL', concerns: summaryOf(transaction).sender };
    return null;
  }

  /**
   * Returns whether to drop a transaction because the next block could not record it. Two reasons do not count, as they
   * pass with time: its `validUntil` is too far ahead, or the transaction that it waits for is not recorded yet.
   */
  function isUnrecordable(context: AdmissionContext, { transaction, readyLink }: Waiting): boolean {
    const sender = checkAgainstState(rules, context, transaction);
    if (!sender.ok) return sender.error.code !== 'BEYOND_WINDOW';
    // It is ready, so its predecessor was recorded. If the check fails now, that was so long ago that its id is
    // forgotten.
    return readyLink !== null && !checkDependency(rules, context, transaction).ok;
  }

  function sweep(time: Millis, dropExpired: (waiting: Waiting) => void): void {
    nextSweep = Number.POSITIVE_INFINITY;
    for (const waiting of all.values()) {
      const at = sweepAfter(summaryOf(waiting.transaction).validUntil);
      if (at <= time) dropExpired(waiting);
      else nextSweep = Math.min(nextSweep, at);
    }
  }

  /** Adds a transaction that is not in the pool. */
  function insert(
    now: Millis,
    context: AdmissionContext,
    transaction: IdentifiedTransaction,
    isVerified: boolean,
    checkedIn: AdmissionContext | undefined,
  ): Result<null, PoolRefusal> {
    const summary = summaryOf(transaction);
    const after = mustHold(context, transaction) ? summary.after : null;
    const queue = queueOf(context, summary.sender);
    const refusal =
      capacityRefusalOf(queue, transaction, after !== null) ??
      (checkedIn === undefined ? errorOf(checkForm(rules, transaction)) : null) ??
      (checkedIn === context ? null : errorOf(checkAgainstState(rules, context, transaction)));
    if (refusal !== null) return err(refusal);
    const waiting: Waiting = {
      transaction,
      queue,
      isVerified,
      since: now,
      readyLink: null,
      previous: null,
      next: null,
    };
    all.set(transaction.id, waiting);
    countIn(queue, summary.sender, transaction.size, summary.signatureCost);
    nextSweep = Math.min(nextSweep, sweepAfter(summary.validUntil));
    if (after === null) makeReady(waiting, now);
    else hold(waiting, after);
    return ok(null);
  }

  return {
    get transactions() {
      return all.size;
    },
    get ready() {
      return all.size - total.heldTransactions;
    },
    get readyCost() {
      return total.cost - total.heldCost;
    },
    get backlog() {
      return backlog;
    },
    get bytes() {
      return total.bytes;
    },
    isFull: bytes => isOver(total, bytes, false, limits.transactionsMax, limits.bytesMax),
    capacityRefusal(context, transaction) {
      const queue = queueOf(context, summaryOf(transaction).sender);
      const refusal = capacityRefusalOf(queue, transaction, mustHold(context, transaction));
      return refusal === null || all.has(transaction.id) ? null : refusal;
    },
    has: id => all.has(id),
    get senders() {
      return queues.size;
    },
    costBySender: sender => countedCost(queues.get(sender) ?? NO_LOAD),
    memberOf: sender => queues.get(sender)?.memberLoad.member ?? null,
    remainingShare(member, max) {
      const waiting = countedCost(members.get(member) ?? NO_LOAD);
      return max / (members.size + (waiting === 0 ? 1 : 0)) - waiting;
    },
    isSigned: (context, id) => isSigned(context, all.get(id)),
    hasVerified({ id, signaturesHash }) {
      const waiting = all.get(id);
      return waiting?.isVerified === true && waiting.transaction.signaturesHash === signaturesHash;
    },
    get: id => all.get(id)?.transaction ?? null,
    admit(now, context, transaction, checkedIn) {
      const waiting = all.get(transaction.id);
      if (waiting === undefined) return insert(now, context, transaction, true, checkedIn);
      if (waiting.transaction.signaturesHash === transaction.signaturesHash) {
        if (waiting.isVerified) return alreadyWaiting(transaction.id);
        waiting.isVerified = true;
        return ok(null);
      }
      if (isSigned(context, waiting)) return alreadyWaiting(transaction.id);
      drop(transaction.id);
      return insert(now, context, transaction, true, checkedIn);
    },
    admitUnverified: (now, context, transaction, checkedIn) =>
      all.has(transaction.id) ? alreadyWaiting(transaction.id) : insert(now, context, transaction, false, checkedIn),
    applySignatureVerdict({ id, signaturesHash }, isValid) {
      const waiting = all.get(id);
      if (waiting === undefined || waiting.isVerified || waiting.transaction.signaturesHash !== signaturesHash) return;
      if (isValid) waiting.isVerified = true;
      else drop(id);
    },
    onBlockFinal(now, context, recorded) {
      for (const id of recorded) {
        drop(id);
        release(id, now);
      }
      const dropped: TransactionId[] = [];
      const dropUnrecorded = ({ transaction }: Waiting) => {
        drop(transaction.id);
        dropped.push(transaction.id);
      };
      if (context.time >= nextSweep) sweep(context.time, dropUnrecorded);
      for (const id of [...suspects]) {
        const waiting = all.get(id)!;
        if (isUnrecordable(context, waiting)) dropUnrecorded(waiting);
      }
      suspects.clear();
      // The age of the oldest transaction triggers new blocks. One that no block can record must not keep triggering
      // them.
      while (ready.first !== null && isUnrecordable(context, ready.first.member)) dropUnrecorded(ready.first.member);
      return dropped;
    },
    oldestWaitingSince: () => ready.first?.member.since ?? null,
    *selectTransactions(offer) {
      let turns: Turn[] = [];
      for (let queue = turnOrder.first; queue !== null; queue = queue.next)
        turns.push({ next: queue.first, skipped: 0 });
      while (turns.length > 0) {
        const round = turns;
        turns = [];
        for (const turn of round) {
          if (turn.next === null) continue;
          const { transaction, next } = turn.next;
          turn.next = next;
          const result = offer(transaction);
          if (result.type === 'full') return;
          // Any transaction may be dropped while this is suspended. If that is a sender's next one, it is still
          // offered, so the caller has to check it, and then the sender's turn is over.
          yield;
          if (result.type === 'postponed') continue;
          // The transaction is recorded already on the branch that this block extends, above the final block. That is
          // not the sender's fault.
          const isRepeated = result.type === 'skipped' && result.reason.code === 'DUPLICATE';
          if (result.type === 'skipped') {
            if (result.reason.code === 'SENDER_SHARE_EXCEEDED') continue;
            if (all.has(transaction.id)) suspects.add(transaction.id);
            if (!isRepeated && ++turn.skipped === SKIPPED_MAX) continue;
          }
          if (result.type === 'taken' || isRepeated)
            for (const id of held.get(transaction.id) ?? []) turns.push({ next: all.get(id)!, skipped: 0 });
          turns.push(turn);
        }
      }
    },
  };
}
