/**
 * Limits how much of the final state is in memory. Above the limit, the least recently used branches of the state tree
 * are swapped out to the disk (second-chance algorithm), and read back on access. While the whole state fits, the cache
 * only keeps an estimate of its size.
 */
import { setImmediate } from 'node:timers/promises';
import type { ChunkStore } from '../../ledger/recorded-ids.ts';
import type { Leaf, LeafEntry } from '../../ledger/state/leaf.ts';
import type { Branch, BranchContent, Node, Page } from '../../ledger/state/node.ts';
import { flattenBranch, leafBytesOf, memoryOf, pageChanges, pageIn, pageOut } from '../../ledger/state/paging.ts';
import type { Tree } from '../../ledger/state/tree.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { createKeyPages, type KeyPages } from './ordered/key-pages.ts';
import { createPageStore, type PageStore, type StoredPage } from './page-store.ts';
import { type DiskEvents, openSwap, type Swap } from './swap.ts';
import { swapChunks } from './swapped-ids.ts';

/** Size of one write of evicted branches. As much again is in memory meanwhile. */
const STATE_EVICT_BYTES = 4 * 1024 * 1024;
/** Branches of the state tree visited before the event loop runs again: a millisecond or two. */
const STATE_SLICE_BRANCHES = 2_000;
/**
 * Part of the state cache that eviction keeps free for reads until the next block is final: this number of bytes, but
 * no more than this share. Without it, what a block reads is evicted at once and read again when the block changes it.
 */
const STATE_FREE_BYTES = 64 * 1024 * 1024;
const STATE_FREE_SHARE = 1 / 4;
/** Ordered keys get this share of the limit in addition. Most of it is outside of the JavaScript heap. */
const ORDERED_KEYS_SHARE = 1 / 4;
/** Upper bound of the memory that an entry takes besides its value. */
const ENTRY_OVERHEAD_BYTES_MAX = 256;

/** Opens a state cache that swaps to a file in `directory`. `fatal` is called if the disk fails. */
export async function openStateCache(
  directory: string,
  bytesMax: number,
  fatal: (error: unknown) => void,
): Promise<StateCache> {
  return new StateCache(await openSwap(directory), directory, bytesMax, fatal);
}

type ReadPage = (stored: StoredPage, branch: Branch) => BranchContent;

class SwappedPage implements Page {
  readonly #read: ReadPage;
  readonly #stored: StoredPage;
  readonly leafBytes: number;

  constructor(read: ReadPage, stored: StoredPage, leafBytes: number) {
    this.#read = read;
    this.#stored = stored;
    this.leafBytes = leafBytes;
  }

  read(branch: Branch): BranchContent {
    return this.#read(this.#stored, branch);
  }
}

export class StateCache {
  readonly directory: string;
  readonly bytesMax: number;
  /** Keeps ordered keys in the same swap file. */
  readonly keyPages: KeyPages;
  /** Keeps the ids of the deduplication window in the same swap file. */
  readonly idChunks: ChunkStore;
  /** Branches, long values and pages of ordered keys read from the disk since the start. */
  reads = 0;
  /** Chunks of ids read from the disk since the start. */
  idChunkReads = 0;
  readonly #swap: Swap;
  readonly #pageStore: PageStore;
  readonly #fatal: (error: unknown) => void;
  /** The size down to which branches are evicted. */
  readonly #targetBytes: number;
  /** Branches that can be swapped out, with their size in memory. The one that was checked longest ago comes first. */
  readonly #resident = new Map<Branch, number>();
  #residentBytes = 0;
  /** The tree whose branches are all in `#resident`, or swapped out. */
  #trackedRoot: Node | null = null;
  #latestRoot: Node | null = null;
  /** Upper bound of the size of the state, while branches are not tracked. */
  #estimatedBytes = Number.POSITIVE_INFINITY;
  #isTracking = false;
  #eviction: Promise<void> = Promise.resolve();
  /** Whether `#eviction` will still notice a newer tree. Becomes false in the same step in which it stops checking. */
  #isEvicting = false;
  /** Resolved when eviction has freed enough memory; null if nobody waits for it. */
  #memoryFreed: PromiseWithResolvers<void> | null = null;
  #isClosed = false;

