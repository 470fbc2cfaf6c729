/** The page for recalls: which lots to name in the notice, and who has how much of them. */

import type { Page as Listed, Methods, RecallStep, Stock, Whereabouts } from '../../../client/api.ts';
import {
  capitalize,
  fetchNames,
  folded,
  foldedList,
  type Html,
  html,
  joined,
  link,
  type Names,
  notFound,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  type Row,
  type RpcCall,
  redirect,
  rows,
  section,
  table,
  warning,
  withinRateLimit,
} from '../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { fetchStanding, type Standing } from '../client/recall-standing.ts';
import {
  createRecallSum,
  groupByHolder,
  isAffected,
  type RecalledLot,
  type RecallSummary,
  type Total,
} from '../client/recall-summary.ts';
import { recallEndText, recallReasonText } from '../client/recalls.ts';
import { documentText, itemLabelOf, quantityText } from './parts/labels.ts';
import { itemLink, itemUrl, orderLink, recallUrl, thingLink } from './parts/links.ts';
import { nameBefore } from './parts/master-names.ts';
import { recallGraph, type StartMark } from './parts/recall-graph.ts';
import { recallWords, startsIn, subjectIn } from './parts/recalls.ts';
import { BY_UNCONFIRMED, UNCONFIRMED, unconfirmedMark } from './parts/unconfirmed.ts';
import { whereWords } from './parts/whereabouts.ts';
import { changedListPage } from './trace.ts';

/** As many as a node returns at once. Whoever contacts the holders needs all of them, on few pages. */
const STEPS = 500;
/** Pages that are summed up. The sum takes memory for each lot and holder. */
const PAGES_SUMMED = 200;
/** On a busy node, those pages can take many minutes. Proxies often give up after one. */
const SUMMING_MS_MAX = 30_000;
/** Lots, and holders, in the summary. Rendering a hundred thousand would hold up the node and the browser. */
const ROWS_MAX = 1_000;

type Steps = Listed<RecallStep>;

/** The page is about the thing `id`, or about all that `event` recalls. */
export const recall: PageHandler = async (call, query) => {
  const { event, cursor } = query;
  const subject = subjectIn(query);
  const endsAt = performance.now() + SUMMING_MS_MAX;
  const first = await call('supply_recall', { ...subject, limit: STEPS, cursor });
  if (!first.ok)
    return first.error.code === 'LIST_CHANGED'
      ? changedListPage(pageUrl('/recall', { id: subject.epc, event }))
      : first;
  const { items, next } = first.value;
  const isFirstPage = cursor === undefined;
  const starts = startsIn(items);
  if (event !== undefined && isFirstPage && next === null && starts.length === 0)
    return notFound('this event recalls nothing, or its recall has ended', 'search for the item or lot');
  if (event !== undefined && isFirstPage && starts.length === 1)
    return redirect(pageUrl('/recall', { id: starts[0]!.id }));
  const id = (isFirstPage && items[0]?.id) || subject.epc;
  const address = event === undefined ? { id } : { event };
  const overview =
    isFirstPage && id ? await overviewOf(call, id, subject, first.value, () => performance.now() > endsAt) : null;
  const names = await fetchNames(call, []);
  /** Lots and classes that are where their items are. */
  const listed = new Set(items.flatMap(({ lot, reason, reachedFrom }) => [lot, reason === 'belongsTo' && reachedFrom]));
  const unplaced = items.filter(({ id, where, stock }) => where === null && stock.length === 0 && !listed.has(id));
  const unplacedRows = rows(unplaced.map(step => ({ what: itemLink(step.id), about: [reasonWords(step)] })));
  const [before, after] = headingWords(overview);
  const several = overview ? `${overview.starts} things` : 'several things';
  return page(
    before + (event === undefined ? itemLabelOf(id!).name : several) + after,
    html`<h1>${before}${event === undefined ? itemLink(id!) : several}${after}</h1>
${overview && event !== undefined ? startsPart(starts, overview) : null}
${overview && statusPart(id!, overview, names, event === undefined)}
${pagination([
  ['Back to the summary', overview ? null : pageUrl('/recall', address)],
  ['Download as a spreadsheet', pageUrl('/recall/sheet', address)],
])}
${overview && graphPart(first.value, overview, names)}
${overview && summaryPart(overview.sum, names, pageUrl('/recall/sheet', address))}
${groupByHolder(items.flatMap(foundIn)).map(
  group => html`<section><h2>${whereWords(names, group[0]!.where)}</h2>
${rows(group.map(foundRow))}</section>
`,
)}
${unplacedRows && section('Location not recorded', unplacedRows)}
${pagination([['More', next && pageUrl('/recall', { ...address, cursor: next })]])}`,
  );
};

