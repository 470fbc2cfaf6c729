/** Searches for events: on an order, at a place, about a thing. */

import type { FoundEvent, Methods, PageRequest } from '../../../client/api.ts';
import { toTimestamp } from '../../../client/text/timestamp.ts';
import {
  capitalize,
  earlier,
  fetchNames,
  type Html,
  html,
  isProvable,
  itemsOf,
  joined,
  link,
  live,
  memberLink,
  type Names,
  nothing,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  paragraph,
  type Row,
  type RpcCall,
  renderResult,
  rows,
} from '../../../explorer/module.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { fetchRecallStatus, recallEndText } from '../client/recalls.ts';
import { BIZ_STEP, DISPOSITION, type Vocabulary } from '../rules/epcis/vocabulary.ts';
import { type Choice, readFilter } from './event-filter.ts';
import { circumstances, conditionsOf, placeWords } from './parts/event.ts';
import { fetchIssuers, type Issuers } from './parts/issuers.ts';
import { cbvText, cbvWord, documentText } from './parts/labels.ts';
import { type EventFilter, eventsUrl, itemLink, orderLink, recallUrl, thingLink } from './parts/links.ts';
import { recallWords } from './parts/recalls.ts';
import { eventRow } from './parts/rows.ts';

type Found = Methods['supply_findEvents']['result'];

/** The events of an item or lot are those of its history, which has what happened to its containers too. */
export function findEvents(
  call: RpcCall,
  filter: EventFilter,
  request: PageRequest & { readonly allThings?: true },
): Promise<Result<Found, Fault>> {
  const { since, until } = filter;
  return call('supply_findEvents', {
    ...filter,
    ...(since && { since: toTimestamp(since) }),
    ...(until && { until: toTimestamp(until) }),
    includeContainers: true,
    ...request,
  });
}

const ONLY_BY_NUMBER =
  'These events name the lot number. Choose one lot as the item to get those of its items and containers too.';

export const events: PageHandler = async (call, query) => {
  const read = await readFilter(call, query);
  if (!read.ok) return read;
  const { filter, choice } = read.value;
  const names = await fetchNames(call, []);
  if (choice !== null)
    return page('Events', html`<h1>Events</h1>\n${choicePart(choice, filter)}\n${form(filter, names)}`);
  const found = await findEvents(call, filter, { limit: PAGE_SIZE, cursor: query.cursor });
  // The events that recall its lot or its ingredients do not name the thing.
  const recalls = filter.epc !== undefined && found.ok ? await fetchRecallStatus(call, filter.epc, PAGE_SIZE) : null;
  const isFound = itemsOf(found).length > 0;
  const isPlaced = filter.place !== undefined || itemsOf(found).some(event => placesOf(event).length > 0);
  const issuers = isPlaced ? await fetchIssuers(call, names) : new Map();
  const status = await call('chain_getStatus', {});
  const hasProofs = status.ok && isProvable(status.value);
  const list = (page: Found): Part => [
    rows(page.items.map(event => foundRow(event, names, issuers, hasProofs))) ?? nothing(page.next, 'No events found.'),
    earlier(page, cursor => pageUrl('/events', { ...filter, cursor }), 'events'),
  ];
  return page(
    'Events',
    html`<h1>${filterWords(filter, names, issuers)}</h1>
${live(recalls && recallWords(recalls, filter.epc!, names))}
${filter.lot === undefined ? null : paragraph(ONLY_BY_NUMBER)}
<div class="more"><details${isFound ? null : html` open`}><summary>Filter</summary>${form(filter, names)}</details>
<a href="${pageUrl('/events/sheet', filter)}">Download as a spreadsheet</a></div>
${live(renderResult(found, list))}`,
    query.cursor === undefined,
  );
};

/** Lets the reader choose what a text in the filter means. */
const choicePart = ({ field, text, options }: Choice, filter: EventFilter): Part => [
  html`<p class="state">${options.length === 0 ? `Nothing matches “${text}”.` : `Which one does “${text}” mean?`}</p>`,
  rows(
    options.map(({ match, meaning }) => ({
      what: link(eventsUrl({ ...filter, [field]: undefined, ...meaning }), html`${match.name}`),
      about: [match.about],
    })),
  ),
];

