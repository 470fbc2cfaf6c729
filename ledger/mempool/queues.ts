/**
 * The transactions of the mempool by member and sender, and the order in which blocks take them: members take turns,
 * within each member its senders do, and each sender's transactions come in order of arrival. So whoever floods the
 * pool delays only itself, however many accounts it has (docs/decisions/fairness.md).
 */

import type { AdmissionContext } from '../admission.ts';
import type { Envelope } from '../module/operation.ts';
import { memberOf } from '../sender-cache.ts';
import type { Address } from '../types/address.ts';
import type { MemberId, Millis } from '../types/ids.ts';
import { append, type Link, type Linked, type LinkedList, moveToEnd, remove } from '../types/support/linked-list.ts';
import { type IdentifiedTransaction, summaryOf } from '../types/transaction.ts';
import { addLoad, addWholeLoad, type Load, NO_LOAD } from './limits.ts';

export interface Waiting extends Linked<Waiting> {
  readonly transaction: IdentifiedTransaction;
  /** See `orderingOf`. `awaited` is null unless the transaction was held back. */
  readonly name: string;
  readonly awaited: string | null;
  readonly envelope: Envelope | null;
  isVerified: boolean;
  /** When the transaction was added, or released after being held back. */
  since: Millis;
  /** The queue of its sender. The transaction is linked into it once it could go into a block. */
  readonly queue: Queue;
  /** Link in the list of all transactions that could go into a block; null while it is held back. */
  readyLink: Link<Waiting> | null;
}

/** Transactions of one sender that could go into a block, in order of arrival, with the totals for that sender. */
export interface Queue extends LinkedList<Waiting>, Linked<Queue>, Load {
  owner: MemberQueue;
  /** How much of this sender counts in the backlog. */
  inBacklog: number;
}

/** The queues of one member's senders, in the order in which they take turns, with their totals. */
interface MemberQueue extends LinkedList<Queue>, Linked<MemberQueue>, Load {
  /** Null for senders without an account. */
  readonly member: MemberId | null;
}

export interface Queues {
  readonly total: Load;
  readonly bySender: ReadonlyMap<Address, Queue>;
  readonly byMember: ReadonlyMap<MemberId | null, MemberQueue>;
  /**
   * Returns the sender's queue, or a new one. A new queue is registered when its first transaction is counted. The
   * queue of an account that has moved to another member follows it.
   */
  queueOf(context: AdmissionContext, transaction: IdentifiedTransaction): Queue;
  /** Counts a transaction that is added to a queue. */
  countIn(queue: Queue, sender: Address, size: number, cost: number): void;
  /** Counts a transaction that is removed. */
  countOut(queue: Queue, sender: Address, size: number, cost: number): void;
  /** Moves a sender and its member to the end of the order, so that none always comes after the same others. */
  endTurn(queue: Queue): void;
  /** `first` and its member come before all others. */
  beginTurns(first?: Queue): Turns;
}

