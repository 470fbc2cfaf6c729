/** What a thing was made from, or what was made from it, as a list. The graph has room for only some of it. */

import type { TraceStep } from '../../../client/api.ts';
import {
  html,
  type PageAnswer,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  rows,
  section,
} from '../../../explorer/module.ts';
import { itemLabelOf } from './parts/labels.ts';
import { itemLink } from './parts/links.ts';
import { concernWords, fetchConcerns } from './parts/recalls.ts';
import { traceTitle } from './parts/trace-graph.ts';
import { BY_UNCONFIRMED } from './parts/unconfirmed.ts';

/** How a thing is related to the one that led to it, upstream and downstream. */
const RELATIONS: Readonly<Record<Exclude<TraceStep['relation'], 'start'>, readonly [up: string, down: string]>> = {
  transformed: ['went into', 'made from'],
  lot: ['the lot of', 'belongs to'],
  inside: ['was in', 'was in'],
  around: ['contained', 'contained'],
};

export const trace: PageHandler = async (call, { id = '', direction: wanted, cursor }) => {
  const direction = wanted === 'upstream' ? 'upstream' : 'downstream';
  const found = await call('supply_trace', { epc: id, direction, cursor });
  if (!found.ok)
    return found.error.code === 'LIST_CHANGED' ? changedListPage(pageUrl('/trace', { id, direction })) : found;
  const { items, next } = found.value;
  const title = traceTitle(direction, items);
  const relation = ({ reachedFrom, relation }: TraceStep): Part => {
    if (reachedFrom === null || relation === 'start') return 'starting point';
    return html`${RELATIONS[relation][direction === 'upstream' ? 0 : 1]} ${itemLink(reachedFrom)}`;
  };
  const ids = items.map(step => step.id);
  const concerns = await fetchConcerns(call, ids);
  const steps = items.map(step => ({
    what: itemLink(step.id),
    about: [
      concerns.has(step.id) ? concernWords(concerns.get(step.id)!, step.id) : null,
      relation(step),
      step.void ? 'by an event that was declared an error' : null,
      step.unconfirmed ? BY_UNCONFIRMED : null,
    ],
  }));
  return page(
    `${title}: ${itemLabelOf(id).name}`,
    html`<h1>${itemLink(id)}</h1>
${section(title, rows(steps))}
${pagination([['More', next && pageUrl('/trace', { id, direction, cursor: next })]])}`,
  );
};

const LIST_CHANGED =
  'Events were recorded since you read the pages before. If the list went on from here, things would be missing.';

/** Shown instead of a later page of a trace or recall after LIST_CHANGED. */
export const changedListPage = (firstPageUrl: string): PageAnswer =>
  page(
    'The list has changed',
    html`<h1>The list has changed</h1>
<p class="state">${LIST_CHANGED}</p>
${pagination([['Begin again', firstPageUrl]])}`,
  );
