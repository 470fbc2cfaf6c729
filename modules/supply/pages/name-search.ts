/** Finds products, places and parties by their names in master data. */

import type { NameMatch } from '../../../client/api.ts';
import type { Search, Searcher } from '../../../explorer/module.ts';
import { isPlace, itemLabelText } from './parts/labels.ts';
import { aboutUrl } from './parts/links.ts';
import { nameText } from './parts/master-names.ts';
import { recallMark } from './parts/recalls.ts';

const MATCHES_MAX = 25;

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
    return found.map(({ id, name, isClaim }) => ({
      to: aboutUrl(id),
      name: nameText({ text: name, isClaim }),
      about: [
        itemLabelText(id),
        next === null ? null : '; there are more such names: enter more words',
        ' ',
        isPlace(id) ? null : recallMark(id),
      ],
      isPartial: isClaim || next !== null,
    }));
  };

/** After members, which often have a party of the same name. */
export const nameSearch: Searcher = {
  rank: 55,
  words: /^(product|name)$/,
  exact: byName(true),
  similar: byName(false),
};
