/**
 * Keeps the older ids of the deduplication window in swap space. A busy network records millions of them within the
 * window, and hardly any is looked at again (docs/decisions/state.md).
 */

import { LRUCache } from 'lru-cache';
import type { ChunkStore } from '../../ledger/recorded-ids.ts';
import type { SwapPointer } from '../../ledger/state/pager.ts';
import { type DiskEvents, readAndReport, type Swap, writeOrReport } from './swap.ts';

/** The newest chunks stay in memory, 1.5 MB: transactions that arrive twice mostly do so within seconds. */
const RESIDENT_CHUNKS = 256;

interface Place {
  content: Int32Array | SwapPointer;
}

/** A chunk that could not be written stays in memory. */
export function swapChunks(
  swap: Pick<Swap, 'write' | 'read' | 'free'>,
  events: DiskEvents,
  residentMax = RESIDENT_CHUNKS,
): ChunkStore {
  /** The chunks that are not written yet. It is never read, so the oldest one is evicted first. */
  const resident = new LRUCache<Place, Int32Array>({
    max: residentMax,
    dispose(words, place, reason) {
      if (reason === 'evict' && !hasWriteFailed) write(place, words);
    },
  });
  /** Ids are moved to a new index in order, so the same chunk is read many times. */
  let lastRead: { readonly place: Place; readonly words: Int32Array } | null = null;
  let hasWriteFailed = false;

  function write(place: Place, words: Int32Array): void {
    const pointer = writeOrReport(events, () => swap.write(new Uint8Array(words.buffer)));
    hasWriteFailed = pointer === null;
    place.content = pointer ?? words;
  }

  function read(place: Place): Int32Array {
    const { content } = place;
    if (content instanceof Int32Array) return content;
    if (lastRead?.place !== place)
      lastRead = { place, words: readAndReport(events, () => new Int32Array(swap.read(content).buffer)) };
    return lastRead.words;
  }

  function free(place: Place): void {
    if (place.content instanceof Int32Array) resident.delete(place);
    else swap.free(place.content);
  }

  return words => {
    const place: Place = { content: words };
    resident.set(place, words);
    return { read: () => read(place), free: () => free(place) };
  };
}
