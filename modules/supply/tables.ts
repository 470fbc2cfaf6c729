import { PLACE, type Recorded, type Table, table } from '../../client/module-tables.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { decodeResponseBase64 } from '../../client/transactions/transaction-file.ts';
import { type Bytes, EMPTY, fromUtf8 } from '../../ledger/types/bytes.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import type { RecordedContent } from './queries/captured-events.ts';
import { capturedBy, RECORDED_AGAIN } from './queries/captured-events.ts';
import { isAdmission } from './rules/admit.ts';
import { capture, isCapture } from './rules/capture.ts';
import { formatDecimal, parseDecimal } from './rules/epcis/decimal.ts';
import { type Id, readId } from './rules/epcis/epc-id.ts';
import type { Quantity } from './rules/epcis/event.ts';

/** An EPCIS event, or opening stock. */
interface SupplyRecord {
  readonly hash: string;
  readonly content: Partial<Omit<RecordedContent, 'type' | 'time'>> & { readonly type: string; readonly time: number };
  readonly bytes: Bytes | null;
}

/** Payloads as the API presents them. */
interface CaptureJson {
  readonly event: string;
  readonly ignoreFields: readonly string[];
}

interface StockJson {
  readonly heldSince: string;
  readonly ids: readonly string[];
  readonly amounts: readonly { readonly lot: string; readonly quantity: string; readonly unit: string | null }[];
}

function openingStock(hash: string, { heldSince, ids, amounts }: StockJson): SupplyRecord {
  const epcs = ids.map(id => readId(id, 'ids'));
  const quantities = amounts.map(({ lot, quantity, unit }) => ({
    class: readId(lot, 'amounts'),
    amount: parseDecimal(quantity),
    unit: unit ?? '',
  }));
  return { hash, content: { type: 'OpeningStock', time: Date.parse(heldSince), epcs, quantities }, bytes: null };
}

/** For `more`, see {@link capturedBy}. */
function readRecords(
  { transaction: { id, operations }, receipt }: Recorded,
  more: readonly string[] = [],
): readonly SupplyRecord[] {
  const encoded = operations.map(({ kind, payload }) => {
    if (!isCapture({ kind })) return { kind, payload: EMPTY };
    const { event, ignoreFields } = payload as CaptureJson;
    return operationOf(capture, { type: 'event', event: decodeResponseBase64(event), ignoreFields });
  });
  const events = [...capturedBy({ operations: encoded }, receipt as Receipt, more)];
  const admitted = operations.filter(isAdmission);
  return [
    ...events.filter(({ declaration }) => declaration === null),
    ...admitted.map(({ payload }) => openingStock(id, payload as StockJson)),
  ];
}

const FIRST_RECORDS: readonly string[] = ['supply.recorded', 'supply.flagged', 'supply.admitted'];

/** Both tables need them, and reading an event is most of the work. */
const read = new WeakMap<Recorded, readonly SupplyRecord[]>();

/** What a transaction has recorded for the first time. */
function recordsOf(recorded: Recorded): readonly SupplyRecord[] {
  if (!recorded.receipt.events.some(({ kind }) => FIRST_RECORDS.includes(kind))) return [];
  return read.getOrInsertComputed(recorded, readRecords);
}

