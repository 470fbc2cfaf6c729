/**
 * The REST query interface of EPCIS 2.0 below `/epcis`, so that software for any EPCIS repository can read from a node.
 * It is read-only: events are captured by transactions, which are signed with keys that nodes do not have.
 */

import type { FastifyInstance, FastifyReply } from 'fastify';
import { RESPONSE_BYTES_MAX } from '../../../../client/rpc/response-size.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import {
  beginError,
  type CallContext,
  type ChainReader,
  createReservation,
  errorObject,
  fault,
  formatTimestamp,
  JSON_HEADERS,
  PAGE_ITEMS_MAX,
  type Reserve,
  type RoutePorts,
  responseBacklogFull,
  runSteps,
  runWork,
} from '../../../../node/module.ts';
import { eventIndex } from '../../indexes/event-index.ts';
import { supplyIndex } from '../../indexes/supply-index.ts';
import { readRecorded } from '../../queries/captured-events.ts';
import { heightsOf } from '../../queries/events.ts';
import { EVENT_TYPES } from '../../rules/epcis/fields.ts';
import { BIZ_STEP, DISPOSITION } from '../../rules/epcis/vocabulary.ts';
import {
  parseBizStep,
  parseDisposition,
  parseEventType,
  parseIdOrCompany,
  parsePlace,
  type TermFilter,
  termFilter,
} from '../event-filters.ts';
import {
  type EventQuery,
  type EventsPage,
  type FoundEvent,
  SEARCH_COST,
  type SearchPosition,
  searchEvents,
} from '../event-search.ts';
import { documentOf, EPCIS_CONTEXT, EXTENSIONS, writeEvent } from './document.ts';
import { listEpcs } from './epc-list.ts';
import { EVENT_ID_FILTER, nextPageParams, type PathFilter, parametersOf, parseQuery, type Query } from './query.ts';

const ROOT = '/epcis';

interface Collection {
  readonly filter: TermFilter;
  /** null if the members are not known in advance. */
  readonly members: Iterable<string> | null;
}

/** Collections of the standard. Each member has a resource `/{member}/events`. */
const COLLECTIONS: ReadonlyMap<string, Collection> = new Map([
  ['eventTypes', { filter: termFilter(parseEventType, 'eventType'), members: EVENT_TYPES }],
  ['bizSteps', { filter: termFilter(parseBizStep, 'bizStep'), members: BIZ_STEP.words }],
  ['dispositions', { filter: termFilter(parseDisposition, 'disposition'), members: DISPOSITION.words }],
  ['epcs', { filter: termFilter(parseIdOrCompany, 'thing'), members: null }],
  ['readPoints', { filter: termFilter(parsePlace, 'readPoint'), members: null }],
  ['bizLocations', { filter: termFilter(parsePlace, 'bizLocation'), members: null }],
]);

/** The resource of a path: events, optionally filtered, or a list of the resources below it. */
type Resource =
  | { readonly type: 'events'; readonly pathFilter: PathFilter | null }
  | { readonly type: 'epcs' }
  | { readonly type: 'list'; readonly members: Iterable<string> };

const noResource = (hint: string): Result<never, Fault> =>
  err(fault('NO_SUCH_PAGE', 'this node has no such EPCIS resource', { hint }));

/** Named queries would be state of a client, which each node would have to keep for anybody who asks. */
const namedQueryFault = (): Fault =>
  fault('NO_SUCH_PAGE', 'this node keeps no named queries or subscriptions', {
    hint: `send the parameters of the query to GET ${ROOT}/events each time, or use quorate supply gateway, which keeps them`,
  });
const isNamedQuery = (path: string): boolean => /^queries(?:\/|$)/.test(path);

/** The path below the root. An id in it may contain slashes. */
const RESOURCE = /^(\w+)(?:\/(.+?))??(\/events)?\/?$/s;

function resourceAt(path: string): Result<Resource, Fault> {
  const list = (...members: string[]) => ok({ type: 'list', members } as const);
  if (path === '') return list('events', ...COLLECTIONS.keys());
  if (isNamedQuery(path)) return err(namedQueryFault());
  const [, name, value, events] = RESOURCE.exec(path) ?? [];
  if (name === 'events' && events === undefined)
    return ok({ type: 'events', pathFilter: value === undefined ? null : { filter: EVENT_ID_FILTER, value } });
  if (name === 'epcs' && value === undefined && events === undefined) return ok({ type: 'epcs' });
  const collection = COLLECTIONS.get(name ?? '');
  if (collection === undefined) return noResource(`the resources are ${['events', ...COLLECTIONS.keys()].join(', ')}`);
  if (value !== undefined)
    return events === undefined
      ? list('events')
      : ok({ type: 'events', pathFilter: { filter: collection.filter, value } });
  return collection.members === null || events !== undefined
    ? noResource(`add an id: ${ROOT}/${name}/ID/events`)
    : list(...collection.members);
}

/** The exceptions of the standard by HTTP status. Every other status is an `ImplementationException`. */
const EXCEPTIONS: ReadonlyMap<number, string> = new Map([
  [400, 'QueryParameterException'],
  [401, 'SecurityException'],
  [403, 'SecurityException'],
  [404, 'NoSuchResourceException'],
  [413, 'QueryTooLargeException'],
]);

