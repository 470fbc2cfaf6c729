/** Subscriptions to final blocks, transactions, events and keys over a WebSocket. Works in Node and in browsers. */

import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import type { ErrorObject, Filter, SocketMethods, Topics } from '../api.ts';
import { RETRY_INTERVAL_MS, retryDelayOf } from './failover.ts';
import { postTo } from './http-post.ts';
import {
  accessFault,
  badAnswerFault,
  faultOf,
  isNodeSpecific,
  isTransient,
  ORIGIN_HINT,
  otherNetworkFault,
  unreachableFault,
} from './node-faults.ts';
import { type AuthOptions, credentialsOf, type NodeUrl, parseNodeUrls } from './node-url.ts';
import { RETRY_TIMEOUT_MS } from './rpc.ts';
import { behindFault, type SeenHeight, seenOf } from './seen-height.ts';
import { pause } from './timer.ts';
import { objectOf, tryParseJson } from './untrusted-json.ts';

export interface SubscribeOptions extends AuthOptions {
  /** Selects the items. All of the topic by default. */
  readonly filter?: Filter;
  /**
   * Where to start: the `next` of the last item that was processed, or `1:0` for everything since genesis. Starts with
   * the next block by default.
   */
  readonly from?: string;
  /**
   * The network that `from` belongs to, as `chain_getStatus` names it. Store it with the cursor: in another network the
   * same cursor means something else. By default, the network of the first node that answers.
   */
  readonly genesisId?: string;
  /**
   * Called every few seconds with the current cursor while no item matches the filter. Store it like the `next` of an
   * item, so that those blocks are not searched again after a restart.
   */
  readonly onCursor?: (next: string) => void;
  /**
   * How long to keep trying while no node answers, in ms; 5,000 by default. `Infinity` is allowed. Every node is tried
   * at least once, however long that takes.
   */
  readonly retryTimeoutMs?: number;
  /** Called each time no node could serve the subscription, and it will be tried again. */
  readonly onRetry?: (fault: Fault) => void;
  /**
   * Switches to the next node if this one has sent nothing for so long, in ms; 10,000 by default. A healthy node sends
   * something at least every three seconds.
   */
  readonly idleTimeoutMs?: number;
  /** Ends the subscription, which then throws the signal's reason. */
  readonly signal?: AbortSignal;
}

export interface SubscriptionItem<T extends keyof Topics> {
  readonly item: Topics[T];
  /**
   * The cursor after this item. Store it together with the result of processing the item, and pass it as `from` after a
   * restart: then no item is missed or processed twice.
   */
  readonly next: string;
}

const IDLE_TIMEOUT_MS = 10_000;
/** Timeout of the first response on a new connection. A node that accepts connections and never answers has frozen. */
const FIRST_RESPONSE_MS = 3_000;
/**
 * Bound on the characters that are queued while the caller processes items. Beyond it the connection is closed until
 * the queue is empty, since a WebSocket has no backpressure of its own.
 */
const QUEUE_LENGTH_MAX = 8 * 1024 * 1024;

/**
 * Yields the items of a topic from a cursor on, in order, each as soon as it is final. It never ends by itself. No item
 * is missed or repeated, whichever of the nodes at `urls` delivers it. `urls` must not be empty.
 *
 * Throws a {@link FaultError}: BAD_URL; OTHER_NETWORK if a node belongs to another network; PRUNED if no node has
 * blocks that old; NOT_CURRENT if there is no `from` and all nodes are behind; UNREACHABLE if no node has answered for
 * `retryTimeoutMs`; or the error with which a node refused the subscription. Throws the reason of `signal` when that is
 * aborted.
 *
 * In Node, the connection to a frozen node keeps the process alive until the node closes it. Call `process.exit` if the
 * process has to end at once.
 */
