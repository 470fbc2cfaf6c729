import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createSharedRates, type SharedRates } from '../../../../node/network/shared-rate.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** A caller that always has more, and also asks again every millisecond. */
function greedy(rates: SharedRates, name: string, tokens: number): { served: number } {
  const caller = { served: 0 };
  function ask(): void {
    while (rates.take(name, tokens, ask)) caller.served++;
  }
  ask();
  setInterval(ask, 1);
  return caller;
}

it('serves those that wait in turn, at the rate, whoever has used up the burst', () => {
  const rates = createSharedRates(100, 200, Date.now);
  const callers = [4, 4, 1, 1].map(tokens => greedy(rates, 'member', tokens));
  setInterval(rates.prune, 50);
  vi.advanceTimersByTime(10_000);
  const [first, ...others] = callers.map(each => each.served);
  for (const served of [first! - 200 / 4, ...others]) expect(Math.abs(served - 100)).toBeLessThanOrEqual(1);
});

it('keeps rates of different names apart', () => {
  const rates = createSharedRates(100, 200, Date.now);
  expect(['a', 'a', 'b'].map(name => greedy(rates, name, 1).served)).toEqual([200, 0, 200]);
});

it('goes on if a caller no longer wants its turn', () => {
  const rates = createSharedRates(100, 1, Date.now);
  expect([1, 2].map(() => rates.take('member', 1, () => {}))).toEqual([true, false]);
  const last = greedy(rates, 'member', 1);
  vi.advanceTimersByTime(100);
  expect(last.served).toBeGreaterThan(0);
});
