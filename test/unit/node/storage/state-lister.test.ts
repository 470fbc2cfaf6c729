import * as fc from 'fast-check';
import { expect, it, onTestFinished } from 'vitest';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import { eventIndex } from '../../../../modules/supply/indexes/event-index.ts';
import { PAGE_ENTRIES_MAX } from '../../../../node/storage/level/level.ts';
import { SEARCHED_CHANGES_MAX } from '../../../../node/storage/state-lister.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock } from './chain.ts';
import { open } from './fixtures.ts';

/** A store, and a map with the same state to compare it with. */
async function openWithModel() {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  onTestFinished(store.close);
  const state = new Map<string, Bytes>();
  return {
    store,
    commit(changes: readonly (readonly [string, string | null])[]) {
      const block = makeBlock((store.final?.height ?? -1) + 1, store.final?.id ?? GENESIS);
      const values = new Map(changes.map(([key, value]) => [key, value === null ? null : utf8(value)]));
      return store.commit(finalize(block, state, values));
    },
    async expectList(prefix: string, after: string | null, limit: number) {
      const all = [...state].filter(([key]) => key.startsWith(prefix) && key > (after ?? ''));
      const expected = all.sort(([a], [b]) => compareText(a, b)).slice(0, limit);
      const listed = await store.listState(prefix, after, limit, store.final!.height);
      expect(listed.map(String)).toEqual(expected.map(String));
    },
  };
}

it('lists the newest state, however much of it is in the database', async () => {
  const { store, commit, expectList } = await openWithModel();
  const key = fc.stringMatching(/^[abc]{1,3}$/);
  const step = fc.record({
    changes: fc.array(fc.tuple(key, fc.option(fc.stringMatching(/^[0-9]$/), { freq: 2 }))),
    flushes: fc.constantFrom(true, false, false, false),
    query: fc.tuple(fc.constantFrom('', 'a', 'b', 'ca'), fc.option(key), fc.integer({ min: 1, max: 6 })),
  });
  for (const { changes, flushes, query } of await fc.sample(step, { numRuns: 300 })) {
    await commit(changes);
    await Promise.all([flushes && store.flush(), expectList(...query)]);
  }
});

it('does not count the entries that it reads in place of deleted ones against a limit of bytes', async () => {
  const { store, commit } = await openWithModel();
  await commit([...'abc'].map(key => [key, 'x'.repeat(100)]));
  await store.flush();
  await commit([['c', null]]);
  expect(await store.listState('', null, 1, 1, 150)).toHaveLength(1);
  await expect(store.listState('', null, 2, 1, 150)).rejects.toThrow('too large');
});

it('does not have small blocks written for a list, a history or a search', async () => {
  const { store, commit, expectList } = await openWithModel();
  const stored = new Set<number | undefined>();
  for (let i = 0; i < 20; i++) {
    await commit([[`key${i}`, 'value']]);
    await expectList('key', null, 50);
    await store.history!.page('kv/key', { height: i + 1, index: 0 }, 50);
    await store.index(eventIndex).written(i);
    const view = store.stateView();
    stored.add(view?.final.height);
    await view?.close();
  }
  expect(stored.size).toBeLessThan(10);
});

it.each([10, PAGE_ENTRIES_MAX + 1, SEARCHED_CHANGES_MAX + 1])('lists a full page after %i deletions', async count => {
  const { store, commit, expectList } = await openWithModel();
  const keys = Array.from({ length: count + PAGE_ENTRIES_MAX }, (_, i) => `key${10_000 + i}`);
  await commit(keys.map(key => [key, 'value']));
  await store.flush();
  await commit(keys.slice(0, count).map(key => [key, null]));
  await expectList('key', null, PAGE_ENTRIES_MAX);
});
