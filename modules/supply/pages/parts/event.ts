/**
 * Describes an EPCIS event in words. It reads the event as it was sent, which the ledger may have refused. Anything
 * that does not have the form of an event is left out of the description; the page also shows the original text.
 */

import type { FoundEvent } from '../../../../client/api.ts';
import { tryParseJson } from '../../../../client/rpc/untrusted-json.ts';
import {
  capitalize,
  ENTRIES_MAX,
  type Fact,
  facts,
  folded,
  foldedList,
  type Html,
  html,
  joined,
  memberUrl,
  type Part,
  timeElement,
  utcText,
} from '../../../../explorer/module.ts';
import { additionsOf, termText } from '../../client/event-additions.ts';
import { lastPart } from '../../queries/search-terms.ts';
import { type Issuers, issuerOf } from './issuers.ts';
import { cbvText, cbvWord, documentText, itemLabelHtml, unitText } from './labels.ts';
import { itemLink, memberText, orderLink, placeLink, stepLink, type Thing, thingLink } from './links.ts';

export interface EventSummary {
  readonly type: string;
  readonly action: string | null;
  readonly step: string | null;
  /** The dispositions that the event sets, including the persistent ones. */
  readonly dispositions: readonly string[];
  /** The persistent dispositions that the event ends. */
  readonly ended: readonly string[];
  readonly time: string | null;
  /** The same time by the clocks there. */
  readonly localTime: string | null;
  readonly isDeclaration: boolean;
  readonly parent: string | null;
  readonly things: readonly Thing[];
  readonly inputs: readonly Thing[];
  readonly outputs: readonly Thing[];
  readonly documents: readonly Document[];
  readonly places: readonly string[];
  readonly sources: readonly string[];
  readonly destinations: readonly string[];
  readonly readings: readonly Reading[];
  /** Addresses or other ids of certificates. */
  readonly certificates: readonly string[];
  /** See {@link additionsOf}. */
  readonly additions: readonly (readonly [name: string, value: string])[];
}

/** An order, an invoice or another business transaction, with the name of its type. */
interface Document {
  readonly kind: string;
  readonly id: string;
}

/** A sensor report. */
export interface Reading {
  /** Such as `Temperature`. */
  readonly what: string;
  /** Such as `-2 to 4.1 °C`; empty if the report contains no value that is known here. */
  readonly value: string;
  readonly numbers: Readonly<Record<'value' | 'least' | 'mean' | 'most', number | null>>;
  /** Such as `°C`; empty if none is stated. */
  readonly unit: string;
  /** The id of the substance or organism that was measured. */
  readonly substance: string | null;
  /** Such as `ALARM_CONDITION`. */
  readonly exception: string | null;
  readonly time: string | null;
}

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const textOf = (value: unknown): string | null => (typeof value === 'string' ? value : null);
const numberOf = (value: unknown): number | null => (Number.isFinite(value) ? (value as number) : null);
const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const ids = (value: unknown): readonly string[] =>
  listOf(value).flatMap(entry => (typeof entry === 'string' ? [entry] : []));

/** Parses an event; null if the text is not a JSON object. */
export function parseEvent(text: string): EventSummary | null {
  const event = tryParseJson(text);
  if (!isFields(event)) return null;
  const { persistentDisposition } = event;
  const persistent = (name: 'set' | 'unset') =>
    isFields(persistentDisposition) ? [persistentDisposition[name]].flat() : [];
  return {
    type: textOf(event.type) ?? 'Event',
    action: textOf(event.action),
    step: textOf(event.bizStep),
    dispositions: ids([event.disposition, ...persistent('set')]),
    ended: ids(persistent('unset')),
    time: textOf(event.eventTime),
    localTime: localTimeText(textOf(event.eventTime) ?? '', textOf(event.eventTimeZoneOffset) ?? ''),
    isDeclaration: isFields(event.errorDeclaration),
    parent: textOf(event.parentID),
    things: [
      ...items(event.epcList),
      ...items(event.childEPCs),
      ...quantities(event.quantityList),
      ...quantities(event.childQuantityList),
    ],
    inputs: [...items(event.inputEPCList), ...quantities(event.inputQuantityList)],
    outputs: [...items(event.outputEPCList), ...quantities(event.outputQuantityList)],
    documents: listOf(event.bizTransactionList)
      .filter(isFields)
      .flatMap(({ type, bizTransaction: id }) =>
        typeof id === 'string' ? [{ kind: documentText(textOf(type)), id }] : [],
      ),
    places: ids([...new Set([event.readPoint, event.bizLocation].map(place => (isFields(place) ? place.id : null)))]),
    sources: ids(listOf(event.sourceList).map(party => (isFields(party) ? party.source : null))),
    destinations: ids(listOf(event.destinationList).map(party => (isFields(party) ? party.destination : null))),
    readings: listOf(event.sensorElementList).filter(isFields).flatMap(readingsOf),
    certificates: ids([event.certificationInfo].flat()),
    additions: additionsOf(event),
  };
}

