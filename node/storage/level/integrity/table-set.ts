/** The tables that a read can meet, arranged so that those of a key are found quickly. */
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import type { Key } from './encoding.ts';
import type { TableFile } from './manifest.ts';
import { filterHash, type Table } from './table.ts';

/** Memory for the indexes and filters of tables. Beyond it, a look-up reads some of them again. */
const CACHE_BYTES_MAX = 8 * 1024 * 1024;

/** Tables of level 0 can overlap. Those of any other level do not. */
export interface PlacedTable extends Pick<TableFile, 'level' | 'smallest' | 'largest'> {
  readonly table: Table;
}

export interface TableSet {
  arrange(tables: readonly PlacedTable[]): void;
  checkKey(key: Key): void;
  checkRange(from: Key, to: Key): void;
}

/** Whether a table is gone. That only happens where it could not be pinned, once LevelDB has no use for it. */
export const isGone = (error: unknown): boolean => (error as NodeJS.ErrnoException).code === 'ENOENT';

export function createTableSet(): TableSet {
  /** Each is in order of keys, and without overlaps. */
  let runs: (readonly PlacedTable[])[] = [];
  /** The tables that take memory, and how much, in the order in which they began to. */
  const cached = new Map<Table, number>();
  let cachedBytes = 0;

  function account(table: Table): void {
    cachedBytes += table.cachedBytes - (cached.get(table) ?? 0);
    cached.set(table, table.cachedBytes);
    if (cachedBytes <= CACHE_BYTES_MAX) return;
    for (const [oldest, bytes] of cached) {
      oldest.forget();
      cached.delete(oldest);
      cachedBytes -= bytes;
      if (cachedBytes <= CACHE_BYTES_MAX) return;
    }
  }

  /** Calls `isLast` with the tables of each run that have keys from `from` on, until it returns true. */
  function walk(from: Key, isLast: (placed: PlacedTable) => boolean): void {
    for (const run of runs)
      for (let at = lowerBound(run.length, i => run[i]!.largest < from); at < run.length; at++)
        try {
          if (isLast(run[at]!)) break;
        } catch (error) {
          if (!isGone(error)) throw error;
        }
  }

  return {
    arrange(tables) {
      const levels = Map.groupBy(tables, placed => (placed.level === 0 ? placed : placed.level));
      const compare = (a: Key, b: Key): number => Number(a > b) - Number(a < b);
      runs = [...levels.values()].map(run =>
        run.sort((a, b) => compare(a.smallest, b.smallest) || compare(a.largest, b.largest)),
      );
    },
    checkKey(key) {
      const hash = filterHash(key);
      walk(key, ({ table, smallest, largest }) => {
        if (smallest > key) return true;
        table.checkKey(key, hash);
        account(table);
        return largest > key;
      });
    },
    checkRange: (from, to) =>
      walk(from, ({ table }) => {
        const hasEnded = table.checkRange(from, to);
        account(table);
        return hasEnded;
      }),
  };
}
