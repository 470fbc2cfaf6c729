import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { Limiter, TokenBucket } from '../../../../server/scheduling/limiter.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const requests = fc.array(fc.record({ waitMs: fc.nat(2_000), key: fc.nat(3), cost: fc.integer({ min: 1, max: 50 }) }), {
  maxLength: 100,
});

describe('a limiter', () => {
  it('applies to each key, for a bounded number of keys', () => {
    const limiter = new Limiter({ perSecond: 1, burst: 1 }, { keysMax: 2 });
    expect(limiter.of('a').admit(5)).toBe(0);
    expect(limiter.of('b').admit(1)).toBe(0);
    expect(limiter.of('a').admit(1)).toBeGreaterThan(0);
    expect(limiter.of('c').admit(1)).toBe(0);
    expect(limiter.of('a').admit(1), 'evicted for c').toBe(0);
    expect(limiter.size).toBe(2);
  });

  it('lends what has been spent, and forgives nothing', () => {
    const limiter = new Limiter({ perSecond: 10, burst: 10 });
    expect([10, 5, 25, 100].map(cost => limiter.of('a').borrow(cost))).toEqual([0, 500, 3_000, 13_000]);
    vi.advanceTimersByTime(2_000);
    expect([limiter.of('a').borrow(0), limiter.debtMs('a'), limiter.of('b').borrow(1)]).toEqual([11_000, 11_000, 0]);
  });

  it('never admits more than the rate, a full bucket and one more request, for a key or for a parent', async () => {
    await fc.assert(
      fc.property(requests, all => {
        let now = 0;
        const parent = new TokenBucket({ perSecond: 15, burst: 20 }, () => now);
        const limiter = new Limiter({ perSecond: 10, burst: 10, parent }, { now: () => now });
        const admitted = [0, 0, 0, 0];
        for (const { waitMs, key, cost } of all) {
          now += waitMs;
          if (limiter.of(key).admit(cost) === 0) admitted[key]! += cost;
          expect(admitted[key]).toBeLessThanOrEqual(10 + (now * 10) / 1_000 + 50);
          expect(admitted.reduce((a, b) => a + b)).toBeLessThanOrEqual(20 + (now * 15) / 1_000 + 50);
        }
      }),
    );
  });

  it('admits a request after the time that it has named', async () => {
    await fc.assert(
      fc.property(requests, all => {
        let now = 0;
        const parent = new TokenBucket({ perSecond: 15, burst: 20 }, () => now);
        const limiter = new Limiter({ perSecond: 10, burst: 10, parent }, { now: () => now });
        for (const { key, cost } of all) {
          const retryMs = limiter.of(key).admit(cost);
          now += retryMs;
          if (retryMs > 0) expect(limiter.of(key).admit(cost)).toBe(0);
        }
      }),
    );
  });

  it('answers the same whether or not it is pruned, and forgets all keys in the end', async () => {
    await fc.assert(
      fc.property(requests, all => {
        let now = 0;
        const create = () => new Limiter({ perSecond: 125, burst: 10 }, { now: () => now });
        const [pruned, kept] = [create(), create()];
        for (const { waitMs, key, cost } of all) {
          now += waitMs;
          pruned.prune();
          expect(pruned.of(key).admit(cost)).toBe(kept.of(key).admit(cost));
        }
        now += 1_000;
        pruned.prune();
        expect(pruned.size).toBe(0);
      }),
    );
  });
});

describe('waiting for tokens', () => {
  /** A caller that always has more, and also asks again every millisecond. */
  function greedy(limiter: Limiter, key: string, cost: number): { served: number } {
    const caller = { served: 0 };
    let isWaiting = false;
    function ask(): void {
      const bucket = limiter.of(key);
      for (; bucket.hasToken(); caller.served++) bucket.take(cost);
      if (isWaiting) return;
      isWaiting = true;
      bucket.wait(() => {
        isWaiting = false;
        ask();
      });
    }
    ask();
    setInterval(ask, 1);
    return caller;
  }

  it('serves those that wait in turn, at the rate, whoever has used up the burst', () => {
    const limiter = new Limiter({ perSecond: 100, burst: 200 });
    const callers = [4, 4, 1, 1].map(cost => greedy(limiter, 'member', cost));
    setInterval(() => limiter.prune(), 50);
    vi.advanceTimersByTime(10_000);
    const [first, ...others] = callers.map(caller => caller.served);
    for (const served of [first! - 200 / 4, ...others]) expect(Math.abs(served - 100)).toBeLessThanOrEqual(1);
  });

  it('keeps keys apart', () => {
    const limiter = new Limiter({ perSecond: 100, burst: 200 });
    expect(['a', 'a', 'b'].map(key => greedy(limiter, key, 1).served)).toEqual([200, 0, 200]);
  });

  it('goes on if a caller does not want its turn', () => {
    const limiter = new Limiter({ perSecond: 100, burst: 1 });
    expect([1, 2].map(() => limiter.of('member').tryTake())).toEqual([true, false]);
    limiter.of('member').wait(() => {});
    const last = greedy(limiter, 'member', 1);
    vi.advanceTimersByTime(100);
    expect(last.served).toBeGreaterThan(0);
  });
});
