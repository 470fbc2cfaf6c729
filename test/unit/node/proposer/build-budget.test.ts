import { setImmediate } from 'node:timers/promises';
import { expect, it, onTestFinished, vi } from 'vitest';
import { engines } from '../../../../consensus/registry.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import type { Peer } from '../../../../node/network/ports.ts';
import {
  BUILD_MS_MAX,
  BUILD_MS_MIN,
  buildTimeRule,
  createBuildBudget,
  EXTENDED_OPERATIONS_MAX,
  quorumRoundTripMs,
  SMALL_BYTES_MAX,
  SMALL_EXTRA_MS,
} from '../../../../node/proposer/build-budget.ts';
import { select } from '../../../../node/proposer/selection.ts';
import { key } from '../../ledger/fixtures.ts';
import { untimed } from './untimed.ts';

/** `lag` is undefined if the other validators do not answer. */
function startBudget() {
  const network: { roundTripMs: number; lag: number | undefined } = { roundTripMs: 600, lag: 0 };
  const questions: ((lag: number) => void)[] = [];
  const budget = createBuildBudget({
    params: { viewTimeoutMs: 1_000 },
    roundTripMs: () => network.roundTripMs,
    measureLag: () => new Promise(resolve => questions.push(resolve)),
  });
  let height = 0;
  async function round(isFull: boolean, ms: number): Promise<void> {
    budget.built(++height, 1_000, isFull);
    if (network.lag !== undefined) questions.pop()?.(network.lag);
    await setImmediate();
    budget.finalised(height, 1_000 + ms);
  }
  return { budget, network, questions, round };
}

it('grows only after full blocks whose round was short, while all validators keep up', async () => {
  const { budget, network, questions, round } = startBudget();
  // Whether the block is full, its round, the round trip, the lag, and the next budget. Rounds should take 600 ms.
  const steps = [
    [false, 200, 100, 0, BUILD_MS_MIN],
    [true, 200, 100, 0, 45],
    [true, 450, 100, 0, 60],
    [true, 600, 100, 0, 60],
    [true, 100, 100, undefined, 60],
    [true, 100, 100, undefined, 60],
    [true, 100, 100, 1, 90],
    [true, 100, 100, 0, 100],
    [true, 100, 100, 2, 50],
    [true, 100, 100, 0, 75],
    [false, 100, 100, 0, 60],
    [true, 900, 100, 0, 40],
    [true, 60_000, 100, 0, BUILD_MS_MIN],
    [true, 100, 100, 0, 45],
    [true, 100, 1, undefined, BUILD_MS_MIN],
  ] as const;
  for (const [i, [isFull, roundMs, roundTripMs, lag, expected]] of steps.entries()) {
    Object.assign(network, { roundTripMs, lag });
    await round(isFull, roundMs);
    expect(budget.ms(), `step ${i}`).toBeCloseTo(expected);
  }
  expect(questions, 'one question at a time, and none among close validators').toEqual([]);
});

it('times a round from the first block that this node built for it, and ignores those of others', async () => {
  const { budget, round } = startBudget();
  for (let height = 1; height < 10; height++) await round(true, 100);
  budget.finalised(10, 5_000);
  expect(budget.ms()).toBe(BUILD_MS_MAX);
  budget.built(12, 6_000, true);
  budget.finalised(11, 6_010);
  budget.built(12, 7_100, true);
  budget.finalised(12, 7_200);
  expect(budget.ms()).toBe(BUILD_MS_MAX / 2);
});

it.each([
  // The budget, the transactions that wait, the operations of each, the ones taken, and whether the time was used up.
  [100, 20, 1, 20, false],
  [100, 60, 1, 60, false],
  [100, 500, 1, 100, true],
  [100, 500, EXTENDED_OPERATIONS_MAX / 50, 50, false],
  [100, 500, EXTENDED_OPERATIONS_MAX / 10, BUILD_MS_MIN, false],
])('with %d ms, of %d transactions of 1 ms and %d operations, takes %d', (ms, count, operations, expected, isFull) => {
  let now = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  onTestFinished(() => clock.mockRestore());
  const transaction = {
    body: { operations: Array(operations).fill({}) },
    signatures: [],
  } as unknown as IdentifiedTransaction;
  const rule = buildTimeRule(ms, () => null);
  const steps = rule.limit(
    select(sourceOf(Array(count).fill(transaction)), [rule], untimed, () => {
      now++;
      return { type: 'taken' };
    }),
  );
  let step = steps.next();
  while (!step.done) step = steps.next();
  expect([now, step.value]).toEqual([expected, isFull]);
});

/** Offers these transactions again and again, and returns the taken ones. Each sender is a member. */
function takenOf(offered: readonly IdentifiedTransaction[], largeMs: number): IdentifiedTransaction[] {
  let now = 0;
  using _ = vi.spyOn(performance, 'now').mockImplementation(() => now);
  const taken: IdentifiedTransaction[] = [];
  const memberOf = (sender: string) => sender as MemberId;
  const rule = buildTimeRule(BUILD_MS_MIN, memberOf);
  const steps = select(sourceOf(Array(50).fill(offered).flat()), [rule], untimed, each => {
    now += each.size > SMALL_BYTES_MAX ? largeMs : 1;
    taken.push(each);
    return { type: 'taken' };
  });
  expect(runToCompletion(rule.limit(steps))).toBe(true);
  return taken;
}

const sized = (size: number) => (sender: string) =>
  ({ size, body: { sender, operations: [] }, signatures: [] }) as unknown as IdentifiedTransaction;
const [large, small] = [sized(SMALL_BYTES_MAX + 1), sized(SMALL_BYTES_MAX)];

it.each([0, 1])('gives only small transactions further time after a large one has left %d ms of the budget', leftMs => {
  const taken = takenOf([large('a'), small('b')], BUILD_MS_MIN - leftMs);
  expect(taken).toEqual([large('a'), ...Array(leftMs + SMALL_EXTRA_MS).fill(small('b'))]);
});

it('gives further time to a member that has had its turn, although more of its large transactions wait', () => {
  const taken = takenOf([large('a'), large('a'), small('a')], BUILD_MS_MIN);
  expect(taken).toEqual([large('a'), ...Array(SMALL_EXTRA_MS).fill(small('a'))]);
});

it('gives no further time to a member whose large transaction is next, so that it comes first in the next block', () => {
  expect(takenOf([large('a'), large('b'), small('b')], BUILD_MS_MIN)).toEqual([large('a')]);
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
