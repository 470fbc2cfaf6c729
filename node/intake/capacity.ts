/**
 * Decides how much a client, a peer and a member may add to the pool. A whole request is judged first, with at most one
 * transaction decoded, because an overloaded node must not spend time on all of them.
 */
import type { AdmissionContext } from '../../ledger/admission.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Sender } from '../../ledger/module/operation.ts';
import { cachedSenderState } from '../../ledger/sender-cache.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import {
  type IdentifiedTransaction,
  summaryOf,
  type TransactionBody,
  transaction,
} from '../../ledger/types/transaction.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import { Quota } from '../../server/scheduling/quota.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { Decision, Source } from './batch.ts';
import type { Bottleneck } from './bottleneck.ts';
import { countWithin, type Pacer } from './pacer.ts';
import { isUrgent } from './urgent-transactions.ts';

/** The waiting cost of a sender from which on its urgent transactions are refused like any others. */
export const URGENT_COST_MAX = 16;
/**
 * The cost of other nodes' signatures that may wait for verification. Then batches of a member that has its share of it
 * are ignored. Their transactions are missing from the pool when a block names them, and are requested then.
 */
export const PEER_SIGNATURES_WAITING_MAX = 20_000;

export interface CapacityPorts {
  readonly pool: Mempool;
  readonly verifier: Pick<Verifier, 'shares' | 'waiting'>;
  readonly pacer: Pick<Pacer, 'capacity'>;
  admissionContext(): AdmissionContext;
  /** How much may wait for a block before clients are refused with BUSY, by the cost of its signatures. */
  backlogMax(): number;
}

/** How many of the first transactions of a request are accepted, and why the others are not. */
export interface Shortage {
  readonly accepted: number;
  readonly bottleneck: Bottleneck;
}

export class Capacity {
  /** The transactions that clients have submitted, and that may be in no other queue. */
  readonly checking = new Quota();
  readonly #ports: CapacityPorts;

  constructor(ports: CapacityPorts) {
    this.#ports = ports;
  }

  /** Judges the request of a client. Returns null if all its transactions are accepted. */
  shortageOf(transactions: readonly Bytes[], caller: CallerId): Shortage | null {
    const { pool, verifier, pacer } = this.#ports;
    if (transactions.length === 0) return null;
    if (pool.isFull(transactions.reduce((sum, bytes) => sum + bytes.length, 0)))
      return { accepted: 0, bottleneck: 'blocks' };
    const accepted = Math.min(transactions.length, this.#shareOfBacklog(transactions, caller));
    const sendable = accepted && countWithin(transactions, bytes => bytes.length, pacer.capacity(caller));
    if (sendable < accepted) return { accepted: sendable, bottleneck: 'line' };
    if (accepted === transactions.length) return null;
    return { accepted, bottleneck: verifier.waiting() > pool.backlog ? 'signatures' : 'blocks' };
  }

  /** Judges a batch from a node of `member`. */
  takesBatch(bytes: Bytes, member: CallerId): boolean {
    const { pool, verifier } = this.#ports;
    return !pool.isFull(bytes.length) && verifier.shares.peer.availableTo(member, PEER_SIGNATURES_WAITING_MAX) > 0;
  }

  /** Judges a single transaction, once its sender is known. Returns null if there is capacity for it. */
  decide(source: Source, candidate: IdentifiedTransaction, sender: Sender, context: AdmissionContext): Decision | null {
    if (this.#isCrowding(sender, source.backlogMax)) {
      const isExempt = source.areSingles && this.#mayExceedShare(sender, summaryOf(candidate));
      if (!isExempt) return { type: 'busy', bottleneck: 'blocks' };
    }
    const refusal = this.#ports.pool.capacityRefusal(context, candidate);
    return refusal && { type: 'refused', refusal };
  }

  /** Counts `count` transactions of a caller against the backlog until `pause` has ended. */
  async whileChecking(caller: CallerId, count: number, pause: Promise<unknown>): Promise<void> {
    this.checking.add(caller, count);
    await pause;
    this.checking.add(caller, -count);
  }

  #availableTo(caller: CallerId, max: number): number {
    return Math.min(
      this.#ports.verifier.shares.client.availableTo(caller, max),
      this.checking.availableTo(caller, max),
    );
  }

  #shareOfBacklog(transactions: readonly Bytes[], caller: CallerId): number {
    const { pool, verifier, admissionContext } = this.#ports;
    const backlogMax = this.#ports.backlogMax();
    // What peers have sent will soon wait for a block too. If it did not count, a node that is behind with verification
    // would have the emptiest pool of all, take the most from clients, and stay behind. It may be invalid, though, so
    // clients keep a share.
    const ofClients = verifier.shares.peer.availableToNewcomer(backlogMax);
    const ofCaller = this.#availableTo(caller, ofClients + 1 - pool.backlog);
    if (ofCaller >= transactions.length) return ofCaller;
    // The member of the first sender has a share of its own. Otherwise one with many accounts could lock the others out.
    const first = decode(transaction, transactions[0]!);
    if (!first.ok) return ofCaller;
    const { body } = first.value;
    const { senders, state } = admissionContext();
    const sender = cachedSenderState(senders, state, body.sender)?.sender;
    if (sender === undefined) return ofCaller;
    // An urgent transaction gets twice the limit, which a flood from the caller's own address may have reached.
    const isExempt = transactions.length === 1 && this.#mayExceedShare(sender, body);
    const ofMember = isExempt ? 2 * backlogMax : pool.remainingShare(sender.member, ofClients);
    return Math.max(ofCaller, this.#availableTo(caller, ofMember));
  }

  /**
   * Whether a sender is refused because too much is waiting. If few senders fill the pool, only those with more than
   * their share are refused: the others' transactions come first in blocks. If many senders fill it, all are. A member
   * with less than its share of the pool has none of its senders refused.
   */
  #isCrowding({ address, member }: Sender, backlogMax: number): boolean {
    const { pool } = this.#ports;
    if (pool.readyCost <= backlogMax || pool.remainingShare(member, backlogMax) > 0) return false;
    return pool.backlog > backlogMax || pool.costBySender(address) > backlogMax / pool.senders;
  }

  /** Whether a transaction may pass although its sender or its member has used up its share. */
  #mayExceedShare(sender: Sender, body: Pick<TransactionBody, 'operations'>): boolean {
    return this.#ports.pool.costBySender(sender.address) < URGENT_COST_MAX && isUrgent(sender, body);
  }
}
