import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { WriteBehind } from '../../../../node/storage/write-behind.ts';
import { makeChain } from './chain.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => void vi.useRealTimers());

const { finals } = makeChain(64);
const [SMALL, LARGE, TOO_LARGE] = [1_000, 300_000, 600_000];

/** A queue on a log whose syncs take `syncMs`. `events` has its own syncs, and the heights of each batch. */
function start(syncMs = 0, writeMs = 0) {
  const events: string[] = [];
  const log = {
    appended: 0,
    durable: 0,
    async sync() {
      // Like the real log, it includes what is appended in the same turn.
      await null;
      if (log.durable < log.appended) events.push('sync');
      const { appended } = log;
      if (syncMs > 0) await new Promise(resolve => setTimeout(resolve, syncMs));
      log.durable = appended;
    },
  };
  const queue = new WriteBehind({
    log,
    async write(blocks) {
      events.push(`write ${blocks.map(each => each.block.header.height)}`);
      if (writeMs > 0) await new Promise(resolve => setTimeout(resolve, writeMs));
    },
    failed: error => expect.fail(error.message),
  });
  return {
    queue,
    add(height: number, bytes = SMALL, replaced = [EMPTY]) {
      log.appended++;
      const undo = new Map(replaced.map((value, i) => [`${i}`, value]));
      return queue.add({ ...finals[height]!, undo, encoded: { header: EMPTY, body: new Uint8Array(bytes) } });
    },
    vote(durationMs: number) {
      log.durable = ++log.appended;
      queue.voteSynced(durationMs);
    },
    async eventsIn(ms: number) {
      await vi.advanceTimersByTimeAsync(ms);
      return events.splice(0);
    },
  };
}

it('counts the time that blocks wait for room, also while they still do', async () => {
  const { queue, add, eventsIn } = start(6_000);
  add(0, LARGE);
  await eventsIn(1_000);
  expect(queue.totalStallMs()).toBe(0);
  add(1, LARGE);
  await eventsIn(2_000);
  expect(queue.totalStallMs()).toBe(2_000);
  await eventsIn(20_000);
  expect(queue.totalStallMs()).toBe(5_000);
});

it('shows a write that hangs long before the queue is full', async () => {
  const { queue, add, eventsIn } = start(0, 10_000);
  await add(0);
  await eventsIn(7_000);
  expect(queue.writingMs()).toBe(6_000);
  await eventsIn(7_000);
  expect(queue.writingMs()).toBe(0);
});

describe('a node that votes', () => {
  it('writes a block after the sync of its next vote, and not the block that has followed', async () => {
    const { add, vote, eventsIn } = start();
    vote(100);
    add(0, LARGE);
    expect(await eventsIn(300)).toEqual([]);
    vote(100);
    add(1);
    expect(await eventsIn(20)).toEqual(['write 0']);
  });

  it.each([
    [1, 44, ['sync']],
    [100, 440, ['sync']],
    [60_000, 2_000, ['sync', 'write 0']],
  ])('with syncs of %i ms syncs by itself for the last block after %i ms', async (syncMs, at, events) => {
    const { add, vote, eventsIn } = start();
    vote(syncMs);
    add(0);
    expect(await eventsIn(at - 1)).toEqual([]);
    expect(await eventsIn(1)).toEqual(events);
  });

  it('does not let a reader wait for a vote, nor twice', async () => {
    const { queue, add, vote, eventsIn } = start();
    add(0);
    vote(100);
    add(1);
    void queue.flush();
    expect(await eventsIn(20)).toEqual(['sync', 'write 0,1']);
  });

  it.each([
    ['large', 'fast', ['sync', 'write 0'], LARGE, 1],
    ['large', 'slow', [], LARGE, 100],
    ['too large to wait', 'slow', ['sync', 'write 0'], TOO_LARGE, 100],
  ])('with a block that is %s and a %s disk does at once: %j', async (_size, _disk, events, bytes, syncMs) => {
    const { add, vote, eventsIn } = start();
    vote(syncMs);
    add(0, bytes);
    expect(await eventsIn(0)).toEqual(events);
  });

  it('makes room in a full queue without a sync if the first block is durable', async () => {
    const { add, vote, eventsIn } = start();
    vote(100);
    add(0, LARGE);
    vote(100);
    add(1, LARGE);
    expect(await eventsIn(0)).toEqual(['write 0']);
  });

  it('does not wait for a vote when it stops', async () => {
    const { queue, add, vote, eventsIn } = start();
    vote(100);
    add(0);
    await eventsIn(50);
    void queue.flush(true);
    expect(await eventsIn(0)).toEqual(['sync', 'write 0']);
  });
});

it('a node that has stopped voting waits for a vote only once', async () => {
  const { add, vote, eventsIn } = start();
  vote(100);
  add(0);
  await eventsIn(1_000);
  add(1);
  expect(await eventsIn(20)).toEqual(['sync']);
});

it('a batch ends with the block that fills it', async () => {
  const { add, eventsIn } = start();
  for (const height of [0, 1, 2]) add(height, LARGE);
  expect(await eventsIn(0)).toEqual(['sync', 'write 0,1', 'write 2']);
});

it('small blocks that delete much of the state fill the queue, and are written one by one', async () => {
  const { add, eventsIn } = start(100);
  const hasRoom = [false, false];
  for (const height of [0, 1])
    void add(height, SMALL, [new Uint8Array(10_000_000)]).then(() => (hasRoom[height] = true));
  await eventsIn(0);
  expect(hasRoom).toEqual([true, false]);
  expect(await eventsIn(100)).toEqual(['write 0', 'write 1']);
});

describe('small blocks', () => {
  it('become durable as they come, and are written together a second after the first', async () => {
    const { add, eventsIn } = start();
    for (const height of [0, 1, 2]) {
      add(height);
      expect(await eventsIn(20)).toEqual(['sync']);
      expect(await eventsIn(313)).toEqual([]);
    }
    expect(await eventsIn(1)).toEqual(['write 0,1,2']);
  });

  it.each([
    ['bytes', 4, 32 * 1_024, []],
    ['state entries', 4, SMALL, new Array(1_024).fill(EMPTY)],
    ['state bytes', 4, SMALL, [new Uint8Array(64 * 1_024)]],
    ['blocks', 64, SMALL, []],
  ])('are written as soon as they have enough %s, without a sync for the last', async (_, count, bytes, replaced) => {
    const { add, vote, eventsIn } = start();
    const heights = [...Array(count).keys()];
    for (const height of heights) {
      expect(await eventsIn(1)).toEqual([]);
      vote(1);
      add(height, bytes, replaced);
    }
    expect(await eventsIn(0)).toEqual([`write ${heights.slice(0, -1)}`]);
  });

  it('are gathered again after a hurried flush, although the queue was never empty', async () => {
    const { queue, add, eventsIn } = start(10);
    add(0);
    void queue.flush(true);
    await eventsIn(5);
    add(1);
    expect(await eventsIn(500)).toEqual(['write 0', 'sync']);
  });

  it('are written for a reader although another block and another reader come during the sync', async () => {
    const { queue, add, eventsIn } = start(100);
    add(0);
    void queue.flush();
    expect(await eventsIn(50)).toEqual(['sync']);
    add(1);
    void queue.flush();
    expect(await eventsIn(70)).toEqual(['write 0', 'sync']);
  });

  it('are written at once for a reader if they have waited already', async () => {
    const { queue, add, eventsIn } = start();
    add(0);
    await eventsIn(100);
    void queue.flush();
    expect(await eventsIn(0)).toEqual(['write 0']);
  });
});
