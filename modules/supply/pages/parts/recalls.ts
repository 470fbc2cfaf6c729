/** Shows whether a thing was recalled. */

import type { Methods, Page, Recall, StockLine, TraceStep } from '../../../../client/api.ts';
import { warning } from '../../../../explorer/components.ts';
import { type Html, html, type Part } from '../../../../explorer/html.ts';
import { detailsLink, memberLinks, pageUrl, timeElement } from '../../../../explorer/links.ts';
import type { Names } from '../../../../explorer/names.ts';
import { itemsOf, type RpcCall, withinRateLimit } from '../../../../explorer/page-handler.ts';
import { capitalize } from '../../../../explorer/text.ts';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import {
  isConclusive,
  type ListedConcern,
  PERHAPS_WORDS,
  RECALL_WORDS,
  type RecallStatus,
  recallText,
} from '../../client/recalls.ts';
import { canonicalUri, classUriOf } from '../../rules/epcis/epc-id.ts';
import { itemLink } from './links.ts';
import { unconfirmedMark } from './unconfirmed.ts';

/**
 * Says whether the thing or items of it are recalled, that no recall is recorded, or that this is not known.
 * `recallPageOf`: the id of the thing whose recall page this is.
 */
export const recallWords = (
  { recalled, incompleteReason, asOf, items }: RecallStatus,
  names: Names,
  recallPageOf: string | null = null,
): Part => [
  items.map(recall => recallLine(recall, names, recallPageOf)),
  incompleteReason === null
    ? null
    : isConclusive({ recalled, items })
      ? html`<p>${capitalize(incompleteReason)}.</p>`
      : html`${warning('Not known whether it is recalled', `: ${incompleteReason}.`)}\n`,
  recalled === false
    ? html`<p class="state"><strong>No recall is recorded</strong> as of ${timeElement(asOf!)}.</p>
`
    : null,
];

/** The short form for lists. The page of the thing itself has the details. */
export const concernWords = (concern: ListedConcern): Html =>
  concern === 'unknown' || concern === 'perhaps'
    ? html`${recallText(concern)}`
    : html`<strong class="${concern === 'unconfirmed' ? 'doubt' : 'fault'}">${recallText(concern)}</strong>`;

/** Any member can record a recall, not only the maker. So the line names the members that did. */
function recallLine(
  { id, concern, members, event, unconfirmed }: Recall,
  names: Names,
  recallPageOf: string | null,
): Html {
  const by = html`by ${memberLinks(names, members)}, ${timeElement(event.eventTime)}${unconfirmedMark({ unconfirmed })}`;
  if (concern === 'perhaps')
    return html`<p class="state"><strong>May be affected</strong> by the recall of ${itemLink(id)} ${by}: \
${PERHAPS_WORDS}.</p>
`;
  const named = concern === 'itself' ? null : html`: ${itemLink(id)},`;
  const affectedLink = id === recallPageOf ? null : html`<a href="${pageUrl('/recall', { id })}">affected goods</a>, `;
  const more = html`: ${affectedLink}${detailsLink(event.transaction)}`;
  return html`${warning(RECALL_WORDS[concern], html`${named} ${by}${more}`)}\n`;
}

/** How many things a search for recalled goods looks up at a time, which counts as a trace, and how often. */
const STOCK_SEARCHED = 200;
const SEARCHES_MAX = 10;

/**
 * Those of some goods that a recall concerns, or for which that is not known. The answer can be short or empty although
 * there is more to search.
 */
export async function recalledStock(
  call: RpcCall,
  goods: Methods['supply_listItems']['params'],
): Promise<Result<Page<StockLine>, Fault>> {
  const found: StockLine[] = [];
  let { cursor } = goods;
  for (let searches = 1; ; searches++) {
    const params = { ...goods, includeRecalls: true, limit: STOCK_SEARCHED, cursor };
    const page = await withinRateLimit(() => call('supply_listItems', params));
    if (!page.ok) return page;
    const { items, next } = page.value;
    found.push(...items.filter(({ recall }) => recall !== 'none'));
    if (next === null || searches === SEARCHES_MAX) return ok({ items: found, next });
    cursor = next;
  }
}

/** How a recall concerns each thing, by its id. Things that none concerns are left out. */
export type Concerns = ReadonlyMap<string, ListedConcern>;

/** Looks up the things of a trace, of which there may be 500. */
export async function fetchConcerns(call: RpcCall, steps: readonly TraceStep[]): Promise<Concerns> {
  const epcs = [...new Set(steps.map(({ id }) => id))];
  const found = await call('supply_checkRecalls', { epcs });
  return new Map(
    epcs.flatMap((id, i) => {
      const concern = found.ok ? found.value[i]! : 'unknown';
      return concern === 'none' ? [] : [[id, concern]];
    }),
  );
}

const LATEST_RECALLS = 10;

/** The lots and items of a product that its latest recalls name, unless their recall has ended. */
export async function fetchRecalledOf(call: RpcCall, product: string): Promise<Concerns> {
  const events = itemsOf(
    await call('supply_findEvents', { epc: product, disposition: 'recalled', limit: LATEST_RECALLS }),
  );
  const named = new Set(events.flatMap(({ things }) => things.map(({ id }) => canonicalUri(id))));
  const epcs = [...named].filter(id => id === product || classUriOf(id) === product).slice(0, LATEST_RECALLS);
  const found = epcs.length === 0 ? null : await call('supply_checkRecalls', { epcs });
  return new Map(
    epcs.flatMap((id, i) => {
      const concern = found?.ok ? found.value[i] : 'none';
      return concern === 'itself' || concern === 'unconfirmed' ? [[id, concern]] : [];
    }),
  );
}
