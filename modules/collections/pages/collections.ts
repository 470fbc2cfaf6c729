/** Lists of collections: all, and those of a member. */
import type { Collection, Methods } from '../../../client/api.ts';
import {
  type Addition,
  fetchNames,
  html,
  itemsOf,
  listSection,
  memberLinks,
  type Names,
  nothing,
  PAGE_SIZE,
  type PageHandler,
  page,
  pageUrl,
  pagination,
  paragraph,
  type Query,
  type Row,
  type RpcCall,
  rows,
  valuesOf,
} from '../../../explorer/module.ts';
import { changeWords, PRIVACY } from './collection.ts';
import { collectionLink } from './links.ts';

type Details = Methods['collection_get']['result'];

const fetchDetails = async (call: RpcCall, listed: readonly Collection[]): Promise<readonly Details[]> =>
  valuesOf(await Promise.all(listed.map(({ name }) => call('collection_get', { name }))));

function collectionRow({ name, members, memberFolders }: Collection, details: readonly Details[], names: Names): Row {
  const [first, ...others] = details.find(each => each.name === name)?.changes ?? [];
  const rest = others.length === 0 ? null : `, and ${others.length} more`;
  return {
    what: collectionLink(name),
    about: [
      memberLinks(names, members),
      memberFolders ? html`with member folders` : null,
      first ? html`<span class="doubt">${changeWords(first, names)}${rest}</span>` : null,
    ],
  };
}

export const collections: PageHandler = async (call, { cursor }) => {
  const list = await call('collection_list', { limit: PAGE_SIZE, cursor });
  if (!list.ok) return list;
  const { items, next } = list.value;
  const [names, details] = await Promise.all([fetchNames(call, []), fetchDetails(call, items)]);
  return page(
    'Private collections',
    html`<h1>Private collections</h1>
${paragraph(PRIVACY)}
${rows(items.map(each => collectionRow(each, details, names))) ?? nothing(next, 'There are none.')}
${pagination([['More', next && pageUrl('/collections', { cursor: next })]])}`,
  );
};

export async function collectionsOfMember(call: RpcCall, member: string, query: Query): Promise<Addition> {
  const list = await call('collection_list', { member, limit: PAGE_SIZE, cursor: query.collections });
  const details = await fetchDetails(call, itemsOf(list));
  return {
    body: (names, urlWith) =>
      listSection('Private collections', 'collections', list, urlWith, ({ items }) =>
        rows(items.map(each => collectionRow(each, details, names))),
      ),
  };
}
