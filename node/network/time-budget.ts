/**
 * Limits the time that this node spends on what peers send, with a hierarchical token bucket: each group of peers has a
 * guaranteed share, and those that need more take turns at a common spare. Limits on frames or messages miss whatever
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

export interface TimeBudget {
  /**
   * Runs `step` at once, or in its turn if there is no time left. Charges its duration, and that of the microtasks that
   * follow. `step` must not throw.
   */
  run(step: () => void): void;
  /** Charges the rest of the current tick, for work that a library has put off until after its step. */
  chargeTick(): void;
}

export interface TimeBudgets {
  /** The budget with this name, for use in this tick. It outlasts connections, and keeps its share until it is pruned. */
  of(name: string, share: number): TimeBudget;
  /** Forgets the budgets that are not in use. */
  prune(): void;
}

interface Budget extends TimeBudget {
  readonly name: string;
  readonly bucket: TokenBucket;
  readonly steps: (() => void)[];
  waitedMs: Millis;
}

export function createTimeBudgets(now: () => Millis, report: (name: string) => void): TimeBudgets {
  const bucketOf = (share: number): TokenBucket => createTokenBucket(share * 1_000, BURST_MS, now());
  const spare = bucketOf(SPARE_SHARE);
  const budgets = new Map<string, Budget>();
  /** The budgets that have steps, in the order of their turns. */
  const waiting = new Set<Budget>();
  let isCharging = false;
  let timer: NodeJS.Timeout | null = null;

  const payerOf = ({ bucket }: Budget): TokenBucket | undefined => [bucket, spare].find(each => each.left(now()) > 0);

  function charge(payer: TokenBucket): void {
    isCharging = true;
    const since = now();
    queueMicrotask(() => process.nextTick(settle, payer, since));
  }

  function settle(payer: TokenBucket, since: Millis): void {
    payer.take(Math.min(now() - since, CHARGE_MS_MAX));
    isCharging = false;
    runNext();
  }

  function runNext(): void {
    if (isCharging) return;
    for (const budget of waiting) {
      const payer = payerOf(budget);
      if (!payer) continue;
      waiting.delete(budget);
      if (budget.steps.length > 1) waiting.add(budget);
      charge(payer);
      budget.steps.shift()!();
      return;
    }
    if (waiting.size > 0 && timer === null) timer = setTimeout(retry, WAIT_MS_MIN).unref();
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
      ...{ name, bucket: bucketOf(share), steps: [], waitedMs: 0 },
      run(step) {
        budget.steps.push(step);
        waiting.add(budget);
        runNext();
      },
      chargeTick() {
        if (!isCharging) charge(payerOf(budget) ?? spare);
      },
    };
    budgets.set(name, budget);
    return budget;
  }

  return {
    of: (name, share) => budgets.get(name) ?? createBudget(name, share),
    prune() {
      for (const [name, { steps, bucket }] of budgets)
        if (steps.length === 0 && bucket.left(now()) >= BURST_MS) budgets.delete(name);
    },
  };
}
