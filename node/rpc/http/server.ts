/**
 * The HTTP server of the API. Every request passes these checks, in this order: limits of its connection, host and
 * origin, credentials, size of the body, rate limit of the caller. Then it is handled as JSON-RPC or by one of the plain routes. No
 * response ever contains a stack trace.
 */

import type { Server as HttpServer, ServerResponse } from 'node:http';
import cors from '@fastify/cors';
import fastify, { type FastifyError, type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import type { Fault } from '../../../ledger/types/errors.ts';
import { onAbort } from '../../../ledger/types/support/on-abort.ts';
import type { Guard } from '../../../server/auth/guard.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import { createConnectionSignals } from '../../../server/http/connection-signals.ts';
import { type AllowedOrigins, checkOrigin } from '../../../server/http/origin-check.ts';
import { createQuotas, type Quota, type QuotaOptions } from '../../../server/http/quota.ts';
import { discardBody, readBody } from '../../../server/http/request-body.ts';
import { handleClientError, isPipelined, isResponding, sendError } from '../../../server/http/response.ts';
import { scheduleInput, UNBUFFERED } from '../../../server/http/scheduled-socket.ts';
import { type CallerId, callerOf, trustProxies } from '../../../server/scheduling/caller.ts';
import { Quota as SharedQuota } from '../../../server/scheduling/quota.ts';
import { noteShortStep, type Scheduler } from '../../../server/scheduling/scheduler.ts';
import type { Dispatcher } from '../json-rpc.ts';
import type { Lag } from '../lag.ts';
import { type CallContext, LARGE_BYTES, type Method, VALUE_BYTES } from '../method.ts';
import type { ModulePorts, NodeModules } from '../module-api.ts';
import type { NodeReader, Reporter, ServerReporter, Submitter } from '../ports.ts';
import { BODY_BYTES_MAX, type ContextOf, serveCalls } from './api-routes.ts';
import { guardRoutes, type Needs } from './auth-routes.ts';
import { finalHeightHeader } from './health.ts';
import { servePages } from './web-routes.ts';
import { isWebSocketUpgrade, serveWebSocket } from './websocket.ts';

const HEADER_BYTES_MAX = 16 * 1024;
/** Timeouts for receiving all headers, and the whole request. They disconnect clients that send one byte at a time. */
const HEADERS_TIMEOUT_MS = 5_000;
const REQUEST_TIMEOUT_MS = 15_000;
const TIMEOUT_CHECK_INTERVAL_MS = 1_000;
/**
 * Longer than any call can wait, so that waiting clients are not disconnected, but clients that never read their
 * response are.
 */
const SOCKET_IDLE_MS = 90_000;
const KEEP_ALIVE_MS = 30_000;
/** Reserved for a pipelined request. Fits its headers, and a body and a response that are too small to reserve any. */
const PIPELINED_BYTES = 2 * LARGE_BYTES;

/** Headers that pages of other origins may read, in addition to those that browsers always expose. */
const EXPOSED_HEADERS = [
  'Link',
  'Quorate-Final-Height',
  'Quorate-Genesis',
  'Quorate-Recorded-Since',
  'Retry-After',
  'WWW-Authenticate',
];

export interface ServerOptions extends AllowedOrigins, QuotaOptions {
  /** Where to listen. Port 0 picks a free one. */
  readonly listen: { readonly host: string; readonly port: number };
  readonly connectionsMax: number;
}

export interface ServerPorts extends ModulePorts {
  readonly methods: readonly Method[];
  readonly modules: Pick<NodeModules, 'apis' | 'pages' | 'loadScripts'>;
  readonly node: NodeReader;
  readonly lag: Lag;
  readonly submitter: Submitter;
  readonly reporter: ServerReporter;
  readonly scheduler: Scheduler;
  readonly guard: Guard;
  /** The path of the node's genesis.json, for pages that check proofs. */
  readonly genesisFile?: string;
}

export interface Route {
  readonly method: string;
  readonly url: string;
  readonly needs: Needs;
}

export interface Server {
  /** `http://host:port` or `https://host:port`, with the actual port. */
  readonly url: string;
  /** Every route, with what it needs of a caller. */
  readonly routes: readonly Route[];
  /** Cancels waiting calls, then closes every connection. */
  close(): Promise<void>;
}

/** Starts the server. Rejects with the error of Node if it cannot listen on the address. */
export async function startServer(options: ServerOptions, ports: ServerPorts): Promise<Server> {
  const closing = new AbortController();
  const app = createApp(options, ports, closing.signal);
  const routes: Route[] = [];
  app.addHook('onRoute', ({ method, url, config }) => {
    for (const one of [method].flat()) routes.push({ method: one, url, needs: config?.needs ?? 'read' });
  });
  // Older versions of Node drop headers after the first thousand, such as that in which a proxy names its client.
  app.server.maxHeadersCount = 0;
  scheduleInput(app.server, ports.scheduler, ports.guard.tls);
  shareConnections(app.server, options, ports.reporter);
  // Node accepts one connection in each turn (libuv pull request 3696).
  app.server.on('connection', noteShortStep).on('drop', noteShortStep);
  const { host, port } = options.listen;
  // With the name `localhost`, Fastify would open a second server for IPv6, which would not have the limits of the
  // first one.
  const url = await app.listen({ host: host === 'localhost' ? '127.0.0.1' : host, port });
  return {
    url: ports.guard.tls ? url.replace('http:', 'https:') : url,
    routes,
    async close() {
      closing.abort();
      await app.close();
    },
  };
}

/** Limits each address but those of proxies to half of the connections, so that no client can keep out all others. */
function shareConnections(
  server: HttpServer,
  { connectionsMax, limitLoopback, proxies }: ServerOptions,
  { recordRefusal }: ServerReporter,
): void {
  server.maxConnections = connectionsMax;
  server.on('drop', dropped => recordRefusal('connections', dropped?.remoteAddress));
  const connections = new SharedQuota();
  const isProxy = trustProxies(proxies).has;
  server.on('connection', socket => {
    const { address, loopback } = callerOf(socket.remoteAddress);
    if ((loopback && !limitLoopback) || isProxy(socket.remoteAddress ?? '')) return;
    if (connections.usedBy(address) >= connectionsMax / 2) {
      recordRefusal('connections_of_address', socket.remoteAddress);
      socket.destroy();
      return;
    }
    connections.add(address, 1);
    socket.once('close', () => connections.add(address, -1));
  });
}

/**
 * Reserves memory for requests whose responses queue behind another one, which may wait for a minute. Without this
 * bound, a connection could keep any number of small requests in memory.
 */
function limitPipelining(server: HttpServer, contextOf: (response: ServerResponse) => CallContext): void {
  server.prependListener('request', ({ url = '', rawHeaders, socket }, response) => {
    if (!isPipelined(response)) return;
    // The query of a URL is parsed into values, too.
    const bytes = PIPELINED_BYTES + (url.length + rawHeaders.length) * VALUE_BYTES;
    // A refusal would wait in the same queue, and keep the request in memory.
    if (!contextOf(response).tryReserve(bytes)) socket.destroy();
  });
  // Node would queue a refusal of its own, for which nothing is reserved.
  server.on('checkExpectation', (request, response) => server.emit('request', request, response));
}

function createApp(options: ServerOptions, ports: ServerPorts, closing: AbortSignal): FastifyInstance {
  const app = fastify({
    bodyLimit: BODY_BYTES_MAX,
    requestTimeout: REQUEST_TIMEOUT_MS,
    connectionTimeout: SOCKET_IDLE_MS,
    keepAliveTimeout: KEEP_ALIVE_MS,
    forceCloseConnections: true,
    exposeHeadRoutes: true,
    http: {
      headersTimeout: HEADERS_TIMEOUT_MS,
      connectionsCheckingInterval: TIMEOUT_CHECK_INTERVAL_MS,
      ...UNBUFFERED,
      maxHeaderSize: HEADER_BYTES_MAX,
      // `checkOrigin` refuses these requests. Those that Node refuses would escape `limitPipelining`.
      requireHostHeader: false,
      // A refused upgrade is handled like any other request, with the same response and the same limits. The
      // WebSocket plugin would neither open nor close a connection that still owes a response.
      shouldUpgradeCallback: request =>
        isWebSocketUpgrade(request) && !isResponding(request.socket) && checkOrigin(request.headers, options) === null,
    },
    clientErrorHandler: handleClientError,
    frameworkErrors: (error, _request, reply) => sendError(reply as FastifyReply, faultOf(error, ports.reporter)),
  });
  protect(app, options, ports.reporter);
  const quotaOf = createQuotas(options, ports.reporter.recordThrottling);
  const signalOf = createConnectionSignals(closing);
  const { scheduler, guard } = ports;
  const createContext = (response: ServerResponse, scopes?: FastifyRequest['scopes']) =>
    new HttpContext(
      quotaOf(response.req),
      response,
      signalOf(response.req.socket),
      scheduler,
      scopes,
      guard.isPlain(response.req),
    );
  const contextOf: ContextOf = (request, reply) => createContext(reply.raw, request.scopes);
  guardRoutes(app, guard, contextOf);
  limitPipelining(app.server, createContext);
  const dispatcher: Dispatcher = {
    ...ports.reporter,
    methods: new Map(ports.methods.map(method => [method.name, method])),
    slices: scheduler.slicesOf('call'),
  };
  const { connectionsMax } = options;
  const { recordRefusal, recordCall } = ports.reporter;
  app.register(async calls => serveCalls(calls, dispatcher, ports, contextOf));
  app.register(async sockets =>
    serveWebSocket(sockets, { dispatcher, scheduler, guard, connectionsMax, quotaOf, signalOf, recordRefusal }),
  );
  const { chain, state, node, lag } = ports;
  const routePorts = { chain, state, lag, contextOf, recordCall, beginHeader: finalHeightHeader(chain, node) };
  for (const { routes } of ports.modules.apis) if (routes) app.register(async scope => routes(scope, routePorts));
  app.register(async pages => servePages(pages, { ...ports, dispatcher }, contextOf));
  return app;
}

/**
 * Converts an error of the framework to a fault. Errors other than invalid requests are bugs of ours: they go to the
 * log, and the client only gets INTERNAL_ERROR.
 */
function faultOf(error: FastifyError, reporter: Reporter, bodyBytesMax = BODY_BYTES_MAX): Fault {
  if (error.statusCode === 413)
    return fault('REQUEST_TOO_LARGE', `the body is above the limit of ${bodyBytesMax} bytes`);
  if (error.statusCode !== undefined && error.statusCode < 500)
    return fault('BAD_HTTP_REQUEST', 'not a request that this server can read');
  reporter.recordError('http', error);
  return fault('INTERNAL_ERROR', 'Internal error');
}

function protect(app: FastifyInstance, options: ServerOptions, reporter: Reporter): void {
  app.setErrorHandler<FastifyError>((error, request, reply) =>
    sendError(reply, faultOf(error, reporter, request.routeOptions.bodyLimit)),
  );
  const refuseUnknownPath = (reply: FastifyReply) => sendError(reply, fault('NO_SUCH_PAGE', 'nothing is served there'));
  app.setNotFoundHandler((_request, reply) => refuseUnknownPath(reply));
  // The framework would read the whole body first, which no quota covers.
  app.addHook('preParsing', (request, reply, _payload, pass) => {
    if (request.is404) refuseUnknownPath(reply);
    else pass();
  });
  app.addHook('onRequest', (request, reply, pass) => {
    // Some proxies keep responses for minutes unless told otherwise, and would hide that a node is not ready.
    reply.header('cache-control', 'no-cache');
    if (request.method !== 'POST') discardBody(request.raw);
    const { host, origin } = request.headers;
    const refusal = checkOrigin({ host, origin }, options);
    if (refusal) sendError(reply, refusal);
    else pass();
  });
  if (options.origins.length > 0)
    app.register(cors, {
      origin: origins(options.origins),
      methods: ['GET', 'POST'],
      exposedHeaders: EXPOSED_HEADERS,
    });
  // JSON-RPC clients send all kinds of content types, or none, so all are accepted. That is safe because requests from
  // other origins have been refused above.
  app.removeAllContentTypeParsers();
  // The framework remembers the result of an expression, but not that of the wildcard `*`.
  app.addContentTypeParser(/^/, (request, raw, done) => readBody(raw, request.routeOptions.bodyLimit, done));
}

const origins = (list: readonly string[]): string | string[] => (list.includes('*') ? '*' : [...list]);

/** A class, because an object literal with accessors would take longer to create than many calls take. */
export class HttpContext implements CallContext {
  readonly caller: CallerId;
  readonly charge: CallContext['charge'];
  readonly signal: AbortSignal;
  readonly subscriptions = null;
  readonly scopes: readonly Scope[];
  readonly isPlain: boolean;
  readonly scheduler: Scheduler;
  readonly #quota: Quota;
  readonly #response: ServerResponse;
  #reservedBytes = 0;

  /** `signal` is that of the connection, from `createConnectionSignals`. */
  constructor(
    quota: Quota,
    response: ServerResponse,
    signal: AbortSignal,
    scheduler: Scheduler,
    scopes: readonly Scope[] | null = null,
    isPlain = false,
  ) {
    this.isPlain = isPlain;
    this.scopes = scopes ?? [];
    this.caller = quota.caller;
    this.charge = quota.charge;
    this.signal = signal;
    this.scheduler = scheduler;
    this.#quota = quota;
    this.#response = response;
  }

  get isCancelled(): boolean {
    return this.signal.aborted || this.#response.req.socket.destroyed;
  }

  tryReserve(bytes: number): boolean {
    // Nothing would ever release what is reserved for a request that is over.
    if (this.#response.destroyed || this.#response.req.socket.destroyed || !this.#quota.tryReserve(bytes)) return false;
    // If the signal of an open connection is aborted, the server is closing, and its quotas end with it.
    if (this.#reservedBytes === 0 && bytes > 0 && !this.signal.aborted) this.#releaseWhenOver();
    this.#reservedBytes += bytes;
    return true;
  }

  #releaseWhenOver(): void {
    const release = () => this.#quota.release(this.#reservedBytes);
    // Older versions of Node, such as 24.11, never close the responses to pipelined requests whose connection is gone.
    const stopListening = onAbort(this.signal, release);
    this.#response.once('close', () => {
      if (stopListening()) release();
    });
  }
}
