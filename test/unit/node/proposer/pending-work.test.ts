import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import {
  BURST_MS_MAX,
  BURST_PAUSE_MS,
  BURST_TRANSACTIONS,
  createPendingWork,
  workIn,
} from '../../../../node/proposer/pending-work.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function start() {
  const state = { oldest: null as number | null, reported: [] as (number | null)[] };
  const work = createPendingWork(
    () => ({ since: state.oldest, isAlone: false }),
    ({ since }) => state.reported.push(since),
  );
  return { ...work, state };
}

it('reports a transaction at once, and only changes', () => {
  const { arrived, report, state } = start();
  state.oldest = 7;
  arrived(1);
  arrived(1);
  report();
  expect(state.reported).toEqual([7]);
  state.oldest = null;
  report();
  expect(state.reported).toEqual([7, null]);
});

it('reports a burst of large requests when it is over', () => {
  const { arrived, state } = start();
  state.oldest = 7;
  for (let i = 0; i < 3; i++) {
    arrived(BURST_TRANSACTIONS);
    vi.advanceTimersByTime(BURST_PAUSE_MS - 1);
    arrived(1);
  }
  expect(state.reported).toEqual([]);
  vi.advanceTimersByTime(1);
  expect(state.reported).toEqual([7]);
  state.oldest = 9;
  arrived(1);
  expect(state.reported).toEqual([7, 9]);
});

it('does not wait for the end of an endless burst', () => {
  const { arrived, state } = start();
  state.oldest = 7;
  for (let ms = 0; ms < BURST_MS_MAX; ms++) {
    expect(state.reported).toEqual([]);
    arrived(BURST_TRANSACTIONS);
    vi.advanceTimersByTime(1);
  }
  expect(state.reported).toEqual([7]);
});

it('takes a transaction for that of a lone writer if no other waits, and the last block had at most one', () => {
  const isAlone = (ready: number, inLastBlock: number) =>
    workIn({ ready, oldestWaitingSince: () => 7 }, inLastBlock).isAlone;
  expect([isAlone(1, 0), isAlone(1, 1), isAlone(2, 1), isAlone(1, 2)]).toEqual([true, true, false, false]);
});