/** Such as `2026-12-01 07:30:00 -08:00`; null if the time or the time zone is not valid. */
function localTimeText(time: string, zone: string): string | null {
  const [, sign, hours, minutes] = /^([+-])(\d\d):(\d\d)$/.exec(zone) ?? [];
  const offsetMs = Number(`${sign}1`) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  const local = new Date(Date.parse(time) + offsetMs);
  return Number.isNaN(local.getTime()) ? null : `${utcText(local.toISOString())} ${zone}`;
}

const readingsOf = ({ sensorMetadata, sensorReport }: Fields): readonly Reading[] =>
  listOf(sensorReport)
    .filter(isFields)
    .map(report => ({
      what: textOf(report.type) ?? 'Reading',
      value: measuredValue(report),
      numbers: {
        value: numberOf(report.value),
        least: numberOf(report.minValue),
        mean: numberOf(report.meanValue),
        most: numberOf(report.maxValue),
      },
      unit: unitText(textOf(report.uom) ?? ''),
      substance: textOf(report.chemicalSubstance) ?? textOf(report.microorganism),
      exception: textOf(report.exception),
      time: textOf(report.time) ?? (isFields(sensorMetadata) ? textOf(sensorMetadata.time) : null),
    }));

function measuredValue({ uom, ...report }: Fields): string {
  const unit = typeof uom === 'string' ? ` ${unitText(uom)}` : '';
  const describe = (name: string, words: (value: string) => string): readonly string[] =>
    ['number', 'string', 'boolean'].includes(typeof report[name]) ? [words(String(report[name]))] : [];
  const limits = [...describe('minValue', least => `from ${least}`), ...describe('maxValue', most => `up to ${most}`)];
  return [
    ...describe('value', value => value + unit),
    ...(limits.length === 0 ? [] : [limits.join(' ') + unit]),
    ...describe('meanValue', mean => `${mean}${unit} on average`),
    ...['stringValue', 'booleanValue', 'uriValue'].flatMap(name => describe(name, value => value)),
  ].join(', ');
}

const items = (value: unknown): readonly Thing[] => ids(value).map(id => ({ id, quantity: null, unit: null }));

const quantities = (value: unknown): readonly Thing[] =>
  listOf(value).flatMap(element => {
    if (!isFields(element) || typeof element.epcClass !== 'string') return [];
    const { epcClass, quantity, uom } = element;
    const isGiven = typeof quantity === 'number' || typeof quantity === 'string';
    return [{ id: epcClass, quantity: isGiven ? String(quantity) : null, unit: textOf(uom) }];
  });

/** Names for events without a business step, by type and action. */
const TITLES: ReadonlyMap<string, string> = new Map([
  ['ObjectEvent ADD', 'commissioning'],
  ['ObjectEvent DELETE', 'decommissioning'],
  ['AggregationEvent ADD', 'packing'],
  ['AggregationEvent DELETE', 'unpacking'],
  ['AssociationEvent ADD', 'fitting'],
  ['AssociationEvent DELETE', 'removal'],
  ['TransactionEvent ADD', 'business transaction'],
  ['TransactionEvent DELETE', 'end of a business transaction'],
]);

/** Names what happened, as a noun. */
export function eventTitle(type: string, action: string | null, step: string | null): string {
  if (type === 'OpeningStock') return 'Opening stock';
  if (type === 'TransformationEvent') return 'Transformation';
  return capitalize(step === null ? (TITLES.get(`${type} ${action}`) ?? 'observation') : cbvText(step));
}

/** The first thing, and how many more there are. */
export function summarizeThings(things: readonly Thing[]): Part {
  const [first, ...more] = things;
  if (first === undefined) return 'nothing';
  return [thingLink(first), more.length === 0 ? null : ` and ${more.length} more`];
}

/** The condition that an event leaves things in. */
const dispositionText = (disposition: string): Part =>
  cbvWord(disposition) === 'recalled' ? html`<strong class="fault">recalled</strong>` : cbvText(disposition);

/** Conditions that most steps leave things in. After `Receiving`, `in progress` would read as if it had not ended. */
const USUAL_DISPOSITIONS: ReadonlySet<string> = new Set(['active', 'in_progress']);

/** Adds to the name of an event the conditions that are not the usual ones. */
export const withDispositions = (title: Part, { dispositions, ended }: Conditions): Part =>
  joined([
    title,
    ...firstOf(
      [...new Set(dispositions.map(cbvWord))].filter(word => !USUAL_DISPOSITIONS.has(word)),
      dispositionText,
    ),
    ...firstOf(ended, disposition =>
      cbvWord(disposition) === 'recalled' ? 'no longer recalled by this member' : `no longer ${cbvText(disposition)}`,
    ),
  ]);

export type Conditions = Pick<EventSummary, 'dispositions' | 'ended'>;

/** The conditions that an event begins and ends, as far as the answer that lists it tells. */
export function conditionsOf(
  event: Pick<FoundEvent, 'disposition'> & Partial<Pick<FoundEvent, 'persistentDisposition'>>,
): Conditions {
  const { set = [], unset: ended = [] } = event.persistentDisposition ?? {};
  return { dispositions: ids([event.disposition, ...set]), ended };
}

