/** Serves the routes of a gateway, with the TLS of a node and its defences against slow callers. */
import { METHODS, type ServerOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import fastify, {
  type FastifyInstance,
  type FastifyReply,
  type FastifyServerOptions,
  type RouteShorthandOptions,
} from 'fastify';
import { FaultError } from '../../ledger/types/errors.ts';
import { endpointText } from '../endpoint.ts';
import { createPlainServer } from '../http/plain-server.ts';
import { openFilesLimit } from '../open-files.ts';
import type { Admission } from './admission.ts';
import { Exchange, type Protocol, respond, send } from './protocol.ts';

/** Each can hold an answer that its client does not read. */
const CONNECTIONS_MAX = 2_048;
/**
 * Longer than the pools of most clients keep a connection. If it is closed at the moment when a client uses it again,
 * the request is lost to a client that does not repeat a POST.
 */
const KEEP_ALIVE_MS = 75_000;
/** Without them, callers that never finish their headers would keep a connection. */
const HEADER_TIMEOUTS = { headersTimeout: 10_000, connectionsCheckingInterval: 5_000 };

export interface RunningGateway {
  readonly url: string;
  close(): Promise<void>;
}

interface Routed {
  /** A parameter is written as `{name}`. */
  readonly path: string;
}

export const exchangeOf = <R>({ raw, request }: FastifyReply, route: R | null): Exchange<R> =>
  new Exchange(raw, request.originalUrl, route, request.params as object);

/** The framework only finds the route. The protocol gets every request, and reads its body after all checks. */
export class Router<R extends Routed> {
  /** For plugins. */
  readonly app: FastifyInstance;
  readonly #protocol: Protocol<R>;
  readonly #admission: Admission;

  constructor(
    protocol: Required<Protocol<R>>,
    admission: Admission,
    appOptions: FastifyServerOptions,
    serverOptions: ServerOptions,
  ) {
    const options = { keepAliveTimeout: KEEP_ALIVE_MS, ...HEADER_TIMEOUTS, ...serverOptions };
    const app = fastify({
      serverFactory: listener => createPlainServer(options, admission.scheduler, listener, admission.access.guard?.tls),
      forceCloseConnections: true,
      exposeHeadRoutes: false,
      frameworkErrors: (_, { originalUrl }, { raw }) => void respond(protocol, new Exchange<R>(raw, originalUrl)),
      ...appOptions,
    });
    for (const method of METHODS) app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
    // The other half is left for files, and for the connections to nodes.
    app.server.maxConnections = Math.min(
      CONNECTIONS_MAX,
      (openFilesLimit(process.pid) ?? Number.POSITIVE_INFINITY) / 2,
    );
    app.setNotFoundHandler((_, reply) => void respond(protocol, exchangeOf<R>(reply, null)));
    // For what the hooks of a route throw.
    app.setErrorHandler((error, _, reply) => {
      const exchange = exchangeOf<R>(reply, null);
      send(protocol, exchange, protocol.refuse(error, exchange));
    });
    this.app = app;
    this.#protocol = protocol;
    this.#admission = admission;
  }

  add(route: R, method: string | string[], hooks: RouteShorthandOptions = {}): void {
    this.app.route({
      ...hooks,
      method,
      url: route.path.replace(/\{(\w+)\}/g, ':$1'),
      handler: (_, reply) => void respond(this.#protocol, exchangeOf(reply, route)),
    });
  }

  /** `port` 0 picks a free one. */
  async listen(port: number): Promise<RunningGateway> {
    const { app } = this;
    const { host, guard } = this.#admission.access;
    await app.ready();
    await app.listen({ host, port, backlog: CONNECTIONS_MAX }).catch(({ code }) => {
      const hint = 'stop what listens there, or choose another --port or --host';
      throw new FaultError({ code: 'PORT_IN_USE', message: `cannot listen on ${host}:${port} (${code})`, hint });
    });
    const address = endpointText({ host, port: (app.server.address() as AddressInfo).port });
    return { url: `${guard?.tls ? 'https' : 'http'}://${address}`, close: () => app.close() };
  }
}
