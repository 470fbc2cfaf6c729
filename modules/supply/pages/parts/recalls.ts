/** Shows whether a thing was recalled. */

import type { EndedRecall, Methods, Page, Recall, RecallStep, StockLine } from '../../../../client/api.ts';
import {
  capitalize,
  detailsLink,
  fillPlaceholders,
  folded,
  type Html,
  html,
  link,
  memberLink,
  memberLinks,
  type Names,
  type Part,
  pageUrl,
  placeholder,
  placeholdersIn,
  type Query,
  type RpcCall,
  timeElement,
  warning,
  withinRateLimit,
} from '../../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { idBatches } from '../../client/id-batches.ts';
import {
  clearedText,
  concernText,
  endText,
  isConclusive,
  type ListedConcern,
  PERHAPS_WORDS,
  type RecallStatus,
  recallText,
} from '../../client/recalls.ts';
import { itemLink, recallUrl } from './links.ts';
import { unconfirmedMark } from './unconfirmed.ts';

/** Recalls that a page begins with. More would push all else off the screen of a phone. */
const LINES_SHOWN = 3;

/**
 * Says whether a thing or items of it are recalled, that no recall is in force, or that this is not known. `advice`
 * follows the recalls.
 */
export function recallWords(status: RecallStatus, thing: string, names: Names, advice: Part = null): Part {
  const { recalled, incompleteReason, asOf, items, ended } = status;
  const list = link(pageUrl('/recalls', { id: thing, ended: recalled === false ? 'true' : null }), 'all its recalls');
  const rest = status.hasMore ? html`: see ${list}` : null;
  return [
    folded(items, some => some.map(recall => recallLine(recall, thing, names)), LINES_SHOWN),
    advice,
    recalled === false
      ? html`<p class="state"><strong>${clearedText(status)}</strong> as of ${timeElement(asOf!)}.</p>\n`
      : null,
    folded(ended, some => some.map(recall => endedLine(recall, names)), LINES_SHOWN),
    incompleteReason === null
      ? null
      : isConclusive(status)
        ? html`<p>${capitalize(incompleteReason)}${rest}.</p>`
        : html`${warning('Not known whether it is recalled', html`: ${incompleteReason}${rest}.`)}\n`,
  ];
}

/** The short form for lists. The page of the thing itself has the details. */
export const concernWords = (concern: ListedConcern, id: string): Html =>
  concern === 'unknown' || concern === 'perhaps'
    ? html`${recallText(concern, id)}`
    : html`<strong class="${concern === 'unconfirmed' ? 'doubt' : 'fault'}">${recallText(concern, id)}</strong>`;

/** Any member can record a recall, not only the maker. So the line names the members that did. */
export function recallLine({ id, concern, members, event, unconfirmed }: Recall, thing: string, names: Names): Html {
  const by = html`by ${memberLinks(names, members)}, ${timeElement(event.eventTime)}${unconfirmedMark({ unconfirmed })}`;
  if (concern === 'perhaps')
    return html`<p class="state"><strong>May be affected</strong> by the recall of ${itemLink(id)} ${by}: \
${PERHAPS_WORDS}.</p>
`;
  const named = concern === 'itself' ? null : html`: ${itemLink(id)},`;
  const more = html`: ${link(recallUrl(event.hash), 'affected goods')}, ${detailsLink(event.transaction)}`;
  return html`${warning(concernText(concern, thing), html`${named} ${by}${more}`)}\n`;
}

export function endedLine(recall: EndedRecall, names: Names): Html {
  const { id, event, end } = recall;
  return html`<p>The recall of ${itemLink(id)} by ${memberLink(names, event.member)} ${endText(recall)}: \
${timeElement(end.time)}, ${detailsLink(end.transaction)}</p>
`;
}

/** How a recall concerns a thing, if one does. It is filled in once the whole page is known. */
export const recallMark = (id: string): Html => placeholder('recall', id);

export async function fillRecallMarks(call: RpcCall, body: Html): Promise<Html> {
  const concerns = await fetchConcerns(call, placeholdersIn(body, ['recall']));
  return fillPlaceholders(body, { recall: id => (concerns.has(id) ? concernWords(concerns.get(id)!, id) : null) });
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

/** Waits for a busy node until `isDue` returns true. */
export async function fetchConcerns(
  call: RpcCall,
  ids: readonly string[],
  isDue: () => boolean = () => true,
): Promise<Concerns> {
  const concerns = new Map<string, ListedConcern>();
  for (const epcs of idBatches([...new Set(ids)])) {
    const found = await withinRateLimit(() => call('supply_checkRecalls', { epcs }), isDue);
    for (const [i, id] of epcs.entries()) {
      const concern = found.ok ? found.value[i]! : 'unknown';
      if (concern !== 'none') concerns.set(id, concern);
    }
  }
  return concerns;
}

/** What the page and the spreadsheet of a recall begin with: a thing, or all that an event recalls. */
export const subjectIn = ({ id = '', event }: Query): Pick<Methods['supply_recall']['params'], 'epc' | 'event'> =>
  event === undefined ? { epc: id } : { event };

export const startsIn = (steps: readonly RecallStep[]): readonly RecallStep[] =>
  steps.filter(({ reason }) => reason === 'bad');