export async function* subscribe<T extends keyof Topics>(
  urls: readonly string[],
  topic: T,
  options: SubscribeOptions = {},
): AsyncGenerator<SubscriptionItem<T>, never> {
  const { retryTimeoutMs = RETRY_TIMEOUT_MS, signal } = options;
  const nodes = parseNodeUrls(urls, options.authToken);
  const state: Progress = { genesisId: options.genesisId, next: options.from, isServed: false, faults: [] };
  let lastFault: Fault | null = null;
  /** Consecutive nodes that could not serve the subscription although others may. */
  let nodeSpecificCount = 0;
  /** When a node last served the subscription. */
  let lastServedAt = performance.now();
  /** Failed attempts since then. */
  let failedAttempts = 0;
  for (let attempt = 0; ;) {
    const fault = yield* listen<T>(nodes[attempt % nodes.length]!, topic, state, options);
    if (state.isServed) {
      lastServedAt = performance.now();
      failedAttempts = 0;
      lastFault = null;
    }
    state.isServed = false;
    if (fault === null) continue;
    failedAttempts++;
    nodeSpecificCount = isNodeSpecific(fault) && fault.code !== 'OTHER_NETWORK' ? nodeSpecificCount + 1 : 0;
    if (lastFault === null || fault.code !== 'UNREACHABLE') lastFault = fault;
    const isLast =
      nodeSpecificCount === nodes.length ||
      (failedAttempts >= nodes.length && performance.now() - lastServedAt > retryTimeoutMs);
    if (isLast || !(nodeSpecificCount > 0 || isTransient(fault))) throw new FaultError(lastFault);
    attempt++;
    if (state.faults.push(fault) === nodes.length) {
      const round = state.faults.splice(0);
      options.onRetry?.(round.find(isTransient) ?? fault);
      const leftMs = lastServedAt + retryTimeoutMs - performance.now();
      await pause(Math.max(RETRY_INTERVAL_MS, Math.min(leftMs, ...round.map(retryDelayOf))), signal);
    } else if (attempt % nodes.length === 0) await pause(RETRY_INTERVAL_MS, signal);
  }
}

/** The progress of a subscription over all its connections. */
interface Progress {
  genesisId: string | undefined;
  next: string | undefined;
  /**
   * Whether a node has delivered anything since this was last reset. Accepting the subscription does not count: a node
   * may do that and then fail.
   */
  isServed: boolean;
  /** Why the latest nodes have failed, without anything in between from one that is in touch with its network. */
  faults: Fault[];
}

/**
 * Yields the items that one node delivers, and updates `progress`. Returns why the connection ended, or null if the
 * queue was full or the token has expired: the subscription can then continue on the same node.
 */
async function* listen<T extends keyof Topics>(
  node: NodeUrl,
  topic: T,
  progress: Progress,
  { filter = {}, idleTimeoutMs = IDLE_TIMEOUT_MS, signal, onCursor }: SubscribeOptions,
): AsyncGenerator<SubscriptionItem<T>, Fault | null> {
  signal?.throwIfAborted();
  const { url } = node;
  const headers = await credentialsOf(node);
  const connection = new Connection(url, headers, idleTimeoutMs, signal);
  let seen: SeenHeight | undefined;
  try {
    for (let text = await connection.read(); text !== null; text = await connection.read()) {
      const { id, error, result, params } = objectOf(tryParseJson(text));
      if (typeof error === 'object' && error !== null) {
        const fault = faultOf(error as ErrorObject);
        // It was valid when the connection began. The next connection gets a new one, or is refused.
        return fault.code === 'AUTH_TOKEN_EXPIRED' ? null : fault;
      }
      if (id === 'chain_getStatus') {
        const { genesisId, finalHeight } = objectOf(result);
        if (typeof genesisId !== 'string') return badAnswerFault(url);
        progress.genesisId ??= genesisId;
        if (genesisId !== progress.genesisId) return otherNetworkFault(url, progress.genesisId, genesisId);
        seen = seenOf(genesisId);
        // The next block of a node that is behind would bring old items as if they were new.
        const height = Number(finalHeight);
        if (
          progress.next === undefined &&
          (await seen.isAbove(height, postTo(node), AbortSignal.timeout(FIRST_RESPONSE_MS)))
        )
          return behindFault(url, height, seen.height);
        const from = progress.next === undefined ? {} : { from: progress.next };
        connection.send('subscribe', { topic, filter, ...from } satisfies SocketMethods['subscribe']['params']);
        continue;
      }
      const { next, result: item } = objectOf(params ?? result);
      if (typeof next !== 'string') return badAnswerFault(url);
      progress.next = next;
      if (params !== undefined) progress.isServed = true;
      if (item === undefined && objectOf(params).ready === false)
        return unreachableFault(url, 'it is cut off from its network');
      if (params !== undefined) progress.faults.length = 0;
      if (item !== undefined) seen?.note(heightOf(item));
      if (item !== undefined) yield { item: item as Topics[T], next };
      else if (params !== undefined) onCursor?.(next);
    }
    return await connection.cause();
  } finally {
    connection.close();
  }
}

/** A WebSocket to a node, whose messages wait in a bounded queue. It begins by asking for the node's status. */
class Connection {
  readonly #url: string;
  readonly #headers: NodeUrl['headers'];
  readonly #signal: AbortSignal | undefined;
  readonly #socket: WebSocket;
  readonly #queue: string[] = [];
  #queuedLength = 0;
  /** Why it has ended; undefined while it is open. */
  #end: Fault | null | undefined;
  #hasConnectionError = false;
  #idleTimer: ReturnType<typeof setTimeout> | undefined;
  #wake = (): void => {};
  readonly #onAbort = (): void => this.#wake();

