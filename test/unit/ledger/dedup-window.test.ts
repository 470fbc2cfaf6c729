import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sha256 } from '#crypto';
import { createDedupWindow, extendDedupWindow, finaliseDedupWindow, isRecorded } from '../../../ledger/dedup-window.ts';
import { type ChunkStore, RecordedIds, SAME_TAGS_MAX } from '../../../ledger/recorded-ids.ts';
import { toHex } from '../../../ledger/types/bytes.ts';
import type { Millis, TransactionId } from '../../../ledger/types/ids.ts';

const idOf = (n: number): TransactionId => toHex(sha256(Uint8Array.of(n >>> 16, n >>> 8, n))) as TransactionId;
/**
 * Returns ids that have the same slot and tag in every index: of the digits that are stored, only the last ones differ.
 */
const groundOf = (n: number): TransactionId =>
  `${'5'.repeat(40)}${n.toString(16).padStart(8, '0')}${'5'.repeat(16)}` as TransactionId;
const IDS = Array.from({ length: 300 }, (_, n) => (n % 3 === 0 ? idOf(n) : groundOf(n)));

/** A reference implementation. */
function reference() {
  const ids = new Map<TransactionId, Millis>();
  return {
    get size() {
      return ids.size;
    },
    get: (id: TransactionId) => ids.get(id),
    add: (id: TransactionId, time: Millis) => void ids.set(id, time),
    forgetBefore(time: Millis) {
      for (const [id, recordedAt] of ids) {
        if (recordedAt >= time) break;
        ids.delete(id);
      }
    },
  };
}

/** A store that counts, and refuses chunks that are used after they were freed. */
function countingStore() {
  const counts = { chunks: 0, reads: 0 };
  const store: ChunkStore = words => {
    let copy: Int32Array | null = words.slice();
    const held = () => copy ?? expect.unreachable('the chunk was freed');
    counts.chunks++;
    return {
      read() {
        counts.reads++;
        return held();
      },
      free() {
        held();
        copy = null;
        counts.chunks--;
      },
    };
  };
  return { store, counts };
}

/** Blocks: time since the previous one, length of the window, and a range of ids. */
const blocks = fc.array(
  fc.record({
    later: fc.constantFrom(0, 1, 5, 2 ** 33),
    windowMs: fc.constantFrom(0, 4, 20, 2 ** 34),
    from: fc.nat(IDS.length - 1),
    count: fc.nat(120),
  }),
  { maxLength: 60 },
);

describe('RecordedIds', () => {
  it('behaves like a Map while ids are added, forgotten and added again', async () => {
    await fc.assert(
      fc.property(fc.constantFrom(1, 2, 8), blocks, (chunkIds, line) => {
        const expected = reference();
        const { store, counts } = countingStore();
        const actual = new RecordedIds(store, chunkIds);
        let time = 1_700_000_000_000;
        for (const { later, windowMs, from, count } of line) {
          time += later;
          for (const ids of [expected, actual]) ids.forgetBefore(time - windowMs);
          for (let n = from; n < from + count; n++) {
            const id = IDS[n % IDS.length]!;
            if (expected.get(id) === undefined) for (const ids of [expected, actual]) ids.add(id, time);
          }
          expect(actual.size).toBe(expected.size);
          expect(counts.chunks).toBeLessThanOrEqual(Math.ceil(expected.size / chunkIds));
          expect(IDS.map(id => actual.get(id))).toEqual(IDS.map(expected.get));
        }
      }),
      { numRuns: 150 },
    );
  });

  it('distinguishes ids by each digit of their first 24 bytes', () => {
    const ids = new RecordedIds();
    const id = idOf(1);
    ids.add(id, 7);
    for (let at = 0; at < 48; at++)
      for (const digit of '0123456789abcdef') {
        const other = `${id.slice(0, at)}${digit}${id.slice(at + 1)}` as TransactionId;
        expect(ids.get(other)).toBe(other === id ? 7 : undefined);
      }
  });

  it('refuses an id that is held, and accepts it again once it is forgotten', () => {
    const ids = new RecordedIds();
    ids.add(idOf(1), 7);
    expect(() => ids.add(idOf(1), 8)).toThrow(/recorded twice/);
    ids.forgetBefore(8);
    ids.add(idOf(1), 8);
    expect(ids.get(idOf(1))).toBe(8);
  });

  it('finds every id while the index is replaced several times and old ids are forgotten', () => {
    const count = 20_000;
    const held = 6_000;
    const ids = new RecordedIds();
    for (let n = 0; n < count; n++) {
      ids.forgetBefore(n - held + 1);
      ids.add(idOf(n), n);
      const probe = (n * 7_919) % count;
      expect(ids.get(idOf(probe))).toBe(probe <= n && probe > n - held ? probe : undefined);
    }
    expect(ids.size).toBe(held);
  });

  it.each([
    ['the same tag', groundOf],
    ['different tags', (n: number) => `${idOf(n).slice(0, 8)}${groundOf(n).slice(8)}` as TransactionId],
  ])('finds ids that all hash to the same slot and have %s, with few reads', (_, crafted) => {
    const { store, counts } = countingStore();
    const ids = new RecordedIds(store);
    for (let n = 0; n < 1_000; n++) ids.add(crafted(n), n);
    for (let n = 0; n < 1_001; n++) {
      counts.reads = 0;
      expect(ids.get(crafted(n))).toBe(n < 1_000 ? n : undefined);
      expect(counts.reads).toBeLessThanOrEqual(SAME_TAGS_MAX);
    }
  });

  it('hardly ever reads a chunk for an id that is not held', () => {
    const { store, counts } = countingStore();
    const ids = new RecordedIds(store);
    for (let n = 0; n < 20_000; n++) ids.add(idOf(n), n);
    counts.reads = 0;
    for (let n = 20_000; n < 30_000; n++) ids.get(idOf(n));
    expect(counts.reads).toBeLessThan(10);
  });
});

describe('the deduplication window', () => {
  const [a, b, c] = [idOf(1), idOf(2), idOf(3)];
  const windowMs = 10;

  it('gives the same results before and after its blocks become final', () => {
    const start = createDedupWindow([
      { time: 100, ids: [a] },
      { time: 105, ids: [b] },
    ]);
    const first = extendDedupWindow(start, 108, new Set([c]));
    const at = (id: TransactionId, time: Millis) => isRecorded(first, id, time, windowMs);
    const answers = () => [at(a, 110), at(a, 111), at(b, 115), at(b, 116), at(c, 118), at(c, 119)];
    expect(answers()).toEqual([true, false, true, false, true, false]);
    expect(isRecorded(start, c, 109, windowMs)).toBe(false);
    finaliseDedupWindow(start, windowMs);
    finaliseDedupWindow(first, windowMs);
    expect(answers()).toEqual([true, false, true, false, true, false]);
  });

  it('forgets ids that leave the window, but keeps those that are recorded again', () => {
    const start = createDedupWindow([{ time: 100, ids: [a, b] }]);
    const first = finaliseDedupWindow(extendDedupWindow(start, 110, new Set([c])), windowMs);
    expect(first.base.size).toBe(3);
    const second = finaliseDedupWindow(extendDedupWindow(first, 111, new Set([a])), windowMs);
    expect([a, b, c].map(id => isRecorded(second, id, 121, windowMs))).toEqual([true, false, false]);
    expect(isRecorded(second, c, 120, windowMs)).toBe(true);
  });
});
