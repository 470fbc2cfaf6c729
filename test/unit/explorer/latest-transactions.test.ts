import { expect, test } from 'vitest';
import { HEADERS_MAX, latestTransactions } from '../../../explorer/latest-transactions.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { err, ok } from '../../../ledger/types/errors.ts';

/**
 * A chain whose blocks have the numbers of transactions in `filled`, by height; the others are empty. Counts the
 * headers that are read.
 */
function chain(filled: Map<number, number>) {
  let headers = 0;
  const answers: Record<string, (params: { from: number; to: number; height: number; id: string }) => unknown> = {
    chain_getBlocks({ from, to }) {
      expect(to - from).toBeLessThan(HEADERS_MAX);
      headers += to - from + 1;
      const heights = Array.from({ length: to - from + 1 }, (_, i) => from + i);
      return {
        items: heights.map(height => ({
          header: { height, transactionsRoot: filled.has(height) ? 'other' : EMPTY_ROOT },
        })),
        next: null,
      };
    },
    chain_getBlock: ({ height }) => ({
      transactions: Array.from({ length: filled.get(height)! }, (_, i) => `${height}.${i}`),
    }),
    tx_get: ({ id }) => id,
  };
  const call = (async (method: string, params: never) => ok(answers[method]!(params))) as unknown as RpcCall;
  return {
    call,
    headersSince() {
      const since = headers;
      headers = 0;
      return since;
    },
  };
}

test('finds the latest transactions behind thousands of empty blocks, in bounded steps per view', async () => {
  const filled = new Map([
    [5, 1],
    [100, 30],
  ]);
  const { call, headersSince } = chain(filled);
  const latest = latestTransactions();
  const views: (readonly unknown[])[] = [];
  for (let height = 3_000; views.length < 20 && (views.at(-1)?.length ?? 0) === 0; height++) {
    views.push(await latest(call, height));
    expect(headersSince()).toBeLessThanOrEqual(HEADERS_MAX + 1);
  }
  expect(views.length).toBe(6);
  expect(views.at(-1)).toEqual(Array.from({ length: 10 }, (_, i) => `100.${29 - i}`));

  // New transactions come first, and no block is searched twice.
  filled.set(3_020, 2);
  expect((await latest(call, 3_021)).slice(0, 3)).toEqual(['3020.1', '3020.0', '100.29']);
  headersSince();
  await latest(call, 3_021);
  expect(headersSince()).toBe(0);
});

test('searches the same blocks again after a refused call', async () => {
  const { call } = chain(new Map([[3, 1]]));
  const latest = latestTransactions();
  const refused = (async () => err({ code: 'RATE_LIMITED', message: '', hint: '' })) as RpcCall;
  expect(await latest(refused, 10)).toEqual([]);
  expect(await latest(call, 10)).toEqual(['3.0']);
  expect(await latest(refused, 11)).toEqual([]);
  expect(await latest(call, 12)).toEqual(['3.0']);
});

test('starts again from the newest block after a long time without views', async () => {
  const filled = new Map([
    [1, 1],
    [5_000, 1],
  ]);
  const { call, headersSince } = chain(filled);
  const latest = latestTransactions();
  expect(await latest(call, 10)).toEqual(['1.0']);
  expect(await latest(call, 5_001)).toEqual(['5000.0']);
  expect(headersSince()).toBeLessThanOrEqual(2 * HEADERS_MAX);
});
