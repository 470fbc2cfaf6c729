import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Params } from '../../../consensus/core.ts';
import { byzantineQuorum, crashQuorum } from '../../../ledger/types/validator.ts';
import { createMonotonicClock, createNetworkClock, createOverdueTimer, nextBlockTime } from '../../../node/clock.ts';

/** A machine whose clock shows `wall`, and for which `elapsed` ms of monotonic time have passed. */
function machine(wall: number) {
  const now = { wall, elapsed: 0 };
  return {
    clock: createMonotonicClock(
      () => now.wall,
      () => now.elapsed,
    ),
    pass(ms: number): void {
      now.wall += ms;
      now.elapsed += ms;
    },
    set(to: number): void {
      now.wall = to;
    },
  };
}

it('the engine’s clock never goes back, is never behind the machine’s, and shows whole milliseconds', async () => {
  const step = fc.record({
    pass: fc.double({ min: 0, max: 1e6, noNaN: true }),
    set: fc.option(fc.double({ min: 0, max: 2e12, noNaN: true })),
  });
  await fc.assert(
    fc.property(fc.array(step), steps => {
      let wall = 1e12;
      const { clock, pass, set } = machine(wall);
      let before = 0;
      for (const each of steps) {
        if (each.set !== null) {
          wall = each.set;
          set(wall);
        }
        wall += each.pass;
        pass(each.pass);
        const now = clock();
        expect(Number.isSafeInteger(now)).toBe(true);
        expect(now).toBeGreaterThanOrEqual(Math.max(before, Math.floor(wall)));
        before = now;
      }
    }),
  );
});

it('the engine’s clock follows the machine’s, and runs a little more slowly after that was set back', () => {
  const { clock, pass, set } = machine(100_000);
  expect(clock()).toBe(100_000);
  pass(500);
  expect(clock()).toBe(100_500);
  set(90_500);
  expect(clock()).toBe(100_500);
  pass(1_000);
  expect(clock()).toBe(101_484);
  // After ten seconds back it takes 64 times as long to catch up.
  pass(639_000);
  expect(clock()).toBe(730_500);
  pass(1_000);
  expect(clock()).toBe(731_500);
});

it('the next block gets the current time, or 1 ms more than its parent if that is later', () => {
  const read = () => 100_000;
  expect(nextBlockTime({ header: { time: 99_000 } }, read)).toBe(100_000);
  expect(nextBlockTime({ header: { time: 100_000 } }, read)).toBe(100_001);
});

describe('a block is overdue', () => {
  const params = { heartbeatMs: 10_000, blockIntervalMinMs: 20 } as Params;
  const at = { elapsed: 5_000 };
  const overdue = createOverdueTimer(params, () => at.elapsed);

  it.each<[string, number, number | null, number]>([
    ['not at the heartbeat, without transactions', 15_000, null, 0],
    ['by the time since the heartbeat, without transactions', 75_000, null, 60_000],
    ['by the time that a transaction has waited', 75_000, 1_000_000 - 30_000, 30_000],
    ['not by two hours because the clock was set forward', 6_000, 1_000_000 - 7_200_000, 980],
    ['not at all for a new transaction after the clock was set back', 6_000, 1_000_000 + 7_200_000, 0],
  ])('%s', (_what, elapsed, oldestWaiting, late) => {
    at.elapsed = elapsed;
    expect(overdue.overdueMs(oldestWaiting, 1_000_000)).toBe(late);
  });
});