export const placesOf = ({ readPoint, bizLocation }: FoundEvent): readonly string[] =>
  [...new Set([readPoint, bizLocation])].filter(place => place !== null);

function filterWords(
  { order, place, epc, lot, bizStep, disposition, member, since, until }: EventFilter,
  names: Names,
  issuers: Issuers,
): Html {
  const areRecalls = !bizStep && disposition === 'recalled';
  const parts = [
    order && html`on ${orderLink(order)}`,
    place && placeWords(issuers, place),
    epc && html`with ${itemLink(epc)}`,
    lot && `with lot ${lot}`,
    areRecalls ? undefined : disposition && `with the disposition ${cbvText(disposition)}`,
    member && html`recorded by ${memberLink(names, member)}`,
    since && `since ${since}`,
    until && `before ${until}`,
  ].filter(part => part !== undefined);
  const what = areRecalls ? 'Recalls' : bizStep ? capitalize(cbvText(bizStep)) : 'All events';
  return html`${what} ${joined(parts)}`;
}

function form(filter: EventFilter, names: Names): Html {
  const field = (name: keyof EventFilter, label: string): Html =>
    html`<label>${label}<input name="${name}" value="${filter[name] ?? ''}" maxlength="512"></label>`;
  const day = (name: 'since' | 'until', label: string): Html =>
    html`<label>${label}<input type="date" name="${name}" value="${filter[name]?.slice(0, 10) ?? ''}"></label>`;
  const choice = (name: keyof EventFilter, label: string, shownAs: ReadonlyMap<string, string>): Html => {
    const selected = filter[name] ?? '';
    // Keep the current value selectable, even if it is not in the list.
    const options = new Map([
      ['', 'any'],
      ...shownAs,
      ...(selected === '' ? [] : [[selected, shownAs.get(selected) ?? selected] as const]),
    ]);
    return html`<label>${label}<select name="${name}">${[...options].map(
      ([value, shown]) =>
        html`<option value="${value}"${value === selected ? html` selected` : null}>${shown}</option>`,
    )}</select></label>`;
  };
  const words = (vocabulary: Vocabulary) => new Map([...vocabulary.words].map(word => [word, cbvText(word)]));
  return html`<form class="filters" action="/events">
${field('order', 'Order or invoice')}
${field('place', 'Place or company')}
${field('epc', 'Item, lot or product')}
${field('lot', 'Lot number')}
${choice('bizStep', 'Step', words(BIZ_STEP))}
${choice('disposition', 'Disposition', words(DISPOSITION))}
${choice('member', 'Recorded by', names.members)}
${day('since', 'From (UTC)')}
${day('until', 'Before (UTC)')}
<button>Show</button></form>`;
}

function foundRow(event: FoundEvent, names: Names, issuers: Issuers, hasProofs: boolean): Row {
  const { things, thingsCount, orders } = event;
  const named = things.find(thing => thing.role !== 'input');
  const used = things.find(thing => thing.role === 'input');
  const more = thingsCount - [named, used].filter(thing => thing !== undefined).length;
  const isRecall =
    conditionsOf(event).dispositions.some(each => cbvWord(each) === 'recalled') && event.voidedBy === null;
  const { about, ...row } = eventRow({ ...event, container: null }, names, hasProofs, [
    named === undefined ? null : html` of ${thingLink(named)}`,
    used === undefined ? null : html` from ${thingLink(used)}`,
    more > 0 ? (used && named ? `, with ${more} more things` : ` and ${more} more`) : null,
  ]);
  return {
    ...row,
    about: [
      isRecall && event.recall?.inForce !== 0 ? link(recallUrl(event.hash), 'affected goods') : null,
      recallEndText(event),
      ...circumstances(
        issuers,
        { places: placesOf(event), documents: orders.map(({ type, id }) => ({ kind: documentText(type), id })) },
        event.member,
      ),
      ...about,
    ],
  };
}
