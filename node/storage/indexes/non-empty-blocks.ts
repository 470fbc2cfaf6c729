/** Finds the blocks that have transactions. An idle network makes millions of empty ones in a year. */
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { bool } from '../../../ledger/types/codec.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { BlockStore } from '../block-store.ts';
import type { Level } from '../level/level.ts';
import { indexStart, putMeta } from '../metadata.ts';
import { type BlockIndex, createCursor, putEntries } from './block-index.ts';

const KEY = '00';
const ENTRY: ReadonlyMap<string, boolean> = new Map([[KEY, true]]);

export const nonEmptyIndex: BlockIndex<boolean> = {
  type: 'blocks',
  name: 'nonEmpty',
  title: 'the index of blocks with transactions',
  bucket: 16,
  codec: bool,
  mayIndex: () => true,
  // biome-ignore lint/correctness/useYield: it takes one step
  *entriesOf({ transactions }) {
    return transactions.length === 0 ? new Map() : ENTRY;
  },
};

export interface NonEmptyHeights {
  /** The newest first. */
  readonly heights: readonly Height[];
  /** The highest block that was not searched; null if the node has no earlier ones. */
  readonly next: Height | null;
  /** Of blocks from before the index. Callers count them as work. */
  readonly headersRead: number;
}

/** Finds up to `limit` blocks with transactions, from the height `to` down. There may be more although it finds fewer. */
export type FindNonEmpty = (to: Height, limit: number) => Promise<NonEmptyHeights>;

interface Ports {
  readonly level: Level;
  readonly blocks: Pick<BlockStore, 'headers'>;
  /** The height from which on each index is complete. The search lowers that of this one. */
  readonly starts: Map<BlockIndex, Height>;
  oldest(): Height;
  /** Those of the blocks that may not be in the database yet, oldest first. */
  unwritten(): readonly Header[];
}

/** Headers that a search reads of blocks from before the index. More would keep its caller waiting for seconds. */
export const UNINDEXED_MAX = 20_000;
/** Headers that are decoded in one step, during which nothing else runs. */
const STEP_HEADERS = 250;

const nonEmptyOf = (headers: readonly Header[]): Height[] =>
  headers.flatMap(({ height, transactionsRoot }) => (transactionsRoot === EMPTY_ROOT ? [] : [height])).reverse();

export function nonEmptyFinder({ level, blocks, starts, oldest, unwritten }: Ports): FindNonEmpty {
  const indexedFrom = (): Height => starts.get(nonEmptyIndex)!;

  async function readIndex(to: Height, from: Height, limit: number): Promise<Height[]> {
    const cursor = createCursor(level, nonEmptyIndex, KEY);
    const heights: Height[] = [];
    for (let at = to; at >= from && heights.length < limit;) {
      const entry = await cursor(at);
      if (entry === null || entry.height < from) break;
      heights.push(entry.height);
      at = entry.height - 1;
    }
    return heights;
  }

  /** For blocks that an earlier release has stored. Returns the lowest height that it has read, too. */
  async function readHeaders(to: Height, lowest: Height, limit: number): Promise<[found: Height[], from: Height]> {
    const found: Height[] = [];
    const last = Math.max(lowest, to + 1 - UNINDEXED_MAX);
    let from = to + 1;
    while (from > last && found.length < limit) {
      const count = Math.min(STEP_HEADERS, from - last);
      from -= count;
      const stored = await blocks.headers(from, count);
      found.push(...nonEmptyOf(stored.map(({ header }) => header)));
    }
    if (to + 1 === indexedFrom()) await extendIndex(found, from);
    return [found, from];
  }

  /** Synced, as a power failure could otherwise lose these entries, and keep a later start that is below them. */
  async function extendIndex(heights: readonly Height[], from: Height): Promise<void> {
    await level.write(batch => {
      for (const height of heights) putEntries(batch, { index: nonEmptyIndex, height, entries: ENTRY });
      putMeta(batch, indexStart(nonEmptyIndex.name), { from });
    }, true);
    starts.set(nonEmptyIndex, Math.min(from, indexedFrom()));
  }

  return async (to, limit) => {
    const lowest = Math.max(1, oldest());
    // These are not waited for: the front page has to tell of a disk that has stalled.
    const queued = unwritten().filter(({ height }) => height <= to);
    const found = nonEmptyOf(queued);
    const stored = queued.length === 0 ? to : queued[0]!.height - 1;
    let from = Math.min(Math.max(indexedFrom(), lowest), stored + 1);
    // One more than the limit tells whether there is a next page.
    found.push(...(await readIndex(stored, from, limit + 1 - found.length)));
    const indexed = from;
    if (found.length <= limit && from > lowest) {
      const [older, reached] = await readHeaders(from - 1, lowest, limit + 1 - found.length);
      found.push(...older);
      from = reached;
    }
    const heights = found.slice(0, limit);
    const headersRead = indexed - from;
    if (found.length > limit) return { heights, next: heights.at(-1)! - 1, headersRead };
    return { heights, next: from > lowest ? from - 1 : null, headersRead };
  };
}
