import { getEventListeners } from 'node:events';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { FairQueue, type FairQueueOptions } from '../../../../server/scheduling/fair-queue.ts';

interface Item {
  readonly caller: number;
  readonly cost: number;
  readonly at: number;
}

const CALLERS = [0, 1, 2, 3];
const COST_MAX = 50;
const arrivals: fc.Arbitrary<Item[]> = fc
  .array(fc.record({ caller: fc.constantFrom(...CALLERS), cost: fc.integer({ min: 1, max: COST_MAX }) }), {
    size: 'medium',
  })
  .map(items => items.map((item, at) => ({ ...item, at })));

const of = (items: readonly Item[], caller: number): Item[] => items.filter(item => item.caller === caller);
const costOf = (items: readonly Item[]): number => items.reduce((sum, item) => sum + item.cost, 0);
const drain = <T>(queue: FairQueue<T>): T[] => Array.from({ length: queue.size }, () => queue.shift()!);

function queueOf(items: readonly Item[], options?: FairQueueOptions<Item>): FairQueue<Item> {
  const queue = new FairQueue(options);
  for (const item of items) queue.push(item.caller, item);
  return queue;
}

/** By how much any caller is ahead of one that still waits. */
function lead(items: readonly Item[], served: readonly Item[], measure: (items: readonly Item[]) => number): number {
  const waiting = CALLERS.filter(caller => of(served, caller).length < of(items, caller).length);
  const amounts = (callers: readonly number[]) => callers.map(caller => measure(of(served, caller)));
  return Math.max(...amounts(CALLERS)) - Math.min(...amounts(waiting));
}

it('serves callers in turn, and the items of each in order', async () => {
  await fc.assert(
    fc.property(arrivals, items => {
      const served = drain(queueOf(items));
      for (const caller of CALLERS) expect(of(served, caller)).toEqual(of(items, caller));
      for (const count of served.keys())
        expect(lead(items, served.slice(0, count), some => some.length)).toBeLessThanOrEqual(1);
    }),
  );
});

it('gives callers equal costs, whatever the cost of their items', async () => {
  await fc.assert(
    fc.property(arrivals, fc.integer({ min: 5, max: 100 }), (items, quantum) => {
      const queue = queueOf(items);
      const served: Item[] = [];
      while (queue.size > 0) {
        queue.serveTurn(
          quantum,
          item => item.cost,
          entry => served.push(queue.remove(entry)),
        );
        expect(lead(items, served, costOf)).toBeLessThan(quantum + COST_MAX);
      }
      for (const caller of CALLERS) expect(of(served, caller)).toEqual(of(items, caller));
    }),
  );
});

it('keeps its bound at the cost of the caller with the most, which loses its newest', async () => {
  await fc.assert(
    fc.property(arrivals, fc.integer({ min: 1, max: 12 }), (items, sizeMax) => {
      const waiting: Item[] = [];
      function onDrop(item: Item): void {
        const own = of(waiting, item.caller);
        expect(own.at(-1)).toBe(item);
        expect(own).toHaveLength(Math.max(...CALLERS.map(caller => of(waiting, caller).length)));
        waiting.splice(waiting.indexOf(item), 1);
      }
      const queue = new FairQueue({ sizeMax, onDrop });
      for (const item of items) {
        waiting.push(item);
        queue.push(item.caller, item);
        expect(queue.size).toBe(Math.min(item.at + 1, sizeMax));
      }
      expect(new Set(drain(queue))).toEqual(new Set(waiting));
    }),
  );
});

it('either serves or drops each item, once, and leaves no listener on its signal', async () => {
  await fc.assert(
    fc.property(arrivals, fc.nat(20), (items, servedBefore) => {
      const [cancelled, kept] = [new AbortController(), new AbortController()];
      const isCancelled = (item: Item): boolean => item.cost % 2 === 0;
      const dropped: Item[] = [];
      const queue = new FairQueue<Item>({ onDrop: item => dropped.push(item) });
      for (const item of items) queue.push(item.caller, item, (isCancelled(item) ? cancelled : kept).signal);
      const early = Array.from({ length: servedBefore }, () => queue.shift());
      cancelled.abort();
      const rest = items.filter(item => !early.includes(item));
      expect(dropped).toEqual(rest.filter(isCancelled));
      expect(drain(queue).sort((a, b) => a.at - b.at)).toEqual(rest.filter(item => !isCancelled(item)));
      expect([queue.turn, getEventListeners(kept.signal, 'abort')]).toEqual([null, []]);
    }),
  );
});

it('starts all items but those of a caller that runs its most', async () => {
  await fc.assert(
    fc.property(
      arrivals,
      fc.integer({ min: 1, max: 3 }),
      fc.iterator(fc.nat(), { minLength: Infinity }),
      (items, runningMax, picks) => {
        const queue = queueOf(items, { runningMax });
        const running: Item[] = [];
        const finished: Item[] = [];
        while (finished.length < items.length) {
          for (let item = queue.start(); item; item = queue.start()) running.push(item);
          for (const caller of CALLERS) {
            const left = of(items, caller).length - of(finished, caller).length;
            expect(of(running, caller)).toHaveLength(Math.min(left, runningMax));
          }
          finished.push(...running.splice(picks.next().value % running.length, 1));
          queue.finish(finished.at(-1)!.caller);
        }
      },
    ),
  );
});

it('can serve in order of arrival, out of turn', async () => {
  await fc.assert(
    fc.property(arrivals, items => {
      const queue = queueOf(items);
      expect(items.map(() => queue.shiftLowest(item => item.at))).toEqual(items);
    }),
  );
});

it('gives each item without a caller a turn of its own', () => {
  const queue = new FairQueue<string>();
  for (const item of ['a1', 'a2', 'x', 'y']) queue.push(item.startsWith('a') ? 'a' : undefined, item);
  expect(drain(queue)).toEqual(['a1', 'x', 'y', 'a2']);
});