describe('the network clock', () => {
  /**
   * A machine whose clock is off by `off` ms. The clocks of other validators are right, except for the offsets passed
   * to `hear`.
   */
  function machineOff(off: number, quorum = byzantineQuorum) {
    const at = { off, elapsed: 7_000 };
    const logged: string[] = [];
    const record = (fields: object, message: string) => logged.push(`${message} ${JSON.stringify(fields)}`);
    const true0 = 1_000_000;
    const clock = createNetworkClock(
      { driftMs: 500 },
      quorum,
      { info: record, warn: record },
      () => true0 + at.elapsed + at.off,
      () => at.elapsed,
    );
    return {
      logged,
      offsetMs: clock.aheadMs,
      pass(ms: number): void {
        at.elapsed += ms;
      },
      set(to: number): void {
        at.off = to;
      },
      /** How far the network clock is off the true time. */
      error: () => clock.now() - true0 - at.elapsed,
      hear: (others: readonly number[], total = others.length + 1) =>
        clock.adjust(
          others.map(each => ({ offsetMs: true0 + each, power: 1 })),
          1,
          total,
        ),
    };
  }

  it.each([
    ['is right if the machine is ahead of all others', 3_600_000, [0, 0], 0],
    ['is nearly right if the machine is behind all others', -3_600_000, [10, -10], -10],
    ['is right if another validator is an hour ahead', 0, [3_600_000, 0], 0],
    ['is right if one of four validators reports a false time', 0, [-(10 ** 12), 20, 30], 0],
    ['follows the machine while it is off by less than the allowed drift', 400, [0, 0, 0], 400],
    ['follows the earlier clock of two, if that is the other one', 60_000, [0], 0],
    ['follows the earlier clock of two, if that is the machine’s', -60_000, [0], -60_000],
  ])('%s', (_what, off, others, error) => {
    const { hear, error: found } = machineOff(off);
    hear(others);
    expect(found()).toBe(error);
  });

  it('reports how far the machine is off, also after it was set, and null until a quorum is known', () => {
    const { hear, set, offsetMs: aheadMs } = machineOff(-7_200_000);
    hear([0], 4);
    expect(aheadMs()).toBeNull();
    hear([0, 0, 0]);
    expect(aheadMs()).toBe(-7_200_000);
    set(3);
    expect(aheadMs()).toBe(3);
  });

  it('weights clocks by voting power, not by number of validators', () => {
    const clock = createNetworkClock(
      { driftMs: 500 },
      byzantineQuorum,
      { info() {}, warn() {} },
      () => 0,
      () => 0,
    );
    const small = Array.from({ length: 5 }, () => ({ offsetMs: -90_000, power: 1 }));
    clock.adjust([...small, { offsetMs: 0, power: 10 }], 10, 25);
    expect(clock.now()).toBe(0);
  });

  it('does not change without the readings of a quorum', () => {
    const { hear, error } = machineOff(60_000);
    hear([0], 4);
    expect(error()).toBe(60_000);
    hear([0, 0], 4);
    expect(error()).toBe(0);
    hear([], 4);
    expect(error()).toBe(0);
  });

  it('picks the middle reading that is closer to the previous median', () => {
    const { hear, set, error } = machineOff(10, crashQuorum);
    hear([0, 0]);
    set(-3_600_000);
    hear([0], 3);
    expect(error()).toBe(0);
  });

  it('ignores the machine’s clock while it is wrong, and follows it again once it is right', () => {
    const { hear, set, pass, error } = machineOff(100);
    hear([0, 0, 0]);
    set(-7_200_000);
    pass(20_000);
    expect(error()).toBe(0);
    set(30);
    expect(error()).toBe(30);
  });

  it('logs once that the machine is off, and once that it is right again', () => {
    const { hear, set, logged } = machineOff(300_000);
    for (let i = 0; i < 3; i++) hear([0, 0, 0]);
    set(0);
    hear([0, 0, 0]);
    for (const off of [-60_000, 60_000]) {
      set(off);
      hear([0, 0, 0]);
    }
    expect(logged).toEqual([
      'the clock of this machine is ahead of the other validators, and theirs is used: set it, and run NTP {"code":"CLOCK_OFF","aheadMs":300000}',
      'the clock of this machine agrees with the other validators again {}',
      'the clock of this machine is behind the other validators, and theirs is used: set it, and run NTP {"code":"CLOCK_OFF","behindMs":60000}',
      'the clock of this machine is ahead of the other validators, and theirs is used: set it, and run NTP {"code":"CLOCK_OFF","aheadMs":60000}',
    ]);
  });
});
