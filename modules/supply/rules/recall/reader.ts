import type { StateReader } from '../../../../ledger/state/overlay.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { isVoid } from '../record.ts';
import { segment, uriOfSegment } from '../state-keys.ts';

export interface Row {
  readonly key: string;
  readonly value: Bytes;
}

/** A state whose keys can be listed: by rules through the lists of `key-lists.ts`, by queries through a node's index. */
export interface Reader extends StateReader {
  /** Of an index: while it is the same, so are all answers. */
  readonly revision?: number;
  /** Up to `limit` entries whose key begins with `prefix`, in key order, starting after the key `after`. */
  list(prefix: string, after: string | null, limit: number): readonly Row[];
  /** The same in reverse order, starting before the key `before`. */
  listBack(prefix: string, before: string | null, limit: number): readonly Row[];
}

/** A walk takes a step for every so many things that it visits, as these may lead to no entry. */
export const VISITS_PER_STEP = 64;

/** The most keys that are listed at a time. */
const CHUNK = 200;
/** Many callers stop after a key or two. */
const FIRST_CHUNK = 8;

/**
 * Reads an index of the state. docs/reference/modules/supply.md lists the prefixes and what follows them. Rules pay
 * for each listing, so its size is a rule, too.
 *
 * Yields the part after `prefix` of all keys under it, starting after `start`. With `listBack` in reverse order,
 * starting before `start`.
 */
export function* keysUnder(
  reader: Reader,
  prefix: string,
  start: string | null = null,
  method: 'list' | 'listBack' = 'list',
): Generator<string> {
  let after = start;
  for (let count = FIRST_CHUNK; ; count = Math.min(4 * count, CHUNK)) {
    const rows: readonly Row[] = reader[method](prefix, after, count);
    for (const { key } of rows) yield key.slice(prefix.length);
    if (rows.length < count) return;
    after = rows.at(-1)!.key;
  }
}

/** The id with which a part of a key begins. */
export const firstIdOf = (path: string): string => uriOfSegment(path.split('/', 1)[0]!);

/** Whether a key family has entries of exactly this id. */
export const isListed = (reader: Reader, family: string, id: string): boolean =>
  reader.list(`supply/${family}/${segment(id)}/`, null, 1).length > 0;

/**
 * Begins the keys of the lots that events moved to a place without an amount, or to any place that begins with `path`.
 * The state has these by lot, as `supply/moved/<lot>/<place>/<hash>`. A reader also lists each of them, without a
 * value, as `movedTo/<place>/<lot>/<hash>`.
 */
export const uncountedPrefix = (path: string): string => `movedTo/${path}/`;

/**
 * What is listed under a prefix of either kind of these keys: `rest` is the key between the prefix and the event, or null for
 * a void event, so that callers can count all reads. To continue later, give the last `key` as `start`.
 */
export function* uncountedUnder(
  reader: Reader,
  prefix: string,
  start: string | null = null,
): Generator<readonly [key: string, rest: string | null], void> {
  for (let [row] = reader.list(prefix, start, 1); row !== undefined;) {
    const end = row.key.lastIndexOf('/');
    const hasMoved = !isVoid(reader, row.key.slice(end + 1) as Hash);
    // One event is enough to list a lot at a place.
    const last = hasMoved ? `${row.key.slice(0, end)}/~` : row.key;
    yield [last, hasMoved ? row.key.slice(prefix.length, end) : null];
    [row] = reader.list(prefix, last, 1);
  }
}
