/** Reads what members wrote into events for people, such as complaints. Only the transactions contain it. */

import type { SupplyEvent } from '../../../client/api.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { fromUtf8 } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { type SentEvent, sentEvents } from '../client/epcis.ts';
import { additionsOf, termText } from '../client/event-additions.ts';
import { hasHash } from '../rules/epcis/event.ts';

/** Each event can take a request. A pallet can have thousands. */
const EVENTS_MAX = 50;
const cbvText = (uri: string): string => termText(uri).replace(/^disp-/, '');

/** Characters shown of the remarks of an event. */
const TEXT_MAX = 300;

/** Returns the remarks in the first events, empty where there are none. Events that cannot be read are left out. */
export async function fetchRemarks(rpc: Rpc, events: readonly SupplyEvent[]): Promise<ReadonlyMap<Hash, string>> {
  const byTransaction = Map.groupBy(events.slice(0, EVENTS_MAX), event => event.transaction);
  const found = [...byTransaction].map(async ([transaction, group]) => {
    const known = await fetchTransaction(rpc, transaction);
    if (!known.ok) return [];
    const sent = sentEvents(known.value.body.operations);
    return group.map(({ hash }) => [hash, remarksIn(sent.find(({ event }) => hasHash(event, hash)))] as const);
  });
  return new Map((await Promise.all(found)).flat());
}

function remarksIn(sent: SentEvent | undefined): string {
  if (sent === undefined) return '';
  const { set, unset } = sent.event.persistentDisposition;
  const text = [
    ...set.map(each => `from now on ${cbvText(each)}`),
    ...unset.map(each => `no longer ${cbvText(each)}`),
    ...additionsOf(JSON.parse(fromUtf8(sent.json)!)).map(([name, value]) => `${termText(name)}: ${value}`),
  ].join('; ');
  return text.length > TEXT_MAX ? `${text.slice(0, TEXT_MAX)}…` : text;
}
