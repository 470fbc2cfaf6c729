/**
 * Shares the time for executing transactions among the members. A transaction of 500 bytes that empties a full
 * container takes as long as a thousand payments, and may even fail. A member that repeats it must not keep the others
 * waiting, but may have the time that nobody else wants (docs/decisions/metering.md).
 */
import { type SelectionResult, workOfSelected } from '../../ledger/build.ts';
import type { Chain } from '../../ledger/chain.ts';
import { cachedSenderState, senderStateOf } from '../../ledger/sender-cache.ts';
import type { Work } from '../../ledger/state/meter.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { MemberId, Millis } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { Limiter } from '../../server/scheduling/limiter.ts';
import { isUrgent } from '../intake/urgent-transactions.ts';
import { BUILD_MS_MIN } from './build-budget.ts';
import type { LateBlocks } from './late-blocks.ts';
import type { Choice, SelectionRule } from './selection.ts';

/**
 * How far a member may exceed its share in a burst: for a large shipment now and then, or a machine that paused in the
 * middle of a payment.
 */
const ADVANCE_MS = 100;

/** Each member has a share, not each account: a member can have any number of accounts. */
interface TimeShare {
  /** How long it takes until the sender's member is within its share again; 0 if it is. */
  pauseMs(sender: Address): Millis;
  /** Charges time to the sender's member. Ignores a time that is not positive. */
  charge(sender: Address, usedMs: number): void;
}

/** `share` is the share of time that one member may use. The head of `chain` provides the senders' members. */
export function createTimeShare(chain: Pick<Chain, 'head'>, share: () => number): TimeShare {
  const limiter = new Limiter({
    get perSecond() {
      return share() * 1_000;
    },
    burst: ADVANCE_MS,
  });
  const memberOfSender = (sender: Address): MemberId | null =>
    cachedSenderState(chain.head.senders, chain.head.tree, sender)?.sender.member ?? null;

  return {
    pauseMs: sender => (limiter.size === 0 ? 0 : limiter.debtMs(memberOfSender(sender))),
    charge(sender, usedMs) {
      if (usedMs <= 0) return;
      limiter.prune();
      limiter.of(memberOfSender(sender)).borrow(usedMs);
    },
  };
}

/** Execution time that is not counted: twice what a large event takes that names everything it changes. */
const FREE_MS = 1;
const FREE_MS_PER_BYTE = 0.004;

const freeMsOf = (size: number): number => FREE_MS + size * FREE_MS_PER_BYTE;

/**
 * The most that executing one transaction counts for, unless its accesses explain more: the machine may have been
 * suspended for hours in the middle of it.
 */
const USED_MS_MAX = 1_000;
const USED_MS_MAX_PER_ACCESS = 0.01;

/**
 * The changes that the free time of a transaction covers. Packing items with GS1 keys changes an entry for every six
 * bytes. A transaction that changes more gets no free time for its size, and pays for the update of the state tree.
 */
const FREE_CHANGES = 100;
const BYTES_PER_FREE_CHANGE = 5;
/** The time for a change in the state tree. An estimate, because the tree is updated later, and for a whole block. */
const TREE_MS_PER_CHANGE = 0.01;

/**
 * The time for a unit of weight. A transaction counts for at least its weight, which includes what comes later: its
 * indexing, and disk space.
 */
const MS_PER_WEIGHT = 0.001;

export function chargedMs(measuredMs: number, size: number, { accesses, weight, changes }: Work): number {
  const usedMs = Math.max(measuredMs, weight * MS_PER_WEIGHT);
  const msMax = Math.max(USED_MS_MAX, accesses * USED_MS_MAX_PER_ACCESS);
  return changes > FREE_CHANGES + size / BYTES_PER_FREE_CHANGE
    ? Math.min(usedMs - FREE_MS, msMax) + changes * TREE_MS_PER_CHANGE
    : Math.min(usedMs - freeMsOf(size), msMax);
}

/** How long no block must have had a transaction within its member's share, before the time counts as spare. */
export const QUIET_MS = 50;

/**
 * Postpones the transactions of members that have used up their share, and charges the others. A transaction of a
 * late block is charged again, but does not wait.
 */
export class MemberTime implements SelectionRule {
  readonly #chain: Pick<Chain, 'head'>;
  readonly #lateBlocks: LateBlocks;
  /** The time of transactions that are slow for their size. All of a member's transactions wait for it. */
  readonly #slow: TimeShare;
  /** The time by which large transactions exceed the budget of a block. A member's payments do not wait for its imports. */
  readonly #long: TimeShare;
  /** Lets a member that has used up its share still suspend a stolen key. */
  readonly #urgent: TimeShare;
  /** Pays for the transaction that was chosen last. */
  #payer: TimeShare | null = null;
  #wantedAt = Number.NEGATIVE_INFINITY;

  constructor(chain: Pick<Chain, 'head'>, share: () => number, lateBlocks: LateBlocks) {
    this.#chain = chain;
    this.#lateBlocks = lateBlocks;
    this.#slow = createTimeShare(chain, share);
    this.#long = createTimeShare(chain, share);
    this.#urgent = createTimeShare(chain, share);
  }

  choose(transaction: IdentifiedTransaction): Choice {
    this.#payer = this.#payerOf(transaction);
    return this.#payer === null ? 'postpone' : 'take';
  }

  executed(transaction: IdentifiedTransaction, result: SelectionResult, usedMs: Millis): void {
    const { size } = transaction;
    const { sender } = summaryOf(transaction);
    this.#payer!.charge(sender, chargedMs(usedMs, size, workOfSelected(result)));
    this.#long.charge(sender, Math.min(usedMs, freeMsOf(size)) - BUILD_MS_MIN);
  }

  /** Call it with the transactions of each final block, whoever has built it. */
  finalised(transactions: readonly IdentifiedTransaction[]): void {
    if (transactions.some(transaction => this.#payerOf(transaction) !== null)) this.#wantedAt = performance.now();
  }

  /**
   * Whether a block that would be empty may have what was postponed, at no charge. An empty pool alone does not say so:
   * a client that waits for each receipt sends its next transaction just after the next block has begun.
   */
  hasSpareTime(): boolean {
    return performance.now() - this.#wantedAt >= QUIET_MS && !this.#lateBlocks.hasGivenUp();
  }

  #payerOf(transaction: IdentifiedTransaction): TimeShare | null {
    const summary = summaryOf(transaction);
    const { sender } = summary;
    const isLarge = freeMsOf(transaction.size) > BUILD_MS_MIN;
    const mustWait = this.#slow.pauseMs(sender) > 0 || (isLarge && this.#long.pauseMs(sender) > 0);
    if (!mustWait || this.#lateBlocks.isRepeated(transaction)) return this.#slow;
    if (summary.operationCount > 1 || this.#urgent.pauseMs(sender) > 0) return null;
    const { senders, tree } = this.#chain.head;
    const known = senderStateOf(senders, tree, transaction);
    return known !== null && isUrgent(known.sender, summary) ? this.#urgent : null;
  }
}
