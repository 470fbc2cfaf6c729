import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { chainReader } from '../../../../node/rpc/adapters.ts';
import {
  createGroup,
  createSlices,
  endOfTurn,
  noteShortStep,
  pauseForShortSteps,
  runInSlices,
  withTimeLimit,
} from '../../../../server/scheduling/scheduler.ts';
import { callSlices, testScheduler } from '../../../support/scheduler.ts';

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['performance'] });
});

afterEach(() => {
  vi.useRealTimers();
});

const busyFor = (milliseconds: number): void => {
  vi.advanceTimersByTime(milliseconds);
};

test('everything that waits for the end of a turn continues together, after what has already arrived', async () => {
  const order: string[] = [];
  const respond = async (name: string) => {
    order.push(`handle ${name}`);
    await endOfTurn();
    order.push(`send ${name}`);
    process.nextTick(() => order.push('other work'));
  };
  const first = respond('a');
  await new Promise<void>(resolve => process.nextTick(resolve));
  await Promise.all([first, respond('b')]);
  expect(order).toEqual(['handle a', 'handle b', 'send a', 'send b']);
  await respond('c');
  expect(order.at(-1)).toBe('send c');
});

test('a waiter leaves the queue as soon as its signal is aborted, and the others keep their order', async () => {
  const scheduler = createSlices();
  const [gone, served] = [new AbortController(), new AbortController()];
  const resumed: string[] = [];
  const waits = Object.entries({
    first: scheduler.nextSlice({ signal: served.signal }).then(() => served.abort()),
    gone: scheduler.nextSlice({ signal: gone.signal }),
    'gone group': createGroup(scheduler).nextSlice({ signal: gone.signal }),
    // If this one did not wait, a loop around it would block the event loop.
    'aborted before': scheduler.nextSlice({ signal: AbortSignal.abort() }),
    last: scheduler.nextSlice(),
  }).map(([name, wait]) => wait.then(() => resumed.push(name)));
  gone.abort();
  await Promise.all(waits);
  expect(resumed).toEqual(['gone', 'gone group', 'first', 'aborted before', 'last']);
});

test('the event loop runs between any two slices of work, however many tasks there are', async () => {
  const scheduler = createSlices();
  let otherWork = 0;
  let working = true;
  const beat = () => {
    otherWork++;
    if (working) setImmediate(beat);
  };
  setImmediate(beat);
  const seen: number[] = [];
  const work = async () => {
    for (let piece = 0; piece < 3; piece++) {
      while (scheduler.shouldYield()) await scheduler.nextSlice();
      seen.push(otherWork);
      busyFor(6);
    }
  };
  await Promise.all(Array.from({ length: 10 }, work));
  working = false;
  expect(seen).toHaveLength(30);
  expect(new Set(seen.slice(1)).size, 'no two pieces in one turn').toBe(29);
});

test('short work continues within its slice', async () => {
  const scheduler = createSlices();
  await scheduler.nextSlice();
  let passed = false;
  setImmediate(() => {
    passed = true;
  });
  for (let i = 0; i < 10; i++) while (scheduler.shouldYield()) await scheduler.nextSlice();
  expect(passed).toBe(false);
});

test('a group scheduler gives all work of one caller a single place in the queue', async () => {
  const scheduler = createSlices();
  const done: string[] = [];
  const work = async (of: typeof scheduler, name: string) => {
    while (of.shouldYield()) await of.nextSlice();
    done.push(name);
    busyFor(6);
  };
  const all = ['a', 'b', 'c'].flatMap(name => {
    const group = createGroup(scheduler);
    return Array.from({ length: name === 'c' ? 1 : 20 }, () => work(group, name));
  });
  await Promise.all([...all, work(scheduler, 'd')]);
  expect(done).toHaveLength(42);
  expect(done.indexOf('c')).toBeLessThan(5);
  expect(done.indexOf('d')).toBeLessThan(5);
  expect(done.slice(0, 24).filter(each => each === 'b').length, 'a and b take turns').toBeGreaterThan(8);
});

test('a task whose slice is over goes to the end of the queue', async () => {
  const scheduler = createSlices();
  const done: string[] = [];
  const work = async (name: string, pieces: number) => {
    for (let i = 0; i < pieces; i++) {
      while (scheduler.shouldYield()) await scheduler.nextSlice();
      done.push(name);
      busyFor(6);
    }
  };
  await Promise.all([work('a', 20), work('b', 1)]);
  expect(done.indexOf('b')).toBeLessThan(3);
});

