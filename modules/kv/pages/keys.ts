/**
 * Presents keys as folders: the part of a key before each `/` is a folder. The ledger has no folders and lists keys in
 * order. To skip the rest of a long folder, the next call starts after every key that the folder could contain.
 */

import type { KeyValue, Methods, Page } from '../../../client/api.ts';
import {
  fetchNames,
  html,
  memberLink,
  type Names,
  nothing,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  type RpcCall,
  table,
  timeElement,
} from '../../../explorer/module.ts';
import { KEY_BYTES_MAX } from '../../../ledger/system/kv/key-value.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { folderLink, keyLink, pathLinks } from './links.ts';
import { valueLine } from './value.ts';

interface Folder {
  readonly type: 'folder';
  /** The whole path, ending in `/`. */
  readonly path: string;
  /** Number of keys that were read in this folder, at any depth. */
  readonly keys: number;
  /** Whether there may be more keys. */
  readonly isLong: boolean;
}

export type Entry = Folder | { readonly type: 'key'; readonly entry: KeyValue };

/** The position at which a list continues, as parameters of `kv_list`. */
export type ListCursor = Pick<Methods['kv_list']['params'], 'after' | 'cursor'>;

interface Contents {
  readonly entries: readonly Entry[];
  /** Null: there is no more. The next page may still be empty, if all remaining keys have expired. */
  readonly next: ListCursor | null;
}

const ENTRIES = 50;
/**
 * Keys that are skipped per call while everything found has expired. Anyone can add thousands of such keys, which must
 * not hide what comes after them.
 */
const EXPIRED_MAX = 500;
/** Calls for one page. Each folder may take one. */
const CALLS_MAX = 25;

/** Lists what is directly in the folder `path`, or at the top level if it is empty, starting at `start`. */
export async function contentsOf(call: RpcCall, path: string, start: ListCursor): Promise<Result<Contents, Fault>> {
  const entries: Entry[] = [];
  let next: ListCursor | null = start;
  let limit = ENTRIES;
  for (let calls = 0; next !== null && calls < CALLS_MAX && entries.length < ENTRIES; calls++) {
    const list: Result<Page<KeyValue>, Fault> = await call('kv_list', {
      ...(path !== '' && { prefix: path }),
      ...next,
      limit,
    });
    if (!list.ok) return list;
    const { items, next: cursor }: Page<KeyValue> = list.value;
    entries.push(...entriesIn(path, items));
    limit = items.length === 0 ? EXPIRED_MAX : ENTRIES;
    next = cursor === null ? null : { cursor };
    const last = entries.at(-1);
    if (next === null || items.length === 0 || last?.type !== 'folder') continue;
    entries[entries.length - 1] = { ...last, isLong: true };
    next = { after: last.path.padEnd(KEY_BYTES_MAX, '~') };
  }
  return ok({ entries, next });
}

function entriesIn(path: string, items: readonly KeyValue[]): readonly Entry[] {
  const folderOf = (key: string): string => key.slice(0, key.indexOf('/', path.length) + 1);
  const groups = Map.groupBy(items, ({ key }) => folderOf(key) || key);
  return [...groups].map(([name, [entry, ...others]]) =>
    folderOf(name) === ''
      ? { type: 'key', entry: entry! }
      : { type: 'folder', path: name, keys: others.length + 1, isLong: false },
  );
}

/** The member that a folder is reserved for: only that member can write keys that begin with its id. */
const owner = (path: string, names: Names): Part => {
  const first = path.slice(0, path.indexOf('/'));
  return names.members.has(first) ? memberLink(names, first) : null;
};

interface Line {
  readonly key: Part;
  readonly value: Part;
  readonly owner: Part;
  readonly until: Part;
}

function lineOf(entry: Entry, path: string, names: Names): Line {
  const nameOf = (fullPath: string): string => fullPath.slice(path.length) || fullPath;
  if (entry.type === 'folder') {
    const { path: inner, keys, isLong } = entry;
    const holds = html`<small>contains ${keys}${isLong ? ' or more' : null}</small>`;
    return { key: folderLink(inner, nameOf(inner)), value: holds, owner: owner(inner, names), until: null };
  }
  const { key, value, member, until } = entry.entry;
  return {
    key: keyLink(key, nameOf(key)),
    value: valueLine(value),
    owner: memberLink(names, member),
    until: until && timeElement(until),
  };
}

/** `in` is the folder; `after` and `cursor` are the position at which the list continues. */
export const keys: PageHandler = async (call, { in: folder = '', after, cursor }) => {
  const path = folder === '' || folder.endsWith('/') ? folder : `${folder}/`;
  const found = await contentsOf(call, path, { ...(after && { after }), cursor });
  if (!found.ok) return found;
  const { entries, next } = found.value;
  const names = await fetchNames(call, []);
  const lines = entries.map(entry => lineOf(entry, path, names));
  const list = table<Line>(
    'Shared values',
    [
      { name: 'Key', cell: line => line.key },
      { name: 'Value', cell: line => line.value },
      { name: 'Owner', cell: line => line.owner },
      lines.some(line => line.until !== null) ? { name: 'Expires', cell: line => line.until } : null,
    ],
    lines,
  );
  const reservedFor = owner(path, names);
  const about =
    reservedFor === null
      ? 'Values that members share with each other: settings, prices, locks.'
      : html`Only ${reservedFor} and administrators can change these values.`;
  return page(
    path === '' ? 'Shared values' : path,
    html`<h1>${path === '' ? 'Shared values' : pathLinks(path)}</h1>
<p>${about}</p>
${lines.length > 0 ? list : nothing(next, 'There are no values here.')}
${pagination([['More', next && pageUrl('/keys', { in: path || null, ...next })]])}`,
  );
};
