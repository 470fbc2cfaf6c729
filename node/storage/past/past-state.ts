/**
 * Keeps the values that each block has replaced, for as long as the block. The value of a key after a block is the one
 * that the next change has replaced, and an index finds that change with a few reads, however long ago it was.
 */
import type { FinalBlock } from '../../../ledger/chain.ts';
import { type Bytes, equalOptionalBytes } from '../../../ledger/types/bytes.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { type Coroutine, runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { ignoreDamage, storeDamaged } from '../../home/disk-faults.ts';
import type { Level } from '../level/level.ts';
import { FINAL, PAST, putMeta, readMeta } from '../metadata.ts';
import type { StateValues } from '../state-store.ts';
import {
  childrenIn,
  type EncodedPage,
  encodeRecords,
  FANOUT,
  type FindPage,
  INPUTS,
  MASKS,
  type NodeId,
  type Page,
  pageFinder,
  pageKey,
  positionOf,
  recordIn,
  tagOf,
} from './pages.ts';
import { buildNode, childOf, nodesEndingAt } from './span-index.ts';

export type PastBlock = Pick<FinalBlock, 'block' | 'receipts' | 'changes' | 'undo' | 'inputs'>;

/** What a module wants to read of the past. Both parts are on disk: a change needs a new format. */
export interface PastIndex {
  readonly type: 'past';
  /** The keys of the state whose values are kept. */
  readonly prefixes: readonly string[];
  /** Further texts by which a block is found, like a key that it has changed. Each has a space, which keys lack. */
  namesOf(block: PastBlock): readonly string[];
}

export interface Change {
  readonly height: Height;
  readonly replaced: Bytes | null;
}

interface Search {
  readonly key: string;
  readonly tag: Bytes;
  readonly position: number;
  readonly after: Height;
  readonly upTo: Height;
}

/** Begins to keep the past with the next block, also if another release has written the last ones. */
export async function openPastState(
  database: Level,
  indexes: readonly PastIndex[],
  oldest: () => Height,
): Promise<PastState> {
  const final = readMeta(database, FINAL)?.height ?? 0;
  const stored = readMeta(database, PAST);
  if (stored !== null && (final < stored.from || database.get(pageKey({ level: 0, last: final }, 0)) !== null))
    return new PastState(database, indexes, oldest, stored);
  const started = { from: final + 1, indexed: final };
  await database.write(batch => putMeta(batch, PAST, started), true);
  return new PastState(database, indexes, oldest, started);
}

export class PastState {
  /** Returns a final block that the database may not have yet. The store's writer sets it. */
  unwritten: (height: Height) => PastBlock | null = () => null;
  readonly #database: Level;
  readonly #indexes: readonly PastIndex[];
  readonly #prefixes: readonly string[];
  readonly #oldestBlock: () => Height;
  readonly #from: Height;
  readonly #findPage: FindPage;
  readonly #records = new WeakMap<PastBlock['undo'], StateValues>();
  readonly #stopped = new AbortController();
  /** The nodes that end up to this block have been built. */
  #indexed: Height;
  #indexing: Promise<void> = Promise.resolve();

  constructor(
    database: Level,
    indexes: readonly PastIndex[],
    oldestBlock: () => Height,
    { from, indexed }: { readonly from: Height; readonly indexed: Height },
  ) {
    this.#database = database;
    this.#indexes = indexes;
    this.#prefixes = indexes.flatMap(({ prefixes }) => prefixes);
    this.#oldestBlock = oldestBlock;
    this.#from = from;
    this.#indexed = indexed;
    this.#findPage = pageFinder(database);
  }

