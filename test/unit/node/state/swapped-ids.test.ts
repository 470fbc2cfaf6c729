import { expect, it, onTestFinished, vi } from 'vitest';
import { swapChunks } from '../../../../node/state/state-cache.ts';
import { openSwap } from '../../../../node/state/swap.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const RESIDENT = 2;
const CHUNK_BYTES = 1_024;
const wordsOf = (n: number) => Int32Array.from({ length: CHUNK_BYTES / 4 }, (_, i) => -1_000 * n + i);

async function setUp() {
  const swap = await openSwap(temporaryDirectory());
  onTestFinished(swap.close);
  const reads = vi.spyOn(swap, 'read');
  const [failed, didRead] = [vi.fn(), vi.fn()];
  const store = swapChunks(swap, { failed, didRead }, RESIDENT);
  return {
    swap,
    reads,
    failed,
    didRead,
    add: (count: number, first = 0) => Array.from({ length: count }, (_, n) => store(wordsOf(first + n))),
  };
}

it('returns the words of every chunk, and keeps only the newest in memory', async () => {
  const { add, reads } = await setUp();
  const chunks = add(100);
  const expected = chunks.map((_, n) => wordsOf(n));
  for (const each of chunks.slice(-RESIDENT)) each.read();
  expect(reads).not.toHaveBeenCalled();
  expect(chunks.map(each => each.read())).toEqual(expected);
  expect(reads).toHaveBeenCalledTimes(100 - RESIDENT);
});

it('reads a chunk once if it is needed several times in a row', async () => {
  const { add, reads, didRead } = await setUp();
  const [chunk] = add(1 + RESIDENT);
  for (let i = 0; i < 3; i++) chunk!.read();
  expect(reads).toHaveBeenCalledTimes(1);
  expect(didRead).toHaveBeenCalledTimes(1);
});

it('uses the space of freed chunks again', async () => {
  const { add, swap } = await setUp();
  for (let round = 1; round <= 3; round++) {
    const chunks = add(5 + RESIDENT, round);
    expect(chunks[0]!.read()).toEqual(wordsOf(round));
    for (const each of chunks) each.free();
  }
  expect(swap.bytes).toBe(5 * CHUNK_BYTES);
});

it('reports a failed write once and keeps the chunk; reports a failed read and throws', async () => {
  const { add, swap, failed } = await setUp();
  const [onDisk, unwritten] = add(1 + RESIDENT);
  await swap.close();
  add(2);
  expect(unwritten!.read()).toEqual(wordsOf(1));
  expect(onDisk!.read).toThrow();
  expect(failed.mock.calls.map(([error]) => error.code)).toEqual(['SWAP_WRITE_FAILED', 'SWAP_READ_FAILED']);
});
