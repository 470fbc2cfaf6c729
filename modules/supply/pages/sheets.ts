/** Lists as spreadsheets, to sort and filter them, or to hand them to an authority. */

import type { FoundEvent, NamedThing, RecallStep, Stock, SupplyEvent, Whereabouts } from '../../../client/api.ts';
import {
  everyPage,
  fetchNames,
  fileName,
  type Names,
  notFound,
  PAGE_SIZE,
  type PageHandler,
  prunedRemark,
  redirect,
  utcText,
} from '../../../explorer/module.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { termText } from '../client/event-additions.ts';
import { fetchStanding } from '../client/recall-standing.ts';
import { isAffected, isToInspect } from '../client/recall-summary.ts';
import { type ListedConcern, recallEndText, recallReasonText, recallText } from '../client/recalls.ts';
import { lotNumberOf } from '../queries/barcode.ts';
import { lastPart } from '../queries/search-terms.ts';
import { canonicalUri } from '../rules/epcis/epc-id.ts';
import { segment } from '../rules/state-keys.ts';
import { readFilter } from './event-filter.ts';
import { findEvents, placesOf } from './events.ts';
import { type Conditions, conditionsOf, type EventSummary, eventTitle } from './parts/event.ts';
import { type HistoryEntry, historyOf } from './parts/history.ts';
import { cbvText, documentText, itemLabelOf, itemLabelText, quantityText, unitText } from './parts/labels.ts';
import { eventsUrl, type Thing } from './parts/links.ts';
import { fetchConcerns, subjectIn } from './parts/recalls.ts';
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

interface CheckedStep extends RecallStep {
  /** How the recalls that are in force concern it; undefined if none does, or if this recall is one of them. */
  readonly concern: ListedConcern | undefined;
}

interface RecallRow extends ThingRow {
  readonly step: CheckedStep;
  readonly where: Whereabouts | null;
}

const ONE_ITEM = { quantity: '1', unit: null };

/** A row for each place where some of a thing is. */
function recallRows(step: CheckedStep): readonly RecallRow[] {
  const { id, lot, where, stock, stockIncomplete } = step;
  const row = { step, id, lot, where, amount: where && ONE_ITEM };
  const places = stock.map(part => {
    const { quantity, unit } = part;
    return { ...row, where: part, amount: quantity === null ? null : { quantity, unit } };
  });
  return stockIncomplete || places.length === 0 ? [...places, row] : places;
}

function affectedText(step: RecallStep, isHypothetical: boolean): string {
  if (isAffected(step)) return (isHypothetical ? 'would be' : 'yes') + (step.unconfirmed ? ', unconfirmed' : '');
  if (!isToInspect(step)) return 'no';
  return isHypothetical ? 'would have to be checked' : 'to be checked';
}

const isCertain = (step: RecallStep, isHypothetical: boolean): boolean =>
  !isHypothetical && isAffected(step) && !step.unconfirmed;

const recallColumns = (names: Names, isHypothetical: boolean): readonly SheetColumn<RecallRow>[] => [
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
  {
    name: isHypothetical ? 'Affected (hypothetical)' : 'Affected',
    cell: ({ step }) => affectedText(step, isHypothetical),
  },
  {
    name: 'Why',
    cell: ({ step: { reason, reachedFrom, void: isVoid, unconfirmed } }, nameOf) =>
      [
        recallReasonText(reason) + (reachedFrom === null ? '' : ` ${labelsText([reachedFrom], nameOf)}`),
        ...(isVoid ? ['by an event that was declared an error'] : []),
        ...(unconfirmed ? ['by an unconfirmed event'] : []),
      ].join(', '),
  },
  {
    name: 'Recalls in force',
    cell({ step }) {
      if (isCertain(step, isHypothetical)) return 'Affected by this recall';
      return step.concern === undefined ? 'none' : recallText(step.concern, step.id);
    },
  },
];

const memberName = (names: Names, id: string | null): string | null => id && (names.members.get(id) ?? id);

