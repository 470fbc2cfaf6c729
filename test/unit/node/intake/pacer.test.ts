import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import {
  createPacer,
  OVERLOAD_BYTES,
  PACING_MS_MAX,
  PACING_OVERLOAD_MS,
  PATIENCE_FACTOR,
} from '../../../../node/intake/pacer.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance', 'setTimeout'] }));
afterEach(() => void vi.useRealTimers());

const transactions = (count: number) => new Array(count).fill({ size: 100 });
/** Longer than the interval at which the pacer looks for room. */
const SOON_MS = 5;

function setup(quorum: number, all = quorum) {
  const room = { quorum, all };
  const pacer = createPacer({ room: () => room, flush() {} });
  const granted: [caller: string, count: number][] = [];
  const wait = (caller: string, count: number): void =>
    void pacer.waitForRoom(caller, transactions(count), performance.now()).then(each => granted.push([caller, each]));
  return { pacer, room, granted, wait };
}

it.each([
  [0, 0],
  [1, 1],
  [250, 3],
  [Number.POSITIVE_INFINITY, 5],
])('with room for %d bytes, %i transactions are sent at once', (bytes, count) => {
  expect(setup(bytes).pacer.fitting(transactions(5))).toBe(count);
});

it('callers share the room equally, however many requests they have, and nobody overtakes them', async () => {
  const { pacer, room, granted, wait } = setup(0);
  for (const [caller, count] of [
    ['greedy', 2],
    ['greedy', 100],
    ['greedy', 100],
    ['modest', 1],
    ['large', 100],
  ] as const)
    wait(caller, count);
  await vi.advanceTimersByTimeAsync(SOON_MS);
  Object.assign(room, { quorum: 1_100, all: 1_100 });
  expect(pacer.fitting(transactions(1))).toBe(0);
  await vi.advanceTimersByTimeAsync(SOON_MS);
  expect(granted.toSorted()).toEqual([
    ['greedy', 2],
    ['greedy', 3],
    ['large', 5],
    ['modest', 1],
  ]);
});

it('a line that stays full first refuses further requests of those who wait, and then what has waited', async () => {
  const { pacer, granted, wait } = setup(0);
  wait('first', 1);
  await vi.advanceTimersByTimeAsync(PACING_OVERLOAD_MS - SOON_MS);
  expect(pacer.capacity('first')).toBe(Number.POSITIVE_INFINITY);
  await vi.advanceTimersByTimeAsync(2 * SOON_MS);
  expect([pacer.capacity('first'), pacer.capacity('second'), granted]).toEqual([0, OVERLOAD_BYTES / 2, []]);
  await vi.advanceTimersByTimeAsync(PACING_MS_MAX - PACING_OVERLOAD_MS + SOON_MS);
  expect([pacer.capacity('first'), granted]).toEqual([Number.POSITIVE_INFINITY, [['first', 0]]]);
});

it('a validator that takes nothing does not slow down a node whose line is fast', () => {
  expect(setup(1_000, -1e6).pacer.fitting(transactions(5))).toBe(5);
});

it('the slowest validator is waited for, but only in proportion to the wait for a quorum', async () => {
  const { room, granted, wait } = setup(0);
  wait('caller', 1);
  await vi.advanceTimersByTimeAsync(100);
  room.quorum = 1_000;
  await vi.advanceTimersByTimeAsync(PATIENCE_FACTOR * 100 - SOON_MS);
  expect(granted).toEqual([]);
  await vi.advanceTimersByTimeAsync(2 * SOON_MS);
  expect(granted).toEqual([['caller', 1]]);
});
