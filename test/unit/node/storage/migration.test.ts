import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { BUCKET, FORMER_BUCKETS, heightKey, idKey, textKey } from '../../../../node/storage/level/database-keys.ts';
import { type Level, openLevel } from '../../../../node/storage/level/level.ts';
import {
  deleteMeta,
  FORMAT,
  HISTORY,
  indexStart,
  PAST,
  putMeta,
  readMeta,
  TAG_SECRET,
} from '../../../../node/storage/metadata.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { GENESIS, makeChain } from './chain.ts';
import { copyBeforeEachWrite, open, stateOf } from './fixtures.ts';

/** Large enough for several batches. */
const { blocks, finals, state } = makeChain(12, { transactions: 5, payloadBytes: 80_000 });
const SENDER = blocks[0]!.transactions[0]!.body.sender;

async function withLevel<T>(directory: string, use: (level: Level) => Promise<T>): Promise<T> {
  const level = await openLevel(join(directory, 'level'));
  return use(level).finally(() => level.close());
}

/** The e2e test of upgrades migrates a network that a release has written. */
async function storedInFormat4(historyFrom: number | null): Promise<string> {
  const directory = temporaryDirectory();
  const store = await open(directory);
  for (const final of finals) await store.commit(final);
  await store.close();
  await withLevel(directory, async level => {
    await level.clear(Uint8Array.of(BUCKET.run), Uint8Array.of(BUCKET.runPage + 1));
    await level.write(batch => {
      putMeta(batch, FORMAT, { version: 4, genesisId: GENESIS });
      for (const meta of [HISTORY, PAST, TAG_SECRET]) deleteMeta(batch, meta);
      if (historyFrom !== null) batch.put(textKey(BUCKET.meta, 'spans'), Uint8Array.of(historyFrom, historyFrom));
      for (const { id } of blocks.flatMap(block => block.transactions))
        for (const bucket of FORMER_BUCKETS) batch.put(idKey(bucket, id), utf8('former'));
    });
  });
  return directory;
}

async function expectMigrated(directory: string, historyFrom: number | null): Promise<void> {
  const store = await open(directory);
  const positions = blocks.flatMap((block, height) => block.transactions.map((_, index) => ({ height, index })));
  expect(blocks.flatMap(block => block.transactions.map(({ id }) => store.transactionPosition(id)))).toEqual(positions);
  expect((await store.history?.page(SENDER, { height: 99, index: 0 }, 99)) ?? null).toEqual(
    historyFrom === null ? null : positions.filter(({ height }) => height >= historyFrom).reverse(),
  );
  expect(await stateOf(store)).toEqual(state);
  const comparison = store.compareIndexes();
  const differences = finals.flatMap(({ block, receipts }) => comparison.compare(block, receipts));
  expect([...differences, ...(await comparison.findSurplus())]).toEqual([]);
  await store.close();
  await withLevel(directory, async level => {
    expect(readMeta(level, FORMAT)!.version).toBe(5);
    for (const bucket of FORMER_BUCKETS) expect(await level.firstKey(Uint8Array.of(bucket))).toBeNull();
  });
}

it.each([null, 3])('migrates a database of format 4 whose history begins at %s, and reports progress', async from => {
  const directory = await storedInFormat4(from);
  const progress = vi.fn();
  await (await open(directory, { progress })).close();
  expect(progress.mock.calls.filter(([step]) => step === 'migration')).toEqual([
    ['migration', 6, 12],
    ['migration', 12, 12],
  ]);
  await expectMigrated(directory, from);
});

it('goes on after a kill at any write', async () => {
  const directory = await storedInFormat4(0);
  const copies = copyBeforeEachWrite(directory);
  const store = await open(directory);
  const killed = copies.stop();
  await store.close();
  expect(killed.length).toBeGreaterThanOrEqual(5);
  for (const each of killed) await expectMigrated(each, 0);
});

it('refuses a database with a damaged block, and leaves it in format 4 with its indexes', async () => {
  const directory = await storedInFormat4(0);
  await withLevel(directory, level => level.write(batch => batch.delete(heightKey(BUCKET.receipts, 9))));
  await expect(open(directory)).rejects.toMatchObject({ code: 'STORE_DAMAGED' });
  await withLevel(directory, async level => {
    expect(readMeta(level, FORMAT)!.version).toBe(4);
    for (const bucket of FORMER_BUCKETS) expect(await level.firstKey(Uint8Array.of(bucket))).not.toBeNull();
  });
});

it('starts no newer index before it is done, as the earlier release may add blocks until then', async () => {
  const directory = await storedInFormat4(0);
  await withLevel(directory, level => level.write(batch => deleteMeta(batch, indexStart('nonEmpty'))));
  const progress = () => {
    throw new Error('stopped');
  };
  await expect(open(directory, { progress })).rejects.toThrow('stopped');
  await withLevel(directory, async level => expect(readMeta(level, indexStart('nonEmpty'))).toBeNull());
  await (await open(directory)).close();
  await withLevel(directory, async level => expect(readMeta(level, indexStart('nonEmpty'))).toEqual({ from: 12 }));
});
