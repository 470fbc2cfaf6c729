/** Finds things by what is on their labels, and events by their documents, places and steps. */

import type { NameMatch, Page, PageRequest } from '../../../client/api.ts';
import {
  type ComposedHandler,
  capitalize,
  encode,
  type Found,
  fetchNames,
  itemsOf,
  type ModuleSearch,
  memberUrl,
  notFound,
  type Part,
  pageUrl,
  type RpcCall,
  redirect,
  type Search,
  type Searcher,
  type SearchMatch,
  search as searchPage,
} from '../../../explorer/module.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import { lotNumberOf, stripSymbology } from '../queries/barcode.ts';
import { plainNumber } from '../queries/label-numbers.ts';
import { lastPart } from '../queries/search-terms.ts';
import { CANONICAL_DOMAIN, canonicalUri, digitsOf, parseId } from '../rules/epcis/epc-id.ts';
import { BIZ_STEP, DISPOSITION } from '../rules/epcis/vocabulary.ts';
import { fetchIssuers, issuerOf } from './parts/issuers.ts';
import { cbvText, documentText, GS1_KEYS, isPlace, itemLabelHtml, itemLabelText, parseLabel } from './parts/labels.ts';
import { aboutUrl, type EventFilter, eventsUrl, itemUrl } from './parts/links.ts';
import { nameText } from './parts/master-names.ts';
import { fetchConcerns, recallMark } from './parts/recalls.ts';

/** `isAll`: whether all products were searched for the number. */
const numberMatch = (id: string, isAll: boolean): SearchMatch => ({
  to: itemUrl(id),
  name: itemLabelHtml(id),
  about: [
    recallMark(id),
    isAll ? null : ' other products may use the same number: to be sure, scan the barcode or enter the GTIN',
  ],
  isPartial: !isAll,
});

/** Nobody must overlook the one recalled lot among those with the same date for a number. */
async function numberMatches(call: RpcCall, ids: readonly string[], isAll: boolean): Promise<readonly SearchMatch[]> {
  const distinct = [...new Set(ids)];
  const concerns = distinct.length > 1 ? await fetchConcerns(call, distinct) : new Map();
  return distinct.sort((a, b) => Number(concerns.has(b)) - Number(concerns.has(a))).map(id => numberMatch(id, isAll));
}

/** Also those that differ in capitals or punctuation: the one that is spelt as typed may not be the one that is meant. */
const lots: Search = async (call, number, onGivenUp) => {
  const exact = await scan(page => call('supply_findLots', { number, exact: true, ...page }), SAME_NUMBER_MAX);
  if (exact.next !== null) onGivenUp('products');
  if (exact.items.length === 0) return eventsOn(call, { lot: number }, `Lot ${number}`);
  const alike = await scan(page => call('supply_findLots', { number, ...page }), SAME_NUMBER_MAX);
  const same = alike.items.filter(id => plainNumber(lotNumberOf(id) ?? '') === plainNumber(number));
  return numberMatches(call, [...exact.items, ...same], exact.next === null && alike.next === null);
};

const SAME_NUMBER_MAX = 500;
/** Without this limit, every mistyped text would make the node read all that it has. */
const PAGES_SCANNED_MAX = 5;

/** Reads pages until it has `limit` matches: a page can be empty although a later one is not. */
async function scan(
  fetchPage: (page: PageRequest) => Promise<Result<Page<string>, Fault>>,
  limit: number,
): Promise<Page<string>> {
  const items: string[] = [];
  let cursor: string | undefined;
  for (let pages = 1; ; pages++) {
    const page = await fetchPage({ limit: limit - items.length, cursor });
    if (!page.ok) return { items, next: cursor ?? null };
    const { next } = page.value;
    items.push(...page.value.items);
    if (items.length >= limit || next === null || pages === PAGES_SCANNED_MAX) return { items, next };
    cursor = next;
  }
}

/** Shorter parts are in too many lot numbers. */
const PART_LENGTH_MIN = 3;

/** Lots whose number contains the text, which may come from a damaged label. */
const similarLots: Search = async (call, part, onGivenUp) => {
  if (part.length < PART_LENGTH_MIN) return ignoringCase(lots)(call, part, onGivenUp);
  if (part.length > 20) return [];
  const { items, next } = await scan(page => call('supply_findLots', { number: part, ...page }), SAME_NUMBER_MAX);
  if (next !== null) onGivenUp('lots');
  const about = next === null ? null : ' there are more lots like this: enter more of the number';
  return items.map(id => ({
    to: itemUrl(id),
    name: itemLabelHtml(id),
    about: [recallMark(id), about],
    isPartial: plainNumber(lotNumberOf(id) ?? '') !== plainNumber(part),
  }));
};

const items: Search = async (call, number, onGivenUp) => {
  if (!/^[!-~]{1,20}$/.test(number)) return [];
  const spellings = new Set([number, number.toUpperCase(), number.toLowerCase()]);
  const found = await Promise.all(
    [...spellings].map(number => scan(page => call('supply_findItems', { number, ...page }), SAME_NUMBER_MAX)),
  );
  const isAll = found.every(({ next }) => next === null);
  if (!isAll) onGivenUp('products');
  return numberMatches(
    call,
    found.flatMap(page => page.items),
    isAll,
  );
};

