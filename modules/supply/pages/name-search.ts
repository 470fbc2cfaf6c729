/** Finds products, places and parties by their names in master data. */

import type { NameMatch } from '../../../client/api.ts';
import { html } from '../../../explorer/html.ts';
import { pageUrl } from '../../../explorer/links.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import type { Search, Searcher, SearchMatch } from '../../../explorer/searcher.ts';
import { isPlace, itemLabelHtml, itemLabelText } from './parts/labels.ts';
import { aboutUrl } from './parts/links.ts';
import { nameText } from './parts/master-names.ts';
import { fetchRecalledOf } from './parts/recalls.ts';
import { unconfirmedMark } from './parts/unconfirmed.ts';

const MATCHES_MAX = 25;
/** Products whose recalls are looked up, with two calls each. */
const PRODUCTS_MAX = 5;

/** Whoever searches for a product that is partly recalled must see that first. */
async function recallMatches(call: RpcCall, found: readonly NameMatch[]): Promise<readonly SearchMatch[]> {
  const products = [...new Set(found.map(({ id }) => id).filter(id => !isPlace(id)))].slice(0, PRODUCTS_MAX);
  const recalled = await Promise.all(products.map(id => fetchRecalledOf(call, id)));
  return recalled
    .flatMap(found => [...found])
    .map(([id, concern]) => ({
      to: pageUrl('/recall', { id }),
      name: html`Recall of ${itemLabelHtml(id)}`,
      about: html`<strong class="fault">recalled</strong>${unconfirmedMark({ unconfirmed: concern === 'unconfirmed' })}: what it affects, and who has that`,
    }));
}

/** With `needsWhole`, finds nothing unless some name is the whole text, so that other kinds of things get their turn. */
const byName =
  (needsWhole: boolean): Search =>
  async (call, text, onGivenUp) => {
    const answer = await call('supply_findByName', { name: text, limit: MATCHES_MAX });
    if (!answer.ok) return [];
    const { items, next } = answer.value;
    if (next !== null) onGivenUp('names');
    const isWhole = ({ name }: NameMatch): boolean => name.toLowerCase() === text.toLowerCase();
    if (needsWhole && !items.some(isWhole)) return [];
    const rank = (match: NameMatch): number => (match.isClaim ? 2 : isWhole(match) ? 0 : 1);
    const found = items
      .toSorted((a, b) => rank(a) - rank(b))
      .filter((match, i, all) => all.findIndex(({ id }) => id === match.id) === i);
    const matches = found.map(({ id, name, isClaim }) => ({
      to: aboutUrl(id),
      name: nameText({ text: name, isClaim }),
      about: itemLabelText(id) + (next === null ? '' : '; there are more such names: enter more words'),
      isPartial: isClaim || next !== null,
    }));
    return [...(await recallMatches(call, found)), ...matches];
  };

/** After members, which often have a party of the same name. */
export const nameSearch: Searcher = {
  rank: 55,
  words: /^(product|name)$/,
  exact: byName(true),
  similar: byName(false),
};
