/** The server of a gateway that speaks HTTP, with the TLS of a node and its defences against slow callers. */
import { METHODS, type ServerOptions } from 'node:http';
import type { AddressInfo } from 'node:net';
import fastify, { type FastifyInstance, type FastifyServerOptions } from 'fastify';
import { FaultError } from '../../ledger/types/errors.ts';
import { endpointText } from '../../server/endpoint.ts';
import { createPlainServer, type Scheduler } from '../../server/http/plain-server.ts';
import { openFilesLimit } from '../../server/open-files.ts';
import type { Access } from './access.ts';

/** Each can hold an answer that its client does not read. */
const CONNECTIONS_MAX = 2_048;
/**
 * Longer than the pools of most clients keep a connection. If it is closed at the moment when a client uses it again,
 * the request is lost to a client that does not repeat a POST.
 */
const KEEP_ALIVE_MS = 75_000;
/** Without them, callers that never finish their headers would keep a connection. */
const HEADER_TIMEOUTS = { headersTimeout: 10_000, connectionsCheckingInterval: 5_000 };

/** Its routes read their bodies themselves, after all checks. */
export function createGatewayApp(
  access: Access,
  scheduler: Scheduler,
  appOptions: FastifyServerOptions,
  serverOptions: ServerOptions = {},
): FastifyInstance {
  const options = { keepAliveTimeout: KEEP_ALIVE_MS, ...HEADER_TIMEOUTS, ...serverOptions };
  const app = fastify({
    serverFactory: listener => createPlainServer(options, scheduler, listener, access.guard?.tls),
    forceCloseConnections: true,
    exposeHeadRoutes: false,
    ...appOptions,
  });
  for (const method of METHODS) app.addHttpMethod(method, { hasBody: false, overrideExisting: true });
  // The other half is left for files, and for the connections to nodes.
  app.server.maxConnections = Math.min(CONNECTIONS_MAX, (openFilesLimit(process.pid) ?? Number.POSITIVE_INFINITY) / 2);
  return app;
}

export interface RunningGateway {
  readonly url: string;
  close(): Promise<void>;
}

/** `port` 0 picks a free one. */
export async function listenAt(app: FastifyInstance, { host, guard }: Access, port: number): Promise<RunningGateway> {
  await app.ready();
  await app.listen({ host, port, backlog: CONNECTIONS_MAX }).catch(({ code }) => {
    const hint = 'stop what listens there, or choose another --port or --host';
    throw new FaultError({ code: 'PORT_IN_USE', message: `cannot listen on ${host}:${port} (${code})`, hint });
  });
  const address = endpointText({ host, port: (app.server.address() as AddressInfo).port });
  return { url: `${guard?.tls ? 'https' : 'http'}://${address}`, close: () => app.close() };
}
