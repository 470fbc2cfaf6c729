import { readdirSync, statSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import timers, { setImmediate } from 'node:timers/promises';
import { Level } from 'level';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MODULE_APIS } from '../../../../app/api.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Height } from '../../../../ledger/types/ids.ts';
import { eventIndex } from '../../../../modules/supply/indexes/event-index.ts';
import { indexesOf } from '../../../../node/rpc/module-api.ts';
import { openBlockStore } from '../../../../node/storage/block-store.ts';
import { BUCKET, heightKey, heightOf } from '../../../../node/storage/level/database-keys.ts';
import { BLOB_BYTES_MIN, openLevel } from '../../../../node/storage/level/level.ts';
import { putMeta, SNAPSHOT_BASE } from '../../../../node/storage/metadata.ts';
import { createRetention, type Retention, type RetentionOptions } from '../../../../node/storage/retention.ts';
import { openRuns } from '../../../../node/storage/runs/run-set.ts';
import type { Store } from '../../../../node/storage/store.ts';
import { inspect } from '../../../modules/supply/rules/event-builders.ts';
import { FOREIGN } from '../../../modules/supply/rules/ids.ts';
import { storedEvents } from '../../../modules/supply/rules/stored-events.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { type Chain, makeChain } from './chain.ts';
import { open } from './fixtures.ts';

/** Block times are 1 ms apart. */
const COUNT = 1_600;
const chain = makeChain(COUNT, { transactions: 1 });
const STEP = { stepBlocks: 100 };
const SHORT = { ...STEP, keptMs: 400, keptBlocks: 100 };

async function commit(store: Store, { finals }: Chain, from: Height, to: Height): Promise<void> {
  for (const final of finals.slice(from, to)) await store.commit(final);
  await store.flush();
}

async function stored(of: Chain, retention?: RetentionOptions): Promise<string> {
  const directory = temporaryDirectory();
  const store = await open(directory, { accountHistory: true, ...(retention && { retention }) });
  await commit(store, of, 0, of.blocks.length);
  await store.close();
  return directory;
}

const runsOf = (level: Parameters<typeof openRuns>[0]) => openRuns(level, { failed: expect.unreachable });

/** Counts the entries of each bucket in a closed database. */
async function countsOf(directory: string): Promise<Record<string, number>> {
  const level = new Level<Uint8Array, Uint8Array>(join(directory, 'level'), {
    keyEncoding: 'view',
    compression: false,
  });
  const counts: Record<string, number> = {};
  for (const [name, bucket] of Object.entries({ ...BUCKET, event: eventIndex.bucket }))
    counts[name] = (await level.keys({ gte: Uint8Array.of(bucket), lt: Uint8Array.of(bucket + 1) }).all()).length;
  await level.close();
  return counts;
}

/** Deletes everything that is due, and returns the lowest height that is kept. */
async function clear(directory: string, { blocks }: Pick<Chain, 'blocks'>, options: RetentionOptions): Promise<Height> {
  const level = await openLevel(join(directory, 'level'));
  const store = openBlockStore(level, () => retention.oldest);
  const retention: Retention = await createRetention(
    level,
    store,
    indexesOf(MODULE_APIS),
    await runsOf(level),
    options,
  );
  await retention.advance(blocks.at(-1)!.header);
  const first = await level.firstKey(Uint8Array.of(BUCKET.body));
  await level.close();
  expect(heightOf(first!)).toBe(retention.oldest);
  return retention.oldest;
}

/** Returns the arguments of all calls of a timer until the test ends. */
function callsOf(timer: 'setTimeout' | 'setImmediate'): unknown[][] {
  const spy = vi.spyOn(timers, timer);
  syncBuiltinESMExports();
  onTestFinished(() => {
    spy.mockRestore();
    syncBuiltinESMExports();
  });
  return spy.mock.calls;
}

it('deletes everything of old blocks except headers and certificates', async () => {
  const directory = await stored(chain);
  const oldest = await clear(directory, chain, SHORT);
  expect(oldest).toBe(COUNT - 1 - 100 - 400);
  const left = COUNT - oldest;
  expect(await countsOf(directory)).toMatchObject({
    header: COUNT,
    height: COUNT,
    certificate: COUNT - 1,
    body: left,
    receipts: left,
  });
});

it('deletes the runs of old blocks', async () => {
  const directory = temporaryDirectory();
  const store = await open(directory, { accountHistory: true });
  for (let from = 0; from < 60; from += 10) await commit(store, chain, from, from + 10);
  await store.close();
  expect(
    await clear(directory, { blocks: chain.blocks.slice(0, 60) }, { keptMs: 0, keptBlocks: 25, stepBlocks: 1 }),
  ).toBe(35);
  expect(await countsOf(directory)).toMatchObject({ run: 3, runPage: 3 });
});