  constructor(swap: Swap, directory: string, bytesMax: number, fatal: (error: unknown) => void) {
    // After the close an error concerns only its caller. It must not stop a node that has been restarted meanwhile.
    const failed = (error: unknown): void => {
      if (!this.#isClosed) fatal(error);
    };
    const events: DiskEvents = { failed, didRead: () => this.reads++ };
    this.directory = directory;
    this.bytesMax = bytesMax;
    this.keyPages = createKeyPages(swap, events, ORDERED_KEYS_SHARE * bytesMax);
    this.idChunks = swapChunks(swap, { failed, didRead: () => this.idChunkReads++ });
    this.#swap = swap;
    this.#pageStore = createPageStore(swap, events);
    this.#fatal = fatal;
    this.#targetBytes = bytesMax - Math.min(STATE_FREE_BYTES, bytesMax * STATE_FREE_SHARE);
  }

  /** Upper bound of the memory that the state takes, without the pointers to swapped-out branches. */
  get bytes(): number {
    return this.#isTracking ? this.#residentBytes : this.#estimatedBytes;
  }

  /** Number of branches on the disk. */
  get pages(): number {
    return this.#pageStore.size;
  }

  /** Size of the swap file, including freed space. */
  get diskBytes(): number {
    return this.#swap.bytes;
  }

  /** Replaces long entries of a tree that is being built by ones on the disk. */
  storeLong(entries: LeafEntry[]): Promise<void> {
    return this.#pageStore.storeLong([entries]);
  }

  /** Adds a part of a tree that is being built. Resolves when there is memory for the next part. */
  async addPart(part: Node | null): Promise<void> {
    this.#isTracking = true;
    await this.#trackChanges(null, part);
    while (this.#residentBytes > this.#targetBytes) await this.#evict();
  }

  /**
   * Must be called when `changes` have turned the final state into `tree`. Resolves when there is memory for the next
   * block.
   */
  async update(tree: Tree, changes: Iterable<ReadonlyMap<string, Bytes | null>>): Promise<void> {
    if (!this.#isTracking) {
      for (const values of changes)
        for (const value of values.values())
          if (value !== null) this.#estimatedBytes += ENTRY_OVERHEAD_BYTES_MAX + value.length;
      if (this.#estimatedBytes <= this.bytesMax) return;
      this.#isTracking = true;
    }
    this.#latestRoot = tree.node;
    if (!this.#isEvicting) this.#eviction = this.#runEviction();
    if (!this.#isEvicting || this.#residentBytes <= this.bytesMax) return;
    this.#memoryFreed ??= Promise.withResolvers();
    await this.#memoryFreed.promise;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#eviction;
    await this.#swap.close();
  }

  /** One function for all pages, so that a page needs no closure of its own. */
  readonly #readPage: ReadPage = (stored, branch) => {
    const below = this.#pageStore.read(stored);
    // The branch stays in memory, unless that is full or an update waits for some to be freed.
    if (this.#residentBytes < this.bytesMax && this.#memoryFreed === null) {
      pageIn(branch, below);
      this.#add(branch);
    }
    return below;
  };

  #add(branch: Branch): void {
    if (branch.children === null || this.#resident.has(branch)) return;
    const bytes = memoryOf(branch);
    this.#resident.set(branch, bytes);
    this.#residentBytes += bytes;
  }

  #remove(branch: Branch): void {
    this.#residentBytes -= this.#resident.get(branch) ?? 0;
    this.#resident.delete(branch);
  }

  /**
   * Handles a branch that the newest tree no longer has. If it is on the disk already, it is evicted: readers of an
   * older state must not keep a second copy in memory.
   */
  #dropBranch(branch: Branch): void {
    if (branch.page === null) this.#remove(branch);
    else this.#swapOut(branch, branch.page);
  }

  async #trackChanges(before: Node | null, after: Node | null): Promise<void> {
    let steps = 0;
    const leaves: Leaf[] = [];
    for (const change of pageChanges(before, after)) {
      if ('leaf' in change) leaves.push(change.leaf);
      else if (change.isNew) this.#add(change.branch);
      else this.#dropBranch(change.branch);
      if (++steps % STATE_SLICE_BRANCHES === 0) await setImmediate();
    }
    await this.#storeLongOf(leaves.filter(leaf => typeof leaf !== 'string'));
  }

  /** Stores the long values of leaves outside of pages: those are never evicted, and clients can aim keys at them. */
  async #storeLongOf(leaves: readonly LeafEntry[][]): Promise<void> {
    // They count meanwhile, so that further blocks wait for a slow disk.
    const bytes = leaves.reduce((sum, leaf) => sum + memoryOf(leaf), 0);
    this.#residentBytes += bytes;
    await this.#pageStore.storeLong(leaves);
    this.#residentBytes -= bytes;
  }

