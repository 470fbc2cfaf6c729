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
  table,
  timeElement,
} from '../../../explorer/module.ts';
import { contentsOf, type Entry } from './folder.ts';
import { folderLink, keyLink, pathLinks } from './links.ts';
import { valueLine } from './value.ts';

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