it('frees the space of small blocks, also of those that were deleted before the start', async () => {
  const large = makeChain(COUNT, { transactions: 1, payloadBytes: 10_000 });
  const directory = temporaryDirectory();
  const store = await open(directory, { accountHistory: true });
  // More of them together would go to a blob file.
  for (let from = 0; from < COUNT; from += 4) await commit(store, large, from, from + 4);
  await store.close();
  const path = join(directory, 'level');
  const size = () => readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
  const before = size();
  const compactionBytes = 1_000_000;
  await clear(directory, large, { ...STEP, keptMs: 0, keptBlocks: COUNT / 2, compactionBytes });
  expect(size()).toBeLessThan(0.7 * before);
  const oldest = await clear(directory, large, { ...STEP, keptMs: 0, keptBlocks: COUNT / 8 });
  await clear(directory, large, { keptMs: Number.POSITIVE_INFINITY, compactionBytes });
  expect(size()).toBeLessThan(0.3 * before);
  expect((await countsOf(directory)).body).toBe(COUNT - oldest);
});

it('pauses for at most half the time in which the blocks were made', async () => {
  const busy = makeChain(400, { transactions: 100 });
  const directory = await stored(busy);
  const calls = callsOf('setTimeout');
  const deleted = await clear(directory, busy, { ...STEP, keptMs: 0, keptBlocks: 0 });
  // Before the first pause, no earlier block time is known.
  const [first, ...pauses] = calls.map(([ms]) => Number(ms));
  expect(first).toBeGreaterThan(0);
  expect(pauses.reduce((sum, ms) => sum + ms, 0)).toBeLessThan(deleted / 2);
});

it('deletes the index entries of events without waiting for the event loop after each', async () => {
  const directory = temporaryDirectory();
  const ledger = await storedEvents(directory);
  const events = Array.from({ length: 300 }, (_, i) => inspect(1, [FOREIGN(i + 1)]));
  expect(new Set(await ledger.capture([events, [], []]))).toEqual(new Set(['ok']));
  const blocks = [ledger.store.block(3)!];
  await ledger.close();
  const calls = callsOf('setImmediate');
  await clear(directory, { blocks }, { keptMs: 0, keptBlocks: 0, stepBlocks: 1 });
  expect(calls.length).toBeLessThan(events.length);
  expect((await countsOf(directory)).event).toBe(0);
});

it('deletes blocks without receipts, as after a snapshot, and blocks that a power failure has partly restored', async () => {
  const directory = await stored(chain);
  const level = await openLevel(join(directory, 'level'));
  await level.write(batch => {
    for (let height = 0; height < 300; height++) batch.delete(heightKey(BUCKET.receipts, height));
    for (let height = 100; height < 200; height++) batch.delete(heightKey(BUCKET.body, height));
  });
  await level.close();
  const left = COUNT - (await clear(directory, chain, SHORT));
  expect(await countsOf(directory)).toMatchObject({ header: COUNT, body: left, receipts: left });
});

it('deletes a block that is damaged', async () => {
  const directory = await stored(chain);
  const database = new Level<Uint8Array, Uint8Array>(join(directory, 'level'), {
    keyEncoding: 'view',
    compression: false,
  });
  await database.put(heightKey(BUCKET.body, 7), Uint8Array.of(1, 2, 3, 4, 5), { valueEncoding: 'view' });
  await database.close();
  const left = COUNT - (await clear(directory, chain, SHORT));
  expect(await countsOf(directory)).toMatchObject({ header: COUNT, body: left, receipts: left });
});

it('begins with the first block that came with a snapshot', async () => {
  const level = await openLevel(temporaryDirectory());
  await level.write(batch => {
    putMeta(batch, SNAPSHOT_BASE, { height: 1_000_010, id: chain.blocks[0]!.id });
    batch.put(heightKey(BUCKET.body, 1_000_000), EMPTY);
  });
  expect(
    (await createRetention(level, openBlockStore(level), indexesOf(MODULE_APIS), await runsOf(level), SHORT)).oldest,
  ).toBe(1_000_000);
  await level.close();
});

it.each([
  ['time', { ...STEP, keptMs: COUNT - 200, keptBlocks: 0 }, 0],
  ['time', { ...STEP, keptMs: COUNT - 201, keptBlocks: 0 }, 100],
  ['number', { ...STEP, keptMs: 0, keptBlocks: COUNT - 99 }, 0],
  ['number', { ...STEP, keptMs: 0, keptBlocks: COUNT - 100 }, 100],
])('keeps blocks by %s with %o: from height %d on', async (_, retention, oldest) => {
  expect(await clear(await stored(chain), chain, retention)).toBe(oldest);
});

