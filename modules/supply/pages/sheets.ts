/** Lists as spreadsheets, to sort and filter them, or to hand them to an authority. */

import type { FoundEvent, NamedThing, RecallStep, Stock, SupplyEvent, Whereabouts } from '../../../client/api.ts';
import { prunedRemark } from '../../../explorer/components.ts';
import { utcText } from '../../../explorer/links.ts';
import { fetchNames, type Names } from '../../../explorer/names.ts';
import { everyPage, fileName, type PageHandler } from '../../../explorer/page-handler.ts';
import { termText } from '../client/event-additions.ts';
import { isAffected, isToInspect } from '../client/recall-summary.ts';
import { recallReasonText } from '../client/recalls.ts';
import { canonicalUri, lotNumberOf } from '../rules/epcis/epc-id.ts';
import { lastPart } from '../rules/queries/search-terms.ts';
import { segment } from '../rules/state-keys.ts';
import { findEvents, placesOf } from './events.ts';
import { type EventSummary, eventTitle } from './parts/event.ts';
import { type HistoryEntry, historyOf } from './parts/history.ts';
import { cbvText, documentText, itemLabelOf, itemLabelText, quantityText, unitText } from './parts/labels.ts';
import type { Thing } from './parts/links.ts';
import { type NameOf, type SheetColumn, spreadsheet } from './parts/spreadsheet.ts';
import { placeText } from './parts/whereabouts.ts';

/** As many as a node returns at once. */
const ITEMS = 500;

interface ThingRow {
  /** Null in a row that only has a remark. */
  readonly id: string | null;
  readonly lot: string | null;
  /** Null if no amount is recorded. */
  readonly amount: Pick<Stock, 'quantity' | 'unit'> | null;
}

/** GTIN and lot have columns of their own, so that they can be compared with those of other systems. */
const THING: readonly SheetColumn<ThingRow>[] = [
  { name: 'Thing', cell: ({ id }) => id && itemLabelOf(id).name },
  { name: 'Name', cell: ({ id }, nameOf) => id && nameOf(id) },
  { name: 'GTIN', cell: ({ id }) => (id && /\/01\/(\d{14})/.exec(canonicalUri(id))?.[1]) ?? null },
  { name: 'Lot', cell: ({ id, lot }) => lotNumberOf(canonicalUri(lot ?? id ?? '')) },
  { name: 'Quantity', isNumber: true, cell: ({ amount }) => amount?.quantity ?? null },
  { name: 'Unit', cell: ({ amount }) => amount && (amount.unit === null ? 'pieces' : unitText(amount.unit)) },
];

interface RecallRow extends ThingRow {
  readonly step: RecallStep;
  readonly where: Whereabouts | null;
}

const ONE_ITEM = { quantity: '1', unit: null };

/** A row for each place where some of a thing is. */
function recallRows(step: RecallStep): readonly RecallRow[] {
  const { id, lot, where, stock, stockIncomplete } = step;
  const row = { step, id, lot, where, amount: where && ONE_ITEM };
  const places = stock.map(part => {
    const { quantity, unit } = part;
    return { ...row, where: part, amount: quantity === null ? null : { quantity, unit } };
  });
  return stockIncomplete || places.length === 0 ? [...places, row] : places;
}

function affectedText(step: RecallStep): string {
  if (isAffected(step)) return step.unconfirmed ? 'yes, unconfirmed' : 'yes';
  return isToInspect(step) ? 'to be checked' : 'no';
}

const recallColumns = (names: Names): readonly SheetColumn<RecallRow>[] => [
  ...THING,
  {
    name: 'Where',
    cell: ({ where, step }) =>
      where === null ? `not recorded${step.stockIncomplete ? ': there may be more' : ''}` : placeText(where),
  },
  { name: 'Responsible', cell: ({ where }) => memberName(names, where?.member ?? null) },
  {
    name: 'Receiver',
    cell: ({ where }, nameOf) => (where?.to ? (names.members.get(where.to) ?? labelsText([where.to], nameOf)) : null),
  },
  { name: 'In', cell: ({ where }, nameOf) => (where?.container ? labelsText([where.container], nameOf) : null) },
  { name: 'Affected', cell: ({ step }) => affectedText(step) },
  {
    name: 'Why',
    cell: ({ step: { reason, reachedFrom, void: isVoid, unconfirmed } }, nameOf) =>
      [
        recallReasonText(reason) + (reachedFrom === null ? '' : ` ${labelsText([reachedFrom], nameOf)}`),
        ...(isVoid ? ['by an event that was declared an error'] : []),
        ...(unconfirmed ? ['by an unconfirmed event'] : []),
      ].join(', '),
  },
];

