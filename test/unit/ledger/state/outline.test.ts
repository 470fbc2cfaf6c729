import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { LEAF_ENTRIES_MAX } from '../../../../ledger/state/node.ts';
import {
  CHUNK_ENTRIES_PER_STEP,
  type Chunk,
  type ChunkEntries,
  chunkFinder,
  cutTree,
  type Outline,
  outline,
  verifiedChunks,
  verifyChunk,
} from '../../../../ledger/state/outline.ts';
import { treeFrom, treeRoot } from '../../../../ledger/state/tree.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';

const entriesOf = (count: number, salt = 0): ChunkEntries =>
  Array.from({ length: count }, (_, i) => [`tokens/balance/QRT/${salt}/${i}`, utf8(`value ${i}`)] as const);

interface Cut {
  readonly root: Hash;
  readonly outline: Outline;
  readonly chunks: readonly Chunk[];
  /** The entries of each chunk. */
  readonly parts: readonly ChunkEntries[];
}

function cutOf(entries: ChunkEntries, bytesMax: number): Cut {
  const tree = treeFrom(entries);
  const root = treeRoot(tree);
  const { outline, chunks } = runToCompletion(cutTree(tree, bytesMax))!;
  const parts = chunks.map((): (typeof entries)[number][] => []);
  for (const [i, index] of chunkFinder(chunks)(entries).entries()) parts[index]!.push(entries[i]!);
  return { root, outline, chunks, parts };
}

const state = fc.record({
  count: fc.integer({ min: 1, max: 2_000 }),
  salt: fc.integer({ min: 0, max: 1_000 }),
  bytesMax: fc.constantFrom(1, 200, 2_000, 20_000, 1_000_000),
});

/** Replaces the value at `place`. */
const replaced = <T>(values: readonly T[], place: number, value: T): T[] => values.with(place % values.length, value);

describe('a state in chunks', () => {
  test('is complete, and every chunk can be verified separately, for any chunk size', async () => {
    await fc.assert(
      fc.property(state, ({ count, salt, bytesMax }) => {
        const { root, chunks, parts, outline: made } = cutOf(entriesOf(count, salt), bytesMax);
        expect(decode(outline, encode(outline, made))).toEqual({ ok: true, value: made });
        expect(verifiedChunks(root, made)).toEqual(chunks);
        expect(chunks.map(each => each.prefix)).toEqual(
          chunks.map(each => each.prefix).sort((a, b) => (a < b ? -1 : 1)),
        );
        expect(parts.flat().length).toBe(count);
        for (const [place, chunk] of chunks.entries())
          expect(runToCompletion(verifyChunk(chunk, parts[place]!.toReversed()))).toBe(true);
      }),
      { numRuns: 40 },
    );
  });

  test('has no chunk above the requested size, except for single leaves', () => {
    const { chunks, parts } = cutOf(entriesOf(2_000), 4_000);
    expect(chunks.length).toBeGreaterThan(16);
    for (const part of parts) expect(part.length * 64 < 4_000 || part.length <= 16).toBe(true);
  });

  test('has a limited number of chunks', () => {
    const tree = treeFrom(entriesOf(100_000));
    expect(runToCompletion(cutTree(tree, 1))).toBeNull();
    expect(runToCompletion(cutTree(tree, 4_000))!.chunks.length).toBe(4_096);
  });

  test('is a single empty chunk if the state is empty', () => {
    const root = treeRoot(treeFrom([]));
    const [chunk] = verifiedChunks(root, runToCompletion(cutTree(treeFrom([]), 1_000))!.outline)!;
    expect(runToCompletion(verifyChunk(chunk!, []))).toBe(true);
    expect(runToCompletion(verifyChunk(chunk!, entriesOf(1)))).toBe(false);
  });
});

