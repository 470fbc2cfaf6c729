/**
 * Decides how many transactions of a client's request this node has capacity for. At most the first one is decoded: an
 * overloaded node must not spend time on all of them.
 */
import type { AdmissionContext } from '../../ledger/admission.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Sender } from '../../ledger/module/operation.ts';
import { cachedSenderState } from '../../ledger/sender-cache.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import { type TransactionBody, transaction } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../scheduling/caller.ts';
import type { Quota } from '../scheduling/quota.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { Bottleneck } from './bottleneck.ts';
import { countWithin, type Pacer } from './pacer.ts';
import { isUrgent } from './urgent-transactions.ts';

/** The waiting cost of a sender from which on its urgent transactions are refused like any others. */
export const URGENT_COST_MAX = 16;

export interface CapacityPorts {
  readonly pool: Mempool;
  readonly verifier: Verifier;
  readonly pacer: Pacer;
  admissionContext(): AdmissionContext;
}

export interface Submission {
  readonly transactions: readonly Bytes[];
  readonly caller: CallerId;
  /** How much may wait for a block, by the cost of its signatures. */
  readonly backlogMax: number;
}

/** How many of the first transactions are accepted, and why the others are not; null if all are. */
export type Shortage = { readonly accepted: number; readonly bottleneck: Bottleneck } | null;

interface Check {
  /** How many of the transactions it lets pass. */
  capacity(submission: Submission): number;
  bottleneck(): Bottleneck;
}

/** Whether a transaction may pass although its sender or its member has used up its share. */
export const mayExceedShare = (pool: Mempool, sender: Sender, body: Pick<TransactionBody, 'operations'>): boolean =>
  pool.costBySender(sender.address) < URGENT_COST_MAX && isUrgent(sender, body);

/** `checking` has the transactions that the intake has taken, and that may be in no other queue. */
export function createCapacityCheck(ports: CapacityPorts, checking: Quota): (submission: Submission) => Shortage {
  const { pool, verifier, pacer } = ports;
  const { shares } = verifier;
  const availableTo = (caller: CallerId, max: number): number =>
    Math.min(shares.client.availableTo(caller, max), checking.availableTo(caller, max));

  /**
   * Transactions of peers that wait for verification will soon wait for a block, so they count too. Otherwise a node
   * that is behind with verification would have the emptiest pool of all, take the most from clients, and stay behind.
   * As they may turn out invalid, and may all come from one client or member, clients keep a share.
   */
  const backlogMaxOfClients = (backlogMax: number): number => shares.peer.availableToNewcomer(backlogMax);

  const shareOfCaller = ({ caller, backlogMax }: Submission): number =>
    availableTo(caller, backlogMaxOfClients(backlogMax) + 1 - pool.backlog);

  /**
   * What is left of the share of the first sender's member. Without it, one member with a hundred accounts could lock
   * the others out.
   */
  function shareOfMember({ transactions, caller, backlogMax }: Submission): number {
    const decoded = decode(transaction, transactions[0]!);
    if (!decoded.ok) return 0;
    const { body } = decoded.value;
    const { senders, state } = ports.admissionContext();
    const sender = cachedSenderState(senders, state, body.sender)?.sender;
    if (sender === undefined) return 0;
    // Twice the limit, which a flood from the caller's own address may have reached.
    if (transactions.length === 1 && mayExceedShare(pool, sender, body)) return availableTo(caller, 2 * backlogMax);
    return availableTo(caller, pool.remainingShare(sender.member, backlogMaxOfClients(backlogMax)));
  }

  const poolSize: Check = {
    capacity: ({ transactions }) =>
      pool.isFull(transactions.reduce((sum, bytes) => sum + bytes.length, 0)) ? 0 : transactions.length,
    bottleneck: () => 'blocks',
  };
  const backlog: Check = {
    capacity(submission) {
      const ofCaller = shareOfCaller(submission);
      return ofCaller >= submission.transactions.length ? ofCaller : Math.max(ofCaller, shareOfMember(submission));
    },
    bottleneck: () => (verifier.waiting() > pool.backlog ? 'signatures' : 'blocks'),
  };
  const bandwidth: Check = {
    capacity: ({ transactions, caller }) => countWithin(transactions, bytes => bytes.length, pacer.capacity(caller)),
    bottleneck: () => 'line',
  };
  /** The tightest one decides, and of equally tight ones the first. */
  const checks = [poolSize, backlog, bandwidth];

  return submission => {
    let accepted = submission.transactions.length;
    let tightest: Check | null = null;
    for (const check of checks) {
      if (accepted === 0) break;
      const capacity = check.capacity(submission);
      if (capacity >= accepted) continue;
      accepted = capacity;
      tightest = check;
    }
    return tightest && { accepted, bottleneck: tightest.bottleneck() };
  };
}
