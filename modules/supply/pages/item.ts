import type {
  ItemState,
  Page as Listed,
  LotState,
  MasterData,
  StockLine,
  SupplyEvent,
  TraceStep,
} from '../../../client/api.ts';
import {
  type Found,
  facts,
  fetchNames,
  type Html,
  html,
  isProvable,
  itemsOf,
  joined,
  link,
  listSection,
  more,
  type Names,
  notFound,
  PAGE_SIZE,
  type PageAnswer,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  paragraph,
  proofFile,
  proofName,
  proofPart,
  type Row,
  type RpcCall,
  renderResult,
  rows,
  section,
  table,
  timeElement,
} from '../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { fetchRecallStatus, needsNumber, type RecallStatus } from '../client/recalls.ts';
import { parseScannedId } from '../queries/barcode.ts';
import { classUriOf, type Id, isClass } from '../rules/epcis/epc-id.ts';
import { items } from '../rules/items/item.ts';
import { segment } from '../rules/state-keys.ts';
import { type AlertWithRecord, alertsPart, fetchAlertRecords, isDisputed } from './parts/alerts.ts';
import { descriptionsPart } from './parts/descriptions.ts';
import { circumstances, type EventSummary, transformedWords } from './parts/event.ts';
import { fetchSent } from './parts/history.ts';
import { fetchIssuers, type Issuers } from './parts/issuers.ts';
import { itemLabelHtml, itemLabelText } from './parts/labels.ts';
import { eventsUrl, itemLink, itemUrl } from './parts/links.ts';
import { fetchPageNames, type MasterNames, withName } from './parts/master-names.ts';
import { fetchProductThings, numberForm, type ProductThing, productRow } from './parts/product.ts';
import { readingCharts } from './parts/reading-charts.ts';
import { type Concerns, fetchConcerns, recallWords } from './parts/recalls.ts';
import { eventRow, stockRow } from './parts/rows.ts';
import { traceGraph } from './parts/trace-graph.ts';
import { type Share, sharesOf, whereWords } from './parts/whereabouts.ts';

interface ItemView {
  /** The canonical id. */
  readonly id: string;
  /** Null for a class, and for what only events or master data name. */
  readonly state: ItemState | LotState | null;
  readonly events: Listed<SupplyEvent>;
  /** The events as they were sent. */
  readonly sent: ReadonlyMap<Hash, EventSummary>;
  readonly recalls: RecallStatus;
  readonly alerts: readonly AlertWithRecord[];
  readonly contents: Result<Listed<StockLine>, Fault>;
  /** The lots and items of a product; null for any other thing. */
  readonly things: Result<Listed<ProductThing>, Fault> | null;
  readonly upstream: Result<Listed<TraceStep>, Fault>;
  readonly downstream: Result<Listed<TraceStep>, Fault>;
  /** How recalls concern the things in these two traces. */
  readonly concerns: Concerns;
  /** Of the things in these two traces. */
  readonly masterNames: MasterNames;
  readonly masterData: MasterData | undefined;
  readonly isProvable: boolean;
  readonly names: Names;
  /** The members that issued the ids of places. */
  readonly issuers: Issuers;
}

const RECALLS_MAX = 500;
/** Things shown on each side of the graph. */
const STEPS = 40;
/** How long the page waits for a busy node to tell where its events happened. */
const DETAILS_MS_MAX = 3_000;

