/** Compares a state that is larger than its cache with one that is all in memory. */

import { closeSync, ftruncateSync, readFileSync, writeSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { below, rng } from '../../../../consensus/rng.ts';
import { cutTree } from '../../../../ledger/state/outline.ts';
import { pathOf } from '../../../../ledger/state/path.ts';
import { proveState } from '../../../../ledger/state/proof.ts';
import { type Tree, treeFrom, treeRoot, treeSize, update } from '../../../../ledger/state/tree.ts';
import { Trie } from '../../../../ledger/state/trie.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { loadTree } from '../../../../node/state/resume.ts';
import { openStateCache, type StateCache } from '../../../../node/state/state-cache.ts';
import { sized } from '../../../support/long.ts';
import { LINUX } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { openUnnamedFile } from '../storage/fixtures.ts';

async function cacheOf(bytesMax: number): Promise<StateCache> {
  const cache = await openStateCache(temporaryDirectory(), bytesMax, error => {
    throw error;
  });
  onTestFinished(() => cache.close());
  return cache;
}

type Values = Map<string, Bytes | null>;

const keyOf = (i: number): string => `tokens/balance/QRT/${i}`;
const entriesOf = (count: number, length = 0): [string, Bytes][] =>
  Array.from({ length: count }, (_, i) => [keyOf(i), utf8(`of ${i}`.padEnd(length))]);

/** Entries whose paths begin with a byte from `first` to `last`. */
function chosenEntries(count: number, length: number, first: number, last = first): [string, Bytes][] {
  const entries: [string, Bytes][] = [];
  for (let i = 0; entries.length < count; i++) {
    const byte = pathOf(keyOf(i)).charCodeAt(0);
    if (byte >= first && byte <= last) entries.push([keyOf(i), utf8(`of ${i}`.padEnd(length))]);
  }
  return entries;
}

/** Random writes and deletions of `count` keys, out of `keys` possible ones. */
function writesOf(random: ReturnType<typeof rng>, keys: number, count: number, lengthMax: number): Values {
  const values: Values = new Map();
  for (let i = 0; i < count; i++) {
    const value =
      below(random, 4) === 0 ? null : utf8(`value ${below(random, 1_000_000)} é`.padEnd(below(random, lengthMax)));
    values.set(keyOf(below(random, keys)), value);
  }
  return values;
}

/** The same state twice: all in memory, and with a cache. */
interface Pair {
  readonly plain: Tree;
  readonly bounded: Tree;
}

function expectSame({ plain, bounded }: Pair, keys: readonly string[]): void {
  expect(treeRoot(bounded)).toBe(treeRoot(plain));
  expect(treeSize(bounded)).toBe(treeSize(plain));
  for (const key of keys) {
    expect(bounded.get(key)).toEqual(plain.get(key));
    expect(proveState(bounded, key)).toEqual(proveState(plain, key));
  }
}

const step = fc.record({
  keys: fc.constantFrom(40, 700, 6_000),
  writes: fc.integer({ min: 0, max: 1_500 }),
  lengthMax: fc.constantFrom(1, 600, 4_000),
  /** Whether the block becomes final, or is replaced by the next one. */
  isFinal: fc.boolean(),
  seed: fc.bigInt({ min: 1n, max: 2n ** 32n }),
});

describe('a state larger than its cache', () => {
  it('has the same roots, values, proofs and outlines as one in memory, in every version', async () => {
    let pages = 0;
    let reads = 0;
    await fc.assert(
      fc.property(
        fc.array(step, { minLength: 2, maxLength: 8, size: 'max' }),
        fc.constantFrom(1, 10_000, 200_000),
        async (steps, bytesMax) => {
          const cache = await cacheOf(bytesMax);
          const entries = entriesOf(3_000);
          let final: Pair = { plain: treeFrom(entries), bounded: treeFrom(entries) };
          const versions = [final];
          cache.limit(final.bounded.trie);
          for (const { keys, writes, lengthMax, isFinal, seed } of steps) {
            const random = rng(seed);
            const values = writesOf(random, keys, writes, lengthMax);
            const next = { plain: update(final.plain, values), bounded: update(final.bounded, values) };
            versions.push(next);
            if (isFinal) final = next;
            const keysToRead = Array.from({ length: 5 }, () => keyOf(below(random, keys)));
            for (const version of versions) expectSame(version, keysToRead);
          }
          for (const { plain, bounded } of versions)
            for (const size of [300, 20_000, 1_000_000])
              expect(runToCompletion(cutTree(bounded, size))).toEqual(runToCompletion(cutTree(plain, size)));
          pages += cache.pages;
          reads += cache.reads;
        },
      ),
      { numRuns: sized(8, 20) },
    );
    expect(pages).toBeGreaterThan(100);
    expect(reads).toBeGreaterThan(1_000);
  });

  it.each([0, 1_000])('can shrink to nothing, across swapped branches with values of %i bytes', async length => {
    const cache = await cacheOf(1);
    const entries = entriesOf(4_000, length);
    let pair: Pair = { plain: treeFrom(entries), bounded: treeFrom(entries) };
    cache.limit(pair.bounded.trie);
    for (const left of [600, 500, 100, 16, 1, 0]) {
      const values: Values = new Map(entries.slice(left).map(([key]) => [key, null]));
      pair = { plain: update(pair.plain, values), bounded: update(pair.bounded, values) };
      expectSame(pair, [keyOf(0), keyOf(99), keyOf(3_999)]);
    }
    expect(treeRoot(pair.bounded)).toBe(treeRoot(treeFrom([])));
  });

  it('stays within the limit while all of it is read', async () => {
    const bytesMax = 300_000;
    const cache = await cacheOf(bytesMax);
    const entries = entriesOf(30_000);
    const tree = treeFrom(entries);
    cache.limit(tree.trie);
    expect(cache.bytes).toBeLessThanOrEqual(bytesMax);
    for (const [key, value] of entries) expect(tree.get(key)).toEqual(value);
    expect(cache.bytes).toBeLessThan(bytesMax + 100_000);
  });

  it('keeps frequently read branches in memory', async () => {
    const cache = await cacheOf(1_000_000);
    const entries = entriesOf(30_000);
    let tree = treeFrom(entries);
    cache.limit(tree.trie);
    const random = rng(3n);
    const hot = entries.slice(0, 10).map(([key]) => key);
    const readsOfHot = () => {
      const before = cache.reads;
      for (const key of hot) tree.get(key);
      return cache.reads - before;
    };
    let misses = 0;
    for (let block = 0; block < 60; block++) {
      const values: Values = new Map([[keyOf(below(random, 30_000)), utf8(`${block}`)]]);
      for (let i = 0; i < 5; i++) tree.get(keyOf(below(random, 30_000)));
      tree = update(tree, values);
      if (block >= 10) misses += readsOfHot();
    }
    expect(misses).toBeLessThan(50);
  });

  it('stays near the limit during an update of all of it', async () => {
    const cache = await cacheOf(300_000);
    const entries = entriesOf(30_000);
    const tree = treeFrom(entries);
    cache.limit(tree.trie);
    let largest = 0;
    const { read } = cache.swap;
    vi.spyOn(cache.swap, 'read').mockImplementation(pointer => {
      largest = Math.max(largest, cache.bytes);
      return read(pointer);
    });
    update(tree, new Map(entries.map(([key]) => [key, utf8('new')])));
    expect(largest).toBeGreaterThan(200_000);
    expect(largest).toBeLessThan(330_000);
    expect(tree.get(keyOf(7))).toEqual(utf8('of 7'));
  });

  it('uses the space of replaced pages again', async () => {
    const cache = await cacheOf(1);
    let tree = treeFrom(entriesOf(20_000));
    cache.limit(tree.trie);
    const { diskBytes } = cache;
    for (let block = 0; block < 10; block++) tree = update(tree, new Map(entriesOf(2_000, block)));
    expect(cache.diskBytes).toBeLessThan(1.2 * diskBytes);
  });

  it('stays in memory, with its content, if the disk is full', async () => {
    const faults: unknown[] = [];
    const cache = await openStateCache(temporaryDirectory(), 1, error => faults.push(error));
    onTestFinished(() => cache.close());
    const { write } = cache.swap;
    vi.spyOn(cache.swap, 'write').mockImplementation(bytes =>
      cache.diskBytes < 500_000 ? write(bytes) : expect.unreachable('full'),
    );
    const entries = entriesOf(1_000, 1_000);
    const bounded = treeFrom(entries);
    cache.limit(bounded.trie);
    const keys = entries.map(([key]) => key);
    expectSame({ plain: treeFrom(entries), bounded }, keys);
    expect(faults).toHaveLength(1);
  });
});

describe('long values beyond the cache', () => {
  const [KEYS, LENGTH] = [4_000, 4_000];
  const STATE_BYTES = KEYS * LENGTH;

  async function swappedState() {
    const cache = await cacheOf(1);
    const tree = treeFrom(entriesOf(KEYS, LENGTH));
    cache.limit(tree.trie);
    return { cache, tree };
  }

  it('are neither loaded nor written again when their neighbours change', async () => {
    const { cache, tree } = await swappedState();
    const reads = vi.spyOn(cache.swap, 'read');
    update(tree, new Map(entriesOf(100)));
    expect(reads.mock.calls.filter(([{ bytes }]) => bytes === LENGTH)).toHaveLength(100);
    expect(cache.diskBytes).toBeLessThan(1.2 * STATE_BYTES);
  });

  it('count as reads of the disk, by which waits are charged to a quota', async () => {
    const cache = await cacheOf(15_000);
    const tree = treeFrom(entriesOf(100, 20_000));
    cache.limit(tree.trie);
    for (let i = 0; i < 10; i++) tree.get(keyOf(i));
    expect(cache.reads).toBe(1 + 10);
  });

  it('leave the memory even if their leaves are children of the root', async () => {
    const long = chosenEntries(100, 20_000, 0x10, 0xff);
    const entries = [...chosenEntries(600, 0, 0, 0x0f), ...long];
    const bounded = treeFrom(entries);
    const cache = await cacheOf(500_000);
    cache.limit(bounded.trie);
    expect(cache.bytes).toBeLessThan(500_000);
    expectSame({ plain: treeFrom(entries), bounded }, [long[0]![0], long[99]![0]]);
  });

  it('give the space of deleted neighbours to new values, and stay intact', async () => {
    const { cache, tree } = await swappedState();
    const entries = entriesOf(KEYS, LENGTH);
    const deleted = entries.slice(KEYS / 4);
    const restored = update(update(tree, new Map(deleted.map(([key]) => [key, null]))), new Map(deleted));
    expect(cache.diskBytes).toBeLessThan(1.4 * STATE_BYTES);
    expect(entries.filter(([key, value]) => Buffer.compare(restored.get(key)!, value) !== 0)).toEqual([]);
  });

  it('are checked when they are read', LINUX, async () => {
    const directory = temporaryDirectory();
    const faults: unknown[] = [];
    const cache = await openStateCache(directory, 1, error => faults.push(error));
    onTestFinished(() => cache.close());
    const tree = treeFrom(entriesOf(100, 20_000));
    cache.limit(tree.trie);
    const file = openUnnamedFile(directory);
    writeSync(file, 'x', readFileSync(file).indexOf('of 7 '));
    closeSync(file);
    expect(tree.get(keyOf(8))).toHaveLength(20_000);
    expect(() => tree.get(keyOf(7))).toThrow('is not as it was written');
    expect(faults).toMatchObject([{ code: 'SWAP_READ_FAILED' }]);
  });
});

it('a read error of the swap file is reported as fatal', LINUX, async () => {
  const directory = temporaryDirectory();
  const faults: unknown[] = [];
  const cache = await openStateCache(directory, 1, error => faults.push(error));
  onTestFinished(() => cache.close());
  const tree = treeFrom(entriesOf(2_000));
  cache.limit(tree.trie);
  const file = openUnnamedFile(directory);
  ftruncateSync(file);
  closeSync(file);
  const fault = expect.objectContaining({ code: 'SWAP_READ_FAILED' });
  expect(() => tree.get(keyOf(1))).toThrow(fault);
  expect(faults).toEqual([fault]);
});

it('a tree whose update was interrupted by a read error answers nothing more', async () => {
  const cache = await openStateCache(temporaryDirectory(), 1, () => {});
  onTestFinished(() => cache.close());
  const tree = treeFrom(entriesOf(2_000));
  cache.limit(tree.trie);
  const { read } = cache.swap;
  vi.spyOn(cache.swap, 'read').mockImplementation(pointer =>
    cache.reads === 10 ? expect.unreachable('EIO') : read(pointer),
  );
  expect(() => update(tree, new Map(entriesOf(2_000, 20)))).toThrow('EIO');
  expect(() => tree.get(keyOf(1))).toThrow('EIO');
  expect(() => proveState(tree, keyOf(1))).toThrow('EIO');
});

it('a read after the cache is closed fails without being reported as fatal', async () => {
  const faults: unknown[] = [];
  const cache = await openStateCache(temporaryDirectory(), 1, error => faults.push(error));
  const tree = treeFrom(entriesOf(2_000));
  cache.limit(tree.trie);
  await cache.close();
  expect(() => tree.get(keyOf(1))).toThrow(expect.objectContaining({ code: 'SWAP_READ_FAILED' }));
  expect(faults).toEqual([]);
});

describe('loadTree', () => {
  async function* inPages(entries: readonly [string, Bytes][], size = 1_000) {
    for (let at = 0; at < entries.length; at += size) yield entries.slice(at, at + size);
  }

  it.each([0, 5, 17, 400, 30_000])('builds the whole tree of %i entries with a tenth of the memory', async count => {
    const entries = entriesOf(count);
    const plain = treeFrom(entries);
    const cache = await cacheOf(Math.max(1, count * 10));
    const read: number[] = [];
    const bounded = await loadTree(inPages(entries), cache, done => read.push(done));
    expect(read.at(-1) ?? 0).toBe(count);
    expectSame({ plain, bounded }, [keyOf(0), keyOf(399), 'none']);
    expect(cache.bytes).toBeLessThanOrEqual(cache.bytesMax);
  });

  it.each([
    [1_500, 0],
    [100, 20_000],
  ])('stays within the limit if the paths of %i keys with values of %i bytes begin alike', async (count, length) => {
    const entries = chosenEntries(count, length, 0);
    const cache = await cacheOf(50_000);
    const applied = vi.spyOn(Trie.prototype, 'apply');
    onTestFinished(() => applied.mockRestore());
    const bounded = await loadTree(inPages(entries, 2), cache, () => {});
    expect(Math.max(...applied.mock.calls.map(([changes]) => changes.length))).toBeLessThan(2 * cache.bytesMax);
    expectSame({ plain: treeFrom(entries), bounded }, [entries[0]![0], entries.at(-1)![0], 'none']);
  });
});
