/** Limits how much of the state, of its ordered keys and of the recent ids is in memory. The rest is in a swap file. */
import type { ChunkStore } from '../../ledger/recorded-ids.ts';
import type { Pager } from '../../ledger/state/pager.ts';
import type { Trie } from '../../ledger/state/trie.ts';
import { createKeyPages, type KeyPages } from './ordered/key-pages.ts';
import { type DiskEvents, openSwap, readAndReport, type Swap, writeOrReport } from './swap.ts';
import { swapChunks } from './swapped-ids.ts';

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