  /**
   * Chooses the branches to evict next. Those that are on the disk already are evicted at once. Returns the others,
   * which have to be written first.
   */
  #chooseVictims(): Branch[] {
    const victims: Branch[] = [];
    let bytes = 0;
    let steps = 0;
    for (const [branch, size] of this.#resident) {
      if (
        this.#residentBytes - bytes <= this.#targetBytes ||
        bytes >= STATE_EVICT_BYTES ||
        ++steps > STATE_SLICE_BRANCHES
      )
        break;
      if (branch.used) {
        branch.used = false;
        this.#resident.delete(branch);
        this.#resident.set(branch, size);
      } else if (branch.page !== null) this.#swapOut(branch, branch.page);
      else {
        victims.push(branch);
        bytes += size;
      }
    }
    return victims;
  }

  /** Removes everything below a branch from memory. `page` has its content. */
  #swapOut(branch: Branch, page: Page): void {
    this.#remove(branch);
    pageOut(branch, page);
  }

  async #evict(): Promise<void> {
    const branches = this.#chooseVictims();
    const lists = branches.map(flattenBranch);
    // Flattening has marked the branches as used, which must not count as an access.
    for (const branch of branches) branch.used = false;
    const stored = await this.#pageStore.write(lists);
    for (const [i, branch] of branches.entries()) {
      const page = new SwappedPage(this.#readPage, stored[i]!, leafBytesOf(lists[i]!));
      if (branch.used) branch.page = page;
      else this.#swapOut(branch, page);
    }
    await setImmediate();
  }

  async #runEviction(): Promise<void> {
    this.#isEvicting = true;
    try {
      while (!this.#isClosed) {
        const tree = this.#latestRoot;
        // Catches up with the newest tree first, so that branches that it has replaced are not written.
        if (this.#trackedRoot !== tree) {
          await this.#trackChanges(this.#trackedRoot, tree);
          this.#trackedRoot = tree;
        } else if (this.#residentBytes > this.#targetBytes) await this.#evict();
        else break;
        if (this.#residentBytes <= this.#targetBytes) this.#releaseWaiters();
      }
      if (this.#pageStore.size === 0 && this.#residentBytes <= this.bytesMax / 2) this.#stopTracking();
    } catch (error) {
      this.#fatal(error);
    } finally {
      this.#isEvicting = false;
      this.#releaseWaiters();
    }
  }

  #releaseWaiters(): void {
    this.#memoryFreed?.resolve();
    this.#memoryFreed = null;
  }

  /** Stops tracking branches while the state fits easily. */
  #stopTracking(): void {
    this.#estimatedBytes = this.#residentBytes;
    this.#isTracking = false;
    this.#trackedRoot = null;
    this.#latestRoot = null;
    this.#resident.clear();
    this.#residentBytes = 0;
  }
}
