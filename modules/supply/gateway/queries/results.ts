/** Turns the pages of nodes into the documents that clients get. */
import { isJsonArray, isJsonObject, type Json, type JsonObject } from '../../../../ledger/types/json.ts';
import { EPCIS_CONTEXT, QUORATE_NAMESPACE } from '../../client/epcis-document.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import type { EpcFormat } from '../http/negotiation.ts';
import { type EventsPage, objectAt, RESULTS_BODY } from './repository.ts';

/** The standard fields that are ids, lists of ids, or have such fields inside. */
const WITH_IDS =
  /^(?:parentID|epcList|childEPCs|(?:in|out)putEPCList|(?:q|(?:child|input|output)Q)uantityList|epcClass|readPoint|bizLocation|id|(?:source|destination)(?:List)?)$/;

/** The hash of the event stays the same, because it is computed from Digital Links. */
function withDigitalLinks(value: Json): Json {
  if (typeof value === 'string') return /^urn:epc:/i.test(value) ? canonicalUri(value) : value;
  if (isJsonArray(value)) return value.map(withDigitalLinks);
  if (!isJsonObject(value)) return value;
  return new Map([...value].map(([name, field]) => [name, WITH_IDS.test(name) ? withDigitalLinks(field) : field]));
}

export interface Presentation {
  readonly epcFormat: EpcFormat;
  readonly queryName?: string;
  readonly subscriptionID?: string;
}

export function resultsOf(
  { body, events }: EventsPage,
  { epcFormat, queryName, subscriptionID }: Presentation,
): JsonObject {
  const eventList = epcFormat === 'Never_Translates' ? events : events.map(withDigitalLinks);
  const results = new Map<string, Json>([['queryName', queryName ?? 'SimpleEventQuery']]);
  if (subscriptionID !== undefined) results.set('subscriptionID', subscriptionID);
  results.set('resultsBody', new Map(objectAt(body, ...RESULTS_BODY)).set('eventList', eventList));
  return new Map(body).set('epcisBody', new Map([['queryResults', results]]));
}

/** Adds to the context of an event what it has from the document of a node. */
export const standalone = (event: JsonObject): JsonObject =>
  new Map(event).set('@context', [
    ...[event.get('@context') ?? EPCIS_CONTEXT].flat(),
    new Map([['quorate', QUORATE_NAMESPACE]]),
  ]);
