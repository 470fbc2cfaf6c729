/**
 * Builds the state tree from the store when a node starts. Entries arrive in order of key and are needed in order of
 * path, so they are sorted into parts first. If they exceed the memory limit they wait on the disk, and the tree is
 * built part by part; parts that are too large are split again.
 */
import { type Entry, hashWrites } from '../../ledger/state/change.ts';
import type { LeafEntry } from '../../ledger/state/leaf.ts';
import type { Node } from '../../ledger/state/node.ts';
import { PAGE_ENTRIES_MAX } from '../../ledger/state/paging.ts';
import {
  buildPart,
  emptyParts,
  joinParts,
  PARTS,
  partIndex,
  type Tree,
  treeFromParts,
} from '../../ledger/state/tree.ts';
import type { StateEntry } from '../storage/state-store.ts';
import { SEGMENT_BYTES } from './page-store.ts';
import type { StateCache } from './state-cache.ts';
import { openSwap, type Swap, type SwapPointer } from './swap.ts';

/**
 * When the state is loaded, a part up to this share of the cache is built in one piece. Larger ones are split: they
 * would not fit into memory.
 */
const STATE_PART_SHARE = 1 / 4;

/** Approximate memory of an entry besides its characters. */
const ENTRY_OVERHEAD_BYTES = 40;

/** Builds the tree from pages of entries. `progress` receives the number of entries read so far. */
export async function loadTree(
  pages: AsyncIterable<readonly StateEntry[]>,
  cache: StateCache,
  progress: (read: number) => void,
): Promise<Tree> {
  let parts = emptyParts();
  let bytes = 0;
  let read = 0;
  let swapped: SwappedParts | null = null;
  try {
    for await (const page of pages) {
      for (const entry of hashWrites(page)) {
        parts[partIndex(entry, 0)]!.push(entry);
        bytes += entry.length + ENTRY_OVERHEAD_BYTES;
      }
      read += page.length;
      progress(read);
      if (bytes <= cache.bytesMax) continue;
      swapped ??= swapParts(await openSwap(cache.directory));
      await swapped.add(parts);
      parts = emptyParts();
      bytes = 0;
    }
    if (swapped === null) return treeFromParts(parts.map(part => buildPart(part, 0)));
    await swapped.add(parts);
    return treeFromParts(await buildParts(swapped, cache, 0));
  } finally {
    await swapped?.close();
  }
}

/** Entries on the disk, sorted into parts. */
interface SwappedParts {
  add(parts: readonly (readonly Entry[])[]): Promise<void>;
  /** Number of entries of a part. */
  entries(index: number): number;
  /** Bytes of a part on the disk. */
  bytes(index: number): number;
  /** Reads the entries of a part, in the pieces in which they were added. */
  part(index: number): Iterable<Entry[]>;
  close(): Promise<void>;
}

function swapParts(swap: Swap): SwappedParts {
  const pointers = Array.from({ length: PARTS }, (): SwapPointer[] => []);
  const counts = new Array<number>(PARTS).fill(0);
  return {
    async add(parts) {
      for (const [index, entries] of parts.entries()) {
        if (entries.length === 0) continue;
        pointers[index]!.push(...(await swap.write([entries])));
        counts[index]! += entries.length;
      }
    },
    entries: index => counts[index]!,
    bytes: index => pointers[index]!.reduce((sum, { bytes }) => sum + bytes, 0),
    *part(index) {
      for (const pointer of pointers[index]!) yield swap.read(pointer);
    },
    close: swap.close,
  };
}

async function buildParts(swapped: SwappedParts, cache: StateCache, level: number): Promise<(Node | null)[]> {
  const parts: (Node | null)[] = [];
  for (let index = 0; index < PARTS; index++) {
    // Clients choose the keys, and can find many whose paths begin alike. Such a part would not fit into memory.
    const isLarge = swapped.bytes(index) > cache.bytesMax * STATE_PART_SHARE;
    parts.push(
      isLarge && swapped.entries(index) > PAGE_ENTRIES_MAX
        ? joinParts(await splitPart(swapped.part(index), cache, level + 1))
        : await buildWholePart(swapped.part(index), cache, level),
    );
  }
  return parts;
}

async function buildWholePart(pieces: Iterable<Entry[]>, cache: StateCache, level: number): Promise<Node | null> {
  const entries: LeafEntry[][] = [];
  for (const piece of pieces) {
    // A single page can have gigabytes of these. Shorter ones must share their segments with their neighbours.
    const huge: LeafEntry[] = piece.filter(entry => entry.length >= SEGMENT_BYTES);
    if (huge.length > 0) await cache.storeLong(huge);
    entries.push(
      huge,
      piece.filter(entry => entry.length < SEGMENT_BYTES),
    );
  }
  const part = buildPart(entries.flat(), level);
  await cache.addPart(part);
  return part;
}

async function splitPart(pieces: Iterable<Entry[]>, cache: StateCache, level: number): Promise<(Node | null)[]> {
  const swapped = swapParts(await openSwap(cache.directory));
  try {
    for (const piece of pieces) {
      const parts = emptyParts();
      for (const entry of piece) parts[partIndex(entry, level)]!.push(entry);
      await swapped.add(parts);
    }
    return await buildParts(swapped, cache, level);
  } finally {
    await swapped.close();
  }
}
