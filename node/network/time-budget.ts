/**
 * Limits the time that this node spends on what peers send, with a hierarchical token bucket: each group of peers has a
 * guaranteed share, and those that need more get equal parts of a common spare. Limits on frames or messages miss whatever
 * they do not count (docs/decisions/0051-time-budgets-for-peers.md).
 */
import type { Millis } from '../../ledger/types/ids.ts';
import { createTokenBucket, type TokenBucket } from '../token-bucket.ts';
import { WAIT_MS_MIN } from './shared-rate.ts';

/** Fractions of all time: the spare, what the other validators divide equally, and what each other group has. */
export const SPARE_SHARE = 1 / 3;
export const VALIDATORS_SHARE = 2 / 3;
export const GROUP_SHARE = 1 / 100;
/** What a share can save up. */
export const BURST_MS = 100;
/** The most that one step is charged. This process may have been suspended during it, which is not the peer's fault. */
export const CHARGE_MS_MAX = 500;
/** A group is reported each time it has waited this long without its share having recovered. */
const REPORT_AFTER_MS = 5_000;

/**
 * Runs `step` at once, or in its turn if there is no time left. Charges its duration, and that of the microtasks that
 * follow. `step` must not throw.
 */
export type TimeBudget = (step: () => void) => void;

export interface TimeBudgets {
  /** The budget with this name, for use in this tick. It outlasts connections, and keeps its share until it is pruned. */
  of(name: string, share: number): TimeBudget;
  /** Forgets the budgets that are not in use. */
  prune(): void;
}

interface Budget {
  readonly name: string;
  readonly bucket: TokenBucket;
  readonly steps: (() => void)[];
  readonly run: TimeBudget;
  /** The time that it has had of the spare, as a finish tag of start-time fair queueing (Goyal, Vin and Cheng, 1996). */
  borrowedMs: Millis;
  waitedMs: Millis;
}

export function createTimeBudgets(now: () => Millis, report: (name: string) => void): TimeBudgets {
  const bucketOf = (share: number): TokenBucket => createTokenBucket(share * 1_000, BURST_MS, now());
  const spare = bucketOf(SPARE_SHARE);
  const budgets = new Map<string, Budget>();
  /** The budgets that have steps, in the order of their turns. */
  const waiting = new Set<Budget>();
  /** The start tag of the last step that borrowed. No budget can save up by starting below it. */
  let virtualMs = 0;
  let isCharging = false;
  let timer: NodeJS.Timeout | null = null;

  function runNext(): void {
    if (isCharging) return;
    let borrower: Budget | null = null;
    for (const budget of waiting) {
      if (budget.bucket.left(now()) > 0) return void runStep(budget, budget.bucket);
      if (borrower === null || budget.borrowedMs < borrower.borrowedMs) borrower = budget;
    }
    if (borrower === null) return;
    if (spare.left(now()) > 0) runStep(borrower, spare);
    else if (timer === null) timer = setTimeout(retry, WAIT_MS_MIN).unref();
  }

  function runStep(budget: Budget, payer: TokenBucket): void {
    waiting.delete(budget);
    if (budget.steps.length > 1) waiting.add(budget);
    isCharging = true;
    const since = now();
    queueMicrotask(() => process.nextTick(settle, budget, payer, since));
    budget.steps.shift()!();
  }

  function settle(budget: Budget, payer: TokenBucket, since: Millis): void {
    const ms = Math.min(now() - since, CHARGE_MS_MAX);
    payer.take(ms);
    if (payer === spare) {
      virtualMs = Math.max(virtualMs, budget.borrowedMs);
      budget.borrowedMs = virtualMs + ms;
    }
    isCharging = false;
    runNext();
  }

  function retry(): void {
    timer = null;
    for (const budget of waiting) {
      budget.waitedMs += WAIT_MS_MIN;
      if (budget.waitedMs % REPORT_AFTER_MS === 0) report(budget.name);
    }
    runNext();
  }

  function createBudget(name: string, share: number): Budget {
    const budget: Budget = {
      ...{ name, bucket: bucketOf(share), steps: [], borrowedMs: 0, waitedMs: 0 },
      run(step) {
        budget.steps.push(step);
        waiting.add(budget);
        runNext();
      },
    };
    budgets.set(name, budget);
    return budget;
  }

  return {
    of: (name, share) => (budgets.get(name) ?? createBudget(name, share)).run,
    prune() {
      for (const [name, { steps, bucket }] of budgets)
        if (steps.length === 0 && bucket.left(now()) >= BURST_MS) budgets.delete(name);
    },
  };
}
