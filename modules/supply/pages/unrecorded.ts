/** The page of a thing that no event names. That clears it of no recall: its lot or its product may have one. */

import type { MasterData } from '../../../client/api.ts';
import {
  type Found,
  fetchNames,
  html,
  notFound,
  PAGE_SIZE,
  page,
  type RpcCall,
  section,
} from '../../../explorer/module.ts';
import { fetchRecallStatus } from '../client/recalls.ts';
import { classUriOf, type Id } from '../rules/epcis/epc-id.ts';
import { descriptionsPart } from './parts/descriptions.ts';
import { itemLabelHtml, itemLabelText } from './parts/labels.ts';
import { itemLink } from './parts/links.ts';
import { fetchConcerns, recallWords } from './parts/recalls.ts';

/** `lot` is the one on its label. */
export async function unrecordedPage(
  call: RpcCall,
  { uri: id, lot }: Pick<Id, 'uri' | 'lot'>,
  masterData: MasterData | undefined,
): Promise<Found> {
  const names = await fetchNames(call, []);
  const description = descriptionsPart(masterData, names);
  const wider = [lot ?? id, classUriOf(id)].filter(each => each !== id);
  const concerns = await fetchConcerns(
    call,
    wider.map(id => ({ id })),
  );
  const nearest = wider.find(each => concerns.get(each) !== 'unknown');
  const recalled = nearest !== undefined && concerns.has(nearest) ? nearest : null;
  if (description === null && recalled === null)
    return notFound(`nothing is recorded of ${id}`, 'compare it with the label. This does not mean that it is safe');
  const recalls = recalled && recallWords(await fetchRecallStatus(call, recalled, PAGE_SIZE), recalled, names);
  return page(
    itemLabelText(id),
    html`<h1>${itemLabelHtml(id)}</h1>
<p><code>${id}</code></p>
<p class="state">No event names it. This does not mean that it is safe.</p>
${recalled && section(recalled === lot ? 'The lot on its label' : 'Its product', [html`<p>${itemLink(recalled)}</p>`, recalls])}
${description}`,
  );
}
