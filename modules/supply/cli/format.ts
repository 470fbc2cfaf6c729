/** Formats answers about items and lots as lines and trees. */

import { printable, table } from '../../../cli/module.ts';
import type {
  FoundEvent,
  NamedThing,
  RecallStep,
  Stock,
  StockLine,
  SupplyAlert,
  SupplyEvent,
  TraceStep,
  Whereabouts,
} from '../../../client/api.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { RecallSummary, Total } from '../client/recall-summary.ts';
import {
  clearedText,
  endText,
  isConclusive,
  needsNumber,
  type RecallStatus,
  recallEndText,
  recallLine,
  recallReasonText,
  recallText,
  unconfirmedMark,
} from '../client/recalls.ts';
import { lotNumberOf, parseScannedId } from '../queries/barcode.ts';
import { NO_NAMES, namedId, nameText } from './master-data/names.ts';

/** Says in a few words where something is. */
export function whereaboutsText({ status, member, to }: Whereabouts): string {
  const who = member ?? 'nobody';
  switch (status) {
    case 'held':
      return `held by ${who}`;
    case 'transit':
      return `in transit from ${who} to ${to ?? 'any member'}`;
    case 'leftNetwork':
      return to === null ? `sold by ${who}` : `left the network from ${who} to ${to}`;
    case 'consumed':
      return `consumed by ${who}`;
    case 'decommissioned':
      return `decommissioned by ${who}`;
    case 'inside':
      return 'in a container';
    case 'unknown':
      return 'outside the network, as far as is known';
  }
}

const quantityText = ({ quantity, unit }: Pick<StockLine, 'quantity' | 'unit'>): string =>
  quantity === null ? '' : `${quantity}${unit === null ? '' : ` ${unit}`}`;

/** An amount of a lot, which may be unknown. */
export const amountText = (amount: Pick<Stock, 'quantity' | 'unit'>): string =>
  amount.quantity === null ? 'an unknown amount' : quantityText(amount);

/** Shortens a URI of the CBV to its last word. Returns any other URI unchanged. */
const word = (uri: string | null): string => uri?.replace(/^https:\/\/ref\.gs1\.org\/cbv\/[A-Za-z]+-/, '') ?? '';

/** Lists events, the oldest first. `remarks` are the texts that members wrote into them. */
export const eventTable = (events: readonly SupplyEvent[], remarks: ReadonlyMap<Hash, string>): string => {
  const hasRemarks = events.some(({ hash }) => remarks.get(hash));
  return table(
    ['event time', 'what', 'by', 'height', 'hash', 'transaction', ...(hasRemarks ? ['remarks'] : [])],
    events.toReversed().map(event => [...eventRow(event), ...(hasRemarks ? [remarks.get(event.hash) ?? ''] : [])]),
  );
};

/** Says what kind of event it is, such as `ObjectEvent OBSERVE shipping`. */
export const stepText = ({ type, action, bizStep }: Pick<SupplyEvent, 'type' | 'action' | 'bizStep'>): string =>
  [type, action, word(bizStep)].filter(part => part !== null && part !== '').join(' ');

function marked(event: Pick<SupplyEvent, 'voidedBy' | 'unconfirmed' | 'conflict'>, text: string): string {
  if (event.voidedBy !== null) return `VOID ${text}`;
  if (event.conflict) return `UNCONFIRMED ${text} (${event.conflict.code})`;
  return event.unconfirmed ? `${text} (UNCONFIRMED that it was inside)` : text;
}

/** Returns the columns time, event, recorder, height, hash and transaction. */
function eventRow(event: SupplyEvent): string[] {
  const what = stepText(event);
  const fullText = event.container === null ? what : `${what} of ${event.container}`;
  const condition = event.disposition === null ? '' : `, ${word(event.disposition)}`;
  const shown = marked(event, fullText) + condition;
  const by = [event.member, ...event.attestedBy].join(' ');
  return [event.eventTime, shown, by, String(event.height), event.hash, event.transaction];
}

/** The conditions that an event begins and ends, apart from its usual disposition. */
const conditionsOf = ({ disposition, persistentDisposition: { set, unset } }: FoundEvent): readonly string[] => [
  ...new Set([...(word(disposition) === 'recalled' ? ['recalled'] : []), ...set.map(word)]),
  ...unset.map(each => `no longer ${word(each)}`),
];

/** Returns the columns time, step, things, place, recorder and transaction. */
export function foundEventRow(event: FoundEvent, names = NO_NAMES): string[] {
  const { eventTime, type, action, bizStep, things, thingsCount, readPoint, bizLocation, member } = event;
  const step = word(bizStep) || [type, action].filter(part => part !== null).join(' ');
  const named = things.find(thing => thing.role !== 'input');
  const used = things.find(thing => thing.role === 'input');
  const text = (thing: NamedThing) => `${namedId(names, thing.id)} ${quantityText(thing)}`.trimEnd();
  const shown = [...(named ? [text(named)] : []), ...(used ? [`from ${text(used)}`] : [])];
  const more = thingsCount - shown.length;
  return [
    eventTime,
    marked(event, [step, ...conditionsOf(event), recallEndText(event) ?? []].flat().join(', ')),
    [...(shown.length > 0 ? shown : ['nothing named']), ...(more > 0 ? [`and ${more} more`] : [])].join(' '),
    namedId(names, bizLocation ?? readPoint ?? ''),
    member,
    event.transaction,
  ];
}

