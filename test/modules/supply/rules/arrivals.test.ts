import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Decimal } from '../../../../modules/supply/rules/epcis/decimal.ts';
import { type Arrival, addArrival, total, withdraw } from '../../../../modules/supply/rules/lots/arrivals.ts';

type Change = readonly [time: number, amount: number];

const pieces = (count: number): Decimal => ({ units: BigInt(count), scale: 0 });
const count = (arrivals: readonly Arrival[]): number => Number(total(arrivals).units);
const changes = (max: number) =>
  fc.array(fc.tuple(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: 9 })), { minLength: 1, maxLength: max });

/** Whether at any time no more had been withdrawn than had arrived. */
const addsUp = (arrived: readonly Change[], withdrawn: readonly Change[]): boolean => {
  const until = (of: readonly Change[], at: number) =>
    of.reduce((sum, [time, amount]) => sum + (time <= at ? amount : 0), 0);
  return withdrawn.every(([at]) => until(arrived, at) >= until(withdrawn, at));
};

it('reports an early withdrawal exactly if the times cannot be right, in any order of recording', async () => {
  const outcomes = { right: 0, early: 0, merged: 0 };
  await fc.assert(
    fc.property(changes(12), changes(12), (arrived, withdrawals) => {
      let arrivals = arrived.reduce<readonly Arrival[]>(
        (all, [time, amount]) => addArrival(all, time, pieces(amount)),
        [],
      );
      const isMerged = new Set(arrived.map(([time]) => time)).size > 8;
      expect(arrivals.length).toBeLessThanOrEqual(8);
      const withdrawn: Change[] = [];
      for (const [time, amount] of withdrawals) {
        if (count(arrivals) < amount) continue;
        const { left, isEarly } = withdraw(arrivals, time, pieces(amount));
        expect(count(left)).toBe(count(arrivals) - amount);
        expect(left.every((each, i) => each.amount.units > 0n && (i === 0 || each.since > left[i - 1]!.since))).toBe(
          true,
        );
        withdrawn.push([time, amount]);
        // Merged arrivals count as older than they are. This can hide early withdrawals, but never report false ones.
        if (isEarly || !isMerged) expect(isEarly).toBe(!addsUp(arrived, withdrawn));
        outcomes[isEarly ? 'early' : isMerged ? 'merged' : 'right']++;
        if (isEarly) return;
        arrivals = left;
      }
    }),
  );
  expect(Math.min(...Object.values(outcomes))).toBeGreaterThan(5);
});
