/**
 * The server of the REST interface of EPCIS 2.0, for the software of one organisation, such as packaging lines and ERP
 * systems, which has no keys of a ledger. Whoever it admits can record events in the name of the wallet, so without a
 * guard it listens only on this machine.
 */

import { type IncomingMessage, METHODS } from 'node:http';
import type { Fault } from '../../../ledger/types/errors.ts';
import { challengeOf } from '../../../server/auth/bearer.ts';
import { type Scope, scopeFault } from '../../../server/auth/scopes.ts';
import { httpStatus } from '../../../server/errors.ts';
import { isResponding } from '../../../server/http/response.ts';
import { type Access, Admission, PIPELINED } from '../../../server/routes/admission.ts';
import type { Exchange, Protocol } from '../../../server/routes/protocol.ts';
import { exchangeOf, Router, type RunningGateway } from '../../../server/routes/router.ts';
import { LIMIT_HEADERS } from './document-limits.ts';
import { type Answer, invalid, notFound, Refusal, type RequestProblem, refusalOf, unavailable } from './http/answer.ts';
import {
  checkVersions,
  DISCOVERY_HEADERS,
  isXmlType,
  negotiateType,
  preferredType,
  VERSION_HEADERS,
} from './http/negotiation.ts';
import { allowedAt, type Call, operationOf, parseParams, type Route } from './http/route.ts';
import { isWebSocketUpgrade, registerWebSockets } from './http/websocket.ts';
import { escapeIds } from './queries/resource-routes.ts';
import { problemXml } from './xml/resources.ts';

/** A node reads 16 KiB of a request's head, and some is added on the way there. */
const URL_LENGTH_MAX = 8 * 1024;

/** Why a caller is not admitted, in the words of EPCIS. */
function notAdmitted(reason: Fault): Refusal {
  if (reason === PIPELINED) return unavailable(reason.message, reason.hint);
  if (reason.code === 'HOST_REFUSED')
    return new Refusal(403, 'Security', 'not served under that host name', 'have a reverse proxy send Host: localhost');
  if (reason.code === 'ORIGIN_REFUSED')
    return new Refusal(403, 'Security', 'pages of other origins are not served', 'programs send no Origin');
  const title = `${reason.code}: ${reason.message}`;
  const status = httpStatus(reason.code);
  if (status === 503) return unavailable(title, reason.hint);
  const challenge = challengeOf(reason);
  return new Refusal(status, 'Security', title, reason.hint, challenge ? { 'www-authenticate': challenge } : {});
}

async function checkScope(admission: Admission, request: IncomingMessage, scope: Scope): Promise<void> {
  const verdict = await admission.scopesOf(request);
  const reason = verdict.ok ? scopeFault(verdict.value, scope) : verdict.error;
  if (reason !== null) throw notAdmitted(reason);
}

/** Throws a refusal unless the caller may call, and there is such a resource. */
async function admit(admission: Admission, exchange: Exchange<Route>): Promise<Route> {
  const { request, url, route, params } = exchange;
  const refused = admission.enter(exchange);
  if (refused !== null) throw notAdmitted(refused);
  await checkScope(admission, request, request.method === 'POST' ? 'submit' : 'read');
  if (url.length > URL_LENGTH_MAX)
    throw new Refusal(414, 'URITooLong', `the URL is longer than ${URL_LENGTH_MAX} characters`, 'divide the query');
  if (route !== null) return route;
  if (params === null)
    throw invalid('the path has a percent sign that escapes nothing', 'write a percent sign in an id as %25');
  throw notFound('there is no such resource', 'GET / lists the resources; send documents to POST /capture');
}

function callOf({ scheduler }: Admission, { request, path, query, params }: Exchange<Route>, wantsXml: boolean): Call {
  return { request, path, ids: Object.values(params!), params: parseParams(query), wantsXml, scheduler };
}

async function answerTo(admission: Admission, exchange: Exchange<Route>): Promise<Answer> {
  const { request } = exchange;
  const route = await admit(admission, exchange);
  const operation = request.method === 'OPTIONS' ? null : operationOf(route, request.method);
  if (operation?.alsoNeeds !== undefined) await checkScope(admission, request, operation.alsoNeeds);
  checkVersions(request);
  const type = operation === null || operation.isBodiless ? undefined : negotiateType(request, operation.xml === true);
  const call = callOf(admission, exchange, isXmlType(type));
  if (operation === null) {
    const own = await route.discover?.(call);
    return { status: 204, headers: { allow: allowedAt(route), ...DISCOVERY_HEADERS, ...own } };
  }
  const answer = await operation.answer(call);
  if (type === undefined || (answer.json ?? answer.text) === undefined) return answer;
  return { ...answer, headers: { 'content-type': call.wantsXml ? `${type}; charset=utf-8` : type, ...answer.headers } };
}

function problemAnswer({ problem, headers }: Refusal, { request, response }: Exchange<Route>): Answer {
  // After an upgrade, the server neither reads from a connection nor closes it.
  if (isWebSocketUpgrade(request))
    response.setHeader('connection', 'close').once('finish', () => request.socket.destroy());
  const isXml = isXmlType(preferredType(request, true));
  return {
    status: problem.status,
    headers: { 'content-type': `application/problem+${isXml ? 'xml' : 'json'}`, ...headers },
    text: isXml ? problemXml(problem) : JSON.stringify(problem),
  };
}

const ROUTING = {
  rewriteUrl: ({ url = '' }: IncomingMessage) => escapeIds(url),
  routerOptions: { ignoreTrailingSlash: true, maxParamLength: Number.MAX_SAFE_INTEGER },
};

/** The plugin for WebSockets would neither open nor close a connection that still owes an answer. */
const shouldUpgradeCallback = (request: IncomingMessage): boolean =>
  isWebSocketUpgrade(request) && !isResponding(request.socket);

interface GatewayOptions {
  /** 0 picks a free one. */
  readonly port: number;
  /** By default, any program on this machine. */
  readonly access?: Access;
  /** Called for each POST that is not accepted. */
  onRefusal?(problem: RequestProblem): void;
}

export async function startGateway(routes: readonly Route[], options: GatewayOptions): Promise<RunningGateway> {
  const { port, onRefusal, access = { host: '127.0.0.1', hosts: [], guard: null } } = options;
  const admission = new Admission(access);
  const protocol: Required<Protocol<Route>> = {
    headers: { ...VERSION_HEADERS, ...LIMIT_HEADERS },
    statesLength: true,
    answer: exchange => answerTo(admission, exchange),
    refuse(error, exchange) {
      const refusal = refusalOf(error);
      if (exchange.request.method === 'POST') onRefusal?.(refusal.problem);
      return problemAnswer(refusal, exchange);
    },
  };
  const router = new Router(protocol, admission, ROUTING, { shouldUpgradeCallback });
  const webSocketHooks = await registerWebSockets(router.app, request => checkScope(admission, request, 'read'));
  const otherMethods = METHODS.filter(method => method !== 'GET');
  for (const route of routes) {
    const hooks = webSocketHooks(async reply => {
      const exchange = exchangeOf(reply, route);
      await admit(admission, exchange);
      checkVersions(exchange.request);
      return route.subscribe?.(callOf(admission, exchange, false));
    });
    router.add(route, 'GET', hooks);
    router.add(route, otherMethods);
  }
  return router.listen(port);
}
