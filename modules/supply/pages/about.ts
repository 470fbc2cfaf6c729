/** The page of a product, place or party: its master data, and the way to its events. */

import { pagination, paragraph, rows, section } from '../../../explorer/components.ts';
import { html } from '../../../explorer/html.ts';
import { link, memberLink, pageUrl } from '../../../explorer/links.ts';
import { fetchNames } from '../../../explorer/names.ts';
import { type PageHandler, page } from '../../../explorer/page-handler.ts';
import { notFound } from '../../../explorer/searcher.ts';
import { parseId } from '../rules/epcis/epc-id.ts';
import { descriptionsPart } from './parts/descriptions.ts';
import { isPlace, itemLabelHtml, itemLabelText } from './parts/labels.ts';
import { eventsUrl, itemLink, itemUrl } from './parts/links.ts';
import { fetchRecalledOf } from './parts/recalls.ts';
import { UNCONFIRMED } from './parts/unconfirmed.ts';

export const about: PageHandler = async (call, { id: wanted = '' }) => {
  const found = await call('supply_getMasterData', { ids: [wanted] });
  if (!found.ok) return found;
  const data = found.value[0]!;
  const { id, name, owner } = data;
  if (owner === null && !parseId(id).ok)
    return notFound('this is not the id of a product, place or party', 'search for its name above');
  const [state, names, recalled] = await Promise.all([
    call('supply_getItem', { epc: id }),
    fetchNames(call, []),
    isPlace(id) ? [] : fetchRecalledOf(call, id),
  ]);
  const recalls = rows(
    [...recalled].map(([lot, concern]) => ({
      what: itemLink(lot),
      about: [concern === 'unconfirmed' ? UNCONFIRMED : null, link(pageUrl('/recall', { id: lot }), 'affected goods')],
    })),
  );
  return page(
    name?.isClaim === false ? name.text : itemLabelText(id),
    html`<h1>${itemLabelHtml(id)}</h1>
<p><code>${id}</code></p>
${owner && html`<p>An id of ${memberLink(names, owner)}</p>`}
${pagination([
  ['Where it is', state.ok ? itemUrl(id) : null],
  ['Events with it', isPlace(id) ? null : eventsUrl({ epc: id })],
  ['Events there', isPlace(id) || owner === null ? eventsUrl({ place: id }) : null],
])}
${recalls && section('Latest recalls', [recalls, pagination([['All its recalls', eventsUrl({ epc: id, disposition: 'recalled' })]])])}
${descriptionsPart(data, names) ?? section('Master data', paragraph('None is recorded.'))}`,
  );
};