/** Sends an error as problem details (RFC 7807). */
function refuse(reply: FastifyReply, reason: Fault): FastifyReply {
  beginError(reply, reason);
  const status = reply.statusCode;
  const { data } = errorObject(reason);
  return reply.headers({ ...JSON_HEADERS, 'content-type': 'application/problem+json; charset=utf-8' }).send(
    JSON.stringify({
      type: `epcisException:${EXCEPTIONS.get(status) ?? 'ImplementationException'}`,
      title: reason.message,
      status,
      detail: data.hint,
      data,
    }),
  );
}

/**
 * The time from which this node knows events. If its index has only just begun, there may be no block since, so the
 * time of the head is used.
 */
const knownSince = (chain: ChainReader): Millis =>
  chain.header(chain.index(eventIndex).from)?.header.time ?? chain.status().time;

const captureFault = (): Fault =>
  fault(
    'NO_SUCH_PAGE',
    'events can only be captured by signed transactions: a node does not have the keys of members',
    {
      hint:
        'quorate supply capture FILE --wallet NAME records the events of a document; quorate supply gateway takes ' +
        'them at POST /capture',
    },
  );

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

const collectionOf = (members: Iterable<string>): string =>
  JSON.stringify({ '@context': EPCIS_CONTEXT, type: 'Collection', member: [...members] });

interface Answer {
  readonly text: string;
  readonly next: URLSearchParams | null;
}

export function serveEpcis(app: FastifyInstance, ports: RoutePorts): void {
  const { chain, state, lag, contextOf, beginHeader, recordCall } = ports;
  const reader = state.index(supplyIndex);
  const write = (event: FoundEvent): string | null => writeEvent(reader, event);

  /** Reserves memory while the texts grow: escapes can make them six times as long as the events. */
  function* writeFirst(
    events: readonly UnparsedEvent[],
    limit: number,
    reserve: Reserve,
  ): Coroutine<Result<EventsPage<string>, Fault>> {
    const items: string[] = [];
    let bytes = 0;
    for (const event of events) {
      yield;
      const text = write({ ...event, ...readRecorded(event.bytes) });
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
    return runWork('call', context, writeFirst(items, limit, reserve));
  }

  async function runQuery(
    params: URLSearchParams,
    extensions: string,
    pathFilter: PathFilter | null,
    context: CallContext,
  ): Promise<Result<Answer, Fault>> {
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
        ? await searchEvents(chain, eventQuery, limit, after, write, context)
        : await searchSorted(eventQuery, order, limit, context, reserve);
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

  async function runEpcList(params: URLSearchParams, context: CallContext): Promise<Result<Answer, Fault>> {
    const page = await runWork('call', context, listEpcs(reader, params));
    if (!page.ok) return page;
    const { items, next } = page.value;
    if (next !== null) params.set('nextPageToken', next);
    return ok({ text: collectionOf(items), next: next === null ? null : params });
  }

  const sendAnswer = (reply: FastifyReply, text: string): FastifyReply =>
    reply
      .headers({
        ...JSON_HEADERS,
        'gs1-epcis-version': '2.0.0',
        'gs1-cbv-version': '2.0.0',
        'gs1-epc-format': 'Never_Translates',
        'gs1-extensions': EXTENSIONS,
        'quorate-recorded-since': formatTimestamp(knownSince(chain)),
      })
      .send(text);

  for (const url of [ROOT, `${ROOT}/*`])
    app.get<{ Params: { '*'?: string } }>(url, { config: { refuse } }, async (request, reply) => {
      const resource = resourceAt(request.params['*'] ?? '');
      if (!resource.ok) return refuse(reply, resource.error);
      if (resource.value.type === 'list') return sendAnswer(reply, collectionOf(resource.value.members));
      const began = performance.now();
      const params = parametersOf(request.url);
      const extensions = String(request.headers['gs1-extensions'] ?? '');
      const context = contextOf(request, reply);
      const lagging = await lag.awaitCurrent(context);
      if (lagging) return refuse(reply, lagging);
      const header = beginHeader();
      const found = await (resource.value.type === 'epcs'
        ? runEpcList(params, context)
        : runQuery(params, extensions, resource.value.pathFilter, context));
      reply.header('quorate-final-height', header()).header('quorate-genesis', chain.status().genesisId);
      recordCall('epcis_events', found.ok ? null : found.error.code, performance.now() - began);
      if (!found.ok) return refuse(reply, found.error);
      const { text, next } = found.value;
      // A plus sign would not be read as a space.
      const query = next?.toString().replaceAll('+', '%20');
      if (query) reply.header('link', `<${request.url.replace(/\?.*$/s, '')}?${query}>; rel="next"`);
      return sendAnswer(reply, text);
    });

  // Refused in `preParsing`, before the client sends a body that may be large.
  app.route<{ Params: { '*': string } }>({
    method: ['POST', 'PUT', 'PATCH', 'DELETE'],
    url: `${ROOT}/*`,
    config: { needs: 'submit', refuse },
    preParsing: async ({ params }, reply) =>
      refuse(reply, isNamedQuery(params['*']) ? namedQueryFault() : captureFault()),
    handler() {},
  });
}
