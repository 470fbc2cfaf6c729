/**
 * The levels above the blocks, which say in which part of a span a key has changed. They only save reading: where a
 * node is missing, a search asks all of its children. So they are built behind the blocks, and need no sync.
 */
import { setImmediate } from 'node:timers/promises';
import type { Height } from '../../../ledger/types/ids.ts';
import { isDamage } from '../../home/disk-faults.ts';
import type { Level } from '../level/level.ts';
import {
  bitsFor,
  type EncodedPage,
  encodeEntries,
  FANOUT,
  INDEX_PAGE_ENTRIES,
  INPUTS,
  MASKS,
  type NodeId,
  type Page,
  pageKey,
  pageOf,
  positionsIn,
  readPage,
} from './pages.ts';

/** Pages that are written, or deleted, at once. */
const BATCH_PAGES = 64;

/** The nodes above a block that end with it, lowest first. */
export function nodesEndingAt(last: Height): NodeId[] {
  const nodes: NodeId[] = [];
  for (let level = 1; (last + 1) % FANOUT ** level === 0; level++) nodes.push({ level, last });
  return nodes;
}

export const childOf = ({ level, last }: NodeId, child: number): NodeId => ({
  level: level - 1,
  last: last - (FANOUT - 1 - child) * FANOUT ** (level - 1),
});

/** A child of the node that is being built, with the page that was read last. */
interface Source {
  readonly node: NodeId;
  readonly bit: number;
  page: Page | null;
  number: number;
}

/** The entries for one of 2^bits parts of the positions; null if a page is missing. */
function mergePart(database: Level, sources: readonly Source[], bits: number, part: number): number[] | null {
  const found: number[] = [];
  for (const source of sources) {
    const number = Math.floor(part / 2 ** (bits - source.page!.bits));
    if (number !== source.number) source.page = readPage(database, source.node, number);
    source.number = number;
    if (source.page === null) return null;
    for (const position of positionsIn(source.page))
      if (pageOf(position, bits) === part) found.push(position * MASKS + source.bit);
  }
  const entries: number[] = [];
  let last = -1;
  for (const entry of Float64Array.from(found).sort()) {
    // Two keys of one block can have the same position.
    if (entry === last) continue;
    if (Math.floor(entry / MASKS) === Math.floor(last / MASKS)) entries[entries.length - 1]! += entry % MASKS;
    else entries.push(entry);
    last = entry;
  }
  return entries;
}

/** Builds a node from its children that end at `from` or later. It gives up if one of them is missing. */
export async function buildNode(database: Level, node: NodeId, from: Height, signal: AbortSignal): Promise<void> {
  const sources = Array.from({ length: FANOUT }, (_, child) => ({ node: childOf(node, child), bit: 2 ** child }))
    .filter(source => source.node.last >= from)
    .map((source): Source => ({ ...source, page: readPage(database, source.node, 0), number: 0 }));
  if (sources.length === 0 || sources.some(({ page }) => page === null)) return;
  const partBits = Math.max(...sources.map(({ page }) => page!.bits));
  let bits = partBits;
  let pages: EncodedPage[] = [];
  for (let part = 0; part < 2 ** partBits; part++) {
    const entries = signal.aborted ? null : mergePart(database, sources, partBits, part);
    if (entries === null) return;
    // Positions are hashes, so the first part tells how many entries there will be.
    if (part === 0) bits += bitsFor(entries.length / INDEX_PAGE_ENTRIES);
    const byPage = Map.groupBy(entries, entry => pageOf(Math.floor(entry / MASKS), bits));
    const pagesOfPart = 2 ** (bits - partBits);
    for (let number = part * pagesOfPart; number < (part + 1) * pagesOfPart; number++)
      pages.push(encodeEntries(node, bits, number, byPage.get(number) ?? []));
    await setImmediate();
    if (pages.length < BATCH_PAGES && part + 1 < 2 ** partBits) continue;
    await database.write(batch => {
      for (const [key, value] of pages) batch.put(key, value);
    });
    pages = [];
  }
}

/** A damaged node is left where it is: nothing reads it any more. */
function pageCountOf(database: Level, node: NodeId): number {
  try {
    const first = readPage(database, node, 0);
    return first === null ? 0 : 2 ** first.bits;
  } catch (error) {
    if (isDamage(error)) return 0;
    throw error;
  }
}

/** Deletes the nodes that end with the blocks from `from` to before `until`. */
export async function prunePast(database: Level, from: Height, until: Height): Promise<void> {
  let keys: Uint8Array[] = [];
  async function flush(): Promise<void> {
    await database.write(batch => {
      for (const key of keys) batch.delete(key);
    });
    keys = [];
  }
  for (let last = from; last < until; last++)
    // The first page goes last, because it tells how many there are.
    for (const node of [{ level: 0, last }, { level: INPUTS, last }, ...nodesEndingAt(last)])
      for (let number = pageCountOf(database, node) - 1; number >= 0; number--)
        if (keys.push(pageKey(node, number)) === 16 * BATCH_PAGES) await flush();
  if (keys.length > 0) await flush();
}
