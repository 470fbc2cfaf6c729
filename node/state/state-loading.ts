/**
 * Builds the state tree from the store when a node starts. Entries arrive in order of key and are needed in order of
 * path, so they are sorted into parts first. What exceeds the memory limit waits on the disk.
 */
import { addToParts, Changes, emptyParts } from '../../ledger/state/change.ts';
import type { SwapPointer } from '../../ledger/state/pager.ts';
import { addPart, type Tree } from '../../ledger/state/tree.ts';
import { Trie } from '../../ledger/state/trie.ts';
import { Version } from '../../ledger/state/version.ts';
import type { StateEntry } from '../storage/state-values.ts';
import type { StateCache } from './state-cache.ts';

/** Entries up to this share of the cache are added in one piece. Clients can choose keys that are all in one part. */
const PIECE_SHARE = 1 / 4;

/** Builds the tree from pages of entries. `progress` receives the number of entries read so far. */
export async function loadTree(
  pages: AsyncIterable<readonly StateEntry[]>,
  cache: StateCache,
  progress: (read: number) => void,
): Promise<Tree> {
  const { swap, bytesMax } = cache;
  const parts = emptyParts();
  const swapped = parts.map((): SwapPointer[] => []);

  function swapParts(): void {
    for (const [index, part] of parts.entries()) {
      if (part.length > 0) swapped[index]!.push(swap.write(part.bytes));
      parts[index] = new Changes();
    }
  }

  let bytes = 0;
  let read = 0;
  for await (const page of pages) {
    bytes += addToParts(parts, page);
    read += page.length;
    progress(read);
    if (bytes <= bytesMax) continue;
    swapParts();
    bytes = 0;
  }
  if (swapped.some(pointers => pointers.length > 0)) swapParts();

  const trie = new Trie();
  cache.limit(trie);
  for (const pointers of swapped) {
    let piece = parts.shift()!;
    for (const pointer of pointers) {
      piece.addAll(swap.read(pointer));
      swap.free(pointer);
      if (piece.length <= PIECE_SHARE * bytesMax) continue;
      addPart(trie, piece);
      piece = new Changes();
    }
    addPart(trie, piece);
  }
  return new Version(trie);
}
