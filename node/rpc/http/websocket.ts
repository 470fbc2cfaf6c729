/**
 * JSON-RPC over a WebSocket at `/ws`. It supports every call that HTTP does, several at a time, and subscriptions. A
 * connection has to pass the checks of the HTTP server before it is upgraded, and counts against the same limits while
 * it is open.
 */

import type { IncomingMessage } from 'node:http';
import websocket from '@fastify/websocket';
import type { FastifyInstance } from 'fastify';
import { bearerToken } from '../../../server/auth/bearer.ts';
import type { Applicant, Guard } from '../../../server/auth/guard.ts';
import { errorText, fault } from '../../../server/errors.ts';
import type { Quota } from '../../../server/http/quota.ts';
import { sendError } from '../../../server/http/response.ts';
import { Quota as SharedQuota } from '../../../server/scheduling/quota.ts';
import { createGroup, type Scheduler } from '../../../server/scheduling/scheduler.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import { type Dispatcher, respond } from '../json-rpc.ts';
import { type CallContext, LARGE_BYTES } from '../method.ts';
import type { ServerReporter } from '../ports.ts';
import { createSubscriptions } from '../subscriptions/subscriber.ts';

/**
 * Larger requests have to use HTTP, where the server reserves memory before the body arrives. A WebSocket message is
 * completely in memory before we see it.
 */
export const WEBSOCKET_MESSAGE_BYTES_MAX = LARGE_BYTES;
/**
 * Calls of one connection that are executed in parallel; fewer if their messages are large. Until one has finished, no
 * further messages are read.
 */
const CALLS_MAX = 16;
/** Fragments of one message. A fragment of a single byte takes a hundred times that in memory. */
const FRAGMENTS_MAX = 256;
/** The same for the chunks in which data arrives from the network. */
const CHUNKS_MAX = 1_024;
/**
 * WebSockets stay open. If they took all connections, an application could no longer make calls, or renew its locks.
 */
const SHARE_OF_CONNECTIONS = 0.8;
/** How often the token of a connection is checked again. */
const TOKEN_CHECK_MS = 1_000;
const PING_MS = 30_000;
/** Longer than any call can wait, as for HTTP. */
const IDLE_TIMEOUT_MS = 90_000;
/** How long a client has to complete the closing handshake. */
const CLOSE_TIMEOUT_MS = 500;

/** "Service Restart" (IANA registry of RFC 6455, section 11.7): the client should reconnect, or use another node. */
const RESTART = 1012;
const TRY_AGAIN_LATER = 1013;
const TEXT_ONLY = 1003;
const POLICY_VIOLATION = 1008;
const INTERNAL_ERROR = 1011;

/** The part of the library's socket that is used here. */
interface Socket {
  readonly bufferedAmount: number;
  /** `done` is always called, even if the connection is closed. */
  send(text: string, done?: () => void): void;
  ping(): void;
  pause(): void;
  resume(): void;
  close(code: number, reason: string): void;
  terminate(): void;
  on(event: 'message', listener: (data: Buffer, isBinary: boolean) => void): void;
  on(event: 'pong' | 'close', listener: () => void): void;
}

export interface WebSocketPorts extends Pick<ServerReporter, 'recordRefusal'> {
  readonly dispatcher: Dispatcher;
  readonly scheduler: Scheduler;
  readonly guard: Guard;
  /** The limit on connections of all kinds, half of which one caller may have. */
  readonly connectionsMax: number;
  readonly quotaOf: (request: IncomingMessage) => Quota;
  /** Aborted when the connection or the server closes. */
  readonly signalOf: (socket: IncomingMessage['socket']) => AbortSignal;
}

const PATH = '/ws';

/**
 * Whether a request asks for a WebSocket. Some clients offer an upgrade to HTTP/2 with each call; they are handled as
 * ordinary requests.
 */
export const isWebSocketUpgrade = ({ method, url, headers }: IncomingMessage): boolean =>
  method === 'GET' && url?.split('?')[0] === PATH && headers.upgrade?.toLowerCase() === 'websocket';

export async function serveWebSocket(app: FastifyInstance, ports: WebSocketPorts) {
  const { quotaOf, signalOf } = ports;
  const openMax = SHARE_OF_CONNECTIONS * ports.connectionsMax;
  const open = new SharedQuota();
  await app.register(websocket, {
    options: {
      maxPayload: WEBSOCKET_MESSAGE_BYTES_MAX,
      maxFragments: FRAGMENTS_MAX,
      maxBufferedChunks: CHUNKS_MAX,
      closeTimeout: CLOSE_TIMEOUT_MS,
      // The response repeats the chosen subprotocol, so never choose the one that carries a token.
      handleProtocols: (offered: Set<string>) => [...offered].find(name => !name.startsWith('bearer.')) ?? false,
    } as object,
    // Errors are caused by the client. The library reports them to it, and closes the connection.
    errorHandler() {},
    preClose(done) {
      for (const client of app.websocketServer.clients) client.close(RESTART, 'the node stops');
      done();
    },
  });
  app.route({
    method: 'GET',
    url: PATH,
    config: { needs: 'methods' },
    handler: (_request, reply) =>
      sendError(reply, fault('NO_SUCH_PAGE', 'this is a WebSocket, not a page', { hint: 'open it as ws://…/ws' })),
    wsHandler(socket: Socket, { raw, scopes }) {
      const quota = quotaOf(raw);
      const hasItsShare = open.usedBy(quota.caller) >= openMax / 2;
      if (hasItsShare || open.total >= openMax) {
        ports.recordRefusal(hasItsShare ? 'websockets_of_address' : 'websockets', quota.address);
        return refuseConnection(socket);
      }
      open.add(quota.caller, 1);
      socket.on('close', () => open.add(quota.caller, -1));
      const signal = signalOf(raw.socket);
      const applicant = { caller: quota.caller, signal, scheduler: ports.scheduler, charge: () => null };
      const untilEnd = ports.guard.needsToken ? untilTokenEnds(socket, raw, ports.guard, applicant) : signal;
      serveConnection(socket, quota, { scopes: scopes ?? [], isPlain: ports.guard.isPlain(raw) }, ports, untilEnd);
    },
  });
}

