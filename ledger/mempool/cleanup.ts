/** What leaves the mempool when a block has become final. */
import {
  type AdmissionContext,
  checkAgainstState,
  checkDependency,
  checkSize,
  isBudgetSpent,
  isOffline,
  type Rules,
} from '../admission.ts';
import { nextDayAt } from '../budget/use.ts';
import { configAfter } from '../chain-config.ts';
import type { Millis, TransactionId } from '../types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../types/transaction.ts';
import { type PoolContents, sweepAfter } from './contents.ts';
import type { Waiting } from './queues.ts';

/** Held transactions that are checked again and kept after each block. Checking all could take a tenth of a second. */
export const HELD_REVIEWS_MAX = 32;

/** See `Mempool.onBlockFinal`. */
export function cleanUp(
  rules: Rules,
  pool: PoolContents,
  now: Millis,
  context: AdmissionContext,
  recorded: Iterable<string>,
  isWithheld?: (transaction: IdentifiedTransaction) => boolean,
): TransactionId[] {
  for (const name of recorded) {
    pool.drop(name as TransactionId);
    pool.release(name, now);
  }
  const dropped: TransactionId[] = [];
  const drop = ({ transaction }: Waiting): void => {
    pool.drop(transaction.id);
    dropped.push(transaction.id);
  };
  const dropIfUnrecordable = (waiting: Waiting): boolean => {
    const isDropped = isUnrecordable(rules, now, context, waiting);
    if (isDropped) drop(waiting);
    return isDropped;
  };
  if (context.time >= pool.nextSweep) sweep(pool, context.time, drop);
  reviewOverBudget(rules, pool, now, context, dropIfUnrecordable);
  for (const id of [...pool.suspects]) dropIfUnrecordable(pool.all.get(id)!);
  pool.suspects.clear();
  reviewHeld(pool, context, dropIfUnrecordable);
  // The age of the oldest transaction triggers new blocks. One that no block can record must not keep triggering them.
  while (pool.ready.first !== null) {
    const oldest = pool.ready.first.member;
    if (isWithheld?.(oldest.transaction)) drop(oldest);
    else if (!dropIfUnrecordable(oldest)) break;
  }
  return dropped;
}

/**
 * Returns whether the next block could not record a transaction. Reasons that pass with time do not count: its
 * `validUntil` is too far ahead of `context`, which is old while a node catches up, or the transaction that it waits
 * for is not recorded yet, or the budget that is spent is that of a day which is over.
 */
function isUnrecordable(
  rules: Rules,
  now: Millis,
  context: AdmissionContext,
  { transaction, readyLink }: Waiting,
): boolean {
  // A vote may have lowered the limits since it was admitted.
  if (checkSize(configAfter(rules, context).limits, transaction) !== null) return true;
  const checked = checkAgainstState(rules, context, transaction);
  // If it is ready, its predecessor was recorded. If the check fails now, that was so long ago that its id is
  // forgotten.
  if (checked.ok) return readyLink !== null && !checkDependency(rules, context, transaction).ok;
  const { code } = checked.error;
  if (code === 'OFFLINE_FULL') return readyLink !== null && isOffline(rules, summaryOf(transaction), now);
  if (code === 'OVER_BUDGET') return now < nextDayAt(context.time);
  return code !== 'BEYOND_WINDOW';
}

/**
 * Checks all transactions of the members whose budget is newly spent. Once is enough: from then on, only those that may
 * use the reserve are admitted.
 */
function reviewOverBudget(
  rules: Rules,
  pool: PoolContents,
  now: Millis,
  context: AdmissionContext,
  dropIfUnrecordable: (waiting: Waiting) => boolean,
): void {
  const { stopped } = pool;
  const resumesAt = nextDayAt(context.time);
  for (const [member, stop] of stopped)
    if (stop.resumesAt !== resumesAt || !isBudgetSpent(rules, context, member)) stopped.delete(member);
  if (now >= resumesAt) return;
  for (const member of [...pool.queues.byMember.keys()]) {
    if (member === null || stopped.has(member) || !isBudgetSpent(rules, context, member)) continue;
    const dropped = new Set<TransactionId>();
    stopped.set(member, { resumesAt, dropped });
    for (const waiting of pool.all.values())
      if (waiting.queue.owner.member === member && dropIfUnrecordable(waiting)) dropped.add(waiting.transaction.id);
  }
}

/** No block is offered a held transaction. Without this, those of a suspended account would stay for weeks. */
function reviewHeld(
  { toReview, queues }: PoolContents,
  context: AdmissionContext,
  dropIfUnrecordable: (waiting: Waiting) => boolean,
): void {
  const kept: Waiting[] = [];
  for (const waiting of toReview) if (!dropIfUnrecordable(waiting) && kept.push(waiting) === HELD_REVIEWS_MAX) break;
  for (const waiting of kept) {
    queues.queueOf(context, waiting.transaction);
    toReview.delete(waiting);
    toReview.add(waiting);
  }
}

function sweep(pool: PoolContents, time: Millis, drop: (waiting: Waiting) => void): void {
  pool.nextSweep = Number.POSITIVE_INFINITY;
  for (const waiting of pool.all.values()) {
    const at = sweepAfter(summaryOf(waiting.transaction).validUntil);
    if (at <= time) drop(waiting);
    else pool.nextSweep = Math.min(pool.nextSweep, at);
  }
}
