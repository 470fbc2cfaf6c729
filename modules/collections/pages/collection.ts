/** The page of a collection. */
import type { CollectionAnchor, Methods } from '../../../client/api.ts';
import {
  accountLink,
  facts,
  fetchNames,
  type Html,
  html,
  listSection,
  memberLink,
  memberLinks,
  type Names,
  notFound,
  PAGE_SIZE,
  type PageHandler,
  page,
  pageUrl,
  paragraph,
  type Row,
  rows,
  section,
  timeElement,
  type UrlWith,
} from '../../../explorer/module.ts';
import { isCollectionName, quorumSize } from '../rules/collection.ts';
import { collectionUrl, versionLink } from './links.ts';

export const PRIVACY = 'Keys and values are not on the ledger: only members can read them, and these pages never do.';

type Change = Methods['collection_get']['result']['changes'][number];

export const changeWords = ({ member, joins, missing }: Change, names: Names): Html =>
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
