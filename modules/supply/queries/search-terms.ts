/**
 * The terms by which events can be found. A term is a name and a value with a space between them, such as `bizStep
 * https://…BizStep-shipping`. A query consists of lists of terms; an event matches if it has at least one term of every
 * list. The index stores some of the terms, under fewer names.
 */
import { CANONICAL_DOMAIN, classUriOf, type Id } from '../rules/epcis/epc-id.ts';
import type { Quantity } from '../rules/epcis/event.ts';
import { hashUri, parseEventHash } from '../rules/epcis/event-hash.ts';
import { keyForm } from '../rules/epcis/gs1-keys.ts';
import { lotNumberOf } from './barcode.ts';
import type { CapturedEvent } from './captured-events.ts';

/** The application identifiers of EPC URN schemes. */
const SCHEMES: Readonly<Record<string, string>> = {
  sgtin: '01',
  itip: '8006',
  cpi: '8010',
  sscc: '00',
  grai: '8003',
  giai: '8004',
  gdti: '253',
  sgcn: '255',
  gsrn: '8018',
  gsrnp: '8017',
};
const COMPANY = /^urn:epc:idpat:([a-z]+):(\d{6,12})(?:\.\*){1,4}$/;

/**
 * Matches all ids of one scheme that a company issues, for a pattern such as `urn:epc:idpat:sgtin:9521003.*.*`. Null if
 * the text is not such a pattern.
 */
export function companyIds(pattern: string): RegExp | null {
  const [, scheme, prefix] = COMPANY.exec(pattern) ?? [];
  const form = keyForm(SCHEMES[scheme ?? ''] ?? '');
  return form === undefined ? null : new RegExp(`${CANONICAL_DOMAIN}${form.ai}/\\d{${form.prefixFrom}}${prefix}`);
}

/**
 * The last part of a URI, which people use as the name of an order, for example. Members choose how long the URI is,
 * and a regular expression with `$` at its end would take quadratic time.
 */
export const lastPart = (uri: string): string => uri.split(/[/:#=]/).at(-1) || uri;

export function termsOf({ hash, content, json }: CapturedEvent): ReadonlySet<string> {
  const terms = new Set<string>([`eventType ${content.type}`]);
  const add = (name: string, value: string | null): void => {
    if (value !== null) terms.add(`${name} ${value}`);
  };
  const things = (name: string, ids: readonly Id[]): void => {
    for (const { uri } of ids)
      for (const value of [uri, classUriOf(uri)]) {
        add(name, value);
        add('thing', value);
      }
  };
  const classes = (name: string, quantities: readonly Quantity[]): void => {
    const ids = quantities.map(quantity => quantity.class);
    things(name, ids);
    for (const { uri } of ids) add('lot', lotNumberOf(uri));
  };
  add('action', content.action);
  add('bizStep', content.bizStep);
  add('disposition', content.disposition);
  for (const each of content.persistentDisposition.set) add('persistentDisposition_set', each);
  for (const [at, within, place] of [
    ['readPoint', 'withinReadPoint', content.readPoint],
    ['bizLocation', 'withinBizLocation', content.bizLocation],
  ] as const) {
    add(at, place);
    for (const value of [place, place && classUriOf(place)]) {
      add(within, value);
      add('place', value);
    }
  }
  for (const { type, id } of content.transactions)
    for (const value of [id, lastPart(id)]) {
      add('order', value);
      if (type !== null) add(`bizTransaction_${type}`, value);
    }
  for (const { type, id } of content.sources) add(`source_${type}`, id.uri);
  for (const { type, id } of content.destinations) add(`destination_${type}`, id.uri);
  add('transformationID', content.transformation);
  things('epc', content.epcs);
  things('parentID', content.parent === null ? [] : [content.parent]);
  things('inputEPC', content.inputs);
  things('outputEPC', content.outputs);
  classes('epcClass', content.quantities);
  classes('inputEPCClass', content.inputQuantities);
  classes('outputEPCClass', content.outputQuantities);
  add('lot', content.lotNumber);
  add('eventID', hashUri(hash));
  const given = json.get('eventID') as string | undefined;
  // An event whose `eventID` is the hash of another event must not be found in place of that event.
  if (given !== undefined && parseEventHash(given) === null) add('eventID', given);
  return terms;
}

/** The names in the index, by the names of the terms. Business transactions of all types are indexed as `order`. */
const INDEXED: ReadonlyMap<string, string> = new Map([
  ['eventType', 'eventType'],
  ['bizStep', 'bizStep'],
  ['lot', 'lot'],
  ...['disposition', 'persistentDisposition_set'].map(name => [name, 'disposition'] as const),
  ...['place', 'readPoint', 'bizLocation', 'withinReadPoint', 'withinBizLocation'].map(
    name => [name, 'place'] as const,
  ),
  ...['thing', 'epc', 'parentID', 'inputEPC', 'outputEPC', 'epcClass', 'inputEPCClass', 'outputEPCClass'].map(
    name => [name, 'thing'] as const,
  ),
]);

/** The term under which the index stores a term, possibly together with others. Null if it is not indexed. */
export function indexedAs(term: string): string | null {
  const space = term.indexOf(' ');
  const name = term.slice(0, space);
  const value = term.slice(space + 1);
  if (name === 'order' || name.startsWith('bizTransaction_')) return `order ${lastPart(value)}`;
  const indexed = INDEXED.get(name);
  return indexed === undefined ? null : `${indexed} ${value}`;
}

/** Writes the name of an event as `hashUri` does if it is a hash. Returns any other name unchanged. */
export function eventUri(name: string): string {
  const hash = parseEventHash(name);
  return hash === null ? name : hashUri(hash);
}
