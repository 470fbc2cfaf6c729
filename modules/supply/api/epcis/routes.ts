/**
 * The REST query interface of EPCIS 2.0 below `/epcis`, so that software for any EPCIS repository can read from a node.
 * It is read-only: events are captured by transactions, which are signed with keys that nodes do not have.
 */

import type { FastifyInstance, FastifyReply } from 'fastify';
import { formatTimestamp } from '../../../../client/text/timestamp.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { ChainReader, RoutePorts } from '../../../../node/module.ts';
import { errorObject, fault } from '../../../../server/errors.ts';
import { beginError, JSON_HEADERS } from '../../../../server/http/response.ts';
import { eventIndex } from '../../indexes/event-index.ts';
import { supplyIndex } from '../../indexes/supply-index.ts';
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
import { collectionOf, noResource, runEpcList, runQuery } from './answers.ts';
import { EXTENSIONS } from './document.ts';
import { EVENT_ID_FILTER, type PathFilter, parametersOf } from './query.ts';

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

export function serveEpcis(app: FastifyInstance, ports: RoutePorts): void {
  const { chain, state, lag, contextOf, beginHeader, recordCall } = ports;
  const reader = state.index(supplyIndex);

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
        ? runEpcList(reader, params, context)
        : runQuery({ chain, reader }, params, extensions, resource.value.pathFilter, context));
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
