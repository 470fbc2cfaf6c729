import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { CHARGE_MS_MAX, createTimeBudgets, GROUPS_SHARE, SPARE_SHARE } from '../../../../node/network/time-budget.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout'] }));
afterEach(() => void vi.useRealTimers());

function setup() {
  let now = 0;
  const reported = new Set<string>();
  const budgets = createTimeBudgets(
    () => now,
    name => reported.add(name),
  );
  const spend = (ms: number): void => {
    now += ms;
  };
  /** Starts a connection that always has another step, whose work is done in a late microtask. */
  function flood(name: string, share: number | 'group', stepMs: number) {
    const budget = () => (share === 'group' ? budgets.ofGroup(name) : budgets.ofValidator(name, share));
    const spent = { ms: 0 };
    async function step(): Promise<void> {
      for (let i = 0; i < 5; i++) await null;
      spend(stepMs);
      spent.ms += stepMs;
      if (now < 100_000) budget()(step);
    }
    budget()(step);
    return spent;
  }
  async function pass(ms: number): Promise<void> {
    await setImmediate();
    for (const end = now + ms; now < end; await setImmediate()) {
      spend(10);
      budgets.prune();
      vi.advanceTimersByTime(10);
    }
  }
  return { budgets, reported, spend, flood, pass };
}

it('gives the connections of a group its share and the spare in all, in turns', async () => {
  const { flood, pass, reported } = setup();
  const connections = Array.from({ length: 10 }, () => flood('member', 0.1, 20));
  await pass(60_000);
  for (const { ms } of connections) expect(ms / 60_000).toBeCloseTo((0.1 + SPARE_SHARE) / 10, 2);
  expect([...reported]).toEqual(['member']);
});

it('divides the spare equally, however many connections a group has and however long its steps are', async () => {
  const { flood, pass } = setup();
  for (let i = 0; i < 60; i++) flood('many', 'group', 200);
  const single = flood('single', 'group', 1);
  await pass(60_000);
  expect(single.ms / 60_000).toBeCloseTo(0.01 + SPARE_SHARE / 2, 1);
});

it('runs the steps of a group within its share at once, while others wait', async () => {
  const { budgets, spend, flood, pass, reported } = setup();
  flood('flooder', 'group', 200);
  const step = vi.fn(() => spend(9));
  for (let i = 1; i <= 200; i++) {
    await pass(100);
    budgets.ofValidator('honest', 0.1)(step);
    expect(step).toHaveBeenCalledTimes(i);
  }
  expect([...reported]).toEqual(['flooder']);
});

it('bounds what many groups take together', async () => {
  const { flood, pass } = setup();
  const groups = Array.from({ length: 200 }, (_, i) => flood(`${i}`, 'group', 10));
  await pass(60_000);
  expect(groups.reduce((sum, { ms }) => sum + ms, 0) / 60_000).toBeCloseTo(GROUPS_SHARE + SPARE_SHARE, 1);
});

it.each([
  [50, true],
  [400, false],
])(
  'never reports a group that borrows a little beside steps of %d ms; runs it at once: %s',
  async (stepMs, isAtOnce) => {
    const { budgets, spend, flood, pass, reported } = setup();
    flood('flooder', 'group', stepMs);
    const step = vi.fn(() => spend(5));
    let waits = 0;
    for (let i = 1; i <= 500; i++) {
      await pass(100);
      budgets.ofGroup('sentry')(step);
      if (step.mock.calls.length < i) waits++;
    }
    expect([waits === 0, ...reported]).toEqual([isAtOnce, 'flooder']);
  },
);

it('does not add up the waits of rare bursts to a report', async () => {
  const { budgets, spend, pass, reported } = setup();
  for (let burst = 0; burst < 10; burst++) {
    for (let i = 0; i < 10; i++) budgets.ofGroup('source')(() => spend(100));
    await pass(5_000);
  }
  expect([...reported]).toEqual([]);
});

it('does not make a peer pay for the time in which this process was suspended', async () => {
  const { budgets, spend, pass } = setup();
  const step = vi.fn(() => spend(3_600_000));
  for (let i = 0; i < 3; i++) budgets.ofValidator('honest', 0.5)(step);
  await pass(2 * CHARGE_MS_MAX);
  expect(step).toHaveBeenCalledTimes(3);
});
