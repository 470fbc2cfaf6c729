/** The page of a place or party: its master data, and the way to its events. */

import {
  fetchNames,
  html,
  memberLink,
  notFound,
  type PageHandler,
  page,
  pagination,
  paragraph,
  redirect,
  section,
} from '../../../explorer/module.ts';
import { parseId } from '../rules/epcis/epc-id.ts';
import { descriptionsPart } from './parts/descriptions.ts';
import { isPlace, itemLabelHtml, itemLabelText } from './parts/labels.ts';
import { eventsUrl, itemUrl } from './parts/links.ts';

export const about: PageHandler = async (call, { id: wanted = '' }) => {
  const found = await call('supply_getMasterData', { ids: [wanted] });
  if (!found.ok) return found;
  const data = found.value[0]!;
  const { id, name, owner } = data;
  if (owner === null && !parseId(id).ok)
    return notFound('this is not the id of a product, place or party', 'search for its name above');
  // Only that page says whether a thing is recalled.
  if (!isPlace(id)) return redirect(itemUrl(id));
  const [state, names] = await Promise.all([call('supply_getItem', { epc: id }), fetchNames(call, [])]);
  return page(
    name?.isClaim === false ? name.text : itemLabelText(id),
    html`<h1>${itemLabelHtml(id)}</h1>
<p><code>${id}</code></p>
${owner && html`<p>An id of ${memberLink(names, owner)}</p>`}
${pagination([
  ['What is fitted there', state.ok ? itemUrl(id) : null],
  ['Events there', eventsUrl({ place: id })],
])}
${descriptionsPart(data, names) ?? section('Master data', paragraph('None is recorded.'))}`,
  );
};
