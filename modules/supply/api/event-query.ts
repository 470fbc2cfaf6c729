import { prefixOf } from '../../../ledger/system/members/prefixes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { findMember, parsePeriod } from '../../../node/module.ts';
import { fault } from '../../../server/errors.ts';
import { findMentions, hashIn, heightsOf, resolveEvent } from '../queries/events.ts';
import { isRecorded } from '../queries/item.ts';
import { descriptionsInForce } from '../queries/master-data/lookup.ts';
import { itemsOfLots } from '../queries/recall-reach.ts';
import { CANONICAL_DOMAIN, type Id } from '../rules/epcis/epc-id.ts';
import { hashUri } from '../rules/epcis/event-hash.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { withDescendants } from './epcis/master-data-filters.ts';
import {
  parseBizStep,
  parseDisposition,
  parseEpcId,
  parseEventType,
  parseLot,
  parseOrder,
  parsePlace,
  resolveTerms,
  termFilter,
} from './event-filters.ts';
import { ALWAYS, type Condition, type EventQuery } from './event-search.ts';
import { parseEpc, unrecorded } from './things.ts';

const FILTERS = {
  bizStep: termFilter(parseBizStep, 'bizStep'),
  readPoint: termFilter(parsePlace, 'readPoint'),
  bizLocation: termFilter(parsePlace, 'bizLocation'),
  order: termFilter(parseOrder, 'order'),
  epc: termFilter(parseEpcId, 'thing'),
  lot: termFilter(parseLot, 'lot'),
  type: termFilter(parseEventType, 'eventType'),
  disposition: termFilter(parseDisposition, 'disposition', 'persistentDisposition_set'),
};

type Filters = {
  readonly [K in keyof typeof FILTERS | 'place' | 'event' | 'member' | 'since' | 'until']?: string | undefined;
} & {
  readonly void?: boolean | undefined;
  readonly includeContainers?: boolean | undefined;
};

export function* toEventQuery(
  reader: Reader,
  { member, void: isVoid, since, until, place, event, includeContainers, ...filters }: Filters,
): Coroutine<Result<EventQuery, Fault>> {
  const thing = filters.epc === undefined ? null : parseEpc(filters.epc);
  const history = includeContainers && thing?.ok && thing.value.level !== 'class' ? thing.value : null;
  const places = place === undefined ? null : placeTerms(reader, place);
  if (places?.ok === false) return places;
  const terms: EventQuery['terms'][number][] = places === null ? [] : [places.value];
  for (const [name, value] of Object.entries(filters)) {
    if (value === undefined || (name === 'epc' && history !== null)) continue;
    const alternatives = resolveTerms(FILTERS[name as keyof typeof FILTERS], [value], name);
    if (!alternatives.ok) return alternatives;
    terms.push(alternatives.value);
  }
  if (thing?.ok && !isRecorded(reader, thing.value)) return err(unrecorded(thing.value));
  const named = yield* namedEvents(reader, history, event);
  if (!named.ok) return named;
  const hashes = named.value;
  const heights = hashes && (yield* heightsOf(reader, Array.from(hashes, hashUri)));
  const recorder = member === undefined ? null : findMember(reader, member);
  if (recorder?.ok === false) return recorder;
  const isRecordedSo: Condition = function* ({ hash }) {
    yield;
    const record = eventRecords.get(reader, hash)!;
    return (
      (hashes?.has(hash) ?? true) &&
      (member === undefined || member === record.member) &&
      (isVoid === undefined || isVoid === (record.void !== null))
    );
  };
  const conditions = member === undefined && isVoid === undefined && hashes === null ? [] : [isRecordedSo];
  const happened = parsePeriod(since, until, ['since', 'until']);
  return happened.ok
    ? ok({ terms, conditions, happened: happened.value, recorded: ALWAYS, heights, declarations: false })
    : happened;
}

const PARTY = `${CANONICAL_DOMAIN}417/`;

/** No event happens at a party, but at its places. The index cannot look those up by their prefix. */
function placeTerms(reader: Reader, text: string): Result<EventQuery['terms'][number], Fault> {
  // A party includes the location with the same digits.
  const isParty = /^\d{13}$/.test(text) && descriptionsInForce(reader, PARTY + text).length > 0;
  const place = parsePlace(isParty ? PARTY + text : text, 'place');
  if (!place.ok) return place;
  const within = withDescendants(reader, [place.value], 'place');
  if (!within.ok) return within;
  const terms = within.value.map(each => `place ${each}`);
  if (!place.value.startsWith(PARTY)) return ok(terms);
  const gln = place.value.slice(PARTY.length);
  const domain = CANONICAL_DOMAIN.replaceAll('.', '\\.');
  const places = `${domain}414/${prefixOf(reader, gln)?.digits ?? gln}`;
  return ok([...terms, new RegExp(`^place ${places}|^(?:source|destination)_\\S+ (?:${places}|${domain}417/${gln})`)]);
}

/** Entries in the histories of a thing and its items. Each page of the search reads them again. */
const MENTIONS_MAX = 200_000;

function* withItems(reader: Reader, uri: string): Generator<string, void> {
  yield uri;
  yield* itemsOfLots(reader, [uri]);
}

/** The events that a search is limited to; null if it is not. */
function* namedEvents(
  reader: Reader,
  history: Id | null,
  event?: string,
): Coroutine<Result<ReadonlySet<Hash> | null, Fault>> {
  const named = event === undefined ? null : new Set(resolveEvent(reader, event));
  if (history === null) return ok(named);
  const hashes = new Set<Hash>();
  let read = 0;
  for (const uri of withItems(reader, history.uri)) {
    const mentions = yield* findMentions(reader, { uri }, null, MENTIONS_MAX + 1 - read, true);
    for (const { name } of mentions) hashes.add(hashIn(name));
    read += mentions.length;
    if (read > MENTIONS_MAX)
      return err(
        fault('RESPONSE_TOO_LARGE', `${history.uri} has too many events to search them with its items and containers`, {
          hint: 'read its history instead',
        }),
      );
  }
  return ok(new Set(hashes.values().filter(hash => named?.has(hash) ?? true)));
}
