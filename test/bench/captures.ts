/**
 * Signs transactions of a given size that each capture an EPCIS event of a new item: the large transactions of a supply
 * network.
 */

import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import type { ChainId, Millis } from '../../ledger/types/ids.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import { capture } from '../../modules/supply/rules/capture.ts';
import type { Sender } from '../support/funded-network.ts';
import { VALID_MS } from './load.ts';
import { type PackedTransactions, pack } from './packed-transactions.ts';

const CONTEXT = [
  'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
  { example: 'https://ns.example.com/epcis/' },
];
/** No member of the benchmark network owns this company prefix, so any sender may observe an item first. */
const ITEM = 'urn:epc:id:sgtin:9521321.012345.';
/** The first serial number. All have the same number of digits, so that all events have the same length. */
const SERIAL_FROM = 10 ** 8;

let serial = SERIAL_FROM;

/** Returns an event that observes objects, unless `fields` say otherwise. */
export const objectEvent = (time: Millis, fields: object): Uint8Array =>
  utf8(
    JSON.stringify({
      '@context': CONTEXT,
      type: 'ObjectEvent',
      action: 'OBSERVE',
      eventTime: new Date(time).toISOString(),
      eventTimeZoneOffset: '+00:00',
      ...fields,
    }),
  );

/** Returns an event that observes a new item. `note` is an extension field, which pads the event. */
export const observation = (time: Millis, note: string): Uint8Array =>
  objectEvent(time, { epcList: [`${ITEM}${serial++}`], 'example:note': note });

/** Signs a transaction that captures events at `time`. */
export function signEvents(
  chainId: ChainId,
  { address, key }: Pick<Sender, 'address' | 'key'>,
  events: readonly Uint8Array[],
  time = Date.now(),
) {
  const operations = events.map(event => operationOf(capture, { type: 'event', event, ignoreFields: [] }));
  return signTransaction(createTransactionBody({ chainId, sender: address, validUntil: time + VALID_MS, operations }), [
    key,
  ]);
}

/** Signs the capture of an {@link observation} at `time`. */
const signCapture = (chainId: ChainId, sender: Sender, time: Millis, note: string) =>
  signEvents(chainId, sender, [observation(time, note)], time);

/**
 * Returns a function that signs transactions of `bytes` bytes with one event each. The senders take turns. If `bytes`
 * is too small for the required fields, the transactions are larger.
 */
export function packCaptures(bytes: number) {
  return (
    chainId: ChainId,
    senders: readonly Sender[],
    { count }: { readonly count: number },
    onProgress: (done: number) => void,
  ): PackedTransactions => {
    const now = Date.now();
    const signed = (at: number, note: string) => signCapture(chainId, senders[at % senders.length]!, now, note);
    const note = 'x'.repeat(Math.max(0, bytes - signed(0, '').size));
    return pack(count, i => {
      if (i % 500 === 499) onProgress(i + 1);
      return encodeTransaction(signed(i, note));
    });
  };
}
