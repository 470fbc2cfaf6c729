import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { createPermits, type Permits } from '../../../../server/scheduling/scheduler.ts';

/** Pieces of work are named after their caller, with a number. Each runs until it is finished. */
function pieces(semaphore: Permits) {
  const ends = new Map<string, (name: string) => void>();
  return {
    add: (name: string, signal = new AbortController().signal) =>
      semaphore({ caller: name[0]!, signal }, () => new Promise(resolve => ends.set(name, resolve))),
    /** Returns the pieces that run afterwards. */
    async finish(name = '') {
      ends.get(name)?.(name);
      ends.delete(name);
      await setImmediate();
      return [...ends.keys()].join(' ');
    },
  };
}

test('callers take turns within the bounds for each and for all', async () => {
  const { add, finish } = pieces(createPermits({ total: 3, perCaller: 2 }));
  for (const name of ['a1', 'a2', 'a3', 'a4', 'b1', 'b2', 'c1']) void add(name);
  expect(await finish()).toBe('a1 a2 b1');
  expect(await finish('a1')).toBe('a2 b1 b2');
  expect(await finish('a2')).toBe('b1 b2 c1');
  expect(await finish('b1')).toBe('b2 c1 a3');
});

test('cancelled work leaves either queue at once, but keeps a permit that it uses', async () => {
  const { add, finish } = pieces(createPermits({ total: 1, perCaller: 1 }));
  const gone = new AbortController();
  const [running, ...waiting] = ['a1', 'a2', 'b1'].map(name => add(name, gone.signal));
  void add('b2');
  await finish();
  gone.abort();
  expect(await Promise.all([...waiting, add('c1', gone.signal)])).toEqual([null, null, null]);
  expect(await finish()).toBe('a1');
  expect(await finish('a1')).toBe('b2');
  expect(await running).toBe('a1');
});

test('work that fails returns its permit', async () => {
  const mutex = createPermits({ total: 1, perCaller: 1 });
  await expect(mutex({ caller: 'a' }, () => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
  expect(await mutex({ caller: 'a' }, async () => 'done')).toBe('done');
});
