/**
 * Lots of which some is at a place, but nobody knows how much: events moved some there without stating an amount. The
 * state has these events by lot. Lists of stock need them by place, so each node also keeps their keys in that order.
 */
import type { Hash } from '../../../../ledger/types/ids.ts';
import { isVoid } from '../record.ts';
import type { Reader } from './reader.ts';

const BY_LOT = 'supply/moved/';
/** Not under `supply/`, so that it cannot be the key of an entry. */
const BY_PLACE = 'movedTo/';

/** A third of all entries, or more. Queries never list them, so that nodes need not keep their keys in order. */
const UNLISTED = /^supply\/(?:effects|event|item)\//;

/**
 * The keys under which lists of a {@link Reader} must find an entry of the state: mostly its own, and for
 * `supply/moved/<lot>/<place>/<hash>` also `movedTo/<place>/<lot>/<hash>`, which has no value.
 */
export function listedKeys(key: string): readonly string[] {
  if (UNLISTED.test(key)) return [];
  if (!key.startsWith(BY_LOT)) return [key];
  const [lot, ...place] = key.slice(BY_LOT.length).split('/');
  const hash = place.pop();
  return [key, `${BY_PLACE}${place.join('/')}/${lot}/${hash}`];
}

/** The keys for the lots at a place, or at all places whose path begins with `path`. */
export const uncountedPrefix = (path: string): string => `${BY_PLACE}${path}/`;

/**
 * What is listed under a prefix of either kind of keys: `rest` is the key between the prefix and the event, or null for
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
