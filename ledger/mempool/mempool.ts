/**
 * Transactions that wait for a block. The pool is bounded in bytes and number: in total, for each member, and for each
 * sender. When it is full, it refuses new transactions; it never evicts accepted ones. Only an envelope replaces
 * another, if it has the same sender and nonce, and a higher bid.
 *
 * Members and senders take turns to fill a block: see `queues.ts`.
 *
 * A transaction that names another one as `after` is held back until that one is recorded, and an envelope until the
 * nonce before its own is used. Both can wait for as long as they are valid, so held transactions may use only an
 * eighth of each bound.
 *
 * The figures by which a node decides that it is busy count each transaction with the cost of its signatures, which is
 * 1 for most (`types/signature-cost.ts`).
 */

import {
  type AdmissionContext,
  checkAgainstState,
  checkDependency,
  checkForm,
  orderingOf,
  type Rules,
  type TransactionRefusal,
} from '../admission.ts';
import { type TransactionSource, workOfSelected } from '../build.ts';
import type { Address } from '../types/address.ts';
import { err, ok, type Result } from '../types/errors.ts';
import type { MemberId, Millis, TransactionId } from '../types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../types/transaction.ts';
import { cleanUp } from './cleanup.ts';
import { PoolContents } from './contents.ts';
import type { EnvelopeReader } from './envelopes.ts';
import { countedCost, isOver, MEMPOOL_LIMITS, type MempoolLimits, NO_LOAD } from './limits.ts';
import type { Queue, Waiting } from './queues.ts';

export type PoolRefusal =
  | TransactionRefusal
  | {
      readonly code: 'ALREADY_WAITING' | 'NONCE_TAKEN' | 'POOL_FULL' | 'MEMBER_FULL' | 'SENDER_FULL';
      readonly concerns: string;
    };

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
   * POOL_FULL, MEMBER_FULL, SENDER_FULL, what `checkForm` and `checkAgainstState` refuse, and NONCE_TAKEN. A caller
   * that has run both passes the context that it used as `checkedIn`. The first is then skipped, and so is the second
   * if it is `context`.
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
  /** Returns the member whose spent budget has dropped a transaction; null if there is none. */
  droppedForBudgetOf(id: TransactionId): MemberId | null;
  /** Whether it would replace another, which only a verified one does. */
  hasRival(transaction: IdentifiedTransaction): boolean;
  readonly envelopes: EnvelopeReader;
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
   * Call this with {@link recordedNames} of a block that has become final. Drops its transactions and those that have
   * expired, and releases those that were held back. Returns the ids that were dropped without being recorded.
   * `isWithheld`: no proposer would take the transaction, although it is valid.
   */
  onBlockFinal(
    now: Millis,
    context: AdmissionContext,
    recorded: Iterable<string>,
    isWithheld?: (transaction: IdentifiedTransaction) => boolean,
  ): TransactionId[];
  drop(id: TransactionId): void;
  /** Returns since when the oldest transaction that could go into a block has waited; null if there is none. */
  oldestWaitingSince(): Millis | null;
}

/** The ids of transactions, and the other names under which they are waited for. */
export function* recordedNames(rules: Rules, transactions: readonly IdentifiedTransaction[]): Iterable<string> {
  for (const transaction of transactions) {
    yield transaction.id;
    if (summaryOf(transaction).signatureCount === 0) yield orderingOf(rules, transaction).name;
  }
}

const alreadyWaiting = (id: TransactionId): Result<null, PoolRefusal> => err({ code: 'ALREADY_WAITING', concerns: id });

const NO_RIVALS: readonly Waiting[] = [];

const errorOf = <E>(result: Result<unknown, E>): E | null => (result.ok ? null : result.error);

type Admission = Pick<Mempool, 'capacityRefusal' | 'admit' | 'admitUnverified' | 'isSigned'>;

/** Decides what may enter the pool. */
function createAdmission(rules: Rules, limits: MempoolLimits, pool: PoolContents): Admission {
  const { all } = pool;
  const { total, queueOf } = pool.queues;

  const mustHold = (context: AdmissionContext, transaction: IdentifiedTransaction): boolean =>
    !checkDependency(rules, context, transaction).ok;

  const isSigned = (context: AdmissionContext, waiting: Waiting | undefined): boolean =>
    waiting?.isVerified === true &&
    errorOf(checkAgainstState(rules, context, waiting.transaction))?.code !== 'WRONG_KEYS';

  /** Returns which bound one more transaction in a sender's queue would exceed. */
  function capacityRefusalOf(queue: Queue, transaction: IdentifiedTransaction, isHeld: boolean): PoolRefusal | null {
    const { owner } = queue;
    const { size } = transaction;
    if (isOver(total, size, isHeld, limits.transactionsMax, limits.bytesMax))
      return { code: 'POOL_FULL', concerns: String(total.bytes) };
    if (isOver(owner, size, isHeld, limits.memberTransactionsMax, limits.memberBytesMax))
      return { code: 'MEMBER_FULL', concerns: String(owner.member) };
    if (isOver(queue, size, isHeld, limits.senderTransactionsMax, limits.senderBytesMax))
      return { code: 'SENDER_FULL', concerns: summaryOf(transaction).sender };
    return null;
  }

  /** Adds a transaction that is not in the pool. */
  function insert(
    now: Millis,
    context: AdmissionContext,
    transaction: IdentifiedTransaction,
    isVerified: boolean,
    checkedIn: AdmissionContext | undefined,
  ): Result<null, PoolRefusal> {
    const isHeld = mustHold(context, transaction);
    const queue = queueOf(context, transaction);
    const refusal =
      capacityRefusalOf(queue, transaction, isHeld) ??
      (checkedIn === undefined ? errorOf(checkForm(rules, context, transaction)) : null) ??
      (checkedIn === context ? null : errorOf(checkAgainstState(rules, context, transaction)));
    if (refusal !== null) return err(refusal);
    const { name, awaited, envelope } = orderingOf(rules, transaction);
    const rivals = envelope === null ? NO_RIVALS : pool.envelopes.rivalsOf(name, envelope);
    if (rivals.some(rival => rival.isVerified && rival.envelope!.bid >= envelope!.bid))
      return err({ code: 'NONCE_TAKEN', concerns: String(envelope!.nonce) });
    pool.add(now, queue, transaction, isVerified, { name, awaited: isHeld ? awaited : null, envelope });
    for (const rival of rivals) if (isVerified && rival.envelope!.bid < envelope!.bid) pool.drop(rival.transaction.id);
    return ok(null);
  }

  return {
    capacityRefusal(context, transaction) {
      const queue = queueOf(context, transaction);
      const refusal = capacityRefusalOf(queue, transaction, mustHold(context, transaction));
      return refusal === null || all.has(transaction.id) ? null : refusal;
    },
    isSigned: (context, id) => isSigned(context, all.get(id)),
    admit(now, context, transaction, checkedIn) {
      const waiting = all.get(transaction.id);
      if (waiting === undefined) return insert(now, context, transaction, true, checkedIn);
      if (waiting.transaction.signaturesHash === transaction.signaturesHash) {
        if (waiting.isVerified) return alreadyWaiting(transaction.id);
        waiting.isVerified = true;
        return ok(null);
      }
      if (isSigned(context, waiting)) return alreadyWaiting(transaction.id);
      pool.drop(transaction.id);
      return insert(now, context, transaction, true, checkedIn);
    },
    admitUnverified: (now, context, transaction, checkedIn) =>
      all.has(transaction.id) ? alreadyWaiting(transaction.id) : insert(now, context, transaction, false, checkedIn),
  };
}