  constructor(url: string, headers: NodeUrl['headers'], idleTimeoutMs: number, signal: AbortSignal | undefined) {
    this.#url = url;
    this.#headers = headers;
    this.#signal = signal;
    this.#socket = openSocket(url, headers);
    this.#socket.onopen = () => this.send('chain_getStatus', {});
    this.#socket.onmessage = ({ data }) => this.#receive(String(data), idleTimeoutMs);
    this.#socket.onerror = () => {
      // Closing a connection that is not open yet causes an error too.
      this.#hasConnectionError = this.#end === undefined;
      this.#stop(unreachableFault(url, 'no connection', browserHint()));
    };
    this.#socket.onclose = ({ code }) =>
      this.#stop(unreachableFault(url, `the connection has ended with code ${code}`));
    signal?.addEventListener('abort', this.#onAbort);
    this.#resetIdleTimer(Math.min(FIRST_RESPONSE_MS, idleTimeoutMs));
  }

  send(method: string, params: object): void {
    this.#socket.send(JSON.stringify({ jsonrpc: '2.0', method, params, id: method }));
  }

  /** Returns the next message; null after the last one. Throws the reason of the signal. */
  async read(): Promise<string | null> {
    while (this.#queue.length === 0 && this.#end === undefined && !this.#signal?.aborted)
      await new Promise<void>(resolve => {
        this.#wake = resolve;
      });
    this.#signal?.throwIfAborted();
    const text = this.#queue.shift() ?? null;
    this.#queuedLength -= text?.length ?? 0;
    return text;
  }

  /** Why the connection has ended; null if its queue was full. */
  async cause(): Promise<Fault | null> {
    const refusal = this.#hasConnectionError ? await accessFaultOf(this.#url, this.#headers) : null;
    return refusal ?? this.#end ?? null;
  }

  close(): void {
    this.#signal?.removeEventListener('abort', this.#onAbort);
    clearTimeout(this.#idleTimer);
    this.#stop(null);
  }

  #receive(text: string, idleTimeoutMs: number): void {
    if (this.#end !== undefined) return;
    this.#resetIdleTimer(idleTimeoutMs);
    this.#queue.push(text);
    this.#queuedLength += text.length;
    if (this.#queuedLength > QUEUE_LENGTH_MAX) this.#stop(null);
    else this.#wake();
  }

  #stop(reason: Fault | null): void {
    if (this.#end === undefined) this.#end = reason;
    this.#socket.close();
    this.#wake();
  }

  #resetIdleTimer(ms: number): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => this.#stop(unreachableFault(this.#url, `no message for ${ms} ms`)), ms);
  }
}

/** The height of a block is in its header, that of any other item in the item itself. */
const heightOf = (item: unknown): number => Number(objectOf(objectOf(item).header ?? item).height);

/** Finds out whether access was denied. A refused WebSocket gives no reason, but an ordinary request does. */
async function accessFaultOf(url: string, headers: NodeUrl['headers']): Promise<Fault | null> {
  const body = JSON.stringify({ jsonrpc: '2.0', method: 'chain_getStatus', id: 0 });
  const reply = await postTo({ url, headers })(body, AbortSignal.timeout(FIRST_RESPONSE_MS)).catch(() => null);
  if (reply === null) return null;
  const { error } = objectOf(reply.json);
  const fault = typeof error === 'object' && error !== null ? faultOf(error as ErrorObject) : null;
  return fault?.code.startsWith('AUTH_') ? fault : accessFault(url, reply.status);
}

/**
 * Opens the WebSocket of a node, at `/ws` below its URL. Browsers do not allow custom headers here: they send the
 * password that the user has entered, and a token goes as a subprotocol.
 */
function openSocket(url: string, headers: NodeUrl['headers']): WebSocket {
  const at = `${url.replace(/^http/, 'ws').replace(/\/$/, '')}/ws`;
  if (headers.authorization === undefined) return new WebSocket(at);
  if (!isBrowser()) return new WebSocket(at, { headers });
  const token = /^Bearer ([\w.-]+)$/.exec(headers.authorization)?.[1];
  return token === undefined ? new WebSocket(at) : new WebSocket(at, ['quorate', `bearer.${token}`]);
}

/** Whether this runs in a page or in a worker, which has no `document`. */
const isBrowser = (): boolean => 'location' in globalThis;

/** Browsers do not tell a page why a connection failed. */
const browserHint = (): string | undefined => (isBrowser() ? ORIGIN_HINT : undefined);
