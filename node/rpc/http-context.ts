/** What a call over HTTP can use: see {@link CallContext}. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { CallContext } from './method.ts';
import type { Quota } from './quota.ts';

/** A request is cancelled when the server closes, or the caller disconnects before it has received the response. */
interface Cancellation {
  isCancelled(response: ServerResponse): boolean;
  createSignal(response: ServerResponse): AbortSignal;
}

/** A class, because an object literal with accessors would take longer to create than many calls take. */
export class HttpContext implements CallContext {
  readonly caller: unknown;
  readonly charge: CallContext['charge'];
  readonly subscriptions = null;
  readonly #quota: Quota;
  readonly #response: ServerResponse;
  readonly #cancellation: Cancellation;
  #signal: AbortSignal | null = null;
  #reservedBytes = 0;

  constructor(quota: Quota, response: ServerResponse, cancellation: Cancellation) {
    this.caller = quota.caller;
    this.charge = quota.charge;
    this.#quota = quota;
    this.#response = response;
    this.#cancellation = cancellation;
  }

  tryReserve(bytes: number): boolean {
    // Nothing would ever release what is reserved for a caller that has disconnected.
    if (isClosed(this.#response) || !this.#quota.tryReserve(bytes)) return false;
    if (this.#reservedBytes === 0) onceClosed(this.#response, () => this.#quota.release(this.#reservedBytes));
    this.#reservedBytes += bytes;
    return true;
  }

  get isCancelled(): boolean {
    return this.#cancellation.isCancelled(this.#response);
  }

  get signal(): AbortSignal {
    this.#signal ??= this.#cancellation.createSignal(this.#response);
    return this.#signal;
  }
}

/** `closing` is aborted when the server closes. */
export function createCancellation(closing: AbortSignal): Cancellation {
  // Not `AbortSignal.any`: it takes 10 to 20 µs, and its weak references keep each signal until a major collection.
  const pending = new Set<AbortController>();
  closing.addEventListener('abort', () => {
    for (const each of pending) each.abort();
  });
  return {
    isCancelled: response => closing.aborted || (isClosed(response) && !response.writableFinished),
    createSignal(response) {
      if (closing.aborted || isClosed(response)) return AbortSignal.abort();
      const controller = new AbortController();
      pending.add(controller);
      onceClosed(response, () => {
        pending.delete(controller);
        if (!response.writableFinished) controller.abort();
      });
      return controller.signal;
    },
  };
}

const isClosed = (response: ServerResponse): boolean => response.destroyed || response.req.socket.destroyed;

const listenersByConnection = new WeakMap<Socket, Set<() => void>>();

/** A set, because a connection can have thousands of requests, and an emitter searches its listeners to remove one. */
function closeListenersOf(socket: Socket): Set<() => void> {
  const known = listenersByConnection.get(socket);
  if (known) return known;
  const listeners = new Set<() => void>();
  listenersByConnection.set(socket, listeners);
  socket.once('close', () => {
    for (const listener of listeners) listener();
  });
  return listeners;
}

/**
 * Calls `listener` once, when an open response or its connection closes. Older versions of Node, such as 24.11, never
 * close the responses to pipelined requests whose connection is gone.
 */
function onceClosed(response: ServerResponse, listener: () => void): void {
  const listeners = closeListenersOf(response.req.socket);
  const close = () => {
    if (listeners.delete(close)) listener();
  };
  listeners.add(close);
  response.once('close', close);
}
