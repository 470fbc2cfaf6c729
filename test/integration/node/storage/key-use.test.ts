import { cpSync, existsSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { markUnused } from '../../../../node/home/key-use.ts';
import { keyOf } from '../../../simulation/stub-keys.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { open, write } from '../../../unit/node/storage/fixtures.ts';

const key = keyOf(1);

/** Root can write every directory, so a missing keys/ stands for one that is read-only. */
function createHome(hasWritableKeys = true) {
  const home = temporaryDirectory();
  if (hasWritableKeys) mkdirSync(join(home, 'keys'));
  const path = (name: string) => join(home, name);
  markUnused(path('data'), key);
  /** Opens a data directory, votes if told to, and returns what the store knew at its start. */
  async function run(data = 'data', votes = false) {
    const store = await open(path(data), { keyHome: home });
    const found = { use: store.keyUse(key), records: store.recovered.records.size };
    if (votes) await store.persist([write('vote', data)], []);
    await store.close();
    return found;
  }
  return { home, path, run };
}

const NEW = { use: 'unused', records: 0 };
const RECORDED = { use: 'voted', records: 1 };
const LOST = { use: 'voted', records: 0 };

it('a key is new, however often its node starts, until a vote is durable', async () => {
  const { home, path, run } = createHome();
  expect([await run(), await run()]).toEqual([NEW, NEW]);
  const store = await open(path('data'), { keyHome: home });
  expect(store.keyUse(keyOf(2))).toBe('unknown');
  await store.persist([write('vote', 'x')], []);
  expect([store.keyUse(key), existsSync(path('data/unused-key'))]).toEqual(['voted', false]);
  await store.close();
});

it.each([
  ['its log', ['keys/validator.voted', 'data/log/generation']],
  ['the generation of its log', ['keys/validator.voted']],
  ['the marker', []],
])('a node that is killed after it has written %s keeps its first record', async (_, unwritten) => {
  const { path, run } = createHome();
  await run('data', true);
  for (const name of unwritten) rmSync(path(name));
  markUnused(path('data'), key);
  expect([await run(), await run()]).toEqual([RECORDED, RECORDED]);
  expect(['data/unused-key', 'keys/validator.voted'].map(path).map(existsSync)).toEqual([false, true]);
});

it('keys that were copied before the first start do not look new', async () => {
  const { path, run } = createHome();
  await run('data', true);
  for (const name of ['data', 'keys/validator.voted']) rmSync(path(name), { recursive: true });
  expect(await run()).toEqual({ use: 'unknown', records: 0 });
});

it.each([true, false])(
  'a mark that a disk was mounted over does not count; keys/ is writable: %s',
  async isWritable => {
    const { path, run } = createHome(isWritable);
    renameSync(path('data'), path('hidden'));
    await run('data', true);
    expect(await run('hidden')).toEqual(LOST);
  },
);

it('a key is new in another data directory than the one that was created with it, but only once', async () => {
  const { path, run } = createHome();
  expect(await run('disk', true)).toEqual(NEW);
  rmSync(path('keys/validator.voted'));
  expect(await run()).toEqual({ use: 'unknown', records: 0 });
});

it.each([true, false])(
  'data that was away counts unless the key has voted since; keys/ is writable: %s',
  async isWritable => {
    const { run } = createHome(isWritable);
    await run('data', true);
    expect([await run('empty'), await run()]).toEqual([LOST, RECORDED]);
    await run('empty', true);
    expect([await run(), await run('empty')]).toEqual([LOST, RECORDED]);
    await run('data', true);
    expect([await run(), await run('empty')]).toEqual([RECORDED, LOST]);
  },
);

it.each([
  ['data', false, 'unused'],
  ['disk', true, 'unused'],
  ['disk', false, 'unknown'],
])(
  'a key that 0.3.0 has marked, with the directory %s and writable keys/: %s, is %s',
  async (data, isWritable, use) => {
    const { path, run } = createHome(isWritable);
    expect(await run(data)).toEqual(NEW);
    writeFileSync(path('data/unused-key'), `${publicKeyText(key)}\n`);
    expect(await run(data)).toEqual({ use, records: 0 });
  },
);

it('an older copy of keys/ leaves the record in force', async () => {
  const { path, run } = createHome();
  await run('data', true);
  cpSync(path('keys'), path('copy'), { recursive: true });
  await run('disk', true);
  cpSync(path('copy'), path('keys'), { recursive: true });
  expect([await run('disk'), await run()]).toEqual([RECORDED, LOST]);
});

it('data that was away is outdated, too, if the key has voted from a copy of keys/ that knew nothing of it', async () => {
  const { path, run } = createHome();
  await run('data', true);
  rmSync(path('keys/validator.voted'));
  await run('disk', true);
  expect(await run()).toEqual(LOST);
});

it('a record without a generation counts beside an empty marker, until another one is begun', async () => {
  const { path, run } = createHome();
  await run('data', true);
  rmSync(path('data/log/generation'));
  writeFileSync(path('keys/validator.voted'), '');
  expect(await run()).toEqual(RECORDED);
  await run('disk', true);
  expect(await run()).toEqual(LOST);
});
