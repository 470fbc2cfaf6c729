import { expect, it, onTestFinished, vi } from 'vitest';
import { sha256Hex } from '#crypto';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { createKeyPages } from '../../../../../node/state/ordered/key-pages.ts';
import { orderedKeys } from '../../../../../node/state/ordered/ordered-keys.ts';
import { openSwap } from '../../../../../node/state/swap.ts';
import { memoryInUse } from '../../../../support/garbage-collection.ts';
import { LONG } from '../../../../support/long.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';

const KIB = 1_024;
/** In no order. Three of them fill a page, so a thousand make a tree of four levels. */
const longKey = (i: number): string => sha256Hex(utf8(String(i))).padEnd(1_000, 'x');
const longKeys = (length: number): string[] => Array.from({ length }, (_, i) => longKey(i));

async function setUp(bytesMax: number, initial: readonly string[] = []) {
  const swap = await openSwap(temporaryDirectory());
  onTestFinished(swap.close);
  const disk = { reads: 0, failed: vi.fn() };
  const pages = createKeyPages(swap, { failed: disk.failed, didRead: () => disk.reads++ }, bytesMax);
  const keys = orderedKeys(pages);
  for (const key of initial) keys.add(key);
  return { swap, disk, pages, keys };
}

it('leaves the disk alone while all keys fit', async () => {
  const { swap } = await setUp(2_560 * KIB, longKeys(1_000).sort());
  expect(swap.bytes).toBe(0);
});

it('keeps 25 MB of keys in little more memory than its limit', LONG, async () => {
  const { keys, pages, swap } = await setUp(1_024 * KIB);
  const before = memoryInUse();
  for (let i = 0; i < 20_000; i++) keys.add(longKey(i));
  expect(keys.list('', null, 20_000).length).toBe(20_000);
  expect(memoryInUse() - before).toBeLessThan(2_048 * KIB);
  expect(pages.bytes).toBeLessThanOrEqual(1_024 * KIB);
  expect(swap.bytes).toBeLessThan(2 * 25_000_000);
});

it('keeps the pages that are in use, and writes none again that was only read', async () => {
  const all = longKeys(1_000);
  const { keys, disk, swap, pages } = await setUp(256 * KIB, all);
  const find = (key: string) => expect(keys.list(key, null, 1)).toEqual([key]);
  for (const key of [...all, ...all, all[0]!]) find(key);
  const writes = vi.spyOn(swap, 'write');
  let misses = 0;
  for (const key of all) {
    keys.add(key);
    expect(pages.bytes).toBeLessThanOrEqual(256 * KIB);
    const before = disk.reads;
    find(all[0]!);
    misses += disk.reads - before;
  }
  expect(misses).toBeLessThan(3);
  // The root never leaves the memory, and the branches below it seldom.
  expect(writes.mock.calls.length).toBeLessThan(10);
});

it('frees the memory and the disk space of deleted keys', async () => {
  const all = longKeys(1_000);
  const { keys, pages, swap } = await setUp(64 * KIB, all);
  for (const key of all) keys.delete(key);
  expect(pages.bytes).toBeLessThan(KIB);
  expect(swap.write(new Uint8Array(swap.bytes)).offset).toBe(0);
});

it('reports a failed write once, and keeps the keys', async () => {
  const all = longKeys(100);
  const { keys, disk, swap } = await setUp(16 * KIB);
  await swap.close();
  for (const key of all) keys.add(key);
  expect(keys.list('', null, 100)).toEqual(all.sort());
  expect(disk.failed.mock.calls).toMatchObject([[{ code: 'SWAP_WRITE_FAILED' }]]);
});

it('reports a failed read, and returns no incomplete list', async () => {
  const { keys, disk, swap } = await setUp(16 * KIB, longKeys(100));
  await swap.close();
  expect(() => keys.list('', null, 100)).toThrow();
  expect(disk.failed.mock.calls).toMatchObject([[{ code: 'SWAP_READ_FAILED' }]]);
});