/** A GTIN, and then a serial or lot number. */
const GTIN_AND_NUMBER =
  /^(?:GTIN )?(\d{8}|\d{12,14})[ ,;/]+(?:\((?:10|21)\) ?|(?:lot|batch|serial|item|s\/?n)[ :.#]+)?([^(]{1,20})$/i;

const numbered: Search = async (call, text, onGivenUp) => {
  const [, gtin, number] = GTIN_AND_NUMBER.exec(text) ?? [];
  if (gtin === undefined || number === undefined) return [];
  const product = `${CANONICAL_DOMAIN}01/${gtin.padStart(14, '0')}`;
  const ids = ['10', '21'].map(ai => canonicalUri(`${product}/${ai}/${encode(number)}`));
  const known = await Promise.all(ids.map(id => isKnown(call, id)));
  const found = ids.filter((_, i) => known[i]).map(id => numberMatch(id, true));
  if (found.length > 0) return found;
  return (await similarLots(call, number, onGivenUp)).filter(({ to }) => to.startsWith(itemUrl(product)));
};

async function eventsOn(call: RpcCall, filter: EventFilter, name: Part): Promise<readonly SearchMatch[]> {
  const events = itemsOf(await call('supply_findEvents', { ...filter, limit: 1 }));
  return events.length > 0 ? [{ to: eventsUrl(filter), name, about: 'events' }] : [];
}

const documents: Search = async (call, number) => {
  const [event] = itemsOf(await call('supply_findEvents', { order: number, limit: 1 }));
  if (event === undefined) return [];
  const type = event.orders.find(({ id }) => id === number || lastPart(id) === number)?.type ?? null;
  return [
    {
      to: eventsUrl({ order: number }),
      name: `${capitalize(documentText(type))} ${number}`,
      about: 'events',
    },
  ];
};

const places: Search = (call, number) => eventsOn(call, { place: number }, `Place ${number}`);

/** Business steps and dispositions. */
const stepsAndDispositions: Search = async (_call, text) => {
  const word = text.toLowerCase().replaceAll(' ', '_');
  return [
    ...(BIZ_STEP.words.has(word) ? [{ bizStep: word }] : []),
    ...(DISPOSITION.words.has(word) ? [{ disposition: word }] : []),
  ].map(filter => ({ to: eventsUrl(filter), name: capitalize(cbvText(word)), about: 'events' }));
};

/** Tries the most common ways to write a text in capitals and small letters, because the index distinguishes them. */
const ignoringCase =
  (search: Search): Search =>
  async (call, text, onGivenUp) => {
    const lower = text.toLowerCase();
    const others = new Set([text.toUpperCase(), lower, capitalize(lower)]);
    others.delete(text);
    return text.includes(' ')
      ? []
      : (await Promise.all([...others].map(spelling => search(call, spelling, onGivenUp)))).flat();
  };

/** The id of a thing in any spelling, also without `https://`; null for any other text. */
export function epcOf(typed: string): string | null {
  const text = typed.replace(/(?<=\/\d{2,4}\/[^/?]+)\/(?=\?|$)/, '');
  const link = `https://${text}`;
  const id = /^[^:/ ]+\.[^:/ ]+\//.test(text) ? parseId(link) : null;
  // Pages write the name from master data before the label.
  const label = parseLabel(text) ?? (text.includes(', ') ? parseLabel(text.split(', ').at(-1)!) : null);
  return label ?? (id?.ok && id.value.ai !== null ? link : parseId(text).ok ? text : null);
}

/** Often only the items and lots of a product have events, so those are searched too. */
async function isKnown(call: RpcCall, epc: string): Promise<boolean> {
  // The node refuses to list the contents of an id without any record.
  if ((await call('supply_listItems', { container: epc, limit: 1 })).ok) return true;
  return itemsOf(await call('supply_findEvents', { epc, limit: 1 })).length > 0;
}

async function explainMiss(call: RpcCall, text: string, givenUp: readonly string[]): Promise<Found | null> {
  const [, gtin, number] = GTIN_AND_NUMBER.exec(text) ?? [];
  if (gtin !== undefined && (await isKnown(call, gtin)))
    return notFound(
      `no lot or item of GTIN ${gtin} has the number ${number}`,
      'compare it with the label. This does not mean that it is safe',
    );
  const epc = epcOf(text);
  const id = epc === null ? null : parseId(epc);
  if (id?.ok && id.value.ai !== null) {
    const owner = isPlace(epc!) ? issuerOf(await fetchIssuers(call, await fetchNames(call, [])), epc!) : null;
    if (owner !== null) return redirect(memberUrl(owner.id));
    const number = lotNumberOf(id.value.uri);
    const [alike, ...more] =
      number === null ? [] : await numbered(call, `${id.value.uri.split('/')[4]} ${number}`, () => {});
    if (alike !== undefined && !alike.isPartial && more.length === 0) return redirect(alike.to);
    // The page of the thing then says that nothing is recorded about it, and what is known of the lot on its label.
    return redirect(pageUrl('/item', { id: id.value.lot === null ? id.value.uri : epc }));
  }
  if (id?.ok === false && id.error.code === 'BAD_CHECK_DIGIT')
    return notFound(`one of the digits of ${text} is wrong`, 'compare them with the label');
  if (givenUp.length > 0)
    return notFound(
      `nothing matches “${text}”, but there are too many ${givenUp.join(' and ')} to search all of them`,
      'scan the barcode, or enter everything printed below it. ' +
        'For a part of a lot number, quorate supply lots searches all lots',
    );
  return null;
}

const LABEL_HINT = 'or enter what is on a label: an EPC, a GS1 Digital Link, or the number below the barcode';
const NUMBER_HINT =
  'compare it with the label or document. For a serial number, scan the barcode, or enter everything printed ' +
  'below it, such as (01)09521003003016(21)3101';

const NAMES_MAX = 25;

/**
 * Finds products, places and parties by their names in master data. With `needsWhole`, finds nothing unless some name is
 * the whole text, so that other kinds of things get their turn.
 */
const byName =
  (needsWhole: boolean): Search =>
  async (call, text, onGivenUp) => {
    const answer = await call('supply_findByName', { name: text, limit: NAMES_MAX });
    if (!answer.ok) return [];
    const { items, next } = answer.value;
    if (next !== null) onGivenUp('names');
    const isWhole = ({ name }: NameMatch): boolean => name.toLowerCase() === text.toLowerCase();
    if (needsWhole && !items.some(isWhole)) return [];
    const rank = (match: NameMatch): number => (match.isClaim ? 2 : isWhole(match) ? 0 : 1);
    const found = items
      .toSorted((a, b) => rank(a) - rank(b))
      .filter((match, i, all) => all.findIndex(({ id }) => id === match.id) === i);
    return found.map(({ id, name, isClaim }) => ({
      to: aboutUrl(id),
      name: nameText({ text: name, isClaim }),
      about: [
        itemLabelText(id),
        next === null ? null : '; there are more such names: enter more words',
        ' ',
        isPlace(id) ? null : recallMark(id),
      ],
      isPartial: isClaim || next !== null,
    }));
  };

export const SEARCHERS = {
  numbered: { rank: 5, words: /^gtin$/, exact: numbered },
  lots: { rank: 10, words: /^(lot|batch)( number)?$/, exact: lots, similar: similarLots },
  items: { rank: 20, words: /^(item|serial)( number)?$/, exact: items },
  documents: {
    rank: 30,
    words: /^(order|purchase order|po|invoice|document)$/,
    exact: documents,
    similar: ignoringCase(documents),
  },
  places: { rank: 40, words: /^(place|location|party|gln)$/, exact: places },
  // After members, which often have a party of the same name.
  names: { rank: 55, words: /^(product|name)$/, exact: byName(true), similar: byName(false) },
  steps: { rank: 60, words: /^(step|disposition)$/, exact: stepsAndDispositions },
} as const satisfies Record<string, Searcher>;

/** Labels print these application identifiers before a number, also where the GTIN is elsewhere. */
const normalize = (text: string): string =>
  stripSymbology(text)
    .replace(/^\(21\) ?(?=[^(]+$)/, 'serial ')
    .replace(/^\(10\) ?(?=[^(]+$)/, 'lot ');

export const search: ModuleSearch = {
  searchers: Object.values(SEARCHERS),
  finds: { rank: 10, text: 'a product, an order, a lot, an item, a place', example: 'product, item, lot, order' },
  normalize,
  // An id of a thing takes precedence, so that nobody can hide the thing behind an order with the same name.
  async addressOfId(call, text) {
    const epc = epcOf(text);
    return epc !== null && (await isKnown(call, epc)) ? itemUrl(epc) : null;
  },
  // A part of a GS1 key could find another thing.
  isIndivisible: text => GTIN_AND_NUMBER.test(text) || digitsOf(epcOf(text) ?? '') !== null,
  explainMiss,
  hint: (text, usual) => (/\d/.test(text) ? NUMBER_HINT : `${usual}, ${LABEL_HINT}`),
};

/** A Digital Link has a key and up to three qualifiers, each with its value. */
const LINK_PAIRS_MAX = 4;

/** Digital Links on this node's own domain, so that a company's QR codes can lead here. */
export const digitalLinks: Readonly<Record<string, ComposedHandler>> = Object.fromEntries(
  Array.from({ length: LINK_PAIRS_MAX }).flatMap((_, i) => {
    const names = Array.from({ length: 2 * i + 1 }, (_, at) => `part${at}`);
    const openLink: ComposedHandler = (call, { key = '', ...query }, modules) =>
      searchPage(
        call,
        {
          q: CANONICAL_DOMAIN + [key, ...names.map(name => query[name] ?? '')].map(encodeURIComponent).join('/'),
        },
        modules,
      );
    const path = `/:key(^(?:${[...GS1_KEYS.keys()].join('|')})$)${names.map(name => `/:${name}`).join('')}`;
    return [path, `${path}/`].map(each => [each, openLink]);
  }),
);
