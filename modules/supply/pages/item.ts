import type {
  ItemState,
  Page as Listed,
  LotState,
  MasterData,
  Stock,
  StockLine,
  SupplyEvent,
  TraceStep,
} from '../../../client/api.ts';
import {
  facts,
  listSection,
  more,
  PAGE_SIZE,
  pagination,
  paragraph,
  type Row,
  renderResult,
  rows,
  section,
  table,
} from '../../../explorer/components.ts';
import { type Html, html, joined, type Part } from '../../../explorer/html.ts';
import { pageUrl, timeElement } from '../../../explorer/links.ts';
import { fetchNames, type Names } from '../../../explorer/names.ts';
import { itemsOf, type PageAnswer, type PageHandler, page } from '../../../explorer/page-handler.ts';
import { isProvable, proofFile, proofName, proofPart } from '../../../explorer/proof.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { fetchRecallStatus, type RecallStatus } from '../client/recalls.ts';
import { items } from '../rules/items/item.ts';
import { segment } from '../rules/state-keys.ts';
import { type AlertWithRecord, alertsPart, fetchAlertRecords, isDisputed } from './parts/alerts.ts';
import { descriptionsPart } from './parts/descriptions.ts';
import { circumstances, type EventSummary } from './parts/event.ts';
import { fetchSent } from './parts/history.ts';
import { fetchIssuers, type Issuers } from './parts/issuers.ts';
import { itemLabelHtml, itemLabelText, quantityText } from './parts/labels.ts';
import { aboutUrl, eventsUrl, itemLink } from './parts/links.ts';
import { fetchPageNames, type MasterNames, withName } from './parts/master-names.ts';
import { readingCharts } from './parts/reading-charts.ts';
import { type Concerns, fetchConcerns, recallWords } from './parts/recalls.ts';
import { eventRow, stockRow } from './parts/rows.ts';
import { traceGraph } from './parts/trace-graph.ts';
import { whereWords } from './parts/whereabouts.ts';

