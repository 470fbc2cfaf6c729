/**
 * An iterator of LevelDB steps over tables that it cannot read, so it leaves out entries, and brings back old and deleted
 * ones. The library reports that only if it is asked for more than is left, which `all` never does for a full page.
 */

interface LimitedIterator<T> {
  readonly limit: number;
  all(): Promise<T[]>;
}

/** Same as `iterator.all()`, but rejects if a table could not be read. */
export function readCheckedPage<T>(iterator: LimitedIterator<T>): Promise<T[]> {
  const library = iterator as unknown as { _all(): Promise<T[]>; _nextv(size: number): Promise<T[]> };
  // Within `all`, so that the database is not closed during a read.
  library._all = async () => {
    const entries: T[] = [];
    for (;;) {
      const more = await library._nextv(iterator.limit + 1);
      if (more.length === 0) return entries;
      entries.push(...more);
    }
  };
  return iterator.all();
}
