/**
 * Keeps the older ids of the deduplication window in swap space. A busy network records millions of them within the window,
 * and hardly any is looked at again (docs/decisions/0048-swap-recorded-ids.md).
 */
import type { ChunkStore } from '../../ledger/recorded-ids.ts';
import type { Swap, SwapPointer } from '../storage/swap.ts';

/** The newest chunks stay in memory, 1.5 MB: transactions that arrive twice mostly do so within seconds. */
const RESIDENT_CHUNKS = 256;
/** A busy node has few turns of its event loop, so one chunk for each would not keep up. More would delay the log. */
const CHUNKS_AT_ONCE = 32;

interface Place {
  /** Null once the chunk is freed. */
  content: Int32Array | SwapPointer | null;
}

/** `failed` is called if the disk fails. A read then throws too; a chunk that was not written stays in memory. */
export function swapChunks(
  swap: Pick<Swap, 'writeBytes' | 'readBytes' | 'free'>,
  failed: (error: unknown) => void,
  residentMax = RESIDENT_CHUNKS,
): ChunkStore {
  /** The chunks that are neither written nor being written, oldest first. */
  const resident = new Map<Place, Int32Array>();
  /** Ids are moved to a new index in order, so the same chunk is read many times. */
  let lastRead: { readonly place: Place; readonly words: Int32Array } | null = null;
  /** Stays set after a failure, so that nothing more is written. */
  let isWriting = false;

  async function write([place, words]: [Place, Int32Array]): Promise<void> {
    resident.delete(place);
    const pointer = await swap.writeBytes(new Uint8Array(words.buffer));
    if (place.content === null) swap.free(pointer);
    else place.content = pointer;
  }

  async function writeOldest(): Promise<void> {
    isWriting = true;
    while (resident.size > residentMax) {
      const oldest = resident.entries().take(Math.min(CHUNKS_AT_ONCE, resident.size - residentMax));
      await Promise.all(oldest.map(write));
    }
    isWriting = false;
  }

  function read(place: Place): Int32Array {
    if (place.content instanceof Int32Array) return place.content;
    try {
      if (lastRead?.place !== place) lastRead = { place, words: new Int32Array(swap.readBytes(place.content!).buffer) };
      return lastRead.words;
    } catch (error) {
      failed(error);
      throw error;
    }
  }

  function free(place: Place): void {
    if (place.content instanceof Int32Array) resident.delete(place);
    else swap.free(place.content!);
    place.content = null;
  }

  return words => {
    const place: Place = { content: words };
    resident.set(place, words);
    if (!isWriting) writeOldest().catch(failed);
    return { read: () => read(place), free: () => free(place) };
  };
}