/** Closes a connection when its token has expired or is revoked. Returns a signal for its end, for whatever reason. */
function untilTokenEnds(socket: Socket, request: IncomingMessage, guard: Guard, applicant: Applicant): AbortSignal {
  const ended = new AbortController();
  const token = bearerToken(request);
  const signal = AbortSignal.any([applicant.signal!, ended.signal]);

  async function watch(): Promise<void> {
    for (await sleep(TOKEN_CHECK_MS, signal); !signal.aborted; await sleep(TOKEN_CHECK_MS, signal)) {
      const verdict = await guard.check(request, token, () => applicant);
      if (verdict.ok || signal.aborted) continue;
      socket.send(errorText(null, verdict.error));
      socket.close(POLICY_VIOLATION, verdict.error.code);
      ended.abort();
    }
  }
  void watch();
  return signal;
}

/** After the upgrade, because clients of WebSockets cannot read the reason of a refused one. */
function refuseConnection(socket: Socket): void {
  const hint = 'use fewer subscriptions with wider filters, or have rpc.connectionsMax of the node raised';
  const reason = fault('BUSY', 'too many WebSockets are open', { hint });
  socket.send(errorText(null, reason));
  socket.close(TRY_AGAIN_LATER, reason.message);
}

function serveConnection(
  socket: Socket,
  quota: Quota,
  { scopes, isPlain }: Required<Pick<CallContext, 'scopes' | 'isPlain'>>,
  ports: WebSocketPorts,
  signal: AbortSignal,
): void {
  const dispatcher = { ...ports.dispatcher, slices: createGroup(ports.dispatcher.slices) };
  const waiter = { caller: quota.caller, signal };
  const recordActivity = monitor(socket);

  const send = (text: string): Promise<void> =>
    new Promise(resolve => {
      socket.send(text, () => {
        recordActivity();
        resolve();
      });
    });

  function failed(error: unknown): void {
    dispatcher.recordError('socket', error);
    socket.close(INTERNAL_ERROR, 'an error of this node');
  }

  const disconnect = () => socket.close(RESTART, 'this node no longer has the next blocks');
  const subscriptionsOf = createSubscriptions({ ...quota, signal, send, disconnect }, failed);

  async function answer(text: string): Promise<void> {
    // Parsing the message is work, too.
    while (dispatcher.slices.shouldYield() && !signal.aborted) await dispatcher.slices.nextSlice(waiter);
    if (signal.aborted) return;
    const { promise: answered, resolve: markAnswered } = Promise.withResolvers<void>();
    let reserved = 0;
    const context: CallContext = {
      caller: quota.caller,
      scopes,
      isPlain,
      charge: quota.charge,
      signal,
      get isCancelled() {
        return signal.aborted;
      },
      tryReserve(bytes) {
        if (!quota.tryReserve(bytes)) return false;
        reserved += bytes;
        return true;
      },
      subscriptions: subscriptionsOf(answered),
      scheduler: ports.scheduler,
    };
    const response = await respond(text, dispatcher, context);
    if (response.text !== null) await send(response.text);
    quota.release(reserved);
    markAnswered();
  }

  let queue: string[] = [];
  let calls = 0;
  /** Total length of the messages whose calls are being executed. In memory they take several times as much. */
  let activeLength = 0;

  /** Whether another message can be executed now. A client that does not read its responses has to wait. */
  const hasRoom = (text: string): boolean =>
    calls === 0 ||
    (calls < CALLS_MAX && activeLength + text.length <= LARGE_BYTES && socket.bufferedAmount < LARGE_BYTES);

  async function execute(text: string): Promise<void> {
    calls++;
    activeLength += text.length;
    await answer(text);
    calls--;
    activeLength -= text.length;
    executeQueued();
  }

  function executeQueued(): void {
    if (signal.aborted) queue = [];
    while (queue.length > 0 && hasRoom(queue[0]!)) execute(queue.shift()!).catch(failed);
    if (queue.length === 0) socket.resume();
    else socket.pause();
  }

  socket.on('message', (data, isBinary) => {
    recordActivity();
    if (isBinary) return socket.close(TEXT_ONLY, 'JSON-RPC is text');
    queue.push(data.toString('utf8'));
    executeQueued();
  });
}

/** Closes a connection that has been idle for too long. Returns a function to call at each sign of activity. */
function monitor(socket: Socket): () => void {
  let lastActivityAt = performance.now();
  const recordActivity = (): void => {
    lastActivityAt = performance.now();
  };
  const pings = setInterval(() => {
    if (performance.now() - lastActivityAt > IDLE_TIMEOUT_MS) socket.terminate();
    else socket.ping();
  }, PING_MS);
  socket.on('pong', recordActivity);
  socket.on('close', () => clearInterval(pings));
  return recordActivity;
}
