/** All recalls that concern a thing. Its own page has room for only the first. */

import { fetchNames, html, nothing, type PageHandler, page, pageUrl, pagination } from '../../../explorer/module.ts';
import { itemLabelOf } from './parts/labels.ts';
import { itemLink } from './parts/links.ts';
import { endedLine, recallLine } from './parts/recalls.ts';
import { changedListPage } from './trace.ts';

/** With `ended`, it lists those that are no longer in force. */
export const recalls: PageHandler = async (call, { id = '', ended, cursor }) => {
  const found = await call(ended ? 'supply_getEndedRecalls' : 'supply_getRecalls', { epc: id, cursor });
  if (!found.ok)
    return found.error.code === 'LIST_CHANGED' ? changedListPage(pageUrl('/recalls', { id, ended })) : found;
  const { items, next } = found.value;
  const names = await fetchNames(call, []);
  const title = ended ? 'Ended recalls that concerned' : 'Recalls that concern';
  const lines = items.map(recall => ('end' in recall ? endedLine(recall, names) : recallLine(recall, id, names)));
  return page(
    `${title} ${itemLabelOf(id).name}`,
    html`<h1>${title} ${itemLink(id)}</h1>
${lines.length === 0 ? nothing(next, 'None.') : lines}
${pagination([['More', next && pageUrl('/recalls', { id, ended, cursor: next })]])}`,
  );
};
