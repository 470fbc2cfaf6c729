import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import type { NodeId } from '../../../../ledger/types/ids.ts';
import { createReadIndex, type Progress, READ_TIMEOUT_MS, RETRY_MS } from '../../../../node/read-index/read-index.ts';
import { key } from '../../ledger/fixtures.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const setOf = (...seeds: number[]) => seeds.map(seed => ({ key: key(seed), power: 1 }));

/** A node at height 10, of whose four validators each answers when the test says so. */
function setup() {
  const final = { height: 10, validators: setOf(1, 2, 3, 4) };
  const questions = new Map<NodeId, (answer: Progress | null) => void>();
  const ask = vi.fn((validator: NodeId) => new Promise<Progress | null>(resolve => questions.set(validator, resolve)));
  const isAhead = vi.fn();
  const index = createReadIndex({ rule: BYZANTINE_COMMIT, final: () => final, ask, isAhead });
  function read() {
    const outcome = { isConfirmed: null as boolean | null };
    void index.confirm().then(isConfirmed => Object.assign(outcome, { isConfirmed }));
    return outcome;
  }
  async function answer(heights: Record<number, number>) {
    for (const [seed, voted] of Object.entries(heights)) questions.get(key(Number(seed)))!({ final: voted, voted });
    await vi.advanceTimersByTimeAsync(0);
  }
  async function finalise(changes: Partial<typeof final>) {
    Object.assign(final, changes);
    index.finalised();
    await vi.advanceTimersByTimeAsync(0);
  }
  return { read, answer, finalise, ask, isAhead, index, questions };
}

it('a liar and a slow validator that name an old height do not hide a block', async () => {
  const { read, answer, finalise, isAhead } = setup();
  const outcome = read();
  await answer({ 1: 0, 2: 10, 3: 11, 4: 11 });
  await vi.advanceTimersByTimeAsync(RETRY_MS);
  expect(outcome.isConfirmed).toBeNull();
  expect(isAhead).toHaveBeenCalledWith(key(3), 11);
  await finalise({ height: 11 });
  expect(outcome.isConfirmed).toBe(true);
});

it('a liar that names a great height delays nothing', async () => {
  const { read, answer } = setup();
  const outcome = read();
  await answer({ 1: 2 ** 50, 2: 10, 3: 10, 4: 9 });
  expect(outcome.isConfirmed).toBe(true);
});

it('reads share a round, but never one that has begun before them', async () => {
  const { read, answer, ask } = setup();
  const first = read();
  const later = Array.from({ length: 1_000 }, read);
  await answer({ 1: 10, 2: 10, 3: 10 });
  expect([first, later[0]]).toEqual([{ isConfirmed: true }, { isConfirmed: null }]);
  // This answers the question of the first round.
  await answer({ 4: 10 });
  await answer({ 1: 10, 2: 10 });
  expect(later[0]!.isConfirmed).toBeNull();
  await answer({ 4: 10 });
  expect(later.every(({ isConfirmed }) => isConfirmed)).toBe(true);
  expect(ask).toHaveBeenCalledTimes(8);
});

it('only the validators of the next height count', async () => {
  const { read, answer, finalise } = setup();
  const outcome = read();
  await answer({ 1: 11, 2: 11, 3: 11, 4: 11 });
  await finalise({ height: 11, validators: setOf(1, 2, 5, 6) });
  await vi.advanceTimersByTimeAsync(RETRY_MS);
  expect(outcome.isConfirmed).toBeNull();
  await answer({ 5: 11 });
  expect(outcome.isConfirmed).toBe(true);
});

it('without a quorum all reads end in time, and a silent validator is asked once', async () => {
  const { read, answer, ask } = setup();
  const outcomes = [read(), read()];
  await answer({ 1: 10, 2: 10 });
  await vi.advanceTimersByTimeAsync(READ_TIMEOUT_MS);
  expect(outcomes).toEqual([{ isConfirmed: false }, { isConfirmed: false }]);
  expect(ask.mock.calls.filter(([validator]) => validator === key(4))).toHaveLength(1);
  expect(vi.getTimerCount()).toBe(0);
});

it('a roll call names those that do not answer, and asks once for all who wait', async () => {
  const { index, answer, ask, questions } = setup();
  const calls = [index.rollCall(), index.rollCall()];
  await answer({ 1: 10, 2: 9, 4: 11 });
  questions.get(key(3))!(null);
  expect(await Promise.all(calls)).toEqual([[key(3)], [key(3)]]);
  void index.rollCall();
  expect(ask).toHaveBeenCalledTimes(8);
});
