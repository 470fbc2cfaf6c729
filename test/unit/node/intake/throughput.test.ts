import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { BACKLOG_MIN, createThroughput, THROUGHPUT_WINDOW_MS } from '../../../../node/intake/throughput.ts';
import { alice, board, transaction } from '../../ledger/fixtures.ts';

const block = (count: number, sender = alice) =>
  Array(count).fill(transaction(sender, [{ kind: 'kv.put', payload: EMPTY }]));

beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }));
afterEach(() => void vi.useRealTimers());

describe('the number of transactions that may wait for a block', () => {
  it('is the minimum while nothing was recorded', () => {
    expect(createThroughput().backlogMax()).toBe(BACKLOG_MIN);
  });

  it.each([
    ['all of the window if that has few blocks', 2, 2],
    ['four blocks if the window has more', 5, 4],
    ['half of the window if that has many blocks', 20, 10],
  ])('is %s', (_, blocksInWindow, expectedBlocks) => {
    const throughput = createThroughput();
    for (let i = 0; i < 2 * blocksInWindow; i++) {
      throughput.recordBlock(block(BACKLOG_MIN));
      vi.advanceTimersByTime(THROUGHPUT_WINDOW_MS / blocksInWindow);
    }
    expect(throughput.backlogMax()).toBe(expectedBlocks * BACKLOG_MIN);
    vi.advanceTimersByTime(2 * THROUGHPUT_WINDOW_MS);
    expect(throughput.backlogMax()).toBe(BACKLOG_MIN);
    throughput.recordBlock(block(2 * BACKLOG_MIN));
    expect(throughput.backlogMax()).toBe(2 * BACKLOG_MIN);
  });

  it('counts a transaction with two signatures twice', () => {
    const throughput = createThroughput();
    throughput.recordBlock(block(BACKLOG_MIN, board));
    expect(throughput.backlogMax()).toBe(2 * BACKLOG_MIN);
  });
});