/** What the first page says of all that is affected. */
interface Overview extends Standing {
  /** How many things it begins with. */
  readonly starts: number;
  readonly sum: RecallSummary;
  /** How many things were summed up, if there are more; null: all of them. */
  readonly countedThings: number | null;
  /** How many of them are reached only by flagged events. */
  readonly unconfirmed: number;
}

async function overviewOf(
  call: RpcCall,
  id: string,
  subject: Methods['supply_recall']['params'],
  first: Steps,
  isDue: () => boolean,
): Promise<Overview> {
  // Before the sum, which may use up the rate limit.
  const standing = await fetchStanding(call, id, subject.event, PAGE_SIZE);
  const sum = createRecallSum();
  let starts = 0;
  let things = 0;
  let unconfirmed = 0;
  let cursor: string | null = null;
  let steps: Result<Steps, Fault> = ok(first);
  for (let pages = 1; steps.ok; pages++) {
    const { items, next }: Steps = steps.value;
    sum.add(items);
    starts += startsIn(items).length;
    things += items.length;
    unconfirmed += items.filter(step => step.unconfirmed).length;
    cursor = next;
    if (next === null || pages === PAGES_SUMMED || isDue()) break;
    steps = await withinRateLimit(() => call('supply_recall', { ...subject, limit: STEPS, cursor: next }), isDue);
  }
  return { ...standing, starts, sum: sum.summary(), unconfirmed, countedThings: cursor === null ? null : things };
}

/** The words before and after the name of the thing. They must not claim a recall that nobody has recorded. */
function headingWords(overview: Overview | null): readonly [before: string, after: string] {
  if (overview === null || overview.isHypothetical === null) return ['Goods affected by a recall of ', ''];
  if (overview.isHypothetical) return ['What a recall of ', ' would affect'];
  return [startMarkOf(overview) === 'Recalled' ? 'Recall of ' : 'Goods affected through ', ''];
}

function startMarkOf({ isHypothetical, recalls }: Overview): StartMark {
  if (isHypothetical !== false) return 'Starting point';
  return recalls.items.some(({ concern, unconfirmed }) => concern === 'itself' && !unconfirmed)
    ? 'Recalled'
    : 'Affected';
}

const startsPart = (shown: readonly RecallStep[], { starts }: Overview): Part => [
  foldedList(shown, ({ id }) => itemLink(id)),
  starts > shown.length
    ? html`<p>and ${starts - shown.length} more, on the next pages and in the spreadsheet</p>`
    : null,
];

/** Who recalled it and why, and whether the summary is complete. */
function statusPart(id: string, overview: Overview, names: Names, isOfThing: boolean): Html {
  const { recalls, recorded, sum, countedThings, unconfirmed } = overview;
  const documents = (recorded?.orders ?? []).map(order => html`${documentText(order.type)} ${orderLink(order.id)}`);
  const own = { ...recalls, items: recalls.items.filter(({ event }) => event.hash === recorded?.hash) };
  const ended = recorded && recallEndText(recorded);
  const further =
    isOfThing && recorded && recorded.thingsCount > 1
      ? warning('The same event names further things', html`: ${link(recallUrl(recorded.hash), 'all affected goods')}`)
      : null;
  return html`${recallWords(isOfThing || own.items.length === 0 ? recalls : own, id, names)}
${further}
${!isOfThing && ended ? html`<p>${capitalize(ended)}. Those are not listed.</p>` : null}
${documents.length === 0 ? null : html`<div class="note">Reason: ${folded(documents, some => joined(some))}</div>`}
${unconfirmed === 0 ? null : html`<p class="note">This includes what only ${UNCONFIRMED} events lead to (${unconfirmed}).</p>`}
${gapsOf(sum, countedThings).map(gap => warning('Incomplete summary', html`: ${gap}.`))}`;
}