/** The beginning of a list in a row, whose link to the details leads to the rest. */
const firstOf = <T>(items: readonly T[], show: (item: T) => Part): readonly Part[] => [
  ...items.slice(0, ENTRIES_MAX).map(show),
  ...(items.length > ENTRIES_MAX ? [`and ${items.length - ENTRIES_MAX} more`] : []),
];

/** Describes an event in one line: what happened, to what, and the resulting condition. */
export function eventWords(event: EventSummary): Html {
  const action = actionWords(event);
  return event.isDeclaration ? action : html`${withDispositions(action, event)}`;
}

/** The inputs and products of a transformation, with their amounts. */
export const transformedWords = ({ inputs, outputs }: EventSummary): Html =>
  html` of ${summarizeThings(inputs)} into ${summarizeThings(outputs)}`;

function actionWords(event: EventSummary): Html {
  const { type, action, step, parent, things } = event;
  const title = eventTitle(type, action, step);
  if (event.isDeclaration) return html`Error declaration: ${title.toLowerCase()} of ${summarizeThings(things)}`;
  if (type === 'TransformationEvent') return html`${title}${transformedWords(event)}`;
  if (parent === null) return html`${title} of ${summarizeThings(things)}`;
  // Unpacking without naming any contents takes out everything.
  if (things.length === 0) return html`${title} of ${itemLink(parent)}`;
  const preposition = action === 'ADD' ? 'into' : action === 'DELETE' ? 'out of' : 'in';
  return html`${title} of ${summarizeThings(things)} ${preposition} ${itemLink(parent)}`;
}

/** Shows the time of an event, which was written with the time zone of its place. */
function timeOf(text: string): Part {
  const time = Date.parse(text);
  return Number.isNaN(time) ? text : timeElement(new Date(time).toISOString());
}

/** Adds the member that issued the id, if it is known and not `recorder`, which the same row names anyway. */
function withIssuer(issuers: Issuers, id: string, shown: Part, recorder: string | null = null): Part {
  const issuer = issuerOf(issuers, id);
  return issuer === null || issuer.id === recorder
    ? shown
    : [shown, html` <small>of <a href="${memberUrl(issuer.id)}">${issuer.name}</a></small>`];
}

export const placeWords = (issuers: Issuers, id: string, recorder: string | null = null): Html =>
  html`at ${withIssuer(issuers, id, placeLink(id), recorder)}`;

/** Where an event happened, and on which documents, for the details of a row that also names its `recorder`. */
export const circumstances = (
  issuers: Issuers,
  { places, documents }: Pick<EventSummary, 'places' | 'documents'>,
  recorder: string,
): readonly Part[] => [
  ...places.map(place => placeWords(issuers, place, recorder)),
  ...firstOf(documents, ({ kind, id }) => html`${kind} ${orderLink(id)}`),
];

/** The details that the one-line description leaves out, as names and values. */
export function eventFacts(event: EventSummary | null, issuers: Issuers): readonly Fact[] {
  if (event === null) return [];
  const isSummarized = [event.things, event.inputs, event.outputs].some(things => things.length > 1);
  const unlessSummarized = (things: readonly Thing[]): Part => (isSummarized ? foldedList(things, thingLink) : null);
  const inLine = <T>(items: readonly T[], show: (item: T) => Part): Part =>
    items.length === 0 ? null : folded(items, some => joined(some.map(show)));
  const andIssuer =
    (show: (id: string) => Part) =>
    (id: string): Part =>
      withIssuer(issuers, id, show(id));
  const additions = event.additions.map(([name, value]): Fact => [capitalize(termText(name)), memberText(value)]);
  const documents = Map.groupBy(event.documents, ({ kind }) => kind);
  return [
    ['Happened', event.time && timeOf(event.time)],
    ['Step', event.step && stepLink(event.step)],
    ['Things', unlessSummarized(event.things)],
    ['From', unlessSummarized(event.inputs)],
    ['Into', unlessSummarized(event.outputs)],
    ['Measured', foldedList(event.readings, readingWords)],
    ...additions.slice(0, ENTRIES_MAX),
    ['Further fields', additions.length > ENTRIES_MAX ? folded(additions.slice(ENTRIES_MAX), facts) : null],
    ['Disposition', inLine(event.dispositions, dispositionText)],
    ['No longer', inLine(event.ended, cbvText)],
    ['Where', inLine(event.places, andIssuer(placeLink))],
    ...[...documents].map(([kind, those]): Fact => [capitalize(kind), inLine(those, ({ id }) => orderLink(id))]),
    ['Certificate', inLine(event.certificates, memberText)],
    ['Source', inLine(event.sources, andIssuer(itemLabelHtml))],
    ['Destination', inLine(event.destinations, andIssuer(itemLabelHtml))],
  ];
}

function readingWords({ what, value, substance, exception, time }: Reading): Part {
  return [
    capitalize(termText(what)),
    value === '' ? null : ` ${value}`,
    substance === null ? null : html` of <code title="${substance}">${lastPart(substance)}</code>`,
    exception === null ? null : html`, <strong class="fault">${termText(exception)}</strong>`,
    time === null ? null : html` <small>${timeOf(time)}</small>`,
  ];
}
