import type { Receipt } from '../../../client/api.ts';
import {
  described,
  type Html,
  html,
  type ModulePages,
  memberLink,
  memberLinks,
  type Names,
  type OperationDescriptions,
} from '../../../explorer/module.ts';
import { anchor } from './anchor.ts';
import { collection } from './collection.ts';
import { collections, collectionsOfMember } from './collections.ts';
import { collectionLink, versionLink } from './links.ts';
import { search } from './search.ts';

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
