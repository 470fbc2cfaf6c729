/** Finds collections by their name, and anchors by the id of their version. */

import {
  html,
  type ModuleSearch,
  NAMED_MAX,
  parseShortened,
  type Search,
  type SearchMatch,
  shortId,
} from '../../../explorer/module.ts';
import { isCollectionName } from '../rules/collection.ts';
import { anchorUrl, collectionUrl } from './links.ts';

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

export const search: ModuleSearch = {
  searchers: [
    { rank: 82, words: /^(private )?collection$/, exact: named, similar: similarlyNamed },
    { rank: 83, words: /^(anchor|version)$/, exact: anchored },
  ],
};