export function createQueues(): Queues {
  const total: Load = { ...NO_LOAD };
  const bySender = new Map<Address, Queue>();
  const byMember = new Map<MemberId | null, MemberQueue>();
  /** The same members, in the order in which they take turns. */
  const turnOrder: LinkedList<MemberQueue> = { first: null, last: null };

  const memberQueueOf = (member: MemberId | null): MemberQueue =>
    byMember.get(member) ?? { ...NO_LOAD, member, first: null, last: null, previous: null, next: null };

  function queueOf(context: AdmissionContext, transaction: IdentifiedTransaction): Queue {
    const member = memberOf(context.senders, context.state, transaction);
    const known = bySender.get(summaryOf(transaction).sender);
    if (known !== undefined) {
      if (known.owner.member === member) return known;
      leaveMember(known);
      known.owner = memberQueueOf(member);
      joinMember(known);
      return known;
    }
    const owner = memberQueueOf(member);
    return { ...NO_LOAD, owner, inBacklog: 0, first: null, last: null, previous: null, next: null };
  }

  function joinMember(queue: Queue): void {
    const { owner } = queue;
    if (owner.first === null) {
      byMember.set(owner.member, owner);
      append(turnOrder, owner);
    }
    append(owner, queue);
    addWholeLoad(owner, queue, 1);
  }

  function leaveMember(queue: Queue): void {
    const { owner } = queue;
    addWholeLoad(owner, queue, -1);
    remove(owner, queue);
    if (owner.first !== null) return;
    byMember.delete(owner.member);
    remove(turnOrder, owner);
  }

  function countIn(queue: Queue, sender: Address, size: number, cost: number): void {
    if (queue.transactions === 0) {
      bySender.set(sender, queue);
      joinMember(queue);
    }
    addLoad(queue, 1, size, cost);
    addLoad(queue.owner, 1, size, cost);
    addLoad(total, 1, size, cost);
  }

  function countOut(queue: Queue, sender: Address, size: number, cost: number): void {
    addLoad(queue, -1, -size, -cost);
    addLoad(queue.owner, -1, -size, -cost);
    addLoad(total, -1, -size, -cost);
    if (queue.transactions > 0) return;
    bySender.delete(sender);
    leaveMember(queue);
  }

  function endTurn(queue: Queue): void {
    moveToEnd(queue.owner, queue);
    moveToEnd(turnOrder, queue.owner);
  }

  function beginTurns(first?: Queue): Turns {
    const turns = new Turns();
    if (first?.first) turns.add(first.first);
    for (let member = turnOrder.first; member !== null; member = member.next)
      for (let queue = member.first; queue !== null; queue = queue.next)
        if (queue.first !== null && queue !== first) turns.add(queue.first);
    return turns;
  }

  return { total, bySender, byMember, queueOf, countIn, countOut, endTurn, beginTurns };
}

/** How far the transactions of one sender were offered to a block. */
interface SenderTurn extends Linked<SenderTurn> {
  readonly member: MemberTurn;
  waiting: Waiting;
  skipped: number;
}

/** The senders of one member that have more to offer to a block. */
interface MemberTurn extends LinkedList<SenderTurn>, Linked<MemberTurn> {
  isInLine: boolean;
  /** How many turns the member has to let pass. */
  pause: number;
}

/**
 * A transaction costs its member one more turn for each time that it has this many bytes. The room that it takes in a
 * block and the time that it may take both grow with its size.
 */
export const TURN_BYTES = 512;
/**
 * The same for its weight, if that costs more turns. Reading a long value again and again takes neither bytes nor time,
 * but fills the block.
 */
export const TURN_WEIGHT = 100;

/** The turns of members and senders while one block is filled. */
class Turns {
  readonly #members = new Map<MemberQueue, MemberTurn>();
  readonly #line: LinkedList<MemberTurn> = { first: null, last: null };

  /** Gives a transaction a turn of its own, after the other senders of its member. */
  add(waiting: Waiting): void {
    const { owner } = waiting.queue;
    let member = this.#members.get(owner);
    if (member === undefined) {
      member = { first: null, last: null, previous: null, next: null, isInLine: false, pause: 0 };
      this.#members.set(owner, member);
    }
    this.again({ member, waiting, skipped: 0, previous: null, next: null });
  }

  /** Gives a sender that {@link next} has returned another turn. */
  again(sender: SenderTurn): void {
    const { member } = sender;
    append(member, sender);
    if (!member.isInLine) append(this.#line, member);
    member.isInLine = true;
  }

  /** Charges the member of a sender for a transaction of `bytes` and `weight`. */
  charge({ member }: SenderTurn, bytes: number, weight: number): void {
    member.pause = Math.floor(Math.max(bytes / TURN_BYTES, weight / TURN_WEIGHT));
  }

  /** Returns the sender whose turn it is, and takes it out of the line. Returns null if none is left. */
  next(): SenderTurn | null {
    const line = this.#line;
    for (let member = line.first; member !== null; member = line.first) {
      const sender = member.first;
      remove(line, member);
      member.isInLine = sender !== null;
      if (sender === null) continue;
      append(line, member);
      if (member.pause > 0) member.pause--;
      else {
        remove(member, sender);
        return sender;
      }
    }
    return null;
  }
}
