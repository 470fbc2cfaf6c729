/** Master data: what the owner of an id says about it, and what others claim. */

import type { Description, MasterData } from '../../../../client/api.ts';
import {
  capitalize,
  detailsLink,
  type Fact,
  facts,
  folded,
  foldedList,
  html,
  link,
  memberLink,
  type Names,
  type Part,
  section,
  timeElement,
} from '../../../../explorer/module.ts';
import { termText } from '../../client/event-additions.ts';
import { itemLabelHtml } from './labels.ts';
import { aboutUrl, memberText } from './links.ts';

function descriptionPart(description: Description, isClaim: boolean, names: Names): Part {
  const { member, attributes, children, recordTime, transaction } = description;
  const by = html`${isClaim ? 'Claimed' : 'Stated'} by ${memberLink(names, member)}`;
  return [
    html`<p class="note">${by}${isClaim ? ', which does not own the id' : null}, ${timeElement(recordTime)}: \
${detailsLink(transaction)}</p>`,
    folded(attributes, some => facts(some.map(({ id, value }): Fact => [capitalize(termText(id)), memberText(value)]))),
    facts([['Within it', foldedList(children, id => itemLabelHtml(id, name => link(aboutUrl(id), name)))]]),
  ];
}

/** Null if nobody has described the id. */
export function descriptionsPart(data: MasterData | undefined, names: Names): Part {
  if (data === undefined || (data.record === null && data.claims.length === 0)) return null;
  return section('Master data', [
    data.record && descriptionPart(data.record, false, names),
    data.claims.map(claim => descriptionPart(claim, true, names)),
  ]);
}