export function stockTable(items: readonly StockLine[], names = NO_NAMES): string {
  const inbound = items.some(item => item.from !== undefined);
  const recallOf = ({ id, recall = 'none' }: StockLine): string => (recall === 'none' ? '' : recallText(recall, id));
  const isMarked = items.some(item => recallOf(item) !== '');
  const isNamed = items.some(({ id }) => names(id) !== null);
  return table(
    [
      'id',
      ...(isNamed ? ['name'] : []),
      'amount',
      'holds',
      ...(inbound ? ['from', 'to'] : []),
      ...(isMarked ? ['recall'] : []),
    ],
    items.map(item => [
      item.id,
      ...(isNamed ? [nameText(names, item.id)] : []),
      item.type === 'lot' ? amountText(item) : '',
      item.contents === 0 ? '' : item.contents,
      ...(inbound ? [item.from ?? '', item.to ?? 'any member'] : []),
      ...(isMarked ? [recallOf(item)] : []),
    ]),
  );
}

interface Branch {
  readonly id: string;
  /** The id of the parent; null for a root. */
  readonly parent: string | null;
  readonly text: string;
  /** More lines of text below it. */
  readonly more: readonly string[];
}

/** Deeper branches say their depth instead. Otherwise a chain of 4,000 steps would take 48 MB. */
const INDENTED_DEPTH_MAX = 40;

/**
 * Draws branches as a tree, each below its parent, once and in the given order. A branch whose parent is missing
 * becomes a root.
 */
export function tree(branches: readonly Branch[]): string {
  const ids = new Set<string | null>(branches.map(branch => branch.id));
  const children = Map.groupBy(branches, ({ id, parent }) => (parent !== id && ids.has(parent) ? parent : null));
  const lines: string[] = [];
  const seen = new Set<Branch>();
  // Use a stack instead of recursion, because a chain can have tens of thousands of steps.
  const stack = (children.get(null) ?? []).map(branch => ({ branch, lead: '', indent: '', depth: 0 })).reverse();
  for (let next = stack.pop(); next !== undefined; next = stack.pop()) {
    const { branch, lead, indent, depth } = next;
    if (seen.has(branch)) continue;
    seen.add(branch);
    const below = children.get(branch.id) ?? [];
    lines.push(lead + printable(branch.text));
    for (const line of branch.more) lines.push(`${indent}${below.length > 0 ? '│ ' : '  '}  ${printable(line)}`);
    const isIndented = depth < INDENTED_DEPTH_MAX;
    for (const [i, child] of [...below.entries()].reverse()) {
      const last = i === below.length - 1;
      stack.push({
        branch: child,
        lead: `${indent}${last ? '└─ ' : '├─ '}${isIndented ? '' : `[depth ${depth + 1}] `}`,
        indent: isIndented ? `${indent}${last ? '   ' : '│  '}` : indent,
        depth: depth + 1,
      });
    }
  }
  return lines.join('\n');
}

const doubtMark = (step: Pick<TraceStep, 'void' | 'unconfirmed'>): string =>
  step.void ? ' (only by a void event)' : unconfirmedMark(step);

const RELATIONS: Readonly<Record<TraceStep['relation'], string>> = {
  start: '',
  transformed: '',
  lot: ' (lot)',
  inside: ' (was in it)',
  around: ' (contained it)',
};

/** Other things that are listed below each thing that they lead to. All items of a lot lead to it. */
const OTHERS_SHOWN = 5;

export const traceTree = (steps: readonly TraceStep[], names = NO_NAMES): string =>
  tree(
    steps.map(step => ({
      id: step.id,
      parent: step.reachedFrom,
      text: namedId(names, step.id) + RELATIONS[step.relation] + doubtMark(step),
      more: [
        ...(step.event === null ? [] : [`event ${step.event}`]),
        ...step.alsoReachedFrom.slice(0, OTHERS_SHOWN).map(id => `also from ${id}`),
        ...(step.alsoReachedFrom.length > OTHERS_SHOWN
          ? [`and from ${step.alsoReachedFrom.length - OTHERS_SHOWN} more`]
          : []),
      ],
    })),
  );

/** Says whether something is recalled, with a line for each recall that concerns it. */
export function recallLines(status: RecallStatus, thing: string): string {
  const { recalled, incompleteReason, asOf, items, ended } = status;
  return [
    ...items.map(recall => recallLine(recall, thing)),
    ...(needsNumber(status, thing) ? ['Ask for the lot or the item to know whether yours is affected'] : []),
    ...(recalled === false ? [`${clearedText(status)} as of ${asOf}`] : []),
    ...ended.map(each => `The recall of ${each.id} by ${each.event.member} ${endText(each)}: ${each.end.time}`),
    ...(incompleteReason === null
      ? []
      : [
          `${isConclusive({ recalled, items }) ? 'Incomplete list' : 'Not known whether it is recalled'}: ` +
            incompleteReason,
        ]),
  ]
    .map(printable)
    .join('\n');
}

