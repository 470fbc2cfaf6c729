import { chownSync, cpSync, mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { InvariantError } from '../../../../ledger/types/assert.ts';
import { block as blockCodec } from '../../../../ledger/types/block.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import { UNDO_BLOCKS } from '../../../../node/storage/level/level.ts';
import { createLogFile, type OpenLogFile } from '../../../../node/storage/log/file.ts';
import { PENDING_BLOCKS_MAX } from '../../../../node/storage/log/pending-blocks.ts';
import { AS_ROOT } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock, makeChain } from '../../../unit/node/storage/chain.ts';
import { interceptCompactions, open, stateOf, write } from '../../../unit/node/storage/fixtures.ts';

describe('the store', () => {
  it('has everything that was persisted and committed after it is reopened', async () => {
    const directory = temporaryDirectory();
    const { blocks, finals, state } = makeChain(5);
    const store = await open(directory);
    expect(store.recovered).toEqual({ records: new Map(), pending: [], final: null, replay: [] });
    for (const final of finals.slice(0, 4)) {
      await store.persist([write('vote', `prepare ${final.block.header.height}`)], [final.block]);
      await store.commit(final);
    }
    await store.persist([write('vote', 'prepare 4'), write('lock', 'x')], [blocks[4]!]);
    expect(store.hasCaughtUp).toBe(false);
    await store.recordCatchUp();
    await store.close();

    const again = await open(directory);
    expect(again.recovered.records).toEqual(
      new Map([
        ['vote', utf8('prepare 4')],
        ['lock', utf8('x')],
      ]),
    );
    expect(again.recovered.pending).toEqual([blocks[4]]);
    expect(again.recovered.final).toEqual({ height: 3, id: blocks[3]!.id });
    expect(again.recovered.replay).toEqual([]);
    expect(again.hasCaughtUp).toBe(true);
    await again.commit(finals[4]!);
    await again.flush();
    expect(await stateOf(again)).toEqual(state);
    await again.close();
  });

  it('refuses root if the directory, or its parent, belongs to another user', AS_ROOT, async () => {
    const directory = temporaryDirectory();
    chownSync(directory, 65534, 65534);
    for (const each of [directory, join(directory, 'data')])
      await expect(open(each)).rejects.toMatchObject({
        code: 'NOT_DATA_OWNER',
        hint: expect.stringMatching(/runuser -u \w+ -- quorate/),
      });
    expect(readdirSync(directory)).toEqual([]);
  });

  it('returns the same block before and after it is written to the database', async () => {
    const store = await open(temporaryDirectory());
    const { blocks, finals } = makeChain(3, { transactions: 5 });
    for (const final of finals) await store.commit(final);
    const read = () =>
      blocks.map(({ id, header, transactions }) => ({
        byHeight: store.block(header.height),
        byId: store.block(id),
        header: store.header(id),
        bytes: new Uint8Array(store.blockBytes(header.height)!),
        certificate: store.certificate(header.height),
        receipts: store.receipts(header.height),
        positions: transactions.map(each => store.transactionPosition(each.id)),
      }));
    const before = read();
    expect(before[1]!.byHeight).toEqual(blocks[1]);
    expect(before[1]!.bytes).toEqual(encode(blockCodec, blocks[1]!));
    expect(before[2]!.positions[4]).toEqual({ height: 2, index: 4 });
    expect(before[1]!.certificate).toEqual(finals[1]!.certificate);
    expect(before[0]!.certificate).toBeNull();
    await store.flush();
    expect(read()).toEqual(before);
    expect(store.block(3)).toBeNull();
    expect(store.block('ff'.repeat(32) as never)).toBeNull();
    expect((await store.headers(1, 10)).map(each => each.id)).toEqual([blocks[1]!.id, blocks[2]!.id]);
    await store.close();
  });

  it('accepts final blocks only in order, each on top of the previous one', async () => {
    const store = await open(temporaryDirectory());
    const { finals } = makeChain(4);
    await store.commit(finals[0]!);
    expect(() => store.commit(finals[2]!)).toThrow(InvariantError);
    expect(() => store.commit(finals[0]!)).toThrow(InvariantError);
    const other = makeBlock(1, 'ee'.repeat(32) as BlockId);
    expect(() => store.commit({ ...finals[1]!, block: other })).toThrow(InvariantError);
    await store.commit(finals[1]!);
    await store.close();
  });

  it('returns the undo records of the last 128 blocks', async () => {
    const directory = temporaryDirectory();
    const { finals } = makeChain(UNDO_BLOCKS + 10, { transactions: 0 });
    const store = await open(directory);
    for (const final of finals) await store.commit(final);
    const kept = finals.slice(10);
    for (const _ of ['before', 'after']) {
      expect(kept.map(({ block }) => store.undo(block.header.height))).toEqual(kept.map(({ undo }) => undo));
      expect(store.undo(UNDO_BLOCKS + 10)).toBeNull();
      await store.flush();
    }
    expect(store.undo(9)).toBeNull();
    await store.close();
  });

  it('lists the state after the last commit in pages', async () => {
    const store = await open(temporaryDirectory());
    const state = new Map<string, Bytes>();
    const keys = Array.from({ length: 25 }, (_, i) => `items/${String(i).padStart(3, '0')}`);
    const changes = new Map(['item', ...keys, 'items0', 'itemsé', 'j'].map(key => [key, utf8(key)]));
    await store.commit(finalize(makeBlock(0, GENESIS), state, changes));
    const listed: string[] = [];
    for (let after: string | null = null, pages = 0; ; pages++) {
      const page: readonly (readonly [string, Bytes])[] = await store.listState('items/', after, 10);
      listed.push(...page.map(([key]) => key));
      if (page.length < 10) {
        expect(pages).toBe(2);
        break;
      }
      after = page.at(-1)![0];
    }
    expect(listed).toEqual(keys);
    expect(await store.listState('items/', 'items/024', 10)).toEqual([]);
    expect(await store.listState('x', null, 10)).toEqual([]);
    await store.close();
  });

  it('lists a state of at least the height that is asked for', async () => {
    const store = await open(temporaryDirectory());
    await store.commit(finalize(makeBlock(0, GENESIS), new Map(), new Map([['item', utf8('new')]])));
    expect(await store.listState('item', null, 10, 0)).toHaveLength(1);
    await store.close();
  });

  it('slows down commits that are faster than the database', async () => {
    const store = await open(temporaryDirectory());
    const { finals } = makeChain(400, { transactions: 1, payloadBytes: 10 });
    let free = 0;
    let waits = 0;
    for (const final of finals) {
      let settled = false;
      const committed = store.commit(final).then(() => {
        settled = true;
      });
      await Promise.resolve();
      await Promise.resolve();
      if (settled) free++;
      else waits++;
      await committed;
    }
    expect(free).toBeGreaterThan(100);
    expect(waits).toBeGreaterThan(0);
    await store.close();
  });

  it('writes blocks during a checkpoint, and keeps their segments until a later one', async () => {
    const directory = temporaryDirectory();
    const segments = () => readdirSync(join(directory, 'log')).sort();
    const { finals, state } = makeChain(40);
    const store = await open(directory, { segmentBytesMax: 2_000 });
    const held = Promise.withResolvers<void>();
    const spy = interceptCompactions(compact => compact().then(() => held.promise));
    for (const final of finals) {
      await store.commit(final);
      await store.headers(0, 1);
    }
    expect(await stateOf(store)).toEqual(state);
    expect(spy).toHaveBeenCalledOnce();
    const later = segments().slice(1);
    expect(later.length).toBeGreaterThan(2);
    held.resolve();
    await store.flush();
    expect(segments()).toEqual(later);
    await store.close();
    expect(segments()).toHaveLength(1);
  });

  it('does not repeat a checkpoint that has failed, and keeps its segments', async () => {
    const directory = temporaryDirectory();
    const failed = vi.fn();
    const store = await open(directory, { segmentBytesMax: 2_000, failed });
    const before = readdirSync(join(directory, 'log'));
    const spy = interceptCompactions(() => Promise.reject(new Error('broken')));
    for (const final of makeChain(20).finals) {
      await store.commit(final);
      await store.headers(0, 1);
    }
    await expect(store.close()).rejects.toMatchObject({ code: 'STORE_FAILED' });
    expect([spy, failed].map(each => each.mock.calls.length)).toEqual([1, 1]);
    expect(readdirSync(join(directory, 'log'))).toEqual(expect.arrayContaining(before));
  });

  it('never writes a block to the database before it is durable in the log', async () => {
    let syncing = Promise.resolve();
    const createFile: OpenLogFile = async path => {
      const file = await createLogFile(path);
      return { ...file, sync: () => syncing.then(file.sync) };
    };
    const store = await open(temporaryDirectory(), { createLogFile: createFile });
    const disk = Promise.withResolvers<void>();
    syncing = disk.promise;
    await store.commit(makeChain(1).finals[0]!);
    let flushed = false;
    const flushing = store.flush().then(() => {
      flushed = true;
    });
    await sleep(100);
    expect(flushed).toBe(false);
    disk.resolve();
    await flushing;
    await store.close();
  });

  it('never writes a block that was committed during a sync of the log before the next sync', async () => {
    const directory = temporaryDirectory();
    let disk = Promise.resolve();
    const createFile: OpenLogFile = async path => {
      const file = await createLogFile(path);
      return {
        ...file,
        async write(chunks) {
          await disk;
          await file.write(chunks);
        },
      };
    };
    const store = await open(directory, { createLogFile: createFile });
    const { finals } = makeChain(2);
    const [first, second] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    disk = first.promise;
    await store.commit(finals[0]!);
    // Longer than a block waits for others: the first one is being written to the log.
    await sleep(100);
    await store.commit(finals[1]!);
    disk = second.promise;
    first.resolve();
    await sleep(100);
    // A node that is killed at this moment can start again.
    const copy = temporaryDirectory();
    cpSync(directory, copy, { recursive: true });
    const again = await open(copy);
    expect(again.final?.height ?? -1).toBeLessThan(1);
    await again.close();
    second.resolve();
    await store.close();
  });

  it('makes a decision durable with the sync of the next vote', async ({ onTestFinished }) => {
    const synced = vi.fn();
    const store = await open(temporaryDirectory(), { synced });
    const { finals } = makeChain(2);
    synced.mockClear();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    await store.persist([write('vote', 'prepare 0')], [finals[0]!.block]);
    await store.commit(finals[0]!);
    await vi.advanceTimersByTimeAsync(30);
    await store.persist([write('vote', 'prepare 1')], [finals[1]!.block]);
    await store.flush();
    expect(synced).toHaveBeenCalledTimes(2);
    await store.close();
  });

  it('fails permanently when its log fails, and reports it once', async () => {
    const directory = temporaryDirectory();
    const failures: Error[] = [];
    let broken = false;
    const createFile: OpenLogFile = async path => {
      const file = await createLogFile(path);
      const fail = () => Promise.reject(Object.assign(new Error('EIO'), { code: 'EIO' }));
      return { ...file, sync: () => (broken ? fail() : file.sync()) };
    };
    const failed = (error: Error) => failures.push(error);
    const store = await open(directory, { failed, createLogFile: createFile });
    const { blocks, finals } = makeChain(2);
    await store.commit(finals[0]!);
    await store.flush();
    broken = true;
    await expect(store.persist([write('vote', '1')], [blocks[1]!])).rejects.toMatchObject({ code: 'LOG_SYNC_FAILED' });
    await expect(store.persist([], [])).rejects.toMatchObject({ code: 'LOG_SYNC_FAILED' });
    await expect(async () => store.commit(finals[1]!)).rejects.toMatchObject({ code: 'LOG_SYNC_FAILED' });
    expect(failures).toMatchObject([{ code: 'LOG_SYNC_FAILED' }]);
    await expect(store.close()).rejects.toMatchObject({ code: 'LOG_SYNC_FAILED' });
    await (await open(directory)).close();
  });

  it('closes its log if it cannot be opened', async () => {
    const directory = temporaryDirectory();
    let [opened, closed] = [0, 0];
    const createFile =
      (isFull: boolean): OpenLogFile =>
      async path => {
        const file = await createLogFile(path);
        opened++;
        const write = () => Promise.reject(Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }));
        return { ...file, ...(isFull ? { write } : {}), close: () => file.close().then(() => void closed++) };
      };
    const failed = () => {};
    const full = open(directory, { failed, createLogFile: createFile(true) });
    await expect(full).rejects.toMatchObject({ code: 'DISK_FULL' });
    expect([opened, closed]).toEqual([1, 1]);
    // The mark of an unused key is read after the log was started.
    mkdirSync(join(directory, 'unused-key'));
    await expect(open(directory, { keyHome: directory, createLogFile: createFile(false) })).rejects.toMatchObject({
      code: 'STORE_FAILED',
    });
    expect([opened, closed]).toEqual([2, 2]);
  });

  it('fails permanently when a block cannot be written', async () => {
    const failures: Error[] = [];
    const store = await open(temporaryDirectory(), { failed: error => failures.push(error) });
    const [final] = makeChain(1).finals;
    await store.commit({ ...final!, undo: new Map([['k'.repeat(1_025), null]]) });
    await expect(store.flush()).rejects.toThrow('text refused');
    expect(failures).toMatchObject([{ name: 'InvariantError' }]);
    await expect(store.close()).rejects.toThrow('text refused');
  });

  it('refuses more engine records than the start of a segment can repeat', async () => {
    const directory = temporaryDirectory();
    const store = await open(directory);
    const value = new Uint8Array(1024 * 1024);
    let accepted = 0;
    const persistAll = async () => {
      for (; accepted < 20; accepted++) await store.persist([{ key: String(accepted), value }], []);
    };
    await expect(persistAll()).rejects.toThrow(InvariantError);
    await store.persist([write('0', null), write('other', 'x')], []);
    await store.close();
    const again = await open(directory);
    expect(again.recovered.records.size).toBe(accepted);
    await again.close();
  });

  it('keeps a limited number of pending blocks, and drops those last that are persisted again', async () => {
    const directory = temporaryDirectory();
    const store = await open(directory, { segmentBytesMax: 5_000 });
    const { finals, blocks } = makeChain(1);
    await store.commit(finals[0]!);
    const bound = makeBlock(1, blocks[0]!.id, { time: 1 });
    const proposed = Array.from({ length: 200 }, (_, i) => makeBlock(1, blocks[0]!.id, { time: 2 + i }));
    for (const block of proposed) await store.persist([write('lock', bound.id)], [block, bound]);
    // A checkpoint removes only the segments that were old when it began.
    await store.flush();
    await store.persist([], []);
    await store.flush();
    const files = readdirSync(join(directory, 'log')).length;
    expect(files, 'old segments are removed although nothing is decided').toBeLessThan(8);
    await store.close();
    const again = await open(directory);
    expect(again.recovered.pending).toHaveLength(PENDING_BLOCKS_MAX);
    expect(again.recovered.pending.at(-1)).toEqual(bound);
    expect(again.recovered.pending.at(-2)).toEqual(proposed.at(-1));
    await again.close();
  });
});
