/** The page of a collection, and the lists of collections: all, and those of a member. */
import type { Collection, CollectionAnchor, Methods } from '../../../client/api.ts';
import {
  type Addition,
  accountLink,
  facts,
  fetchNames,
  type Html,
  html,
  itemsOf,
  listSection,
  memberLink,
  memberLinks,
  type Names,
  notFound,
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
  section,
  timeElement,
  type UrlWith,
  valuesOf,
} from '../../../explorer/module.ts';
import { isCollectionName, quorumSize } from '../rules/collection.ts';
import { collectionLink, collectionUrl, versionLink } from './links.ts';

const PRIVACY = 'Keys and values are not on the ledger: only members can read them, and these pages never do.';

type Change = Methods['collection_get']['result']['changes'][number];

const changeWords = ({ member, joins, missing }: Change, names: Names): Html =>
  html`${joins ? 'Admission' : 'Removal'} of ${memberLink(names, member)} waits for ${memberLinks(names, missing)}`;

/** A quorum can exceed the members after one has left, and then means all. */
const quorumText = (quorum: string, members: number): string =>
  `${Math.min(quorumSize(quorum, members), members)} of ${members} ${members === 1 ? 'member' : 'members'}`;

const anchorRow = ({ version, account, time }: CollectionAnchor, names: Names): Row => ({
  when: timeElement(time),
  what: html`Version ${versionLink(version)}`,
  about: [html`by ${accountLink(names, account)}`],
});

/** `anchors` is the cursor of that list. */
export const collection: PageHandler = async (call, { name = '', anchors: cursor }) => {
  if (!isCollectionName(name)) return notFound(`there is no collection “${name}”`, 'choose one under Collections');
  const found = await call('collection_get', { name });
  if (!found.ok) return found;
  const { members, writeQuorum, readQuorum, memberFolders, changes } = found.value;
  const anchors = await call('collection_listAnchors', { name, limit: PAGE_SIZE, cursor });
  const names = await fetchNames(call, anchors);
  const urlWith: UrlWith = query => pageUrl(collectionUrl(name), query);
  const waiting = rows(changes.map(change => ({ what: changeWords(change, names), about: [] })));
  const anchorList = listSection(
    'Anchors',
    'anchors',
    anchors,
    urlWith,
    ({ items }) => rows(items.map(each => anchorRow(each, names))) ?? paragraph('No version is anchored.'),
  );
  return page(
    `Private collection ${name}`,
    html`<h1>Private collection ${name}</h1>
${paragraph(PRIVACY)}
${facts([
  ['Members', memberLinks(names, members)],
  ['A write needs', quorumText(writeQuorum, members.length)],
  ['A read needs', quorumText(readQuorum, members.length)],
  ['Who writes', memberFolders ? 'Each member its own folder, and keys outside of folders' : 'Each member all keys'],
])}
${section('Waiting for consent', waiting ?? paragraph('No change of the members waits.'), 'consents')}
${anchorList}`,
  );
};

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
