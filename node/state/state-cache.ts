/** Limits how much of the state, of its ordered keys and of the recent ids is in memory. The rest is in a swap file. */

import { LRUCache } from 'lru-cache';
import type { ChunkStore } from '../../ledger/recorded-ids.ts';
import type { Pager, SwapPointer } from '../../ledger/state/pager.ts';
import type { Trie } from '../../ledger/state/trie.ts';
import { createKeyPages, type KeyPages } from './ordered/key-pages.ts';
import { type DiskEvents, openSwap, readAndReport, type Swap, writeOrReport } from './swap.ts';

/** Ordered keys get this share of the limit in addition. */
const ORDERED_KEYS_SHARE = 1 / 4;

/** Opens a state cache that swaps to a file in `directory`. `fatal` is called if the disk fails. */
export async function openStateCache(
  directory: string,
  bytesMax: number,
  fatal: (error: unknown) => void,
): Promise<StateCache> {
  return new StateCache(await openSwap(directory), bytesMax, fatal);
}

export class StateCache {
  readonly swap: Swap;
  readonly bytesMax: number;
  readonly keyPages: KeyPages;
  readonly idChunks: ChunkStore;
  /** Pages, long values and pages of ordered keys read from the disk since the start. */
  reads = 0;
  /** Chunks of ids read from the disk since the start. */
  idChunkReads = 0;
  readonly #events: DiskEvents;
  #pager: Pager | null = null;
  #isClosed = false;

  constructor(swap: Swap, bytesMax: number, fatal: (error: unknown) => void) {
    // After the close an error concerns only its caller. It must not stop a node that has been restarted meanwhile.
    const failed = (error: unknown): void => {
      if (!this.#isClosed) fatal(error);
    };
    this.#events = { failed, didRead: () => this.reads++ };
    this.swap = swap;
    this.bytesMax = bytesMax;
    this.keyPages = createKeyPages(swap, this.#events, ORDERED_KEYS_SHARE * bytesMax);
    this.idChunks = swapChunks(swap, { failed, didRead: () => this.idChunkReads++ });
  }

  /** The memory that the state takes, without some 100 bytes for each page on the disk. */
  get bytes(): number {
    return this.#pager?.bytes ?? 0;
  }

  /** Number of pages that are only on the disk. */
  get pages(): number {
    return this.#pager?.swapped ?? 0;
  }

  /** Size of the swap file, including freed space. */
  get diskBytes(): number {
    return this.swap.bytes;
  }

  /** Keeps a trie within the limit from now on. */
  limit({ pager }: Trie): void {
    const { swap } = this;
    const events = this.#events;
    this.#pager = pager;
    pager.limit(this.bytesMax, {
      write: bytes => writeOrReport(events, () => swap.write(bytes)),
      read: pointer => readAndReport(events, () => swap.read(pointer)),
      free: swap.free,
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.swap.close();
  }
}

// Keeps the older ids of the deduplication window in swap space. A busy network records millions of them within the
// window, and hardly any is looked at again (docs/decisions/state.md).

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