it('deletes nothing because of one block that is dated years ahead', async () => {
  const directory = await stored(chain);
  const level = await openLevel(join(directory, 'level'));
  const retention = await createRetention(level, openBlockStore(level), indexesOf(MODULE_APIS), await runsOf(level), {
    ...STEP,
    keptMs: COUNT,
    keptBlocks: 0,
  });
  const { header } = chain.blocks.at(-1)!;
  await retention.advance({ ...header, time: header.time + 1e12 });
  expect(retention.oldest).toBe(0);
  await level.close();
});

it('keeps the remaining blocks when it is turned off', async () => {
  const level = await openLevel(join(await stored(chain), 'level'));
  const store = openBlockStore(level, () => retention.oldest);
  const retention: Retention = await createRetention(level, store, indexesOf(MODULE_APIS), await runsOf(level), {
    keptMs: 0,
    keptBlocks: 100,
    stepBlocks: 100,
  });
  void retention.advance(chain.blocks.at(-1)!.header);
  while (retention.oldest === 0) await setImmediate();
  await retention.stop();
  expect(retention.oldest).toBe(100);
  const reopened = await createRetention(level, store, indexesOf(MODULE_APIS), await runsOf(level), {
    keptMs: Number.POSITIVE_INFINITY,
  });
  await reopened.advance(chain.blocks.at(-1)!.header);
  expect([reopened.oldest, store.block(99), store.block(100)]).toEqual([100, null, chain.blocks[100]]);
  await level.close();
});

it('removes a blob file once all its values are deleted', async () => {
  const directory = temporaryDirectory();
  const level = await openLevel(directory);
  const [first, last] = [4_095, 4_096];
  await level.write(batch => {
    for (const height of [first, last]) batch.put(heightKey(BUCKET.body, height), new Uint8Array(BLOB_BYTES_MIN));
  });
  const files = () => readdirSync(join(directory, 'blobs'));
  expect(files()).toEqual(['blocks-0000000000', 'blocks-0000000001']);
  await level.removeBlobs(first);
  expect(files()).toHaveLength(2);
  await level.removeBlobs(last);
  expect(files()).toEqual(['blocks-0000000001']);
  expect(level.get(heightKey(BUCKET.body, last))).toHaveLength(BLOB_BYTES_MIN);
  await level.close();
});

it('removes blob files without waiting for more blocks', async () => {
  const long = makeChain(4_300, { transactions: 0 });
  const directory = await stored(long);
  const level = await openLevel(join(directory, 'level'));
  await level.write(batch => batch.put(heightKey(BUCKET.body, 1), new Uint8Array(BLOB_BYTES_MIN)));
  await level.close();
  await clear(directory, long, { ...STEP, keptMs: 0, keptBlocks: 0 });
  expect(readdirSync(join(directory, 'level', 'blobs'))).toEqual([]);
});

it('a store serves only blocks that are kept, also after a restart with another setting', async () => {
  const directory = temporaryDirectory();
  let store = await open(directory, { accountHistory: true, retention: SHORT });
  await commit(store, chain, 0, COUNT - 1);
  await expect.poll(() => store.oldest).toBeGreaterThan(0);
  await store.close();
  // Deletion continues until the store is closed.
  const { oldest } = store;
  const [deleted, first] = [chain.blocks[oldest - 1]!, chain.blocks[oldest]!];
  const check = async () => {
    expect(store.oldest).toBe(oldest);
    expect([store.block(oldest - 1), store.blockBytes(oldest - 1), store.receipts(oldest - 1)]).toEqual([
      null,
      null,
      null,
    ]);
    expect(store.transactionPosition(deleted.transactions[0]!.id)).toBeNull();
    expect(store.transactionPosition(first.transactions[0]!.id)).toEqual({ height: oldest, index: 0 });
    expect(store.block(oldest)).toEqual(first);
    expect([store.header(0)!.id, store.certificate(1)]).toEqual([chain.blocks[0]!.id, chain.finals[1]!.certificate]);
    expect([store.history!.from, store.index(eventIndex).from]).toEqual([oldest, oldest]);
    const { sender } = first.transactions[0]!.body;
    const sent = await store.history!.page(sender, { height: oldest + 2, index: 0 }, 9);
    expect(sent.map(each => each.height)).toEqual([oldest + 1, oldest]);
  };
  store = await open(directory, { accountHistory: true });
  await check();
  await commit(store, chain, COUNT - 1, COUNT);
  await check();
  await store.close();
  await clear(directory, chain, { keptMs: Number.POSITIVE_INFINITY });
  expect((await countsOf(directory)).body).toBe(COUNT - oldest);
});
