import { expect, it } from 'vitest';
import { engines } from '../../../../consensus/registry.ts';
import {
  BUILD_MS_MAX,
  BUILD_MS_MIN,
  createBuildBudget,
  quorumRoundTripMs,
} from '../../../../node/agreement/build-budget.ts';
import type { Peer } from '../../../../node/network/network.ts';
import { key } from '../../ledger/fixtures.ts';

it('grows after full blocks whose round was short, and shrinks after any whose round was long', () => {
  let roundTripMs = 100;
  const budget = createBuildBudget(1_000, () => roundTripMs);
  // Whether the block is full, its round, the round trip, and the next budget. Rounds should take 600 ms.
  const steps = [
    [false, 200, 100, BUILD_MS_MIN],
    [true, 200, 100, 45],
    [true, 450, 100, 60],
    [true, 600, 100, 60],
    [true, 100, 100, 90],
    [true, 100, 100, 100],
    [false, 100, 100, 100],
    [false, 1_200, 100, 50],
    [true, 60_000, 100, BUILD_MS_MIN],
    [true, 100, 100, 45],
    [true, 100, 1, BUILD_MS_MIN],
  ] as const;
  for (const [height, [isFull, roundMs, distanceMs, expected]] of steps.entries()) {
    roundTripMs = distanceMs;
    budget.built(height, 1_000, isFull);
    budget.finalised(height, 1_000 + roundMs);
    expect(budget.ms(), `step ${height}`).toBeCloseTo(expected);
  }
});

it('times a round from the first block that this node built for it, and ignores those of others', () => {
  const budget = createBuildBudget(1_000, () => 600);
  for (let height = 1; height < 10; height++) {
    budget.built(height, 0, true);
    budget.finalised(height, 100);
  }
  budget.finalised(10, 5_000);
  expect(budget.ms()).toBe(BUILD_MS_MAX);
  budget.built(12, 6_000, true);
  budget.finalised(11, 6_010);
  budget.built(12, 7_100, true);
  budget.finalised(12, 7_200);
  expect(budget.ms()).toBe(BUILD_MS_MAX / 2);
});

it.each([
  ['pbft', [10, 80, 300], 80],
  ['pbft', [1, 1, 600], 1],
  ['pbft', [10, 80], 80],
  ['pbft', [10], 0],
  ['pbft', [10, Number.POSITIVE_INFINITY], 0],
  ['pow', [10, 80, 300], 0],
])('under %s, with round trips of %j to the others of four validators, that to a quorum is %d', (engine, times, ms) => {
  const validators = [0, 1, 2, 3].map(each => ({ key: key(each), power: 1 }));
  const peers = times.map(
    (each, i) => ({ hello: { validator: { key: key(i + 1) } }, roundTripMs: () => each }) as Peer,
  );
  expect(quorumRoundTripMs(validators, engines.get(engine)!.spec.certificate, key(0), peers)).toBe(ms);
});
