/** Describes the operations that record events, opening stock and master data. */

import type { KnownTransaction } from '../../../client/api.ts';
import {
  described,
  type Fact,
  foldedList,
  type Html,
  html,
  indented,
  link,
  type Names,
  type OperationContext,
  type OperationDescriptions,
  timeElement,
  transactionLink,
} from '../../../explorer/module.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { capturedHashes } from '../queries/captured-events.ts';
import { isCapture } from '../rules/capture.ts';
import { type EventSummary, eventFacts, eventWords, parseEvent, summarizeThings } from './parts/event.ts';
import { fetchIssuers, type Issuers } from './parts/issuers.ts';
import { itemLabelHtml } from './parts/labels.ts';
import { aboutUrl, type Thing, thingLink } from './parts/links.ts';
import { readingCharts } from './parts/reading-charts.ts';

/**
 * Length in base64. A list may contain dozens of events, so longer ones are not parsed for their line in it. Most
 * networks do not allow events of this length.
 */
const EVENT_READ_LENGTH_MAX = 176 * 1024;

interface Stock {
  readonly heldSince: string;
  readonly ids: readonly string[];
  readonly amounts: readonly { readonly lot: string; readonly quantity: string; readonly unit: string | null }[];
}

const thingsIn = ({ ids, amounts }: Stock): readonly Thing[] => [
  ...ids.map(id => ({ id, quantity: null, unit: null })),
  ...amounts.map(({ lot, quantity, unit }) => ({ id: lot, quantity, unit })),
];

interface Captured {
  readonly event?: string;
}

/** Null if the event is too long to read for a list, or does not have the form of an event. */
function readCaptured({ event = '' }: Captured): EventSummary | null {
  return event.length > EVENT_READ_LENGTH_MAX ? null : parseEvent(decoded(event));
}

/** The event with this hash that a transaction records; null if it is too long to read for a list. */
export function eventIn({ transaction, receipt }: KnownTransaction, hash: Hash): EventSummary | null {
  const captures = transaction.operations.filter(isCapture);
  const captured = captures[capturedHashes(receipt?.events ?? []).indexOf(hash)];
  return captured === undefined ? null : readCaptured(captured.payload as Captured);
}

const decoded = (base64: string): string => Buffer.from(base64, 'base64').toString('utf8');

const stockFacts = (stock: Stock): readonly Fact[] => [
  ['Held since', timeElement(stock.heldSince)],
  ['Things', foldedList(thingsIn(stock), thingLink)],
];

/** The events of a transaction share the issuers, which take a call for each member. Each page has its own names. */
const issuersOfPage = new WeakMap<Names, Promise<Issuers>>();

async function captureFacts({ event = '' }: Captured, { call, names }: OperationContext): Promise<readonly Fact[]> {
  const issuers = issuersOfPage.get(names) ?? fetchIssuers(call, names);
  issuersOfPage.set(names, issuers);
  const parsed = parseEvent(decoded(event));
  return [...eventFacts(parsed, await issuers), ['Over time', parsed && readingCharts([parsed])]];
}

function captureWords(payload: Captured): Html {
  const event = readCaptured(payload);
  return event === null ? html`Record of an event` : eventWords(event);
}

const capture = described(captureWords, {
  facts: captureFacts,
  sent: ({ event }) => (event === undefined ? null : indented(decoded(event))),
});

interface Described {
  readonly elements: readonly { readonly id: string }[];
  readonly replace: boolean;
}

const describedLink = ({ id }: { readonly id: string }): Html => itemLabelHtml(id, name => link(aboutUrl(id), name));

function describeWords({ elements: [first, ...more], replace }: Described): Html {
  const what =
    first === undefined ? 'nothing' : [describedLink(first), more.length === 0 ? null : ` and ${more.length} more`];
  return html`${replace ? 'New master data' : 'Master data'} of ${what}`;
}

export const operations: OperationDescriptions = {
  'supply.admit': described<Stock>(stock => html`Opening stock: ${summarizeThings(thingsIn(stock))}`, {
    facts: stockFacts,
  }),
  'supply.admitMore': described<Stock>(stock => html`Further opening stock: ${summarizeThings(thingsIn(stock))}`, {
    facts: stockFacts,
  }),
  'supply.retract': described<{ admission: string }>(
    ({ admission }) => html`Retraction of the opening stock admitted by ${transactionLink(admission)}`,
  ),
  'supply.capture': capture,
  'supply.captureOrFlag': capture,
  'supply.describe': described(describeWords, {
    facts: ({ elements }) => [['Ids', elements.length < 2 ? null : foldedList(elements, describedLink)]],
  }),
};