  /** The lowest height after which the state can be read. */
  get oldest(): Height {
    return Math.max(this.#from, this.#oldestBlock()) - 1;
  }

  isKept(key: string): boolean {
    return this.#prefixes.some(prefix => key.startsWith(prefix));
  }

  /** The pages that must be written with a block. */
  *pagesOf(block: PastBlock): Coroutine<EncodedPage[]> {
    const last = block.block.header.height;
    if (last < this.#from) return [];
    const inputs = block.inputs?.size ? yield* encodeRecords({ level: INPUTS, last }, block.inputs) : [];
    return [...(yield* encodeRecords({ level: 0, last }, this.#recordsOf(block))), ...inputs];
  }

  /** Whether the database has what a block that was executed again has replaced. */
  matches(block: PastBlock): boolean {
    return runToCompletion(this.pagesOf(block)).every(([key, page]) =>
      equalOptionalBytes(this.#database.get(key), page),
    );
  }

  /** Must be called when the database has the blocks up to `written`. Resolves when these are indexed. */
  advance(written: Height): Promise<void> {
    this.#indexing = this.#indexing.then(() => this.#indexUpTo(written));
    return this.#indexing;
  }

  /** Resolves when the blocks in the database are indexed. */
  indexed(): Promise<void> {
    return this.#indexing;
  }

  /** Resolves when no write is in progress. */
  stop(): Promise<void> {
    this.#stopped.abort();
    return this.#indexing.catch(() => {});
  }

  /** The first change of a key, or block with a name, in the blocks after `after`, which is not below {@link oldest}. */
  firstChange(key: string, after: Height, upTo: Height): Change | null {
    const tag = tagOf(key);
    let level = 0;
    while (FANOUT ** level <= upTo) level++;
    const root = { level, last: FANOUT ** level - 1 };
    return after < upTo ? this.#search(root, { key, tag, position: positionOf(tag), after, upTo }) : null;
  }

  /** One of the `inputs` of a block; undefined if it has none under that key. */
  input(last: Height, key: string): Bytes | null | undefined {
    const block = this.unwritten(last);
    if (block !== null) return block.inputs?.get(key);
    const tag = tagOf(key);
    const page = this.#findPage({ level: INPUTS, last }, positionOf(tag));
    return page === null ? undefined : recordIn(page, tag)?.value;
  }

  #search(node: NodeId, search: Search): Change | null {
    if (node.last <= search.after || node.last - FANOUT ** node.level >= search.upTo) return null;
    if (node.level === 0) return this.#changeIn(node.last, search);
    const page = node.last <= this.#indexed ? this.#findPage(node, search.position) : null;
    const children = page === null ? MASKS - 1 : childrenIn(page, search.position);
    for (let child = 0; children >> child !== 0; child++) {
      const found = (children >> child) & 1 ? this.#search(childOf(node, child), search) : null;
      if (found !== null) return found;
    }
    return null;
  }

  #changeIn(height: Height, { key, tag, position }: Search): Change | null {
    const block = this.unwritten(height);
    const replaced = block ? this.#recordsOf(block).get(key) : recordIn(this.#pageOf(height, position), tag)?.value;
    return replaced === undefined ? null : { height, replaced };
  }

  #pageOf(last: Height, position: number): Page {
    const page = this.#findPage({ level: 0, last }, position);
    if (page === null) throw storeDamaged(this.#database.path, `the state before block ${last} is missing`);
    return page;
  }

  #recordsOf(block: PastBlock): StateValues {
    const known = this.#records.get(block.undo);
    if (known !== undefined) return known;
    const records = new Map<string, Bytes | null>();
    for (const [key, value] of block.undo) if (this.isKept(key)) records.set(key, value);
    for (const index of this.#indexes) for (const name of index.namesOf(block)) records.set(name, null);
    this.#records.set(block.undo, records);
    return records;
  }

  async #indexUpTo(written: Height): Promise<void> {
    const { signal } = this.#stopped;
    for (let last = this.#indexed + 1; last <= written; last++) {
      const nodes = nodesEndingAt(last);
      // Readers report damage, which must not stop a node that can do without the past.
      for (const node of nodes) await buildNode(this.#database, node, this.oldest + 1, signal).catch(ignoreDamage);
      if (signal.aborted) return;
      this.#indexed = last;
      if (nodes.length > 0)
        await this.#database.write(batch => putMeta(batch, PAST, { from: this.#from, indexed: last }));
    }
  }
}