const memberName = (names: Names, id: string | null): string | null => id && (names.members.get(id) ?? id);

export const recallSheet: PageHandler = async (call, { id = '' }) =>
  spreadsheet(call, {
    name: fileName('recall', segment(canonicalUri(id))),
    columns: recallColumns(await fetchNames(call, [])),
    pages: everyPage(cursor => call('supply_recall', { epc: id, limit: ITEMS, cursor })),
    rowsOf: recallRows,
    idsOf: ({ id, step, where }) => present([id, step.reachedFrom, where?.to, where?.container]),
  });

interface EventRow extends ThingRow {
  readonly event: Omit<SupplyEvent, 'container'>;
  readonly circumstances: Pick<EventSummary, 'places' | 'documents' | 'sources' | 'destinations'>;
  readonly role: string | null;
  readonly remark: string | null;
}

/** How a thing takes part in an event. Empty for most events, which say the same of everything that they name. */
const ROLES: Readonly<Record<NamedThing['role'], string | null>> = {
  parent: 'container',
  object: null,
  input: 'used',
  output: 'made',
};

/** A row for each thing that is listed with an event, and one for all others. */
function eventRows(event: FoundEvent): readonly EventRow[] {
  const { things, thingsCount, orders } = event;
  const circumstances = {
    places: placesOf(event),
    documents: orders.map(({ type, id }) => ({ kind: documentText(type), id })),
    sources: event.sources.map(party => party.id),
    destinations: event.destinations.map(party => party.id),
  };
  const row = { event, circumstances, lot: null, remark: remarkOn(event) };
  const rows = things.map(thing => ({ ...row, id: thing.id, role: ROLES[thing.role], amount: amountOf(thing) }));
  const others = thingsCount - things.length;
  const remark = present([row.remark, `${others} more things: see the transaction`]).join('; ');
  const unnamed = { id: null, amount: null, role: null, remark };
  return others > 0 ? [...rows, { ...row, ...unnamed }] : rows;
}

function remarkOn({ voidedBy, conflict, unconfirmed }: EventRow['event']): string | null {
  if (voidedBy !== null) return 'declared an error';
  return unconfirmed ? `unconfirmed: ${conflict?.code ?? 'only a flagged event puts it into the container'}` : null;
}

const amountOf = ({ quantity, unit }: Thing): ThingRow['amount'] => (quantity === null ? null : { quantity, unit });

/** The names of parties, places or things, each once: that in master data, and the label in brackets. */
const labelsText = (ids: readonly string[], nameOf: NameOf): string =>
  [...new Set(ids.map(id => (nameOf(id) === null ? itemLabelText(id) : `${nameOf(id)} (${itemLabelText(id)})`)))].join(
    ', ',
  );

const present = (ids: readonly (string | null | undefined)[]): readonly string[] =>
  ids.filter(id => typeof id === 'string');

/** Places and parties of a row that get their names. An event can list thousands, for each of its thousand rows. */
const NAMED_MAX = 20;

const idsInEvent = ({ id, circumstances: { places, sources, destinations } }: EventRow): readonly string[] =>
  present([id, ...[places, sources, destinations].flatMap(ids => ids.slice(0, NAMED_MAX))]);

/** `more` are columns for what else is known of an event. */
const eventColumns = <Row extends EventRow>(
  names: Names,
  more: readonly SheetColumn<Row>[] = [],
): readonly SheetColumn<Row>[] => [
  { name: 'Happened (UTC)', cell: ({ event }) => utcText(event.eventTime) },
  { name: 'Event', cell: ({ event: { type, action, bizStep } }) => eventTitle(type, action, bizStep) },
  { name: 'Disposition', cell: ({ event: { disposition } }) => disposition && cbvText(disposition) },
  ...THING,
  { name: 'Role', cell: ({ role }) => role },
  { name: 'Where', cell: ({ circumstances }, nameOf) => labelsText(circumstances.places, nameOf) },
  {
    name: 'Documents',
    cell: ({ circumstances }) => circumstances.documents.map(({ kind, id }) => `${kind} ${lastPart(id)}`).join(', '),
  },
  { name: 'From', cell: ({ circumstances }, nameOf) => labelsText(circumstances.sources, nameOf) },
  { name: 'To', cell: ({ circumstances }, nameOf) => labelsText(circumstances.destinations, nameOf) },
  ...more,
  { name: 'Recorded by', cell: ({ event }) => memberName(names, event.member) },
  { name: 'Recorded (UTC)', cell: ({ event }) => utcText(event.recordTime) },
  { name: 'Remark', cell: ({ remark }) => remark },
  { name: 'Transaction', cell: ({ event }) => event.transaction },
];

