/** What a member holds, what is in transit to it, and what is in a container. */

import type { Page, StockLine } from '../../../client/api.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { contentsOf } from '../rules/items/contents.ts';
import { heldBy, insideOf, type Place, placePath } from '../rules/items/place.ts';
import { keysUnder, type Reader, uncountedPrefix, uncountedUnder } from '../rules/recall/reader.ts';
import { segment, thingOfPath, uriOfSegment } from '../rules/state-keys.ts';
import { quantityAt } from './whereabouts.ts';

function line(reader: Reader, path: string, place: Place): StockLine {
  const thing = thingOfPath(path);
  return {
    id: thing.uri,
    type: thing.type,
    quantity: quantityAt(reader, path, place),
    unit: thing.type === 'lot' && thing.unit !== '' ? thing.unit : null,
    contents: thing.type === 'item' ? contentsOf(reader, thing.uri).count : 0,
  };
}

function uncountedLine(lot: string): StockLine {
  return { id: uriOfSegment(lot), type: 'lot', quantity: null, unit: null, contents: 0 };
}

/** A part of a list: keys with a common prefix, each with the line that it stands for, or null if it has none. */
interface Section<T> {
  readonly prefix: string;
  read(after: string | null): Iterable<readonly [key: string, line: T | null]>;
}

/** The entries of an index of the state. `present` gets the rest of the key. */
const counted = <T>(reader: Reader, prefix: string, present: (rest: string) => T): Section<T> => ({
  prefix,
  *read(after) {
    for (const rest of keysUnder(reader, prefix, after)) yield [prefix + rest, present(rest)];
  },
});

/** The lots with an unknown amount, by place. */
const uncounted = <T>(reader: Reader, prefix: string, present: (rest: string) => T | null): Section<T> => ({
  prefix,
  *read(after) {
    for (const [key, rest] of uncountedUnder(reader, prefix, after)) yield [key, rest === null ? null : present(rest)];
  },
});

/**
 * Reads a page of several sections, one after the other. The cursor is the last key that was read. Keys without a line
 * count, too, so that a page takes a bounded time: it can be short or empty without being the last.
 */
function page<T>(sections: readonly Section<T>[], cursor: string | null, limit: number, isFull = () => false): Page<T> {
  const items: T[] = [];
  let keysRead = 0;
  let last = cursor;
  const start = sections.findIndex(({ prefix }) => cursor?.startsWith(prefix));
  for (const { prefix, read } of sections.slice(Math.max(start, 0)))
    for (const [key, item] of read(cursor?.startsWith(prefix) ? cursor : null)) {
      if (keysRead === limit || isFull()) return { items, next: last };
      if (item !== null) items.push(item);
      keysRead += 1;
      last = key;
    }
  return { items, next: null };
}

/** What is at a single place: first what is counted there, in an index with the given prefix. */
const stockAt = (reader: Reader, prefix: string, place: Place, cursor: string | null, limit: number): Page<StockLine> =>
  page(
    [
      counted(reader, prefix, path => line(reader, path, place)),
      uncounted(reader, uncountedPrefix(placePath(place)), uncountedLine),
    ],
    cursor,
    limit,
  );

/** What a member holds. Things in containers are not listed here, but by {@link contentsPage}. */
export const inventory = (reader: Reader, member: MemberId, cursor: string | null, limit: number): Page<StockLine> =>
  stockAt(reader, `supply/held/${member}/`, heldBy(member), cursor, limit);

export const contentsPage = (
  reader: Reader,
  container: string,
  cursor: string | null,
  limit: number,
): Page<StockLine> => stockAt(reader, `supply/inside/${segment(container)}/`, insideOf(container), cursor, limit);

/** Void receipts that are read of one lot. A member that declared more of them errors may see the lot in both lists. */
const VOID_READ_MAX = 10;

/** Receipts after which a page ends. More than {@link VOID_READ_MAX}, so that each page gets past its first lot. */
const RECEIPTS_READ_MAX = 500;

/**
 * What was shipped to the member, then what was shipped without a destination. Lots with an unknown amount come last,
 * without those of which the member has received some: {@link inventory} lists them.
 */
export function inbound(reader: Reader, member: MemberId, cursor: string | null, limit: number): Page<StockLine> {
  const split = (rest: string): readonly [from: MemberId, path: string] => {
    const slash = rest.indexOf('/');
    return [rest.slice(0, slash) as MemberId, rest.slice(slash + 1)];
  };
  let receiptsRead = 0;
  /** Whether the member has received some of a lot, given by its key segment, without stating how much. */
  const hasReceived = (lot: string): boolean =>
    uncountedUnder(reader, uncountedPrefix(`${placePath(heldBy(member))}/${lot}`))
      .take(VOID_READ_MAX)
      .some(([, found]) => {
        receiptsRead++;
        return found !== null;
      });
  const receivers = [member, null];
  return page(
    [
      ...receivers.map(to =>
        counted(reader, `supply/transit/${to ?? '*'}/`, rest => {
          const [from, path] = split(rest);
          return { ...line(reader, path, { type: 'transit', from, to }), from, to };
        }),
      ),
      ...receivers.map(to =>
        uncounted(reader, uncountedPrefix(`transit/${to ?? '*'}`), rest => {
          const [from, lot] = split(rest);
          return hasReceived(lot) ? null : { ...uncountedLine(lot), from, to };
        }),
      ),
    ],
    cursor,
    limit,
    () => receiptsRead > RECEIPTS_READ_MAX,
  );
}
