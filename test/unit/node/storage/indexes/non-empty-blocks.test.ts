import { expect, onTestFinished, test } from 'vitest';
import { blockId } from '../../../../../ledger/crypto/ids.ts';
import { EMPTY_ROOT } from '../../../../../ledger/crypto/merkle.ts';
import { NO_INDEXES } from '../../../../../node/storage/indexes/module-indexes.ts';
import { UNINDEXED_MAX } from '../../../../../node/storage/indexes/non-empty-blocks.ts';
import type { Store, StoreOptions } from '../../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock } from '../chain.ts';
import { open } from '../fixtures.ts';

/** Commits the blocks up to `last`, of which those in `filled` have a transaction. */
async function grow(store: Store, last: number, filled: readonly number[]): Promise<void> {
  for (let height = (store.final?.height ?? -1) + 1; height <= last; height++) {
    const made = makeBlock(height, store.final?.id ?? GENESIS, { transactions: filled.includes(height) ? 1 : 0 });
    const header = filled.includes(height) ? made.header : { ...made.header, transactionsRoot: EMPTY_ROOT };
    await store.commit(finalize({ ...made, id: blockId(header), header }, new Map(), new Map()));
  }
}

/** Returns a function that starts the store again, on the same directory. */
function restarts(): (options?: Partial<StoreOptions>) => Promise<Store> {
  const directory = temporaryDirectory();
  let store: Store | null = null;
  onTestFinished(() => store?.close());
  return async options => {
    await store?.close();
    store = await open(directory, options);
    return store;
  };
}

async function everyHeight(store: Store, to: number, limit: number): Promise<number[]> {
  const all: number[] = [];
  for (let at: number | null = to; at !== null;) {
    const { heights, next } = await store.nonEmptyHeights(at, limit);
    expect(heights.length).toBeLessThanOrEqual(limit);
    all.push(...heights);
    at = next;
  }
  return all;
}

test.each([1, 2, 10])(
  'finds each block once, %i at a time: unwritten, indexed, or from before the index',
  async limit => {
    const restart = restarts();
    const filled = [613, 612, 605, 601, 600, 351, 350, 2, 1];
    await grow(await restart({ indexes: NO_INDEXES }), 600, filled);
    const store = await restart();
    await grow(store, 610, filled);
    await store.flush();
    await grow(store, 614, filled);
    for (const to of [614, 0, 1, 349, 350, 600, 601, 611, 612, 614])
      expect(await everyHeight(store, to, limit), `to ${to}`).toEqual(filled.filter(height => height <= to));
  },
);

test('reads a bounded part of the blocks from before the index, and never again', async () => {
  const restart = restarts();
  const last = UNINDEXED_MAX + 100;
  await grow(await restart({ indexes: NO_INDEXES }), last, [7]);
  expect(await (await restart()).nonEmptyHeights(last, 10)).toEqual({
    heights: [],
    next: 100,
    headersRead: UNINDEXED_MAX,
  });
  expect(await (await restart()).nonEmptyHeights(last, 10)).toEqual({ heights: [7], next: null, headersRead: 100 });
  const store = await restart();
  expect(await store.nonEmptyHeights(last, 10)).toEqual({ heights: [7], next: null, headersRead: 0 });
  const comparison = store.compareIndexes();
  expect(comparison.compare(store.block(7)!, store.receipts(7)!)).toEqual([]);
});

test('leaves out blocks that were deleted', async () => {
  const store = await restarts()({ retention: { keptMs: 0, keptBlocks: 20, stepBlocks: 10 } });
  await grow(store, 100, [3, 95]);
  await store.flush();
  await expect.poll(() => store.oldest).toBeGreaterThan(3);
  expect(await store.nonEmptyHeights(100, 10)).toMatchObject({ heights: [95], next: null });
  expect(await store.nonEmptyHeights(3, 10)).toMatchObject({ heights: [], next: null });
});