export const recallSheet: PageHandler = async (call, query) => {
  const subject = subjectIn(query);
  const pages = everyPage(cursor => call('supply_recall', { ...subject, limit: ITEMS, cursor }));
  let first: readonly RecallStep[] = [];
  while (first.length === 0) {
    const { value: page } = await pages.next();
    if (!page) return notFound('this event recalls nothing, or its recall has ended', 'search for the item or lot');
    if (!page.ok) return page;
    first = page.value;
  }
  const { id } = first[0]!;
  const { recalls, isHypothetical } = await fetchStanding(call, id, subject.event, PAGE_SIZE);
  if (isHypothetical === null)
    return err({
      code: 'BUSY',
      message: `it is not known whether it is recalled: ${recalls.incompleteReason}`,
      hint: 'try again',
    });
  const checked = async (steps: readonly RecallStep[]): Promise<readonly CheckedStep[]> => {
    const uncertain = steps.filter(step => !isCertain(step, isHypothetical)).map(step => step.id);
    const concerns = await fetchConcerns(call, uncertain, () => false);
    return steps.map(step => ({ ...step, concern: concerns.get(step.id) }));
  };
  async function* checkedPages(): AsyncGenerator<Result<readonly CheckedStep[], Fault>, void> {
    yield ok(await checked(first));
    for await (const page of pages) yield page.ok ? ok(await checked(page.value)) : page;
  }
  return spreadsheet(call, {
    name: fileName(
      isHypothetical ? 'hypothetical-recall' : 'recall',
      subject.event === undefined ? segment(id) : `event-${subject.event.slice(0, 8)}`,
    ),
    columns: recallColumns(await fetchNames(call, []), isHypothetical),
    pages: checkedPages(),
    rowsOf: recallRows,
    idsOf: ({ id, step, where }) => present([id, step.reachedFrom, where?.to, where?.container]),
  });
};

interface EventRow extends ThingRow {
  readonly event: Omit<SupplyEvent, 'container'>;
  readonly circumstances: Pick<EventSummary, 'places' | 'documents' | 'sources' | 'destinations'>;
  readonly conditions: Conditions;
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

/** A row for each thing that an event names, or one if it names none. */
function eventRows(event: FoundEvent): readonly EventRow[] {
  const { things, orders } = event;
  const circumstances = {
    places: placesOf(event),
    documents: orders.map(({ type, id }) => ({ kind: documentText(type), id })),
    sources: event.sources.map(party => party.id),
    destinations: event.destinations.map(party => party.id),
  };
  const row = {
    event,
    circumstances,
    conditions: conditionsOf(event),
    lot: null,
    remark: remarkOn(event) ?? recallEndText(event),
  };
  const rows = things.map(thing => ({
    ...row,
    id: thing.id,
    lot: thing.lot ?? null,
    role: ROLES[thing.role],
    amount: amountOf(thing),
  }));
  return rows.length > 0 ? rows : [{ ...row, id: null, amount: null, role: null }];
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
  {
    name: 'Disposition',
    cell: ({ conditions: { dispositions, ended } }) =>
      [...new Set(dispositions.map(cbvText)), ...ended.map(each => `no longer ${cbvText(each)}`)].join(', '),
  },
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
  const read = await readFilter(call, query);
  if (!read.ok) return read;
  const { filter, choice } = read.value;
  if (choice !== null) return redirect(eventsUrl(filter));
  // A list of recalls that lacks those of the ingredients would read as an all-clear.
  const isOfRecalls = filter.epc !== undefined && filter.disposition === 'recalled';
  const [concern] = isOfRecalls ? (await fetchConcerns(call, [filter.epc!], () => false)).values() : [];
  let oldestHeight = 1;
  return spreadsheet(call, {
    name: 'events',
    columns: eventColumns(await fetchNames(call, [])),
    pages: everyPage(async cursor => {
      const page = await findEvents(call, filter, { limit: ITEMS, cursor, allThings: true });
      if (page.ok) ({ oldestHeight } = page.value);
      return page;
    }),
    rowsOf: eventRows,
    idsOf: idsInEvent,
    missing: () =>
      present([
        prunedRemark('events', oldestHeight),
        concern && `${recallText(concern, filter.epc!)}: see its page.`,
      ]).join(' '),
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
  const row = {
    entry,
    event,
    circumstances: sent ?? NO_CIRCUMSTANCES,
    conditions: sent ?? conditionsOf(event),
    id,
    lot,
    remark,
  };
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
      counterparts
        .map(({ id, quantity, unit }) =>
          [labelsText([id], nameOf), ...(quantity === null ? [] : [quantityText(quantity, unit)])].join(' '),
        )
        .join(', '),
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
      ...row.counterparts.slice(0, NAMED_MAX).map(({ id }) => id),
    ],
  });
