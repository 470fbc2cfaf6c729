import type { Receipt } from '../../../client/api.ts';
import {
  described,
  type Html,
  html,
  type ModulePages,
  type ModuleSearch,
  memberLink,
  memberLinks,
  NAMED_MAX,
  type Names,
  type OperationDescriptions,
  parseShortened,
  type Search,
  type SearchMatch,
  shortId,
} from '../../../explorer/module.ts';
import { isCollectionName } from '../rules/collection.ts';
import { anchor } from './anchor.ts';
import { collection, collections, collectionsOfMember } from './collections.ts';
import { anchorUrl, collectionLink, collectionUrl, versionLink } from './links.ts';

const matchOf = (name: string): SearchMatch => ({ to: collectionUrl(name), name, about: 'Private collection' });

const nameIn = (text: string): string => text.toLowerCase().replaceAll(' ', '-');

const named: Search = async (call, text) => {
  const name = nameIn(text);
  const found = isCollectionName(name) ? await call('collection_get', { name }) : null;
  return found?.ok ? [matchOf(name)] : [];
};

/** By the beginning of a word in the name. */
const similarlyNamed: Search = async (call, text, onGivenUp) => {
  const list = await call('collection_list', { limit: NAMED_MAX });
  if (!list.ok) return [];
  const isPartial = list.value.next !== null;
  if (isPartial) onGivenUp('collections');
  return list.value.items
    .filter(({ name }) => `-${name}`.includes(`-${nameIn(text)}`))
    .map(({ name }) => ({ ...matchOf(name), isPartial }));
};

const anchored: Search = async (call, text) => {
  const version = parseShortened(text)?.start ?? text.toLowerCase();
  const found = /^[\da-f]{8,64}$/.test(version) ? await call('collection_findAnchors', { version }) : null;
  if (!found?.ok) return [];
  return found.value.items.map(each => ({
    to: anchorUrl(each.version),
    name: html`Version ${shortId(each.version)}`,
    about: `Anchored in the private collection ${each.collection}`,
    isPartial: found.value.next !== null,
  }));
};

/** Finds collections by their name, and anchors by the id of their version. */
const search: ModuleSearch = {
  searchers: [
    { rank: 82, words: /^(private )?collection$/, exact: named, similar: similarlyNamed },
    { rank: 83, words: /^(anchor|version)$/, exact: anchored },
  ],
};

/** The explorer has no key, so it shows only what is on the ledger. */
interface Consent {
  readonly name: string;
  readonly member: string;
  readonly joins: boolean;
}

/** The same operation can wait for others, make the change, or withdraw a consent to the opposite. */
function consentWords({ name, member, joins }: Consent, names: Names, receipt: Receipt | null): Html {
  const kinds = ['collections.consented', 'collections.withdrawn', joins ? 'collections.joined' : 'collections.left'];
  const event = receipt?.events.findLast(
    ({ kind, attributes }) => kinds.includes(kind) && attributes.collection === name && attributes.member === member,
  );
  const who = memberLink(names, member);
  const collection = html`the private collection ${collectionLink(name)}`;
  const change = (isJoin: boolean): Html => html`${who} ${isJoin ? 'joins' : 'leaves'} ${collection}`;
  switch (event?.kind) {
    case 'collections.joined':
      return html`Admission of ${who} to ${collection}`;
    case 'collections.left':
      return html`Departure of ${who} from ${collection}`;
    case 'collections.withdrawn':
      return html`Withdrawal of the consent that ${change(!joins)}`;
    case 'collections.consented':
      return html`Consent that ${change(joins)}, <span class="doubt">with ${event.attributes.missing!} more to wait for</span>`;
    default:
      return html`Consent that ${change(joins)}`;
  }
}

interface Creation {
  readonly name: string;
  readonly members: string[];
}

const creationWords = ({ name, members }: Creation, names: Names): Html =>
  html`Private collection ${collectionLink(name)} of ${memberLinks(names, members)}`;

const operations: OperationDescriptions = {
  'collections.create': described(creationWords),
  'collections.createWithFolders': described<Creation>(
    (creation, names) => html`${creationWords(creation, names)}, with member folders`,
  ),
  'collections.consent': described(consentWords),
  'collections.anchor': described<{ name: string; version: string }>(
    ({ name, version }) =>
      html`Anchor of the version ${versionLink(version)} in the private collection ${collectionLink(name)}`,
  ),
};

export const collectionsPages: ModulePages = {
  routes: { '/collections': collections, '/collection/:name': collection, '/anchor/:version': anchor },
  navigation: [{ rank: 52, name: 'Collections', to: '/collections' }],
  search,
  operations,
  concern({ code, concerns }, _transaction, names) {
    if (code === 'NOT_IN_COLLECTION' || code === 'ALREADY_IN_COLLECTION') return memberLink(names, concerns);
    if (code === 'ALREADY_ANCHORED') return versionLink(concerns);
    return code === 'COLLECTION_EXISTS' || code === 'COLLECTION_SIZE' ? collectionLink(concerns) : null;
  },
  additions: { member: collectionsOfMember },
};