export function createMempool(rules: Rules, limits: MempoolLimits = MEMPOOL_LIMITS): Mempool {
  const pool = new PoolContents(limits);
  const { all } = pool;
  const { total, bySender, byMember } = pool.queues;
  const { capacityRefusal, admit, admitUnverified, isSigned } = createAdmission(rules, limits, pool);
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
      return pool.backlog;
    },
    get bytes() {
      return total.bytes;
    },
    isFull: bytes => isOver(total, bytes, false, limits.transactionsMax, limits.bytesMax),
    capacityRefusal,
    admit,
    admitUnverified,
    isSigned,
    has: id => all.has(id),
    droppedForBudgetOf(id) {
      for (const [member, { dropped }] of pool.stopped) if (dropped.has(id)) return member;
      return null;
    },
    hasRival(transaction) {
      const { name, envelope } = orderingOf(rules, transaction);
      return all.has(transaction.id) || (envelope !== null && pool.envelopes.rivalsOf(name, envelope).length > 0);
    },
    envelopes: pool.envelopes,
    get senders() {
      return bySender.size;
    },
    costBySender: sender => countedCost(bySender.get(sender) ?? NO_LOAD),
    memberOf: sender => bySender.get(sender)?.owner.member ?? null,
    remainingShare(member, max) {
      const waiting = countedCost(byMember.get(member) ?? NO_LOAD);
      return max / (byMember.size + (waiting === 0 ? 1 : 0)) - waiting;
    },
    hasVerified({ id, signaturesHash }) {
      const waiting = all.get(id);
      return waiting?.isVerified === true && waiting.transaction.signaturesHash === signaturesHash;
    },
    get: id => all.get(id)?.transaction ?? null,
    applySignatureVerdict({ id, signaturesHash }, isValid) {
      const waiting = all.get(id);
      if (waiting === undefined || waiting.isVerified || waiting.transaction.signaturesHash !== signaturesHash) return;
      if (isValid) waiting.isVerified = true;
      else pool.drop(id);
    },
    onBlockFinal: (...args) => cleanUp(rules, pool, ...args),
    drop: id => pool.drop(id),
    oldestWaitingSince: () => pool.ready.first?.member.since ?? null,
    selectTransactions: offer => selectFrom(pool, offer),
  };
}

/** After skipping this many invalid transactions of a sender, a block takes no more from it: the search must end. */
const SKIPPED_MAX = 8;

type Select = TransactionSource['selectTransactions'];

/** Offers the transactions to a block, in the order of `queues.ts`. */
function* selectFrom(pool: PoolContents, offer: Parameters<Select>[0]): ReturnType<Select> {
  const turns = pool.queues.beginTurns(pool.leftOut?.queue);
  for (let turn = turns.next(); turn !== null; turn = turns.next()) {
    const { transaction, name, next } = turn.waiting;
    const result = offer(transaction);
    if (result.type === 'full') return;
    // Any transaction may be dropped while this is suspended. If that is a sender's next one, it is still offered,
    // so the caller has to check it, and then the sender's turn is over.
    yield;
    if (result.type === 'postponed') continue;
    turns.charge(turn, transaction.size, workOfSelected(result).weight);
    // The transaction is recorded already on the branch that this block extends, above the final block. That is not
    // the sender's fault.
    const isRepeated = result.type === 'skipped' && result.reason.code === 'DUPLICATE';
    if (result.type === 'skipped') {
      if (result.reason.code === 'SENDER_SHARE_EXCEEDED') continue;
      pool.noteSkipped(transaction.id, result.reason.code);
      if (!isRepeated && ++turn.skipped === SKIPPED_MAX) continue;
    }
    if (result.type === 'taken' || isRepeated) for (const id of pool.held.get(name) ?? []) turns.add(pool.all.get(id)!);
    if (next === null) continue;
    turn.waiting = next;
    turns.again(turn);
  }
}
