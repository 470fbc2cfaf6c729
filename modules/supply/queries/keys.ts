import { compareText } from '../../../ledger/types/bytes.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';
import { firstIdOf, type Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';

/** Comes after every character of a key. */
export const LAST = '\x7f';

/** Skipping so many keys takes about as long as reading an entry. */
export const SKIPPED_PER_STEP = 8;

/** Loops yield after so many look-ups that may find nothing: seldom, as callers count yields against their limits. */
export const LOOKUPS_PER_STEP = 64;

/** Like `keysUnder`, but yields only the first `count` segments of keys, once. Keys must have more than these. */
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

/** The segment of a key that follows `prefix`. It must not be the last one. */
export const segmentAfter = (prefix: string, key: string): string =>
  key.slice(prefix.length, key.indexOf('/', prefix.length));

/** The first id of a key family whose key begins with `start` and comes after `after`. */
export function idAfter(reader: Reader, family: string, start: string, after: string | null): string | null {
  const prefix = `supply/${family}/`;
  const [row] = reader.list(prefix + start, after && prefix + after, 1);
  return row === undefined ? null : firstIdOf(row.key.slice(prefix.length));
}

/** A key after all entries of an id: `0` is the character after `/`. */
const afterAllOf = (id: string): string => `${segment(id)}0`;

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

/** No event needs to name a lot of which there are items. */
const THING_FAMILIES = ['history', 'lot'];

/** The lots of a class and then its items, each once, in the order of their keys. Begins behind the thing `after`. */
export function* thingsOfClass(reader: Reader, kind: string, after: string | null = null): Generator<string, void> {
  // The serial number of an asset or a document follows its class without a separator.
  const start = segment(kind) + (classUriOf(`${kind}0`) === kind ? '' : '~');
  for (let last = after ?? kind; ;) {
    const found = THING_FAMILIES.flatMap(family => idAfter(reader, family, start, afterAllOf(last)) ?? []);
    const [next] = found.sort((a, b) => compareText(afterAllOf(a), afterAllOf(b)));
    if (next === undefined) return;
    yield next;
    last = next;
  }
}