describe('a large chunk', () => {
  const entries = entriesOf(20 * CHUNK_ENTRIES_PER_STEP);
  const { chunks, parts } = cutOf(entries, 1_000_000);
  const [chunk, part] = [chunks[3]!, parts[3]!];

  test('is hashed in steps, and its subtree is built in steps', () => {
    const whole = { prefix: '', digest: treeRoot(treeFrom(entries)) };
    expect(runToCompletion(verifyChunk(whole, entries))).toBe(true);
    expect([...verifyChunk(whole, entries)].length).toBeGreaterThan(2 * (entries.length / CHUNK_ENTRIES_PER_STEP));
  });

  test('is refused with a missing entry, or with a duplicate of an entry of an earlier step', () => {
    expect(part.length).toBeGreaterThan(CHUNK_ENTRIES_PER_STEP);
    const variants = [part, part.slice(1), [...part, part[0]!]];
    expect(variants.map(each => runToCompletion(verifyChunk(chunk, each)))).toEqual([true, false, false]);
  });

  test.each([2, LEAF_ENTRIES_MAX + 1, CHUNK_ENTRIES_PER_STEP + 1])('is refused once %i copies are hashed', count => {
    const copies = new Array(count).fill(part[0]);
    expect(runToCompletion(verifyChunk(chunk, copies))).toBe(false);
    expect([...verifyChunk(chunk, copies)]).toHaveLength(Math.ceil(count / CHUNK_ENTRIES_PER_STEP));
  });

  test('is refused in the first step that has an entry of another chunk', () => {
    expect(verifyChunk(chunk, entries).next()).toEqual({ done: true, value: false });
  });
});

describe('a wrong snapshot', () => {
  test('is refused: an outline with any change', async () => {
    await fc.assert(
      fc.property(
        state,
        fc.nat(),
        fc.nat(0xffff),
        fc.constantFrom('shape', 'digest', 'more', 'less', 'order'),
        (of, place, value, what) => {
          const { root, outline: made } = cutOf(entriesOf(of.count, of.salt), of.bytesMax);
          const { shape, digests } = made;
          const other = value.toString(16).padStart(4, '0').repeat(16) as Hash;
          const variants: Record<typeof what, Outline> = {
            shape: { shape: replaced(shape, place, value), digests },
            digest: { shape, digests: replaced(digests, place, other) },
            more: { shape: [...shape, 0], digests: [...digests, other] },
            less: { shape: shape.slice(0, -1), digests: digests.slice(0, -1) },
            order: { shape, digests: digests.toReversed() },
          };
          const variant = variants[what];
          if (encode(outline, variant).toString() === encode(outline, made).toString()) return;
          expect(verifiedChunks(root, variant)).toBeNull();
        },
      ),
      { numRuns: 150 },
    );
  });

  test('is refused: an outline with endless branches, or without nodes', () => {
    const { root } = cutOf(entriesOf(100), 1_000);
    expect(verifiedChunks(root, { shape: Array.from({ length: 100_000 }, () => 1), digests: [] })).toBeNull();
    expect(verifiedChunks(root, { shape: [], digests: [] })).toBeNull();
    expect(verifiedChunks(root, { shape: [0], digests: [] })).toBeNull();
  });

  test('is refused: a chunk with a changed, missing, added or duplicate entry, or another chunk', async () => {
    await fc.assert(
      fc.property(
        state,
        fc.nat(),
        fc.nat(),
        fc.constantFrom('value', 'key', 'missing', 'added', 'twice', 'other'),
        (of, chunkAt, entryAt, what) => {
          const { chunks, parts } = cutOf(entriesOf(of.count, of.salt), of.bytesMax);
          const place = chunkAt % chunks.length;
          const part = parts[place]!;
          const [key, value] = part[entryAt % part.length]!;
          const next = (place + 1) % chunks.length;
          const variants: Record<typeof what, ChunkEntries> = {
            value: replaced(part, entryAt, [key, utf8('another')]),
            key: replaced(part, entryAt, [`${key}/`, value]),
            missing: part.filter(each => each[0] !== key),
            added: [...part, ['tokens/balance/QRT/more', value]],
            twice: [...part, [key, value]],
            other: parts[next]!,
          };
          if (what === 'other' && next === place) return;
          expect(runToCompletion(verifyChunk(chunks[place]!, variants[what]))).toBe(false);
        },
      ),
      { numRuns: 150 },
    );
  });
});

test('chunks leave room for the longest keys', () => {
  const tree = treeFrom(entriesOf(1_000));
  const count = (withKeysBytesMax: number) => runToCompletion(cutTree(tree, 100_000, withKeysBytesMax))!.chunks.length;
  expect([1_200_000, 1_050_000, 500_000].map(count)).toEqual([1, 16, 16]);
});
