/**
 * Limits the memory of `ordered-keys.ts`: pages that were not used recently go to swap space (clock algorithm). Only
 * its parent knows where a page is, so nothing stays in memory for a subtree that is on the disk, as in LeanStore (Leis
 * et al., 2018). See docs/decisions/state.md.
 */
import type { SwapPointer } from '../../../ledger/state/pager.ts';
import { type Bytes, fromUtf8, utf8 } from '../../../ledger/types/bytes.ts';
import { type DiskEvents, readAndReport, type Swap, writeOrReport } from '../swap.ts';
import { KeyBranch } from './key-branch.ts';
import { KeyLeaf } from './key-leaf.ts';

/** The objects around the keys or children of a page in memory. */
const PAGE_MEMORY = 320;

export type KeyNode = KeyLeaf | KeyBranch<KeyPage>;

/** The fields are only for this file. */
export interface KeyPage {
  readonly isLeaf: boolean;
  /** Null: it is only on the disk, like all pages below it. */
  node: KeyNode | null;
  /** Null: the disk has no current copy of it, nor of the pages above it. */
  stored: SwapPointer | null;
  /** Since the hand of the clock has last passed it. */
  wasUsed: boolean;
  /** Its position among the pages in memory, and the bytes for which it counts there. */
  slot: number;
  bytes: number;
}

export interface KeyPages {
  /** An estimate of the memory that the pages take. */
  readonly bytes: number;
  create(node: KeyNode): KeyPage;
  /** Throws SWAP_READ_FAILED. */
  read(page: KeyPage): KeyNode;
  /** Must be called after a change of the page, or of any below it. */
  markChanged(page: KeyPage): void;
  /** The page must be empty, and marked as changed. */
  free(page: KeyPage): void;
  /** Swaps out what exceeds the limit. Nodes that were read before, and their children, must not be used afterwards. */
  evict(): void;
}

/** Once a page could not be written, all stay in memory. */
export function createKeyPages(
  swap: Pick<Swap, 'write' | 'read' | 'free'>,
  events: DiskEvents,
  bytesMax: number,
): KeyPages {
  const resident: KeyPage[] = [];
  let hand = 0;
  let bytes = 0;
  let hasWriteFailed = false;

  function recount(page: KeyPage): void {
    bytes -= page.bytes;
    page.bytes = page.node === null ? 0 : PAGE_MEMORY + page.node.memoryBytes;
    bytes += page.bytes;
  }

  function attach(page: KeyPage, node: KeyNode): KeyNode {
    page.node = node;
    page.slot = resident.push(page) - 1;
    recount(page);
    return node;
  }

  function detach(page: KeyPage): void {
    const last = resident.at(-1)!;
    last.slot = page.slot;
    resident[page.slot] = last;
    resident.pop();
    page.node = null;
    recount(page);
  }

  const load = ({ isLeaf, stored }: KeyPage): KeyNode =>
    readAndReport(events, () => decodeNode(swap.read(stored!), isLeaf));

  function swapOut(page: KeyPage): void {
    page.stored ??= writeOrReport(events, () => swap.write(encodeNode(page.node!)));
    hasWriteFailed = page.stored === null;
    if (!hasWriteFailed) detach(page);
  }

  return {
    get bytes() {
      return bytes;
    },
    create(node) {
      const page = detachedPage(node instanceof KeyLeaf, null);
      attach(page, node);
      return page;
    },
    read(page) {
      page.wasUsed = true;
      return page.node ?? attach(page, load(page));
    },
    markChanged(page) {
      if (page.stored !== null) swap.free(page.stored);
      page.stored = null;
      recount(page);
    },
    free: detach,
    evict() {
      while (bytes > bytesMax && !hasWriteFailed) {
        hand = (hand + 1) % resident.length;
        const page = resident[hand]!;
        if (page.wasUsed) page.wasUsed = false;
        else if (!hasResidentChild(page)) swapOut(page);
      }
    },
  };
}

function detachedPage(isLeaf: boolean, stored: SwapPointer | null): KeyPage {
  return { isLeaf, node: null, stored, wasUsed: true, slot: -1, bytes: 0 };
}

const hasResidentChild = ({ node }: KeyPage): boolean =>
  node instanceof KeyBranch && node.children.some(({ page }) => page.node !== null);

type StoredChild = readonly [start: string, isLeaf: boolean, stored: SwapPointer];

function encodeNode(node: KeyNode): Bytes {
  if (node instanceof KeyLeaf) return node.encoded;
  return utf8(JSON.stringify(node.children.map(({ start, page }): StoredChild => [start, page.isLeaf, page.stored!])));
}

function decodeNode(bytes: Bytes, isLeaf: boolean): KeyNode {
  if (isLeaf) return new KeyLeaf(bytes);
  const children: readonly StoredChild[] = JSON.parse(fromUtf8(bytes)!);
  return new KeyBranch(
    children.map(([start, isChildLeaf, stored]) => ({ start, page: detachedPage(isChildLeaf, stored) })),
  );
}