const events = table({
  name: 'supply_events',
  version: 2,
  text:
    'Each EPCIS event and each admission of opening stock once, with the transaction that first recorded it. ' +
    'Attestations, error declarations and alerts are in `events`.',
  columns: {
    hash: ['text', 'Of the event; for opening stock, the id of the transaction.'],
    type: ['text', 'Such as `ObjectEvent`, or `OpeningStock`.'],
    event_time: ['time', 'When it happened.'],
    record_time: ['time', 'Of the block.'],
    action: ['text', '`ADD`, `OBSERVE` or `DELETE`.', 'or null'],
    biz_step: ['text', 'A URI, such as `https://ref.gs1.org/cbv/BizStep-shipping`.', 'or null'],
    disposition: ['text', 'A URI.', 'or null'],
    read_point: ['text', '', 'or null'],
    biz_location: ['text', '', 'or null'],
    voided: ['boolean', 'It was declared an error or retracted, and does not count.'],
    conflict: [
      'text',
      'The code with which it is flagged, until it is confirmed. A flagged event has no effect.',
      'or null',
    ],
    event: ['json text', 'Its JSON as it was captured; null for opening stock.', 'or null'],
    ...PLACE,
  },
  key: ['hash'],
  onTransaction(rows, recorded) {
    for (const { hash, content, bytes } of recordsOf(recorded))
      rows.insert({
        hash,
        type: content.type,
        event_time: formatTimestamp(content.time),
        record_time: recorded.time,
        action: content.action ?? null,
        biz_step: content.bizStep ?? null,
        disposition: content.disposition ?? null,
        read_point: content.readPoint ?? null,
        biz_location: content.bizLocation ?? null,
        voided: false,
        conflict: null,
        event: bytes && fromUtf8(bytes),
        height: recorded.height,
        transaction_index: recorded.index,
      });
    for (const { kind, attributes } of recorded.receipt.events) {
      const voided = kind === 'supply.voided' || (kind === 'supply.recorded' && attributes.void === 'true');
      const update = (fields: object): void => rows.change([attributes.hash!], row => row && { ...row, ...fields });
      if (voided) update({ voided });
      else if (RECORDED_AGAIN.includes(kind)) update({ voided, conflict: null });
      else if (kind === 'supply.flagged' || kind === 'supply.stillFlagged') update({ conflict: attributes.code! });
    }
  },
});

function itemsOf({ type, parent, ...lists }: SupplyRecord['content']) {
  const named = (role: string, ids: readonly Id[] = [], quantities: readonly Quantity[] = []) => [
    ...ids.map(({ uri }) => ({ role, item: uri, quantity: null, unit: null })),
    ...quantities.map(({ class: { uri }, amount, unit }) => ({
      role,
      item: uri,
      quantity: amount && formatDecimal(amount),
      unit: unit || null,
    })),
  ];
  const hasChildren = type === 'AggregationEvent' || type === 'AssociationEvent';
  return [
    ...named('parent', parent ? [parent] : []),
    ...named(hasChildren ? 'child' : 'object', lists.epcs, lists.quantities),
    ...named('input', lists.inputs, lists.inputQuantities),
    ...named('output', lists.outputs, lists.outputQuantities),
  ];
}

const hashesOf = ({ receipt }: Recorded, kind: string): readonly string[] =>
  receipt.events.filter(event => event.kind === kind).map(({ attributes }) => attributes.hash!);

const items = table({
  name: 'supply_event_items',
  version: 2,
  text:
    'The items, containers and lots that each event names. The contents of a container are named when they are ' +
    'packed, not when it moves.',
  columns: {
    event_hash: ['text', '`hash` in `supply_events`.'],
    item_index: ['integer', 'From 0.'],
    role: ['text', '`object`, `parent`, `child`, `input` or `output`.'],
    item: ['text', 'Its id in [the canonical form](../../modules/supply/spec/input.md#ids), however it was spelt.'],
    quantity: ['decimal', 'Of a lot or class, if the event states one.', 'or null'],
    unit: ['text', 'Such as `KGM`; null for pieces.', 'or null'],
    unconfirmed: ['boolean', 'The event is flagged: only the claim of its sender, which has moved nothing.'],
  },
  key: ['event_hash', 'item_index'],
  indexed: ['item'],
  onTransaction(rows, recorded) {
    const flagged = hashesOf(recorded, 'supply.flagged');
    for (const { hash, content } of recordsOf(recorded))
      for (const [at, item] of itemsOf(content).entries())
        rows.insert({ event_hash: hash, item_index: at, ...item, unconfirmed: flagged.includes(hash) });
    const confirmed = hashesOf(recorded, 'supply.confirmed');
    if (confirmed.length === 0) return;
    for (const { hash, content } of readRecords(recorded, RECORDED_AGAIN).filter(each => confirmed.includes(each.hash)))
      for (const at of itemsOf(content).keys()) rows.change([hash, at], row => row && { ...row, unconfirmed: false });
  },
});

export const supplyTables: readonly Table[] = [events, items];