export const eventsSheet: PageHandler = async (call, query) => {
  let oldestHeight = 1;
  return spreadsheet(call, {
    name: 'events',
    columns: eventColumns(await fetchNames(call, [])),
    pages: everyPage(async cursor => {
      const page = await findEvents(call, { ...query, cursor }, ITEMS);
      if (page.ok) ({ oldestHeight } = page.value);
      return page;
    }),
    rowsOf: eventRows,
    idsOf: idsInEvent,
    missing: () => prunedRemark('events', oldestHeight),
  });
};

interface HistoryRow extends EventRow {
  readonly entry: HistoryEntry;
  /** What else took part in a transformation: the ingredients of a product, or the products of an ingredient. */
  readonly counterparts: readonly Thing[];
}

const NO_CIRCUMSTANCES: EventRow['circumstances'] = { places: [], documents: [], sources: [], destinations: [] };

/** A row for each amount of a lot that the event states, or else a single one. */
function historyRows(entry: HistoryEntry): readonly HistoryRow[] {
  const { id, lot, event, sent, madeBy } = entry;
  const isThis = (other: string | null): boolean => other !== null && canonicalUri(other) === id;
  const missing = sent === null && event.eventID !== null ? 'this node does not have the details: ask another' : null;
  const claimed = entry.unconfirmed ? 'unconfirmed: only a flagged event leads to this thing' : null;
  const remark = present([remarkOn(event), claimed, missing]).join('; ') || null;
  const row = { entry, event, circumstances: sent ?? NO_CIRCUMSTANCES, id, lot, remark };
  const rowOf = (role: NamedThing['role'], amount: ThingRow['amount']): HistoryRow => ({
    ...row,
    role: ROLES[role],
    amount,
    counterparts: (role === 'output' ? sent?.inputs : role === 'input' ? sent?.outputs : null) ?? [],
  });
  const lists = { object: sent?.things, output: sent?.outputs, input: sent?.inputs };
  const counted = Object.entries(lists).flatMap(([role, things = []]) =>
    things
      .filter(thing => thing.quantity !== null && isThis(thing.id))
      .map(thing => rowOf(role as keyof typeof lists, amountOf(thing))),
  );
  if (counted.length > 0) return counted;
  if (event.type === 'TransformationEvent') return [rowOf(event.hash === madeBy?.hash ? 'output' : 'input', null)];
  return [rowOf(isThis(sent?.parent ?? null) ? 'parent' : 'object', null)];
}

/** Things in a cell. The products of an event can be a thousand bottles. */
const LISTED_MAX = 20;

const HISTORY_COLUMNS: readonly SheetColumn<HistoryRow>[] = [
  {
    name: 'In',
    cell: ({ entry: { event, sent }, role }, nameOf) => {
      const container = event.container ?? (role === ROLES.parent ? null : sent?.parent);
      return container ? labelsText([container], nameOf) : null;
    },
  },
  {
    name: 'Made from or into',
    cell: ({ counterparts }, nameOf) =>
      [
        ...counterparts
          .slice(0, LISTED_MAX)
          .map(({ id, quantity, unit }) =>
            [labelsText([id], nameOf), ...(quantity === null ? [] : [quantityText(quantity, unit)])].join(' '),
          ),
        ...(counterparts.length > LISTED_MAX ? [`${counterparts.length - LISTED_MAX} more`] : []),
      ].join(', '),
  },
  { name: 'Made at', cell: ({ entry }, nameOf) => labelsText(entry.madeAt, nameOf) },
  { name: 'Local time', cell: ({ entry }) => entry.sent?.localTime ?? null },
  {
    name: 'Details',
    cell: ({ entry }) => entry.sent?.additions.map(([name, value]) => `${termText(name)}: ${value}`).join('; ') ?? null,
  },
];

export const historySheet: PageHandler = async (call, { id = '' }) =>
  spreadsheet(call, {
    name: fileName('history', segment(canonicalUri(id))),
    columns: eventColumns(await fetchNames(call, []), HISTORY_COLUMNS),
    pages: historyOf(call, id),
    rowsOf: historyRows,
    idsOf: row => [
      ...idsInEvent(row),
      ...present([row.entry.event.container, row.entry.sent?.parent, ...row.entry.madeAt]),
      ...row.counterparts.slice(0, LISTED_MAX).map(({ id }) => id),
    ],
  });
