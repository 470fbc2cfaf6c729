/**
 * Limits the time that this node spends on what peers send, with a hierarchical token bucket: each group of peers has a
 * guaranteed share, and those that need more get equal parts of a common spare. Limits on frames or messages miss
 * whatever they do not count (docs/decisions/fairness.md).
 */
import type { Millis } from '../../ledger/types/ids.ts';
import { TokenBucket, WAIT_MS_MIN } from '../../server/scheduling/limiter.ts';

/**
 * Fractions of all time: the spare, what the other validators divide equally, and what each and all other groups have.
 */
export const SPARE_SHARE = 1 / 3;
export const VALIDATORS_SHARE = 2 / 3;
const GROUP_SHARE = 1 / 100;
export const GROUPS_SHARE = 1 / 10;
/** What a share can save up. */
export const BURST_MS = 100;
/** The most that one step is charged. This process may have been suspended during it, which is not the peer's fault. */
export const CHARGE_MS_MAX = 500;
/**
 * How long a flood lasts until it is reported. Each time steps have waited this long without the spare having
 * recovered, the group that took most of it is reported.
 */
const REPORT_AFTER_MS = 5_000;

/**
 * Runs `step` at once, or in its turn if there is no time left. Charges its duration, and that of the microtasks that
 * follow. `step` must not throw.
 */
export type TimeBudget = (step: () => void) => void;

/** A budget is for use in this tick. It outlasts connections, and keeps its share until it is pruned. */
export interface TimeBudgets {
  ofValidator(name: string, share: number): TimeBudget;
  ofGroup(name: string): TimeBudget;
  /** Forgets the budgets that are not in use. */
  prune(): void;
}

interface Budget {
  readonly name: string;
  /** Its guaranteed share. */
  readonly bucket: TokenBucket;
  readonly steps: (() => void)[];
  readonly run: TimeBudget;
  /**
   * The time that it has had of the spare, as a finish tag of start-time fair queueing (Goyal, Vin and Cheng, 1996).
   */
  finishTag: Millis;
  /** What it has had of the spare since the last report. */
  borrowedMs: Millis;
}

export function createTimeBudgets(now: () => Millis, report: (name: string) => void): TimeBudgets {
  const bucketOf = (share: number, parent?: TokenBucket): TokenBucket =>
    new TokenBucket({ perSecond: share * 1_000, burst: BURST_MS, parent }, now);
  const spare = bucketOf(SPARE_SHARE);
  const allGroups = bucketOf(GROUPS_SHARE);
  const budgets = new Map<string, Budget>();
  /** The budgets that have steps. No `FairQueue`: the cost of a step is known only after it has run. */
  const waiting = new Set<Budget>();
  /** The start tag of the last step that borrowed. No budget can save up by starting below it. */
  let virtualMs = 0;
  let highestTag = 0;
  let waitedMs = 0;
  let isCharging = false;
  let timer: NodeJS.Timeout | null = null;

  function runNext(): void {
    if (isCharging) return;
    let borrower: Budget | null = null;
    for (const budget of waiting) {
      if (budget.bucket.left() > 0) return void runStep(budget, budget.bucket);
      if (borrower === null || budget.finishTag < borrower.finishTag) borrower = budget;
    }
    if (borrower === null) return;
    // One that is behind need not wait until the overdraft of another is paid off.
    const creditMs = borrower.finishTag < highestTag ? BURST_MS : 0;
    if (spare.left() + creditMs > 0) runStep(borrower, spare);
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
      virtualMs = Math.max(virtualMs, budget.finishTag);
      budget.finishTag = virtualMs + ms;
      budget.borrowedMs += ms;
      highestTag = Math.max(highestTag, budget.finishTag);
    }
    isCharging = false;
    runNext();
  }

  function forgetWaits(): void {
    waitedMs = 0;
    for (const budget of budgets.values()) budget.borrowedMs = 0;
  }

  function retry(): void {
    timer = null;
    if (waiting.size === 0) return;
    waitedMs += WAIT_MS_MIN;
    if (waitedMs >= REPORT_AFTER_MS) {
      report(budgets.values().reduce((a, b) => (a.borrowedMs >= b.borrowedMs ? a : b)).name);
      forgetWaits();
    }
    runNext();
  }

  function createBudget(name: string, bucket: TokenBucket): Budget {
    const budget: Budget = {
      name,
      bucket,
      steps: [],
      finishTag: 0,
      borrowedMs: 0,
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
    ofValidator: (name, share) => (budgets.get(name) ?? createBudget(name, bucketOf(share))).run,
    ofGroup: name => (budgets.get(name) ?? createBudget(name, bucketOf(GROUP_SHARE, allGroups))).run,
    prune() {
      if (spare.isIdle()) forgetWaits();
      for (const [name, { steps, bucket }] of budgets) if (steps.length === 0 && bucket.isIdle()) budgets.delete(name);
    },
  };
}
