/** Serves `GET /metrics` on a port of its own, so that it can be open to a collector while the API is not. */

import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fault } from '../../ledger/types/errors.ts';
import { bearerToken, challengeOf } from '../../server/auth/bearer.ts';
import { isBeyondLoopback } from '../../server/auth/exposure.ts';
import { type Guard, NO_GUARD } from '../../server/auth/guard.ts';
import { scopeFault } from '../../server/auth/scopes.ts';
import { type Endpoint, endpointText } from '../../server/endpoint.ts';
import { httpStatus } from '../../server/errors.ts';
import { checkOrigin } from '../../server/http/origin-check.ts';
import { createPlainServer } from '../../server/http/plain-server.ts';
import { discardBody } from '../../server/http/request-body.ts';
import { isPipelined } from '../../server/http/response.ts';
import { callerOf } from '../../server/scheduling/caller.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import { listenFault } from '../home/listen-fault.ts';
import type { Metrics } from './metrics.ts';

export interface MetricsServer {
  /** `http://host:port` or `https://host:port`, with the actual port. */
  readonly url: string;
  close(): Promise<void>;
}

export interface MetricsAccess {
  readonly guard: Guard;
  /** The settings `rpc.hosts` and `metrics.open`. */
  readonly hosts: readonly string[];
  readonly isOpen: boolean;
}

/** There are few collectors. Without these limits, idle sockets of strangers use up the node's file descriptors. */
const CONNECTIONS_MAX = 16;
const TIMEOUT_MS = 5_000;
/** Between two collections. Each takes milliseconds of the main thread. */
const PAUSE_MS = 100;

/** Returns a function whose callers share the next collection, so that none gets values from before its call. */
function paceCollection(collect: () => Promise<string>): () => Promise<string> {
  let pause = Promise.resolve();
  let next: Promise<string> | null = null;
  return () => {
    next ??= pause.then(() => {
      next = null;
      pause = sleep(PAUSE_MS, undefined, { ref: false });
      return collect();
    });
    return next;
  };
}

/** Frees a place for a connection by closing the oldest of the address that has the most. */
function limitConnections(server: Server): void {
  const addresses = new Map<Socket, string>();
  server.on('connection', (socket: Socket) => {
    addresses.set(socket, callerOf(socket.remoteAddress).address);
    socket.once('close', () => addresses.delete(socket));
    if (addresses.size <= CONNECTIONS_MAX) return;
    const groups = Map.groupBy(addresses.keys(), open => addresses.get(open));
    const [oldest] = groups.values().reduce((a, b) => (a.length >= b.length ? a : b));
    addresses.delete(oldest!);
    oldest!.destroy();
  });
}

/** Rejects with PORT_IN_USE, PORT_NOT_PERMITTED or ADDRESS_NOT_HERE. */
export async function startMetricsServer(
  metrics: Pick<Metrics, 'text' | 'contentType'>,
  { host, port }: Endpoint,
  scheduler: Scheduler,
  { guard, hosts, isOpen }: MetricsAccess = { guard: NO_GUARD, hosts: [], isOpen: false },
): Promise<MetricsServer> {
  const limits = { headersTimeout: TIMEOUT_MS, requestTimeout: TIMEOUT_MS, keepAliveTimeout: TIMEOUT_MS };
  const options = { ...limits, connectionsCheckingInterval: TIMEOUT_MS };
  const collect = paceCollection(() => metrics.text());

  async function refusalOf(request: IncomingMessage): Promise<Fault | null> {
    const misdirected = checkOrigin(request.headers, { hosts, origins: [] });
    if (misdirected || isOpen) return misdirected;
    if (!isBeyondLoopback({ host, port })) return guard.checkCertificate(request);
    const applicant = { caller: callerOf(request.socket.remoteAddress).address, scheduler, charge: () => null };
    const verdict = await guard.check(request, bearerToken(request), () => applicant);
    return verdict.ok ? scopeFault(verdict.value, 'read') : verdict.error;
  }

  async function respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const refusal = await refusalOf(request);
    const [path] = (request.url ?? '').split('?');
    if (refusal) refuse(response, refusal);
    else if (path !== '/metrics') answer(response, 404, 'the metrics are at /metrics\n');
    else if (request.method !== 'GET' && request.method !== 'HEAD') answer(response, 405, 'only GET\n');
    else answer(response, 200, await collect(), metrics.contentType);
  }

  function serve(request: IncomingMessage, response: ServerResponse): void {
    // No collector pipelines requests. Each one of thirty bytes would cost milliseconds and a long response.
    if (isPipelined(response)) return void request.socket.destroy();
    discardBody(request);
    respond(request, response).catch(() => answer(response, 500, 'the metrics could not be collected\n'));
  }

  const server = createPlainServer(options, scheduler, serve, guard.tls);
  limitConnections(server);
  await new Promise<void>((resolve, reject) => {
    server.once('error', error => reject(listenFault(error, 'metrics', { host, port }) ?? error));
    server.listen(port, host, resolve);
  });
  return {
    url: `${guard.tls ? 'https' : 'http'}://${endpointText({ host, port: (server.address() as AddressInfo).port })}`,
    close() {
      const closed = new Promise<void>(resolve => {
        server.close(() => resolve());
      });
      server.closeAllConnections();
      return closed;
    },
  };
}

function refuse(response: ServerResponse, reason: Fault): void {
  const challenge = challengeOf(reason);
  if (challenge !== null) response.setHeader('www-authenticate', challenge);
  answer(response, httpStatus(reason.code), `${reason.code}: ${reason.message}; ${reason.hint}\n`);
}

function answer(response: ServerResponse, status: number, text: string, type = 'text/plain; charset=utf-8'): void {
  response.writeHead(status, { 'content-type': type, 'cache-control': 'no-store' }).end(text);
}