interface ItemView {
  /** The canonical id; or the id as requested, if the ledger knows at most events about it. */
  readonly id: string;
  /** Null for a class, and for a lot that only its items name. */
  readonly state: ItemState | LotState | null;
  readonly events: Listed<SupplyEvent>;
  /** The events as they were sent. */
  readonly sent: ReadonlyMap<Hash, EventSummary>;
  readonly recalls: RecallStatus;
  readonly alerts: readonly AlertWithRecord[];
  readonly contents: Result<Listed<StockLine>, Fault>;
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

/** Things shown on each side of the graph. */
const STEPS = 40;
/** How long the page waits for a busy node to tell where its events happened. */
const DETAILS_MS_MAX = 3_000;

/** `events` and `contents` are the cursors of these lists. */
export const item: PageHandler = async (call, query) => {
  const epc = query.id ?? '';
  const state = await call('supply_getItem', { epc });
  if (!state.ok && state.error.code !== 'NOT_FOUND') return state;
  const events = await call('supply_getEvents', {
    epc,
    includeContainers: true,
    limit: PAGE_SIZE,
    cursor: query.events,
  });
  if (!events.ok) return events;
  const known = state.ok ? state.value : null;
  // Before the traces, which may use up the rate limit.
  const recalls = await fetchRecallStatus(call, epc);
  const [alerts, contents, upstream, downstream] = await Promise.all([
    fetchAlertRecords(call, known?.alerts ?? []),
    call('supply_listItems', { container: epc, includeRecalls: true, cursor: query.contents }),
    call('supply_trace', { epc, direction: 'upstream', limit: STEPS }),
    call('supply_trace', { epc, direction: 'downstream', limit: STEPS }),
  ]);
  // A lot that only its items name may have neither state nor events, but it still leads to them.
  if (!state.ok && events.value.items.length === 0 && !downstream.ok) return state;
  const status = await call('chain_getStatus', {});
  const steps = [upstream, downstream].flatMap(itemsOf);
  const names = await fetchNames(call, []);
  // Missing details must not hide the page, which may warn of a recall.
  const endsAt = performance.now() + DETAILS_MS_MAX;
  const [issuers, { sent }, concerns, masterNames, described] = await Promise.all([
    fetchIssuers(call, names),
    fetchSent(call, events.value.items, () => performance.now() > endsAt),
    steps.length > 2 ? fetchConcerns(call, steps) : new Map(),
    fetchPageNames(
      call,
      steps.map(({ id }) => id),
    ),
    call('supply_getMasterData', { ids: [epc] }),
  ]);
  return itemPage({
    recalls,
    alerts,
    id: known?.id ?? epc,
    state: known,
    events: events.value,
    contents,
    upstream,
    downstream,
    concerns,
    masterNames,
    masterData: described.ok ? described.value[0] : undefined,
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
  const { id, state, events, recalls, alerts, contents, names } = view;
  const { name } = view.masterData ?? {};
  const urlWith = (query: Readonly<Record<string, string>>): string => pageUrl('/item', { id, ...query });
  return page(
    withName(view.masterNames, id, itemLabelText(id)),
    html`<h1>${itemLabelHtml(id)}</h1>
<p><code>${id}</code></p>
${recallWords(recalls, names)}
${alertsPart(alerts, names)}
${state === null ? null : state.type === 'item' ? itemState(state, names) : lotState(state, names)}
${descriptionsPart(view.masterData, names)}
${pagination([['Master data of the product', name && name.of !== id ? aboutUrl(name.of) : null]])}
${listSection('Contents', 'contents', contents, urlWith, ({ items }) => rows(items.map(line => stockRow(line, names))))}
${provenance(view)}
${readingsPart(view)}
${
  events.items.length === 0
    ? null
    : section(
        'History',
        [
          rows(events.items.map(event => historyRow(event, view))),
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
  const row = eventRow(event, names, isProvable);
  const found = sent.get(event.hash);
  return found === undefined ? row : { ...row, about: [...circumstances(issuers, found, event.member), ...row.about] };
}

function itemState({ where, containers, lot, origin, changedAt, alerts }: ItemState, names: Names): Html {
  const disputed = html`, but <strong class="fault">another member also reports having it</strong>: see the alert`;
  return html`<p class="state">${whereWords(names, where)}${isDisputed(alerts) ? disputed : null}</p>
${facts([
  ['Inside', containers.length === 0 ? null : joined(containers.map(itemLink), ', in ')],
  ['Lot', lot && itemLink(lot)],
  ['Origin', ORIGINS[origin] ?? origin],
  ['Last change', timeElement(changedAt)],
])}`;
}

const ORIGINS: Readonly<Record<string, string>> = {
  commissioned: 'recorded by its maker',
  admitted: 'admitted as existing stock: its maker did not record it',
  external: 'received from outside the network: its maker does not use this ledger',
};

const lotState = ({ stock, stockIncomplete, origin }: LotState, names: Names): Html =>
  html`${section(
    'Where it is',
    stock.length === 0
      ? paragraph('No quantity is recorded.')
      : table<Stock>(
          'Where it is',
          [
            { name: 'Amount', cell: part => quantityText(part.quantity, part.unit) },
            { name: 'Where', cell: part => whereWords(names, part) },
            stock.some(part => part.container !== null)
              ? { name: 'In', cell: part => part.container && itemLink(part.container) }
              : null,
          ],
          stock,
        ),
  )}
${stockIncomplete ? paragraph('There may be more elsewhere.') : null}\
<p class="more">Origin: ${ORIGINS[origin] ?? origin}.</p>`;

function provenance({ id, recalls, upstream, downstream, concerns, masterNames, names }: ItemView): Part {
  if (!upstream.ok || !downstream.ok)
    return section(
      'Made from, and made into',
      renderResult(upstream.ok ? downstream : upstream, () => null),
    );
  const [before, after] = [upstream.value, downstream.value];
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