/** The page of an item, lot or product. `events`, `contents` and `things` are the cursors of these lists. */
export const item: PageHandler = async (call, query) => {
  const epc = query.id ?? '';
  const state = await call('supply_getItem', { epc, includeItems: true });
  if (!state.ok && state.error.code !== 'NOT_FOUND') return state;
  const events = await call('supply_getEvents', {
    epc,
    includeContainers: true,
    limit: PAGE_SIZE,
    cursor: query.events,
  });
  if (!events.ok) return events;
  const known = state.ok ? state.value : null;
  const parsed = parseScannedId(epc);
  const id = parsed.ok ? parsed.value.uri : epc;
  // Before the traces, which may use up the rate limit.
  const recalls = await fetchRecallStatus(call, epc, RECALLS_MAX);
  // A product lists its lots instead.
  const trace = (direction: 'upstream' | 'downstream'): Promise<ItemView['upstream']> | ItemView['upstream'] =>
    isClass(id) ? ok({ items: [], next: null }) : call('supply_trace', { epc, direction, limit: STEPS });
  const [described, things, alerts, contents, upstream, downstream] = await Promise.all([
    call('supply_getMasterData', { ids: [id] }),
    isClass(id) ? fetchProductThings(call, id, query.things) : null,
    fetchAlertRecords(call, known?.alerts ?? []),
    call('supply_listItems', { container: epc, includeRecalls: true, cursor: query.contents }),
    trace('upstream'),
    trace('downstream'),
  ]);
  const masterData = described.ok ? described.value[0] : undefined;
  // A product has neither state nor events of its own, but it leads to its lots.
  if (!state.ok && events.value.items.length === 0 && !(things ?? downstream).ok)
    return unrecordedPage(call, parsed.ok ? parsed.value : { uri: id, lot: null }, masterData);
  const status = await call('chain_getStatus', {});
  const traced = [upstream, downstream].flatMap(itemsOf).map(step => step.id);
  const names = await fetchNames(call, []);
  // Missing details must not hide the page, which may warn of a recall.
  const endsAt = performance.now() + DETAILS_MS_MAX;
  const [issuers, { sent }, concerns, masterNames] = await Promise.all([
    fetchIssuers(call, names),
    fetchSent(call, events.value.items, () => performance.now() > endsAt),
    traced.length > 2 ? fetchConcerns(call, traced) : new Map(),
    fetchPageNames(call, traced),
  ]);
  return itemPage({
    recalls,
    alerts,
    id,
    things,
    state: known,
    events: events.value,
    contents,
    upstream,
    downstream,
    concerns,
    masterNames,
    masterData,
    isProvable: status.ok && isProvable(status.value),
    names,
    issuers,
    sent,
  });
};

/** A proof of where an item is. */
export const itemProof: PageHandler = async (call, { id = '' }) => {
  const state = await call('supply_getItem', { epc: id });
  if (!state.ok) return state;
  const { id: epc } = state.value;
  return proofFile(proofNameOf(epc), await call('state_getProof', { key: items.path(epc) }));
};

const proofNameOf = (id: string): string => proofName('item', segment(id));

function itemPage(view: ItemView): PageAnswer {
  const { id, state, events, recalls, alerts, contents, things, names } = view;
  const product = classUriOf(id);
  const urlWith = (query: Readonly<Record<string, string>>): string => pageUrl('/item', { id, ...query });
  return page(
    withName(view.masterNames, id, itemLabelText(id)),
    html`<h1>${itemLabelHtml(id)}</h1>
<p><code>${id}</code></p>
${recallWords(recalls, id, names, needsNumber(recalls, id) ? numberForm(id) : null)}
${alertsPart(alerts, names)}
${state === null ? null : state.type === 'item' ? itemState(state, names) : lotState(state, names)}
${descriptionsPart(view.masterData, names)}
${pagination([
  ['Its product', product === id ? null : itemUrl(product)],
  ['Events with it', things && eventsUrl({ epc: id })],
])}
${things && listSection('Lots and items', 'things', things, urlWith, ({ items }) => rows(items.map(thing => productRow(thing, names))))}
${listSection('Contents', 'contents', contents, urlWith, ({ items }) => rows(items.map(line => stockRow(line, names))))}
${provenance(view)}
${readingsPart(view)}
${
  events.items.length === 0 && state?.type !== 'lot'
    ? null
    : section(
        'History',
        [
          rows(events.items.map(event => historyRow(event, view))),
          state?.type === 'lot' && state.items?.length
            ? paragraph('The search and the spreadsheet also have the events of its items.')
            : null,
          more('events', events.next, urlWith),
          pagination([
            ['Search its events', eventsUrl({ epc: id })],
            ['Download the history as a spreadsheet, from raw materials to products', pageUrl('/item/sheet', { id })],
          ]),
        ],
        'events',
      )
}
${view.isProvable ? proofOf(view) : null}`,
  );
}

/** What sensors have measured in the confirmed events on this page. */
function readingsPart({ events, sent }: ItemView): Part {
  const valid = events.items.flatMap(
    ({ hash, voidedBy, unconfirmed }) => (voidedBy === null && !unconfirmed && sent.get(hash)) || [],
  );
  const drawn = readingCharts(valid);
  return drawn && section('Sensor readings', drawn, 'readings');
}

/** There is no single proof of a lot, whose parts can be in many places. */
const proofOf = ({ id, state, events }: ItemView): Part => {
  if (state?.type === 'item')
    return proofPart(pageUrl('/item/proof', { id }), proofNameOf(id), 'where this item is, according to the ledger', {
      key: items.path(id),
    });
  return events.items.length === 0
    ? null
    : section('Proof', paragraph('The details of each event offer a file that proves it to anyone.'));
};