function gapsOf({ lots, holders, incompleteLots }: RecallSummary, countedThings: number | null): readonly Part[] {
  const rest = 'Download the spreadsheet for the rest';
  const cut = ({ length }: readonly unknown[], what: string) =>
    length > ROWS_MAX ? `it shows only ${ROWS_MAX} of ${length} ${what}. ${rest}` : null;
  const named = joined(incompleteLots.slice(0, PAGE_SIZE).map(itemLink));
  const others = incompleteLots.length - PAGE_SIZE;
  return [
    countedThings === null ? null : `it covers only the first ${countedThings} things. ${rest}`,
    cut(lots, 'lots'),
    cut(holders, 'contacts'),
    incompleteLots.length === 0
      ? null
      : html`there may be more of ${named}${others > 0 ? ` and ${others} more` : null} elsewhere`,
  ].filter(gap => gap !== null);
}

const graphPart = ({ items, next }: Steps, overview: Overview, names: Names): Html =>
  section(
    'Where it went',
    [
      recallGraph(items, names, startMarkOf(overview)),
      next === null ? null : warning('Incomplete graph', `: it has only the first ${items.length} things.`),
    ],
    'graph',
  );

const totalsText = (those: readonly Total[]): string =>
  those.map(({ quantity, unit }) => quantityText(quantity, unit)).join(', ');

const TO_INSPECT = 'Also to be checked: things that these were packed in or with, or that may have been made from them';

const summaryPart = ({ lots, holders, toInspect }: RecallSummary, names: Names, sheetUrl: string): Html =>
  html`${section(
    'Lots to name in the notice',
    table<RecalledLot>(
      'Lots',
      [
        { name: 'Lot', cell: lot => [itemLink(lot.id), unconfirmedMark(lot)] },
        { name: 'Sold', isNumber: true, cell: lot => totalsText(lot.sold) },
        { name: 'Held or in transit', isNumber: true, cell: lot => totalsText(lot.unsold) },
        { name: 'Used up', isNumber: true, cell: lot => totalsText(lot.used) },
      ],
      lots.slice(0, ROWS_MAX),
    ),
  )}
${section(
  'Whom to contact',
  rows(
    holders.slice(0, ROWS_MAX).map(({ where, totals, lots, unconfirmed }) => ({
      what: html`${whereWords(names, where)}: ${totalsText(totals)}${unconfirmedMark({ unconfirmed })}`,
      about: [
        ...lots.slice(0, PAGE_SIZE).map(lot => [nameBefore(lot), itemLabelOf(lot).name]),
        lots.length > PAGE_SIZE ? link(sheetUrl, `and ${lots.length - PAGE_SIZE} more`) : null,
      ],
    })),
  ),
)}
${toInspect === 0 ? null : html`<p class="more">${TO_INSPECT} (${toInspect}).</p>`}`;

interface Found {
  readonly step: RecallStep;
  readonly where: Whereabouts;
  /** The amount, if the thing is a lot. */
  readonly stock: Stock | null;
}

/** Lists a thing once for each place where some of it is. */
const foundIn = (step: RecallStep): readonly Found[] => [
  ...(step.where === null ? [] : [{ step, where: step.where, stock: null }]),
  ...step.stock.map(stock => ({ step, where: stock, stock })),
];

/** Why a thing is listed. */
const reasonWords = ({ reason, reachedFrom, void: isVoid, unconfirmed }: RecallStep): Part => [
  recallReasonText(reason),
  reachedFrom === null ? null : html` ${itemLink(reachedFrom)}`,
  isVoid ? ', by an event that was declared an error' : null,
  unconfirmed ? [', ', BY_UNCONFIRMED] : null,
];

const foundRow = ({ step, where, stock }: Found): Row => ({
  what: [
    thingLink({ quantity: null, unit: null, ...stock, id: step.id }),
    // Do not repeat the lot if it is the reason.
    [null, step.reachedFrom].includes(step.lot)
      ? null
      : html`, <a href="${itemUrl(step.lot!)}">${itemLabelOf(step.lot!).name}</a>`,
  ],
  about: [
    isAffected(step) ? null : 'to be checked',
    reasonWords(step),
    where.container && html`in ${itemLink(where.container)}`,
  ],
});
