import type { Receipt } from '../../../client/api.ts';
import {
  described,
  type Html,
  html,
  memberLink,
  memberLinks,
  type Names,
  type OperationDescriptions,
} from '../../../explorer/module.ts';
import { collectionLink, versionLink } from './links.ts';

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

export const operations: OperationDescriptions = {
  'collections.create': described<{ name: string; members: string[] }>(
    ({ name, members }, names) => html`Private collection ${collectionLink(name)} of ${memberLinks(names, members)}`,
  ),
  'collections.consent': described(consentWords),
  'collections.anchor': described<{ name: string; version: string }>(
    ({ name, version }) =>
      html`Anchor of the version ${versionLink(version)} in the private collection ${collectionLink(name)}`,
  ),
};
