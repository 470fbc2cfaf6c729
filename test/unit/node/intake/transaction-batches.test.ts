import * as fc from 'fast-check';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { bytes as bytesCodec, decode, encode, list } from '../../../../ledger/types/codec.ts';
import { TRANSACTION_BYTES_MAX } from '../../../../ledger/types/transaction.ts';
import { createTransactionBatches, transactionBatch } from '../../../../node/intake/transaction-batches.ts';
import { BATCH_BYTES, BATCH_BYTES_MAX, BATCH_TRANSACTIONS_MAX } from '../../../../node/limits.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function setup(waiting = 1) {
  const sent: { count: number; bytes: Bytes }[] = [];
  const batches = createTransactionBatches(
    bytes => {
      const batch = decode(transactionBatch, bytes);
      sent.push({ bytes, count: batch.ok ? batch.value.length : 0 });
    },
    () => waiting,
  );
  return { sent, batches };
}

describe('transaction batches', () => {
  it('send the first transactions on an idle node at the end of the tick', async () => {
    const { sent, batches } = setup();
    batches.add(new Uint8Array(200));
    batches.add(new Uint8Array(200));
    expect(sent).toEqual([]);
    await Promise.resolve();
    expect(sent.map(each => each.count)).toEqual([2]);
  });

  it.each([
    [20, 3],
    [21, 12],
    [1_000, 12],
    [1_001, 40],
  ])('while %i transactions wait, are sent %i ms after the last one', async (waiting, pauseMs) => {
    const { sent, batches } = setup(waiting);
    batches.add(new Uint8Array(200));
    await vi.advanceTimersByTimeAsync(1);
    for (let i = 0; i < 10; i++) {
      batches.add(new Uint8Array(200));
      await Promise.resolve();
    }
    await vi.advanceTimersByTimeAsync(pauseMs - 2);
    expect(sent).toHaveLength(1);
    await vi.advanceTimersByTimeAsync(1);
    expect(sent.map(each => each.count)).toEqual([1, 10]);
  });

  it('are sent when they are full', () => {
    const { sent, batches } = setup();
    for (let i = 0; i < 1_000; i++) batches.add(new Uint8Array(200));
    expect(sent.length).toBeGreaterThanOrEqual(3);
    expect(Math.max(...sent.map(each => each.bytes.length))).toBeLessThan(BATCH_BYTES + 4_096);
    for (let i = 0; i < BATCH_TRANSACTIONS_MAX; i++) batches.add(new Uint8Array(1));
    batches.flush();
    expect(sent.reduce((sum, each) => sum + each.count, 0)).toBe(1_000 + BATCH_TRANSACTIONS_MAX);
  });

  it('can hold the largest transaction', () => {
    const { sent, batches } = setup();
    batches.add(new Uint8Array(BATCH_BYTES - 1));
    batches.add(new Uint8Array(TRANSACTION_BYTES_MAX));
    batches.flush();
    for (const { bytes } of sent) expect(decode(transactionBatch, bytes).ok).toBe(true);
    expect(sent.map(each => each.count)).toEqual([1, 1]);
  });

  it('are not sent after stop', async () => {
    const { sent, batches } = setup();
    batches.add(new Uint8Array(200));
    batches.stop();
    batches.add(new Uint8Array(200));
    await vi.runAllTimersAsync();
    expect(sent).toEqual([]);
  });

  it('round-trip, and do not decode if they are empty or too large', async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 50 }), { minLength: 1, maxLength: 20 }), batch => {
        expect(decode(transactionBatch, encode(transactionBatch, batch))).toEqual({ ok: true, value: batch });
      }),
    );
    expect(decode(transactionBatch, Uint8Array.of(0)).ok).toBe(false);
    const loose = list(bytesCodec(TRANSACTION_BYTES_MAX), BATCH_TRANSACTIONS_MAX);
    const large = new Array(4).fill(new Uint8Array(BATCH_BYTES_MAX / 4));
    expect(decode(transactionBatch, encode(loose, large)).ok).toBe(true);
    expect(decode(transactionBatch, encode(loose, [...large, Uint8Array.of(1)])).ok).toBe(false);
  });
});