test.each([
  ['takes turns with one that has much', 'aaaabb', 'ababaa'],
  ['gets a whole slice for its short pieces', 'aaaCCCC', 'aCCCaCa'],
  ['keeps its place if it had only the rest of a slice', 'DDCCCCa', 'DDCCCCa'],
])('a caller %s', async (_, arrivals, expected) => {
  const scheduler = createSlices();
  let order = '';
  const work = async (caller: string) => {
    await scheduler.nextSlice({ caller });
    order += caller;
    busyFor('ab'.includes(caller) ? 6 : 2);
  };
  await Promise.all([...arrivals].map(work));
  expect(order).toBe(expected);
});

test('a caller all of whose waits were cancelled can queue again', async () => {
  const scheduler = createSlices();
  const gone = new AbortController();
  const cancelled = scheduler.nextSlice({ caller: 'a', signal: gone.signal });
  gone.abort();
  await cancelled;
  await expect(scheduler.nextSlice({ caller: 'a' })).resolves.toBeUndefined();
});

test('short steps get as much time as the slice before them, and no more than they need', async () => {
  const scheduler = createSlices(pauseForShortSteps);
  let order = '';
  const read = async () => {
    await scheduler.nextSlice();
    order += 'R';
    busyFor(8);
  };
  const reads = [read(), read(), read(), read(), read()];
  for (let i = 0; i < 10; i++) {
    await nextTurn();
    noteShortStep();
    order += '.';
    busyFor(2);
  }
  await Promise.all(reads);
  expect(order).toBe('R....R....R..RR');
});

test('all client requests share one slice, whichever part of the node serves them', async () => {
  let turn = 0;
  let reading = true;
  const beat = () => {
    turn++;
    if (reading) setImmediate(beat);
  };
  setImmediate(beat);
  const seen: number[] = [];
  const header = () => {
    seen.push(turn);
    busyFor(6);
    return null;
  };
  const readers = [0, 1, 2].map(() =>
    chainReader({
      scheduler: testScheduler(),
      store: { header, lazyTransactions: () => null, lazyReceipts: () => null },
      chain: {},
      genesis: { consensus: {} },
      waiters: {},
    } as never),
  );
  await callSlices().nextSlice();
  await Promise.all(readers.map(each => each.transactionsAt(1, [0], {})));
  reading = false;
  expect(new Set(seen).size).toBe(3);
});

describe('work on a block', () => {
  function* work(pieces: number): Generator<undefined, string, void> {
    for (let i = 0; i < pieces; i++) {
      busyFor(2);
      yield;
    }
    return 'done';
  }

  test('lets the event loop run between slices, and reports its result synchronously', async () => {
    let otherWork = 0;
    const beat = () => {
      otherWork++;
      if (result.length === 0) setImmediate(beat);
    };
    setImmediate(beat);
    const result: unknown[] = [];
    const onDone = (value: string, durationMs: number) => result.push(value, durationMs, otherWork);
    await runInSlices({ steps: work(10), isWanted: () => true, onDone });
    expect(result).toEqual(['done', 20, 2]);
  });

  test('is abandoned once it is no longer wanted', async () => {
    let checks = 0;
    const ended = () => expect.unreachable();
    await runInSlices({ steps: work(10), isWanted: () => ++checks < 5, onDone: ended });
    expect(checks).toBe(5);
  });

  test('ends at its time limit, which does not count pauses', () => {
    let pieces = 0;
    function* endless(): Generator<undefined, void, void> {
      for (; ; pieces++) {
        busyFor(2);
        yield;
      }
    }
    const paused = withTimeLimit(endless(), 5);
    while (!paused.next().done) busyFor(3);
    expect(pieces).toBe(2);
  });
});

test('background work gets every other slice, however many callers it has, and all slices that are left', async () => {
  const scheduler = createSlices();
  let order = '';
  async function work(caller: string, pieces: number): Promise<void> {
    for (let piece = 0; piece < pieces; piece++) {
      await scheduler.nextSlice({ caller, isBackground: caller !== 'X' });
      order += caller;
      busyFor(6);
    }
  }
  await Promise.all([work('a', 2), work('b', 2), work('c', 2), work('X', 3)]);
  expect(order).toBe('XaXbXcabc');
});
