import { expect, it } from 'vitest';
import type { FinalReceipt } from '../../../../client/api.ts';
import { BatchSender, firstBatch } from '../../../../client/transactions/batches.ts';
import { ok } from '../../../../ledger/types/errors.ts';

const capacity = { countMax: 8, bytesMax: 100, sizeOf: (bytes: number) => bytes };

it('fills a batch up to its count or its bytes, but with at least one item', () => {
  expect(firstBatch(new Array(9).fill(1), capacity)).toHaveLength(8);
  expect(firstBatch([60, 40, 1], capacity)).toEqual([60, 40]);
  expect(firstBatch([101, 1], capacity)).toEqual([101]);
});

it.each([
  ['ever more rarely tries more', 2, [8, 4, 2, 2, 4, 2, 2, 2]],
  ['gives up at a single item', 0, [8, 4, 2, 1, 1, 1, 1, 1]],
])('halves a batch that is too much work, and %s', async (_, countMax, expected) => {
  const counts: number[] = [];
  const sender = new BatchSender(capacity, async ({ length }) => {
    counts.push(length);
    const succeeded = length <= countMax;
    return ok({ succeeded, code: succeeded ? '' : 'TOO_MUCH_WORK' } as FinalReceipt);
  });
  for (let i = 0; i < 5; i++) await sender.sendFirst(new Array(20).fill(1));
  expect(counts).toEqual(expected);
});
