import { join } from 'node:path';
import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { NO_INDEXES } from '../../../../node/storage/indexes/module-indexes.ts';
import { BUCKET, heightOf } from '../../../../node/storage/level/database-keys.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { deleteMeta, PAST } from '../../../../node/storage/metadata.ts';
import { pageKey } from '../../../../node/storage/past/past-state.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { finalize, GENESIS, makeBlock } from './chain.ts';
import { open } from './fixtures.ts';

const COUNT = 700;
const past = [{ type: 'past', prefixes: ['kept/'], namesOf: ({ block }) => [`block ${block.id}`] }] as const;
const indexes = { ...NO_INDEXES, past };

/** The key n changes in each n-th block. Two blocks change enough keys for many pages. */
const finals = [];
for (let height = 0, state = new Map(); height < COUNT; height++) {
  const block = makeBlock(height, finals.at(-1)?.block.id ?? GENESIS, { transactions: 0 });
  const numbers = [1, 7, 50, 333].filter(n => height % n === 0);
  const many = Array.from({ length: height === 20 || height === 300 ? 5_000 : 0 }, (_, i) => `kept/many/${i}`);
  const keys = ['other/1', ...numbers.map(n => `kept/${n}`), ...many];
  const changes = new Map(keys.map(key => [key, height % 11 === 3 ? null : utf8(`${key} ${height}`)]));
  finals.push({
    ...finalize(block, state, changes),
    inputs: new Map(height % 2 ? [['0 0 kept/1', utf8(`${height}`)]] : []),
  });
}

const KEYS = ['kept/1', 'kept/7', 'kept/50', 'kept/333', 'kept/never', 'kept/many/0', 'kept/many/4321'];

function expectRight(store, upTo) {
  for (let after = store.past.oldest; after < upTo; after += 3) {
    for (const key of KEYS) {
      const next = finals.slice(after + 1, upTo + 1).find(({ undo }) => undo.has(key));
      const expected = next ? { height: next.block.header.height, replaced: next.undo.get(key) } : null;
      expect(store.past.firstChange(key, after, upTo), `${key} after ${after}`).toEqual(expected);
    }
    expect(store.past.firstChange(`block ${finals[after + 1].block.id}`, store.past.oldest, upTo).height).toBe(
      after + 1,
    );
    expect(store.past.input(after + 1, '0 0 kept/1')).toEqual(finals[after + 1].inputs.get('0 0 kept/1'));
  }
}

async function commit(store, from, until) {
  for (const final of finals.slice(from, until)) await store.commit(final);
}

async function withLevel(directory, use) {
  const level = await openLevel(join(directory, 'level'));
  try {
    return await use(level);
  } finally {
    await level.close();
  }
}

async function filled(options = {}) {
  const directory = temporaryDirectory();
  const store = await open(directory, { indexes, ...options });
  await commit(store, 0, COUNT);
  await store.flush();
  return { directory, store };
}

it('finds the next change of a key in blocks that are unwritten, written and merged, also after a restart', async () => {
  const directory = temporaryDirectory();
  for (const [from, until] of [
    [0, 30],
    [30, 310],
    [310, COUNT],
  ]) {
    const store = await open(directory, { indexes });
    await commit(store, from, until);
    expectRight(store, until - 1);
    await store.close();
  }
});

it('reports missing values', async () => {
  const { directory, store } = await filled();
  expectRight(store, COUNT - 1);
  expect(store.past.firstChange('other/1', 0, 5)).toBeNull();
  await store.close();
  await withLevel(directory, level => level.write(batch => batch.delete(pageKey(50, 0))));
  const damaged = await open(directory, { indexes });
  expect(() => damaged.past.firstChange('kept/50', 10, 60)).toThrow('the state before block 50 is missing');
  expect([49, 50].map(height => damaged.past.matches(finals[height]))).toEqual([true, false]);
  await damaged.close();
});

it('begins after the blocks that a release without it has written', async () => {
  const { directory, store } = await filled();
  await store.close();
  await withLevel(directory, level => level.write(batch => deleteMeta(batch, PAST)));
  const reopened = await open(directory, { indexes });
  expect(reopened.past.oldest).toBe(COUNT - 1);
  await reopened.close();
});

it('goes with the blocks that retention deletes', async () => {
  const { directory, store } = await filled({ retention: { keptMs: 100, keptBlocks: 100, stepBlocks: 50 } });
  await eventually('retention', () => store.oldest > 400);
  expect(store.past.oldest).toBe(store.oldest - 1);
  expectRight(store, COUNT - 1);
  await store.close();
  await withLevel(directory, async level => {
    const firstOf = async bucket => heightOf(await level.firstKey(Uint8Array.of(bucket)));
    // The stop can fall between the two deletions.
    expect(await firstOf(BUCKET.past)).toBeGreaterThanOrEqual(await firstOf(BUCKET.body));
    expect(await firstOf(BUCKET.past)).toBeGreaterThan(300);
  });
});
