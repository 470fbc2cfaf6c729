import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { BUCKET } from '../../../../../node/storage/level/database-keys.ts';
import { type Level, openLevel } from '../../../../../node/storage/level/level.ts';
import {
  type Direction,
  DOWN,
  ENTRY_BYTES,
  PAGE_ENTRIES,
  pageCount,
  pageKey,
  type Run,
  RunWriter,
  setEntry,
  UP,
} from '../../../../../node/storage/runs/run.ts';
import {
  BATCH_PAGES,
  dueMerges,
  FANOUT,
  openRuns,
  putRun,
  type RunSet,
} from '../../../../../node/storage/runs/run-set.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { copyBeforeEachWrite } from '../fixtures.ts';

const failed = (error: Error) => expect.unreachable(error.message);

/** Each block has this many positions. */
const BLOCK = 100_000;
/** Few orders, so that one has many pages, and two tags for each. */
const tagAt = (position: number, tags: number) => {
  const number = (position * position) % tags;
  return { order: Math.imul(number >> 1, 0x9e3779b1) >>> 0, check: number & 1 };
};
const positionsOf = (height: number, count: number) => Array.from({ length: count }, (_, i) => height * BLOCK + i);

async function opened(directory = temporaryDirectory(), damaged?: (error: unknown) => void) {
  const level = await openLevel(directory);
  const runs = await openRuns(level, { failed, damaged });
  const close = () => runs.stop().then(() => level.close());
  onTestFinished(close);
  return { directory, level, runs, close };
}

async function put(level: Level, height: number, count: number, tags: number): Promise<Run> {
  const run = { first: height, last: height, count };
  const writer = new RunWriter(run);
  const entry = new DataView(new ArrayBuffer(ENTRY_BYTES));
  const entries = positionsOf(height, count).map(position => ({ position, ...tagAt(position, tags) }));
  for (const { order, check, position } of entries.sort((a, b) => a.order - b.order)) {
    setEntry(entry, 0, order, check, position);
    writer.add(entry, 0);
  }
  writer.finish();
  await level.write(batch => putRun(batch, run, writer.pages));
  return run;
}

function expectFound(runs: RunSet, counts: readonly number[], tags: number, like: number, below: number): void {
  const tag = tagAt(like, tags);
  const isLike = (position: number) => (position * position) % tags === (like * like) % tags;
  const expected = counts.flatMap((count, height) => positionsOf(height, count).filter(isLike));
  const found = (direction: Direction) => runs.runs.map(run => [...runs.positions(run, tag, below, direction)]);
  expect(found(DOWN).reverse().flat()).toEqual(expected.filter(at => at < below).reverse());
  expect(found(UP).flat()).toEqual(expected.filter(at => at >= below));
}

async function expectNoGarbage(level: Level, { runs }: RunSet): Promise<void> {
  const count = async (bucket: number) => (await Array.fromAsync(level.scan(Uint8Array.of(bucket)))).flat().length;
  expect(await count(BUCKET.run)).toBe(runs.length);
  expect(await count(BUCKET.runPage)).toBe(runs.reduce((sum, run) => sum + pageCount(run), 0));
}

it('finds what a list of all entries has, before, during and after merges', async () => {
  const count = fc.oneof(fc.constantFrom(1, 255, 256, 257, 512), fc.integer({ min: 1, max: 1_500 }));
  const steps = fc.array(fc.tuple(count, fc.nat(1_000), fc.nat(30 * BLOCK)), { maxLength: 30, size: 'max' });
  await fc.assert(
    fc.property(steps, fc.constantFrom(3, 101, 100_003), async (steps, tags) => {
      const { level, runs, close } = await opened();
      const counts: number[] = [];
      for (const [count, like, below] of steps) {
        runs.add(await put(level, counts.length, count, tags));
        counts.push(count);
        for (const each of [below, (counts.length - 1) * BLOCK + like]) expectFound(runs, counts, tags, like, each);
      }
      await runs.settled();
      await expectNoGarbage(level, runs);
      await close();
    }),
    { numRuns: 15 },
  );
});

it('keeps few runs, and writes each entry few times, whatever the sizes of batches are', async () => {
  const sizes = fc.array(fc.integer({ min: 0, max: 16 }), { minLength: 1, maxLength: 9 });
  await fc.assert(
    fc.property(sizes, pattern => {
      let runs: Run[] = [];
      let [added, written] = [0, 0];
      for (let height = 0; height < 3_000; height++) {
        const count = 2 ** pattern[height % pattern.length]!;
        runs.push({ first: height, last: height, count });
        added += Math.max(count, 1_000);
        for (let [due] = dueMerges(runs); due !== undefined; [due] = dueMerges(runs)) {
          const merged = { ...due[0]!, count: due.reduce((sum, run) => sum + run.count, 0) };
          runs = runs.toSpliced(runs.indexOf(due[0]!), FANOUT, merged);
          written += merged.count;
        }
      }
      expect(runs.length).toBeLessThan(6 * FANOUT);
      expect(written / added).toBeLessThan(10);
    }),
    { numRuns: 20 },
  );
});

it.each([
  ['one batch', 300],
  ['several batches', (BATCH_PAGES * PAGE_ENTRIES) / FANOUT + 300],
])('loses nothing and leaves nothing behind if it is killed at any write of a merge in %s', async (_, count) => {
  const { directory, level, runs, close } = await opened();
  const counts = new Array<number>(FANOUT).fill(count);
  const added: Run[] = [];
  for (const height of counts.keys()) added.push(await put(level, height, count, 1_009));
  const copies = copyBeforeEachWrite(directory);
  for (const run of added) runs.add(run);
  await runs.settled();
  const killed = [...copies.stop(), directory];
  await close();
  for (const each of killed) {
    const again = await opened(each);
    expectFound(again.runs, counts, 1_009, 5, Number.MAX_SAFE_INTEGER);
    await expectNoGarbage(again.level, again.runs);
    await again.close();
  }
  expect(runs.runs).toEqual([{ first: 0, last: FANOUT - 1, count: FANOUT * count }]);
});

it('drops runs that a power failure has brought back beside their merged one', async () => {
  const { directory, level, runs, close } = await opened();
  const counts = new Array<number>(FANOUT).fill(10);
  for (const height of counts.keys()) runs.add(await put(level, height, 10, 3));
  await runs.settled();
  for (const height of [0, 3, FANOUT - 1]) await put(level, height, 10, 3);
  await close();
  const again = await opened(directory);
  expectFound(again.runs, counts, 3, 1, Number.MAX_SAFE_INTEGER);
  await expectNoGarbage(again.level, again.runs);
});

it('reports a missing page to readers, and goes on merging the runs after it', async () => {
  const damaged = vi.fn();
  const { level, runs } = await opened(temporaryDirectory(), damaged);
  const first = await put(level, 0, 10, 3);
  await level.write(batch => batch.delete(pageKey(first, 0)));
  runs.add(first);
  for (let height = 1; height < 2 * FANOUT; height++) runs.add(await put(level, height, 10, 3));
  await runs.settled();
  expect(damaged.mock.calls).toMatchObject([[{ code: 'STORE_DAMAGED' }]]);
  expect(runs.runs).toHaveLength(FANOUT + 1);
  expect(() => runs.positions(first, tagAt(0, 3), 5, DOWN).next()).toThrow('has a gap');
  await runs.removeBelow(FANOUT + 1);
  expect(runs.runs).toMatchObject([{ first: FANOUT }]);
  await expectNoGarbage(level, runs);
});
