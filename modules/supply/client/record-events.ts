/** Records EPCIS events that were collected earlier, such as the scans of a device that had no connection. */

import type { FinalReceipt } from '../../../client/api.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { BatchSender, isTooMuch } from '../../../client/transactions/batches.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { sendTransaction, type TransactionOptions } from '../../../client/transactions/send.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { err, type Fault } from '../../../ledger/types/errors.ts';
import { OPERATIONS_MAX } from '../../../ledger/types/transaction.ts';
import { capture, EVENT_BYTES_MAX } from '../rules/capture.ts';
import { canonicalUri } from '../rules/epcis/epc-id.ts';
import { type EpcisEvent, readEvent } from '../rules/epcis/event.ts';
import { namedBy } from '../rules/record.ts';
import { findTakenEventIds } from './event-ids.ts';

export interface RecordedEvents<T> {
  readonly recorded: ReadonlySet<T>;
  /** The events that the ledger refused, or that were not sent because it would refuse them. */
  readonly refused: ReadonlyMap<T, Fault>;
  /** Why the other events were not sent, or have no known outcome; null if they only wait for one that was refused. */
  readonly fault: Fault | null;
}

/** Bound on the events of one transaction. Without it, long events would make a request that no node reads. */
const BYTES_MAX = 64 * 1024;

/** No operation has space for the event. */
const TOO_LONG: Fault = {
  code: 'TRANSACTION_TOO_LARGE',
  message: `the event is longer than ${EVENT_BYTES_MAX} bytes, which no network accepts`,
  hint: 'divide it',
};
/** The fields that name the objects of an event. */
const OBJECTS = /^(?:parentID|epcList|childEPCs|(?:in|out)putEPCList|\w*[qQ]uantityList)$/;

interface Waiting<T> {
  readonly event: T;
  readonly json: Uint8Array;
  /** Null if it cannot be read. */
  readonly content: EpcisEvent | null;
  /** What the event names. */
  readonly ids: readonly string[];
  /** Why it is refused without being sent; null if the ledger decides. */
  readonly fault: Fault | null;
}

/**
 * Records events in the given order, many in each transaction. If one is refused, the later ones that name any of the
 * same things are held back, and so on: they may be wrong without it. The others are recorded.
 *
 * Afterwards, keep all events that are not in `recorded`, and call it again with these and newer ones. No event is
 * recorded twice, even if the result of a call was lost. `options` apply to each transaction.
 */
export async function recordEvents<T extends object>(
  rpc: Rpc,
  account: Signatory,
  events: readonly T[],
  options: TransactionOptions = {},
): Promise<RecordedEvents<T>> {
  const all = events.map(toWaiting);
  const recorded = new Set<T>();
  const faults = new Map(all.flatMap(entry => (entry.fault === null ? [] : [[entry, entry.fault] as const])));
  const contents = all.flatMap(({ content }) => content ?? []);
  const withdrawn = new Set(contents.filter(({ declaration }) => declaration !== null).map(({ hash }) => hash));
  const taken = await findTakenEventIds(
    rpc,
    account.address,
    contents.map(content => [content]),
    withdrawn,
  );
  if (!taken.ok) return { recorded, refused: holdBack(all, faults).refused, fault: taken.error };
  for (const entry of all) {
    const other = entry.content && taken.value.get(entry.content);
    if (other) faults.set(entry, unsentFault('EVENT_ID_TAKEN', other));
  }
  const sender = new BatchSender<Waiting<T>>(
    { countMax: OPERATIONS_MAX, bytesMax: BYTES_MAX, sizeOf: ({ json }) => json.length },
    async batch =>
      batch.some(({ json }) => json.length > EVENT_BYTES_MAX)
        ? err(TOO_LONG)
        : sendTransaction(rpc, account, batch.map(operationFor), options),
  );
  let { waiting } = holdBack(all, faults);
  while (waiting.length > 0) {
    const { batch, outcome } = await sender.sendFirst(waiting);
    if (outcome.ok) {
      for (const { event } of batch) recorded.add(event);
      waiting = waiting.slice(batch.length);
      continue;
    }
    const receipt = outcome.error.data?.receipt as FinalReceipt | undefined;
    if (receipt === undefined && !isTooMuch(outcome.error.code))
      return { recorded, refused: holdBack(all, faults).refused, fault: outcome.error };
    faults.set(batch[receipt?.operation ?? 0]!, outcome.error);
    waiting = holdBack(waiting, faults).waiting;
  }
  return { recorded, refused: holdBack(all, faults).refused, fault: null };
}

const operationFor = ({ json: event }: Waiting<unknown>) =>
  operationOf(capture, { type: 'event', event, ignoreFields: [] });

function toWaiting<T extends object>(event: T): Waiting<T> {
  const json = new TextEncoder().encode(JSON.stringify(event));
  const read = readEvent(json, [], EVENT_BYTES_MAX);
  if (read.ok) return { event, json, content: read.value, ids: [...namedBy(read.value)], fault: null };
  // Later events depend on one that cannot be read, too.
  const objects = Object.entries(event).filter(([name]) => OBJECTS.test(name));
  // A long event is sent by itself anyway, and may be refused for its length first.
  const fault = json.length > BYTES_MAX ? null : unsentFault(read.error.code, read.error.concerns);
  return { event, json, content: null, ids: urisIn(Object.fromEntries(objects)), fault };
}

const unsentFault = (code: string, concerns: string): Fault => ({
  code,
  message: `the ledger would refuse the event: ${refusalText(code)}${concerns === '' ? '' : ` (${concerns})`}`,
  hint: 'it was not sent: correct it',
});

function urisIn(value: unknown): readonly string[] {
  if (typeof value === 'string') return value.includes(':') ? [canonicalUri(value)] : [];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(urisIn) : [];
}

/**
 * Divides events into those that have a fault and those that can be sent. Leaves out the ones that name the same things
 * as an earlier one that has a fault, or is left out.
 */
function holdBack<T>(events: readonly Waiting<T>[], faults: ReadonlyMap<Waiting<T>, Fault>) {
  const held = new Set<string>();
  const refused = new Map<T, Fault>();
  const waiting = events.filter(entry => {
    if (!entry.ids.some(id => held.has(id))) {
      const fault = faults.get(entry);
      if (fault === undefined) return true;
      refused.set(entry.event, fault);
    }
    for (const id of entry.ids) held.add(id);
    return false;
  });
  return { waiting, refused };
}
