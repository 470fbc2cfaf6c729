/** WebSockets on which the gateway only sends. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { promisify } from 'node:util';
import { WebSocketServer } from 'ws';
import { type Headers, unavailable } from './answer.ts';

export interface Channel {
  /** Resolves once the text has left, so that a slow client holds up only its own subscription. */
  send(text: string): Promise<void>;
  /** Aborted when the connection has ended. */
  readonly signal: AbortSignal;
}

interface Opening {
  readonly request: IncomingMessage;
  readonly socket: Duplex;
  readonly head: Buffer;
  readonly headers: Headers;
  /** Rejects once the client may no longer read, as when its token has expired. */
  checkAccess(): Promise<void>;
  /** The connection is closed when this ends. */
  serve(channel: Channel): Promise<void>;
}

/** Each costs a query at a node for every block. */
const SOCKETS_MAX = 256;
const MESSAGE_BYTES_MAX = 1024;
/** Keeps proxies from closing a quiet connection, and finds clients that are gone. */
const PING_MS = 30_000;
const [NORMAL, POLICY_VIOLATION, INTERNAL_ERROR] = [1000, 1008, 1011];

export function createWebSockets(): { open(opening: Opening): void; close(): void } {
  const server = new WebSocketServer({ noServer: true, maxPayload: MESSAGE_BYTES_MAX });
  const headersOf = new WeakMap<IncomingMessage, Headers>();
  server.on('headers', (lines, request) => {
    for (const [name, value] of Object.entries(headersOf.get(request) ?? {})) lines.push(`${name}: ${value}`);
  });
  return {
    open({ request, socket, head, headers, checkAccess, serve }) {
      if (server.clients.size >= SOCKETS_MAX)
        throw unavailable(`${SOCKETS_MAX} WebSockets are open`, 'close some, or try again later');
      headersOf.set(request, headers);
      server.handleUpgrade(request, socket, head, client => {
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
        client.on('error', () => client.terminate());
        client.on('close', () => {
          clearInterval(timer);
          closed.abort();
        });
        const write = promisify((text: string, done: (error?: Error) => void) => client.send(text, done));
        serve({ signal: closed.signal, send: text => admit().then(() => write(text)) }).then(
          () => client.close(NORMAL, 'the subscription has ended'),
          () => client.close(INTERNAL_ERROR),
        );
      });
    },
    close() {
      for (const client of server.clients) client.terminate();
      server.close();
    },
  };
}
