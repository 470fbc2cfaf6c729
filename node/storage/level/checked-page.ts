/**
 * An iterator of LevelDB steps over tables that it cannot read, so it leaves out entries, and brings back old and
 * deleted ones. The library reports that only if it is asked for more than is left, which `all` never does for a full
 * page.
 */

import type { Permits } from '../../../server/scheduling/scheduler.ts';

interface LimitedIterator<T> {
  readonly limit: number;
  all(): Promise<T[]>;
}

/** A page has more bytes than its reader allows. Its first `count` entries fit, but are unchecked: read them again. */
export class PageTooLarge extends Error {
  readonly count: number;

  constructor(count: number) {
    super('a page is too large');
    this.count = count;
  }
}

/**
 * Same as `iterator.all()`, but rejects if a table could not be read, and with {@link PageTooLarge}. An iterator that
 * waits for one of the `readers` still shows the database as it was at its creation.
 */
export function readCheckedPage<T extends readonly [unknown, Uint8Array]>(
  iterator: LimitedIterator<T>,
  readers: Permits,
  bucket: number,
  bytesMax = Number.POSITIVE_INFINITY,
): Promise<T[]> {
  const library = iterator as unknown as { _all(): Promise<T[]>; _nextv(size: number): Promise<T[]> };
  const read = async () => {
    const entries: T[] = [];
    for (let bytes = 0; ;) {
      const more = await library._nextv(iterator.limit + 1);
      if (more.length === 0) return entries;
      for (const [, value] of more) bytes += value.length;
      if (bytes > bytesMax) throw new PageTooLarge(entries.length);
      entries.push(...more);
    }
  };
  // Within `all`, so that the database is not closed during a read.
  library._all = async () => (await readers({ caller: bucket }, read))!;
  return iterator.all();
}
