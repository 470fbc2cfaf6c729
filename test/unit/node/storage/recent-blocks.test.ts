import { expect, it, vi } from 'vitest';
import {
  RECENT_BLOCKS_MAX,
  RECENT_BYTES_MAX,
  recentBlocks,
  recentValues,
} from '../../../../node/storage/recent-blocks.ts';
import { GENESIS, makeBlock } from './chain.ts';

it('caches the last blocks, with a limit on their number and size', () => {
  const reads: number[] = [];
  let payloadBytes = 10;
  const { at: block, keep } = recentBlocks(height => {
    reads.push(height);
    return height < 1_000 ? makeBlock(height, GENESIS, { transactions: 1, payloadBytes }) : null;
  });
  for (let round = 0; round < 3; round++)
    for (let at = 0; at < RECENT_BLOCKS_MAX; at++) expect(block(at)?.header.height).toBe(at);
  expect(reads).toHaveLength(RECENT_BLOCKS_MAX);
  block(0);
  block(500);
  reads.length = 0;
  block(0);
  expect(reads, 'recently read').toEqual([]);
  block(1);
  expect(reads, 'the least recently read was evicted').toEqual([1]);
  expect(block(1_000)).toBeNull();
  const newest = makeBlock(600, GENESIS, { transactions: 1, payloadBytes });
  keep(newest);
  reads.length = 0;
  expect(block(600), 'a new final block is not read again').toBe(newest);
  expect(reads).toEqual([]);
  payloadBytes = RECENT_BYTES_MAX / 8;
  for (let at = 100; at < 120; at++) block(at);
  reads.length = 0;
  for (let at = 119; at >= 100; at--) block(at);
  expect(reads.length, 'the size limit evicts blocks').toBeGreaterThanOrEqual(12);
});

it('keeps the newest block even if it is above the limit of size, and whatever else is read', () => {
  const large = (height: number) => makeBlock(height, GENESIS, { transactions: 4, payloadBytes: RECENT_BYTES_MAX / 2 });
  const { at, keep } = recentBlocks(large);
  const [older, newest] = [large(1), large(2)];
  keep(older);
  keep(newest);
  expect(at(1)).not.toBe(older);
  expect(at(2)).toBe(newest);
});

it.each([
  ['many small values', 100, 1_000, 100],
  ['two values of any size', 2, 1e9, 2],
  ['no third large value', 3, 1e9, 6],
])('keeps %s for readers that take turns', (_, heights, bytes, reads) => {
  const read = vi.fn((height: number) => ({ height }));
  const at = recentValues(read, () => bytes);
  for (let i = 0; i < 2 * heights; i++) expect(at(i % heights)).toEqual({ height: i % heights });
  expect(read).toHaveBeenCalledTimes(reads);
});
