/**
 * How a server of HTTP answers, and how it words an error. router.ts serves a protocol with routes on a port of its own,
 * and {@link serveConnections} one that shares its port.
 */
import { createServer, type IncomingMessage, type ServerOptions, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline, Readable } from 'node:stream';
import { discardBody } from '../http/request-body.ts';

export type Headers = Readonly<Record<string, string>>;

/** It has at most one of `json`, `text` and `stream`. */
export interface Answer {
  /** 200 by default. */
  readonly status?: number;
  readonly headers?: Headers;
  readonly json?: unknown;
  readonly text?: string;
  readonly stream?: AsyncIterable<string>;
}

export interface Protocol<Route = never> {
  /** Of every answer. */
  readonly headers?: Headers;
  /** Whether `Content-Length` is also sent where Node leaves it out: for HEAD, and to clients of HTTP/1.0. */
  readonly statesLength?: true;
  answer(exchange: Exchange<Route>): Promise<Answer>;
  /** Words what `answer` has thrown. Without it, that ends the process. */
  refuse?(error: unknown, exchange: Exchange<Route>): Answer;
}

/** A request and its response. */
export class Exchange<Route = never> {
  readonly began = performance.now();
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** These three are as they were sent. */
  readonly url: string;
  readonly path: string;
  readonly query: string;
  /** Null if none fits. */
  readonly route: Route | null;
  /** Those in the path of the route, decoded. Null if the path cannot be decoded. */
  readonly params: object | null;

  constructor(response: ServerResponse, url: string, route: Route | null = null, params: object | null = null) {
    this.request = response.req;
    this.response = response;
    this.url = url;
    this.path = url.split('?', 1)[0]!;
    this.query = url.slice(this.path.length + 1);
    this.route = route;
    this.params = params;
  }

  /** Is aborted when the response ends, or its connection closes. */
  signal(): AbortSignal {
    if (this.response.destroyed) return AbortSignal.abort();
    const closed = new AbortController();
    this.response.once('close', () => closed.abort());
    return closed.signal;
  }
}

export function send<R>(protocol: Protocol<R>, { request, response }: Exchange<R>, answer: Answer): void {
  const { status = 200, json, stream, text = json === undefined ? '' : JSON.stringify(json) } = answer;
  discardBody(request);
  // A handler that streams by itself has sent them.
  if (!response.headersSent) {
    response.statusCode = status;
    for (const [name, value] of Object.entries({ ...protocol.headers, ...answer.headers }))
      response.setHeader(name, value);
    if (protocol.statesLength && stream === undefined && status !== 204)
      response.setHeader('content-length', Buffer.byteLength(text));
  }
  if (stream === undefined) response.end(text);
  else pipeline(Readable.from(stream, { objectMode: false }), response, () => {});
}

export async function respond<R>(protocol: Protocol<R>, exchange: Exchange<R>): Promise<void> {
  try {
    send(protocol, exchange, await protocol.answer(exchange));
  } catch (error) {
    if (protocol.refuse === undefined) throw error;
    send(protocol, exchange, protocol.refuse(error, exchange));
  }
}

/** Returns what takes over a connection. */
export function serveConnections(protocol: Protocol, options: ServerOptions): (socket: Socket) => void {
  const server = createServer(options, ({ url }, response) => void respond(protocol, new Exchange(response, url!)));
  // It has no port of its own, and starts the timer for requests that never end with this event.
  server.emit('listening');
  return socket => {
    server.emit('connection', socket);
    socket.resume();
  };
}
