import type { StateReader } from '../../../../ledger/state/overlay.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { classUriOf } from '../epcis/epc-id.ts';
import { segment, uriOfSegment } from '../state-keys.ts';

export interface Row {
  readonly key: string;
  readonly value: Bytes;
}

/**
 * What queries read: the final state, which the node provides. It can advance only while a query yields. Lists find
 * entries under the keys that `listedKeys` returns, and the keys of `timelines.ts`.
 */
export interface Reader extends StateReader {
  /** While it is the same, so are all answers. Without one, nothing is known about that. */
  readonly revision?: number;
  /** Up to `limit` entries whose key begins with `prefix`, in key order, starting after the key `after`. */
  list(prefix: string, after: string | null, limit: number): readonly Row[];
  /** The same in reverse order, starting before the key `before`. */
  listBack(prefix: string, before: string | null, limit: number): readonly Row[];
}

/** A page of an answer. `next` is the cursor of the next page; null: this is the last one. */
export interface Page<T> {
  readonly items: readonly T[];
  readonly next: string | null;
}

/** Comes after every character of a key. */
export const LAST = '\x7f';

/** Skipping so many keys takes about as long as reading an entry. */
export const SKIPPED_PER_STEP = 8;

/** Loops yield after so many look-ups that may find nothing: seldom, as callers count yields against their limits. */
export const LOOKUPS_PER_STEP = 64;

/** How many entries a query reads at a time when it needs all of them. */
const CHUNK = 200;
/** Many callers stop after a key or two. */
const FIRST_CHUNK = 8;

/**
 * Reads an index of the state. docs/reference/modules/supply.md lists the prefixes and what follows them.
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

/** Like {@link keysUnder}, but yields only the first `count` segments of keys, once. Keys must have more than these. */
export function* segmentsUnder(
  reader: Reader,
  prefix: string,
  start: string | null = null,
  count = 1,
): Generator<string> {
  for (let [row] = reader.list(prefix, start, 1); row !== undefined;) {
    const segments = row.key.slice(prefix.length).split('/', count).join('/');
    yield segments;
    [row] = reader.list(prefix, `${prefix}${segments}/${LAST}`, 1);
  }
}

/** The id with which a part of a key begins. */
export const firstIdOf = (path: string): string => uriOfSegment(path.split('/', 1)[0]!);

/** The segment of a key that follows `prefix`. It must not be the last one. */
export const segmentAfter = (prefix: string, key: string): string =>
  key.slice(prefix.length, key.indexOf('/', prefix.length));

/** Whether a key family has entries of exactly this id. */
export const isListed = (reader: Reader, family: string, id: string): boolean =>
  reader.list(`supply/${family}/${segment(id)}/`, null, 1).length > 0;

/** The first id of a key family whose key begins with `start` and comes after `after`. */
export function idAfter(reader: Reader, family: string, start: string, after: string | null): string | null {
  const prefix = `supply/${family}/`;
  const [row] = reader.list(prefix + start, after && prefix + after, 1);
  return row === undefined ? null : firstIdOf(row.key.slice(prefix.length));
}

/** A key after all entries of an id: `0` is the character after `/`. */
export const afterAllOf = (id: string): string => `${segment(id)}0`;

/**
 * An id and, if it is a class, its lots and items, as far as they have entries in a key family. Each is listed once.
 */
export function* idsOf(reader: Reader, family: string, uri: string): Generator<string> {
  // The serial number of an asset or a document follows its class without a separator.
  const ends = classUriOf(`${uri}0`) === uri ? [''] : ['/', '~'];
  for (const start of ends.map(end => segment(uri) + end)) {
    let id = idAfter(reader, family, start, null);
    for (; id !== null; id = idAfter(reader, family, start, afterAllOf(id))) yield id;
  }
}
