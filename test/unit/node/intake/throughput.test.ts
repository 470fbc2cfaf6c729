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

  it('is the number recorded within the window, if that is above the minimum', () => {
    const throughput = createThroughput();
    for (let i = 0; i < 10; i++) {
      throughput.recordBlock(block(BACKLOG_MIN));
      vi.advanceTimersByTime(THROUGHPUT_WINDOW_MS / 5);
    }
    expect(throughput.backlogMax()).toBe(5 * BACKLOG_MIN);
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
