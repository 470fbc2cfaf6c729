/** WebSockets on which the gateway only sends. */
import type { IncomingMessage } from 'node:http';
import { promisify } from 'node:util';
import websocket, { type WebSocket } from '@fastify/websocket';
import type { FastifyInstance, FastifyReply, RouteOptions } from 'fastify';
import { type Headers, invalid, unavailable } from './answer.ts';
import { headerOf, VERSION_HEADERS } from './negotiation.ts';

export interface Channel {
  /** Resolves once the text has left, so that a slow client holds up only its own subscription. */
  send(text: string): Promise<void>;
  /** Aborted when the connection has ended. */
  readonly signal: AbortSignal;
}

/** A request for a WebSocket that was accepted. */
export interface Stream {
  readonly headers: Headers;
  /** The connection is closed when this ends. */
  serve(channel: Channel): Promise<void>;
}

/** Rejects once the client may no longer read, as when its token has expired. */
type CheckAccess = (request: IncomingMessage) => Promise<void>;
/** Checks the request. Returns nothing for a resource that has no WebSocket. */
type Subscribe = (reply: FastifyReply) => Promise<Stream | undefined>;
type WebSocketOptions = Pick<RouteOptions, 'preValidation' | 'preHandler' | 'wsHandler'>;

/** Each costs a query at a node for every block. */
const SOCKETS_MAX = 256;
const MESSAGE_BYTES_MAX = 1024;
/** Keeps proxies from closing a quiet connection, and finds clients that are gone. */
const PING_MS = 30_000;
const NORMAL = 1000;
const POLICY_VIOLATION = 1008;
const INTERNAL_ERROR = 1011;

/** Java's client offers an upgrade to HTTP/2 with ordinary requests. */
export const isWebSocketUpgrade = (request: IncomingMessage): boolean =>
  request.method === 'GET' && headerOf(request, 'upgrade').toLowerCase() === 'websocket';

/** Returns a function that makes the options with which a route answers requests for a WebSocket. */
export async function registerWebSockets(
  app: FastifyInstance,
  checkAccess: CheckAccess,
): Promise<(subscribe: Subscribe) => WebSocketOptions> {
  await app.register(websocket, {
    options: { maxPayload: MESSAGE_BYTES_MAX },
    preClose(done) {
      for (const client of app.websocketServer.clients) client.terminate();
      app.websocketServer.close();
      done();
    },
  });
  const streams = new WeakMap<IncomingMessage, Stream>();
  app.websocketServer.on('headers', (lines, request) => {
    const headers = { ...VERSION_HEADERS, ...streams.get(request)!.headers };
    for (const [name, value] of Object.entries(headers)) lines.push(`${name}: ${value}`);
  });
  return subscribe => ({
    async preValidation(request, reply) {
      if (!request.ws) return;
      const stream = await subscribe(reply);
      if (stream === undefined)
        throw invalid('this resource has no WebSocket', 'open /queries/NAME/events?stream=true');
      streams.set(request.raw, stream);
    },
    // Not asynchronous, so that no other socket opens between this count and the upgrade.
    preHandler(request, _reply, pass) {
      if (request.ws && app.websocketServer.clients.size >= SOCKETS_MAX)
        throw unavailable(`${SOCKETS_MAX} WebSockets are open`, 'close some, or try again later');
      pass();
    },
    wsHandler: (client, { raw }) => serveStream(client, streams.get(raw)!, () => checkAccess(raw)),
  });
}

function serveStream(client: WebSocket, { serve }: Stream, checkAccess: () => Promise<void>): void {
  const closed = new AbortController();
  const admit = (): Promise<void> =>
    checkAccess().catch(() => client.close(POLICY_VIOLATION, 'the credentials are no longer valid'));
  let hasAnswered = true;
  const timer = setInterval(() => {
    if (!hasAnswered) return client.terminate();
    hasAnswered = false;
    client.ping();
    void admit();
  }, PING_MS);
  client.on('pong', () => {
    hasAnswered = true;
  });
  client.on('close', () => {
    clearInterval(timer);
    closed.abort();
  });
  const write = promisify((text: string, done: (error?: Error) => void) => client.send(text, done));
  serve({ signal: closed.signal, send: text => admit().then(() => write(text)) }).then(
    () => client.close(NORMAL, 'the subscription has ended'),
    () => client.close(INTERNAL_ERROR),
  );
}
