/** Reads a replica's own store. */
import { compareText } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { CONTEXT_DOTS_MAX, type Version } from '../rules/version.ts';
import { expire } from './erasure.ts';
import { type Entries, list, type Replica, type Task } from './replica.ts';
import { versionAt } from './store.ts';
import { evidence, type Floor, floors, heads, history, prefixOf, type Stored } from './tables.ts';

const PAGE = 256;

export interface Found extends Stored {
  readonly id: Hash;
}

export interface Current {
  /** As many as a context can name, newest first. A write that names them brings further ones to light. */
  readonly siblings: readonly Found[];
  /** The newest that would be siblings if they had not expired. What they have superseded stays superseded. */
  readonly expired: readonly Found[];
  readonly floor: Floor | null;
}

export const lookUp = ({ store }: Replica, collection: string, ids: readonly Hash[]): Found[] =>
  ids.flatMap(id => {
    const stored = versionAt(store, collection, id);
    return stored ? { ...stored, id } : [];
  });

const byAge = (a: Found, b: Found): number => b.version.header.time - a.version.header.time || compareText(a.id, b.id);

function* headsOf(replica: Replica, collection: string, key: string): Task<Current> {
  const siblings: Found[] = [];
  let expired: Found[] = [];
  for (let after: string | null = null; siblings.length < CONTEXT_DOTS_MAX;) {
    const page: Entries = yield* list(prefixOf('h', collection, key), after, PAGE);
    for (const [, value] of page) {
      const ids = decodeTrusted(heads.codec, value).ids.toSorted(compareText).slice(0, CONTEXT_DOTS_MAX);
      for (const found of lookUp(replica, collection, ids)) (found.hasBody ? siblings : expired).push(found);
      if (siblings.length >= CONTEXT_DOTS_MAX) break;
    }
    expired = expired.sort(byAge).slice(0, CONTEXT_DOTS_MAX);
    if (page.length < PAGE) break;
    after = page.at(-1)![0];
  }
  const floor = floors.get(replica.store, collection, key);
  return {
    siblings: siblings.slice(0, CONTEXT_DOTS_MAX).sort(byAge),
    expired: expired.filter(({ id }) => id !== floor?.id),
    floor,
  };
}

export function* currentOf(replica: Replica, collection: string, key: string): Task<Current> {
  yield* expire(replica);
  return yield* headsOf(replica, collection, key);
}

export interface Page<T> {
  readonly items: readonly T[];
  /** Pass it as `after`. A page can be empty although there are more. */
  readonly next: string | null;
}

export interface Listed extends Pick<Current, 'siblings'> {
  readonly key: string;
}

/** The keys that have a value, in order. */
export function* keysOf(
  replica: Replica,
  collection: string,
  prefix: string,
  after: string | null,
  limit: number,
): Task<Page<Listed>> {
  yield* expire(replica);
  const table = `h${collection}/`;
  // Behind all writers of that key, and before any longer key.
  const page = yield* list(table + prefix, after === null ? null : `${table}${after}\x01`, limit);
  const keys = [...new Set(page.map(([path]) => path.slice(table.length, path.indexOf('\0'))))];
  const items: Listed[] = [];
  for (const key of keys) {
    const { siblings } = yield* headsOf(replica, collection, key);
    if (siblings.some(({ version }) => version.header.kind !== 'deletion')) items.push({ key, siblings });
  }
  return { items, next: page.length < limit ? null : keys.at(-1)! };
}

/** All versions of a key, or those with the mark, newest first. */
export function* historyOf(
  replica: Replica,
  collection: string,
  key: string,
  after: string | null,
  limit: number,
  mark?: string,
): Task<Page<Found>> {
  yield* expire(replica);
  const prefix = mark === undefined ? prefixOf('t', collection, key) : `${prefixOf('o', collection, key)}${mark}/`;
  const page = yield* list(prefix, after && prefix + after, limit);
  const ids = page.flatMap(([, value]) => decodeTrusted(history.codec, value).toSorted(compareText).slice(0, 2));
  return {
    items: lookUp(replica, collection, ids),
    next: page.length < limit ? null : page.at(-1)![0].slice(prefix.length),
  };
}

export function* evidenceIn(collection: string): Task<(readonly Version[])[]> {
  return (yield* list(`e${collection}/`, null, PAGE)).map(([, value]) => decodeTrusted(evidence.codec, value));
}
