/**
 * An index that lets a module list keys of the newest final state. A query reads many keys in one synchronous step, so
 * the keys are kept in order beside the database; the values come from the state tree. It is built at every start.
 */
import type { Chain } from '../../../ledger/chain.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import type { ListState } from '../../storage/state-lister.ts';
import type { StateEntry } from '../../storage/state-values.ts';
import type { KeyPages } from './key-pages.ts';
import { type OrderedKeys, orderedKeys } from './ordered-keys.ts';

/** It holds no state: a query that is suspended would keep all later changes in memory. */
class OrderedRow {
  readonly key: string;
  readonly #reader: OrderedReader;

  constructor(key: string, reader: OrderedReader) {
    this.key = key;
    this.#reader = reader;
  }

  /** Read it before the query yields. Only keys of the state have one. */
  get value(): Bytes {
    return this.#reader.get(this.key)!;
  }
}

/** Reads the newest final state, which does not change while the event loop runs one task. */
export interface OrderedReader {
  /** Changes with every block that may have changed something that was read here. */
  readonly revision: number;
  get(key: string): Bytes | null;
  /** Up to `limit` (at least 1) rows whose key begins with `prefix`, in order, starting after the key `after`. */
  list(prefix: string, after: string | null, limit: number): readonly OrderedRow[];
  /** The same in reverse order, starting before the key `before`. */
  listBack(prefix: string, before: string | null, limit: number): readonly OrderedRow[];
}

type Changes = readonly (readonly [key: string, value: Bytes | null])[];

export interface StateIndex {
  readonly type: 'state';
  /** What the log calls it while it is built. */
  readonly name: string;
  /** The keys of the state that it is about. Each goes on with a segment that names its family, and a slash. */
  readonly prefix: string;
  /** The keys that lists have while `key` is in the state. Either all keys of a family have some, or none has. */
  listedKeys(key: string): readonly string[];
  /** Keeps further keys that depend on values. Gets the listed entries in order of key, then each block's changes. */
  derive?(
    reader: OrderedReader,
    keys: Pick<OrderedKeys, 'add' | 'delete'>,
  ): { load(entries: readonly StateEntry[]): void; apply(changes: Changes): void };
}

export interface OpenStateIndex {
  readonly reader: OrderedReader;
  /** Must be called with the changes of each final block, in the synchronous step in which the chain moves to it. */
  apply(changes: ReadonlyMap<string, Bytes | null>): void;
}

const PAGE_ENTRIES = 1_000;
/** Queries read the same few records for each of thousands of things, and the tree hashes a key each time. */
const RECENT_VALUES_MAX = 2_048;
const RECENT_VALUE_BYTES_MAX = 1_024;
/** Comes after every character of a key. */
const LAST = '\x7f';

/** Yields the entries of the listed families in key order. Reads only one of each other: a value can have megabytes. */
async function* readListed({ prefix, listedKeys }: StateIndex, list: ListState): AsyncGenerator<readonly StateEntry[]> {
  for (let [first] = await list(prefix, null, 1); first !== undefined;) {
    const family = `${prefix}${first[0].slice(prefix.length).split('/', 1)[0]}/`;
    let entries: readonly StateEntry[] = listedKeys(first[0]).length > 0 ? [first] : [];
    for (; entries.length > 0; entries = await list(family, entries.at(-1)![0], PAGE_ENTRIES)) yield entries;
    [first] = await list(prefix, family + LAST, 1);
  }
}

/** Must be called while no block becomes final. */
export async function openStateIndex(
  index: StateIndex,
  chain: Pick<Chain, 'final'>,
  store: { readonly listState: ListState },
  pages: KeyPages,
  onProgress?: (entriesRead: number) => void,
): Promise<OpenStateIndex> {
  const keys = orderedKeys(pages);

  const rowsOf = (listed: readonly string[]): OrderedRow[] => listed.map(key => new OrderedRow(key, reader));
  /** The other modules whose keys were read. */
  const otherPrefixes: string[] = [];
  const isOther = (key: string): boolean => otherPrefixes.some(prefix => key.startsWith(prefix));
  let revision = 0;
  const recent = new BoundedMap<string, Bytes | null>(RECENT_VALUES_MAX);

  const reader: OrderedReader = {
    get revision() {
      return revision;
    },
    get(key) {
      const known = recent.get(key);
      if (known !== undefined) return known;
      if (!key.startsWith(index.prefix) && !isOther(key)) otherPrefixes.push(key.slice(0, key.indexOf('/') + 1));
      const value = chain.final.tree.get(key);
      if ((value?.length ?? 0) <= RECENT_VALUE_BYTES_MAX) recent.set(key, value);
      return value;
    },
    list: (prefix, after, limit) => rowsOf(keys.list(prefix, after, limit)),
    listBack: (prefix, before, limit) => rowsOf(keys.listBack(prefix, before, limit)),
  };
  const derived = index.derive?.(reader, keys);
  let entriesRead = 0;
  for await (const entries of readListed(index, store.listState)) {
    for (const [key] of entries) for (const listed of index.listedKeys(key)) keys.add(listed);
    derived?.load(entries);
    entriesRead += entries.length;
    onProgress?.(entriesRead);
  }

  return {
    reader,
    apply(changes) {
      recent.clear();
      const own: Changes[number][] = [];
      for (const [key, value] of changes) {
        if (!key.startsWith(index.prefix)) continue;
        own.push([key, value]);
        for (const listed of index.listedKeys(key))
          if (value === null) keys.delete(listed);
          else keys.add(listed);
      }
      if (own.length > 0) derived?.apply(own);
      if (own.length > 0 || (otherPrefixes.length > 0 && changes.keys().some(isOther))) revision++;
    },
  };
}
