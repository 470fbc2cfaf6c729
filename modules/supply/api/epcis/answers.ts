/** Finds the answers of the EPCIS query interface. */
import * as v from 'valibot';
import { RESPONSE_BYTES_MAX } from '../../../../client/rpc/response-size.ts';
import { formatTimestamp } from '../../../../client/text/timestamp.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import {
  type CallContext,
  type ChainReader,
  createReservation,
  encodeCursor,
  PAGE_ITEMS_MAX,
  type Page,
  pageParams,
  type Reserve,
  runSteps,
  runWork,
} from '../../../../node/module.ts';
import { fault, parameterError, responseBacklogFull } from '../../../../server/errors.ts';
import { EPCIS_CONTEXT } from '../../client/epcis-document.ts';
import { readRecorded } from '../../queries/captured-events.ts';
import { heightsOf } from '../../queries/events.ts';
import { LAST, segmentsUnder } from '../../queries/keys.ts';
import type { Reader } from '../../rules/recall/reader.ts';
import { uriOfSegment } from '../../rules/state-keys.ts';
import {
  type EventQuery,
  type EventsPage,
  type FoundEvent,
  SEARCH_COST,
  type SearchPosition,
  searchEvents,
} from '../event-search.ts';
import { documentOf, writeEvent } from './document.ts';
import {
  badPageToken,
  EVENT_ID_FILTER,
  nextPageParams,
  type PathFilter,
  PER_PAGE_DEFAULT,
  parseQuery,
  type Query,
} from './query.ts';

export const noResource = (hint: string): Result<never, Fault> =>
  err(fault('NO_SUCH_PAGE', 'this node has no such EPCIS resource', { hint }));

const tooManyEvents = (message: string): Result<never, Fault> =>
  err(fault('RESPONSE_TOO_LARGE', message, { hint: 'ask for a shorter time' }));

/** How many pages are searched at most for a sorted result, which needs all events at once. */
const SORT_SEARCHES_MAX = 10;

/** Drops the parsed form of an event, and copies its bytes, which could keep a whole block in memory. */
const unparsed = ({ json: _json, context: _context, content, bytes, ...event }: FoundEvent) => ({
  ...event,
  bytes: new Uint8Array(bytes),
  eventTime: content.time,
});
type UnparsedEvent = ReturnType<typeof unparsed>;

export const collectionOf = (members: Iterable<string>): string =>
  JSON.stringify({ '@context': EPCIS_CONTEXT, type: 'Collection', member: [...members] });

interface Answer {
  readonly text: string;
  readonly next: URLSearchParams | null;
}

interface Sources {
  readonly chain: ChainReader;
  readonly reader: Reader;
}

/** Reserves memory while the texts grow: escapes can make them six times as long as the events. */
function* writeFirst(
  reader: Reader,
  events: readonly UnparsedEvent[],
  limit: number,
  reserve: Reserve,
): Coroutine<Result<EventsPage<string>, Fault>> {
  const items: string[] = [];
  let bytes = 0;
  for (const event of events) {
    yield;
    const text = writeEvent(reader, { ...event, ...readRecorded(event.bytes) });
    if (text === null) continue;
    bytes += Buffer.byteLength(text);
    if (bytes > RESPONSE_BYTES_MAX) return tooManyEvents('the sorted events are too large for one page');
    if (!reserve(bytes)) return err(responseBacklogFull());
    if (items.push(text) === limit) break;
  }
  return ok({ items, next: null });
}

