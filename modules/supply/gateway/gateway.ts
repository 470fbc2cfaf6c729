/**
 * The server of the REST interface of EPCIS 2.0, for the software of one organisation, such as packaging lines and ERP
 * systems, which has no keys of a ledger. Whoever it admits can record events in the name of the wallet, so without a
 * guard it listens only on this machine.
 */

import { type IncomingMessage, METHODS } from 'node:http';
import type { FastifyInstance, FastifyReply, FastifyRequest, FastifyServerOptions } from 'fastify';
import {
  type Access,
  admit as admitCaller,
  challengeOf,
  createGatewayApp,
  createScheduler,
  discardBody,
  httpStatus,
  isPipelined,
  isResponding,
  listenAt,
  type RunningGateway,
  type Scheduler,
  type Scope,
  scopeFault,
} from '../../../cli/module-server.ts';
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

interface GatewayPorts {
  readonly access: Access;
  readonly scheduler: Scheduler;
  readonly onRefusal: GatewayOptions['onRefusal'];
}

/** Throws a refusal unless the caller may call this server, and has the scope. */
async function admit({ access, scheduler }: GatewayPorts, request: IncomingMessage, scope: Scope): Promise<void> {
  const applicant = () => ({ caller: request.socket.remoteAddress ?? null, scheduler, charge: () => null });
  const verdict = await admitCaller(access, request, applicant);
  const reason = verdict.ok ? scopeFault(verdict.value, scope) : verdict.error;
  if (reason === null) return;
  if (reason.code === 'HOST_REFUSED')
    throw new Refusal(403, 'Security', 'not served under that host name', 'have a reverse proxy send Host: localhost');
  if (reason.code === 'ORIGIN_REFUSED')
    throw new Refusal(403, 'Security', 'pages of other origins are not served', 'programs send no Origin');
  const title = `${reason.code}: ${reason.message}`;
  const status = httpStatus(reason.code);
  if (status === 503) throw unavailable(title, reason.hint);
  const challenge = challengeOf(reason);
  throw new Refusal(
    status,
    'Security',
    title,
    reason.hint,
    challenge === null ? {} : { 'www-authenticate': challenge },
  );
}

/** The checks of every request, whether or not there is such a resource. */
async function checkRequest(ports: GatewayPorts, request: FastifyRequest, reply: FastifyReply): Promise<void> {
  // The answers would otherwise pile up without a bound, if the client does not read them.
  if (isPipelined(reply.raw))
    throw unavailable('requests must not be pipelined', 'wait for each answer', { connection: 'close' });
  await admit(ports, request.raw, request.method === 'POST' ? 'submit' : 'read');
  if (request.originalUrl.length > URL_LENGTH_MAX)
    throw new Refusal(414, 'URITooLong', `the URL is longer than ${URL_LENGTH_MAX} characters`, 'divide the query');
}

function callOf({ scheduler }: GatewayPorts, { raw, originalUrl, params }: FastifyRequest, wantsXml: boolean): Call {
  const path = originalUrl.split('?', 1)[0]!;
  const query = originalUrl.slice(path.length + 1);
  return { request: raw, path, ids: Object.values(params as object), params: parseParams(query), wantsXml, scheduler };
}

async function answerTo(ports: GatewayPorts, route: Route, routed: FastifyRequest): Promise<Answer> {
  const { method, raw: request } = routed;
  const operation = method === 'OPTIONS' ? null : operationOf(route, method);
  if (operation?.alsoNeeds !== undefined) await admit(ports, request, operation.alsoNeeds);
  checkVersions(request);
  const type = operation === null || operation.isBodiless ? undefined : negotiateType(request, operation.xml === true);
  const call = callOf(ports, routed, isXmlType(type));
  if (operation === null) {
    const own = await route.discover?.(call);
    return { status: 204, headers: { allow: allowedAt(route), ...DISCOVERY_HEADERS, ...own } };
  }
  const answer = await operation.answer(call);
  if (type === undefined || answer.text === undefined) return answer;
  return { ...answer, headers: { 'content-type': call.wantsXml ? `${type}; charset=utf-8` : type, ...answer.headers } };
}

function send(reply: FastifyReply, { status, headers, text }: Answer): FastifyReply {
  discardBody(reply.request.raw);
  reply.code(status).headers({ ...VERSION_HEADERS, ...LIMIT_HEADERS, ...headers });
  // The framework would add a charset to the media type of a string.
  return reply.send(text === undefined ? undefined : Buffer.from(text));
}

function refuse({ onRefusal }: GatewayPorts, reply: FastifyReply, error: unknown): void {
  const request = reply.request.raw;
  const { problem, headers } = refusalOf(error);
  if (request.method === 'POST') onRefusal?.(problem);
  // After an upgrade, the server neither reads from a connection nor closes it.
  if (isWebSocketUpgrade(request))
    reply.header('connection', 'close').raw.once('finish', () => request.socket.destroy());
  const isXml = isXmlType(preferredType(request, true));
  send(reply, {
    status: problem.status,
    headers: { 'content-type': `application/problem+${isXml ? 'xml' : 'json'}`, ...headers },
    text: isXml ? problemXml(problem) : JSON.stringify(problem),
  });
}

function createApp(ports: GatewayPorts): FastifyInstance {
  const serverOptions = {
    // The plugin for WebSockets would neither open nor close a connection that still owes an answer.
    shouldUpgradeCallback: (request: IncomingMessage) => isWebSocketUpgrade(request) && !isResponding(request.socket),
  };
  const appOptions: FastifyServerOptions = {
    rewriteUrl: ({ url = '' }) => escapeIds(url),
    routerOptions: { ignoreTrailingSlash: true, maxParamLength: Number.MAX_SAFE_INTEGER },
    // No hook runs for a URL that the router cannot decode.
    frameworkErrors(_error, request, reply) {
      const badPath = invalid(
        'the path has a percent sign that escapes nothing',
        'write a percent sign in an id as %25',
      );
      checkRequest(ports, request, reply).then(
        () => refuse(ports, reply, badPath),
        error => refuse(ports, reply, error),
      );
    },
  };
  const app = createGatewayApp(ports.access, ports.scheduler, appOptions, serverOptions);
  app.setErrorHandler((error, _request, reply) => refuse(ports, reply, error));
  app.setNotFoundHandler(() => {
    throw notFound('there is no such resource', 'GET / lists the resources; send documents to POST /capture');
  });
  app.addHook('onRequest', (request, reply) => checkRequest(ports, request, reply));
  return app;
}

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
  const ports = { access, scheduler: createScheduler(), onRefusal };
  const app = createApp(ports);
  const webSocketOptions = await registerWebSockets(app, request => admit(ports, request, 'read'));
  for (const route of routes) {
    const url = route.path;
    const handler = async (request: FastifyRequest, reply: FastifyReply) =>
      send(reply, await answerTo(ports, route, request));
    const subscribe = (request: FastifyRequest) => route.subscribe?.(callOf(ports, request, false));
    app.route({ url, method: 'GET', handler, ...webSocketOptions(subscribe) });
    app.route({ url, method: METHODS.filter(method => method !== 'GET'), handler });
  }
  return listenAt(app, access, port);
}