function historyRow(event: SupplyEvent, { names, issuers, sent, isProvable }: ItemView): Row {
  const found = sent.get(event.hash);
  const made = found?.type === 'TransformationEvent' ? transformedWords(found) : undefined;
  const row = eventRow(event, names, isProvable, made, found);
  return found === undefined ? row : { ...row, about: [...circumstances(issuers, found, event.member), ...row.about] };
}

function itemState({ where, containers, lot, origin, lastChange, alerts }: ItemState, names: Names): Html {
  const disputed = html`, but <strong class="fault">another member also reports having it</strong>: see the alert`;
  return html`<p class="state">${whereWords(names, where)}${isDisputed(alerts) ? disputed : null}</p>
${facts([
  ['Inside', containers.length === 0 ? null : joined(containers.map(itemLink), ', in ')],
  ['Lot', lot && itemLink(lot)],
  ['Origin', ORIGINS[origin] ?? origin],
  [
    'Last change',
    [timeElement(lastChange.time), lastChange.container && html`, with ${itemLink(lastChange.container)}`],
  ],
])}`;
}

const ORIGINS: Readonly<Record<string, string>> = {
  commissioned: 'recorded by its maker',
  admitted: 'admitted as existing stock: its maker did not record it',
  external: 'received from outside the network: its maker does not use this ledger',
};

function lotState(state: LotState, names: Names): Html {
  const { id, stockIncomplete, itemsIncomplete, origin } = state;
  const shares = sharesOf(state);
  const places = table<Share>(
    'Where it is',
    [
      { name: 'Amount', cell: ({ amount }) => amount },
      { name: 'Where', cell: ({ where }) => whereWords(names, where) },
      shares.some(({ where }) => where.container !== null)
        ? { name: 'In', cell: ({ where }) => where.container && itemLink(where.container) }
        : null,
    ],
    shares,
  );
  const all = link(pageUrl('/recall', { id }), 'the list of all');
  return html`${section('Where it is', shares.length === 0 ? paragraph('No quantity is recorded.') : places)}
${stockIncomplete ? paragraph('There may be more elsewhere.') : null}\
${itemsIncomplete ? html`<p>It has more items than are counted here: see ${all}.</p>` : null}\
<p class="more">Origin: ${ORIGINS[origin] ?? origin}.</p>`;
}

function provenance({ id, things, recalls, upstream, downstream, concerns, masterNames, names }: ItemView): Part {
  if (things !== null)
    return pagination([['Who has all of it, and what was made from it', pageUrl('/recall', { id })]]);
  if (!upstream.ok || !downstream.ok)
    return section(
      'Made from, and made into',
      renderResult(upstream.ok ? downstream : upstream, () => null),
    );
  const before = upstream.value;
  const after = downstream.value;
  const isAlone = before.items.length < 2 && after.items.length < 2;
  const isComplete = before.next === null && after.next === null;
  const isContainer = before.items[1]?.relation === 'inside';
  return section(isContainer ? 'Contents so far' : 'Made from, and made into', [
    isAlone
      ? paragraph(isComplete ? 'Nothing is recorded.' : 'Nothing found so far, but there is more to search.')
      : html`<div class="picture">${traceGraph(before.items, after.items, names, concerns, masterNames)}</div>`,
    isAlone || isComplete ? null : paragraph('The graph shows only a part; the lists are complete.'),
    isAlone && !isComplete
      ? pagination([
          ['What it was made from', pageUrl('/trace', { id, direction: 'upstream' })],
          ['What was made from it', pageUrl('/trace', { id, direction: 'downstream' })],
        ])
      : null,
    // If it was recalled, the top of the page links to what that affects.
    recalls.items.some(({ concern }) => concern === 'itself')
      ? null
      : pagination([['What a recall would affect', pageUrl('/recall', { id })]]),
  ]);
}

/**
 * The page of a thing that no event names. That clears it of no recall: its product, or the `lot` on its label, may
 * have one.
 */
async function unrecordedPage(
  call: RpcCall,
  { uri: id, lot }: Pick<Id, 'uri' | 'lot'>,
  masterData: MasterData | undefined,
): Promise<Found> {
  const names = await fetchNames(call, []);
  const description = descriptionsPart(masterData, names);
  const wider = [lot ?? id, classUriOf(id)].filter(each => each !== id);
  const concerns = await fetchConcerns(call, wider);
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