/** Lists the alerts of a thing. `events` are its events, which show who recorded each. */
export const alertLines = (alerts: readonly SupplyAlert[], events: readonly SupplyEvent[]): string =>
  alerts
    .flatMap(({ reason, member, event, time }) => {
      const recorder = events.find(({ hash }) => hash === event)?.member;
      const by = recorder === undefined ? '' : `recorded by ${recorder}, `;
      return [`Alert ${time}: ${refusalText(reason)}`, `  ${by}ask ${member}; event ${event}`];
    })
    .map(printable)
    .join('\n');

/** Says that an item is disputed. Its state names only the first of the members that report having it. */
export const disputedText = (alerts: readonly SupplyAlert[]): string =>
  alerts.some(({ reason }) => reason === 'DISPUTED')
    ? ', but another member also reports having it: see the alert'
    : '';

/**
 * Says that a scanned label names another lot than the one that is recorded. Copies often have a real serial number.
 */
export function otherLotText(scanned: string, recorded: string): string {
  const id = parseScannedId(scanned);
  const lot = id.ok ? id.value.lot : null;
  return lot === null || lot === recorded ? '' : `, but the label says ${lotNumberOf(lot) ?? lot}: this may be a copy`;
}

/** The lot number on the label of an item. */
const lotText = (lot: string | null): string => (lot === null ? '' : ` lot ${lotNumberOf(lot) ?? lot}`);

/** Shown for a lot that is in more places than a node searches. */
export const MORE_STOCK = 'perhaps more elsewhere';

export const recallTree = (steps: readonly RecallStep[], names = NO_NAMES): string =>
  tree(
    steps.map(step => ({
      id: step.id,
      parent: step.reachedFrom,
      text:
        `${namedId(names, step.id)}${lotText(step.lot)} [${recallReasonText(step.reason)}]` +
        `${step.where === null ? '' : ` ${whereaboutsText(step.where)}`}${doubtMark(step)}`,
      more: [
        ...step.stock.map((stock: Stock) => `${amountText(stock)} ${whereaboutsText(stock)}`),
        ...(step.stockIncomplete ? [MORE_STOCK] : []),
      ],
    })),
  );

const totalsText = (totals: readonly Total[]): string => totals.map(amountText).join(', ');

/** Lists the lots to name in a recall notice, and whom to contact. */
export function recallSummary({ lots, holders, toInspect, incompleteLots }: RecallSummary, names = NO_NAMES): string {
  const notice = table(
    ['lot', 'unsold', 'sold', 'used up'],
    lots.map(lot => [
      namedId(names, lot.id) + unconfirmedMark(lot),
      ...[lot.unsold, lot.sold, lot.used].map(totalsText),
    ]),
  );
  const calls = table(
    ['where', 'how much', 'lots'],
    holders.map(each => [
      whereaboutsText(each.where) + unconfirmedMark(each),
      totalsText(each.totals),
      each.lots.length,
    ]),
  );
  const others =
    'Also to be checked: things that these were packed in or with, ' +
    `or that may have been made from them (${toInspect})`;
  const incomplete = `Incomplete summary: there may be more of ${incompleteLots.join(', ')} elsewhere`;
  return [
    ...(incompleteLots.length === 0 ? [] : [printable(incomplete)]),
    notice,
    calls,
    ...(toInspect === 0 ? [] : [others]),
  ].join('\n\n');
}

const RECALL_HEAD = ['id', 'lot', 'reason', 'reached from', 'quantity', 'unit', 'status', 'member', 'to', 'container'];

/** Returns a row for each place of each thing, for a spreadsheet. Programs rely on the order of the columns. */
export const recallRows = (steps: readonly RecallStep[], names = NO_NAMES): string[][] =>
  placeRows(steps).map((row, i) => [...row, i === 0 ? 'name' : nameText(names, row[0]!)]);

const placeRows = (steps: readonly RecallStep[]): string[][] => [
  RECALL_HEAD,
  ...steps.flatMap(({ id, lot, reason, reachedFrom, where, stock, stockIncomplete, void: isVoid, unconfirmed }) => {
    const places = where === null ? stock : [{ ...where, quantity: '1', unit: null }];
    const reasonText = isVoid
      ? `${wordsOf(reason)}, by a void event`
      : wordsOf(reason) + (unconfirmed ? ', unconfirmed' : '');
    const rows = (places.length === 0 ? [null] : places).map(at =>
      [id, lot, reasonText, reachedFrom, at?.quantity, at?.unit, at?.status, at?.member, at?.to, at?.container].map(
        cell => cell ?? '',
      ),
    );
    return stockIncomplete
      ? [...rows, [id, lot ?? '', reasonText, reachedFrom ?? '', '', '', MORE_STOCK, '', '', '']]
      : rows;
  }),
];