/** Returns the first `limit` events of a query in the requested order, on a single page. */
async function searchSorted(
  { chain, reader }: Sources,
  eventQuery: EventQuery,
  { by, ascending }: NonNullable<Query['order']>,
  limit: number,
  context: CallContext,
  reserve: Reserve,
): Promise<Result<EventsPage<string>, Fault>> {
  const items: UnparsedEvent[] = [];
  let next: SearchPosition | null = null;
  for (let pages = 0; pages === 0 || next !== null; pages++) {
    const limited = pages === 0 ? null : context.charge(SEARCH_COST);
    if (limited) return err(limited);
    if (pages === SORT_SEARCHES_MAX || items.length > PAGE_ITEMS_MAX)
      return tooManyEvents(`there are more events than can be sorted by ${by}`);
    // Ask for one event more than fits. A full page always has a next one, so the check above then refuses the query.
    const page: Result<EventsPage<UnparsedEvent>, Fault> = await searchEvents(
      chain,
      eventQuery,
      PAGE_ITEMS_MAX + 1 - items.length,
      next,
      unparsed,
      context,
    );
    if (!page.ok) return page;
    items.push(...page.value.items);
    if (!reserve(items.reduce((sum, each) => sum + each.bytes.length, 0))) return err(responseBacklogFull());
    next = page.value.next;
  }
  const sign = ascending ? 1 : -1;
  // They were found newest first, and the events of a block have the same record time.
  if (ascending) items.reverse();
  items.sort((a, b) => sign * (a[by] - b[by]));
  return runWork('call', context, writeFirst(reader, items, limit, reserve));
}

export async function runQuery(
  sources: Sources,
  params: URLSearchParams,
  extensions: string,
  pathFilter: PathFilter | null,
  context: CallContext,
): Promise<Result<Answer, Fault>> {
  const { chain, reader } = sources;
  // The end of an eventID (`?ver=CBV2.0`) whose question mark was not escaped.
  if (pathFilter?.filter === EVENT_ID_FILTER) params.delete('ver');
  const query = parseQuery(params, extensions, pathFilter, reader);
  if (!query.ok) return query;
  const limited = context.charge(SEARCH_COST);
  if (limited) return err(limited);
  const { eventIDs, limit, countMax, after, order } = query.value;
  const heights = eventIDs === null ? ok(null) : await runSteps('call', context, heightsOf(reader, eventIDs));
  if (!heights.ok) return heights;
  const eventQuery = { ...query.value.eventQuery, heights: heights.value };
  const reserve = createReservation(context);
  const found =
    order === null
      ? await searchEvents(chain, eventQuery, limit, after, event => writeEvent(reader, event), context)
      : await searchSorted(sources, eventQuery, order, limit, context, reserve);
  if (!found.ok) return found;
  const { next } = found.value;
  const items = found.value.items.flatMap(item => item ?? []);
  if (items.length > countMax) return tooManyEvents('there are more events than maxEventCount');
  if (pathFilter?.filter === EVENT_ID_FILTER && items.length === 0 && next === null && after === null)
    return noResource('use the eventID of the event; nodes may have dropped old events');
  const text = documentOf(items, formatTimestamp(chain.status().time));
  if (!reserve(text.length)) return err(responseBacklogFull());
  return ok({ text, next: nextPageParams(params, next, items.length) });
}

export async function runEpcList(
  reader: Reader,
  params: URLSearchParams,
  context: CallContext,
): Promise<Result<Answer, Fault>> {
  const page = await runWork('call', context, listEpcs(reader, params));
  if (!page.ok) return page;
  const { items, next } = page.value;
  if (next !== null) params.set('nextPageToken', next);
  return ok({ text: collectionOf(items), next: next === null ? null : params });
}

const HISTORIES = 'supply/history/';

/** Lists the items, lots and containers that events concern, in the order of their keys. */
function* listEpcs(reader: Reader, params: URLSearchParams): Coroutine<Result<Page<string>, Fault>> {
  const limit = v.safeParse(pageParams.limit, Number(params.get('perPage') ?? PER_PAGE_DEFAULT));
  if (!limit.success) return parameterError('perPage', 'perPage is not valid', 'write a number from 1 to 500');
  const after = v.safeParse(pageParams.cursor, params.get('nextPageToken') ?? undefined);
  if (!after.success) return badPageToken();
  const segments: string[] = [];
  for (const segment of segmentsUnder(reader, HISTORIES, after.output ? `${HISTORIES}${after.output}/${LAST}` : null)) {
    if (segments.length === limit.output)
      return ok({ items: segments.map(uriOfSegment), next: encodeCursor(segments.at(-1)!) });
    segments.push(segment);
    yield;
  }
  return ok({ items: segments.map(uriOfSegment), next: null });
}
