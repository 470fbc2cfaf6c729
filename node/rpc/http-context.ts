/** What a call over HTTP can use: see {@link CallContext}. */
import type { ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { onAbort } from '../on-abort.ts';
import type { CallContext } from './method.ts';
import type { Quota } from './quota.ts';

/** A class, because an object literal with accessors would take longer to create than many calls take. */
export class HttpContext implements CallContext {
  readonly caller: unknown;
  readonly charge: CallContext['charge'];
  readonly signal: AbortSignal;
  readonly subscriptions = null;
  readonly #quota: Quota;
  readonly #response: ServerResponse;
  #reservedBytes = 0;

  /** `signal` is that of the connection, from {@link createConnectionSignals}. */
  constructor(quota: Quota, response: ServerResponse, signal: AbortSignal) {
    this.caller = quota.caller;
    this.charge = quota.charge;
    this.signal = signal;
    this.#quota = quota;
    this.#response = response;
  }

  get isCancelled(): boolean {
    return this.signal.aborted || this.#response.req.socket.destroyed;
  }

  tryReserve(bytes: number): boolean {
    // Nothing would ever release what is reserved for a request that is over.
    if (this.isCancelled || this.#response.destroyed || !this.#quota.tryReserve(bytes)) return false;
    if (this.#reservedBytes === 0 && bytes > 0) this.#releaseWhenOver();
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

/**
 * Returns a function that gives each connection one signal, which is aborted with `closing` or when the connection
 * closes. Over HTTP/1.1 that is the only way to cancel a request, and a signal for each request is costly.
 */
export function createConnectionSignals(closing: AbortSignal): (socket: Socket) => AbortSignal {
  const signals = new WeakMap<Socket, AbortSignal>();

  function createSignal(socket: Socket): AbortSignal {
    if (closing.aborted || socket.destroyed) return AbortSignal.abort();
    const controller = new AbortController();
    // Without a reason it would create an error with a stack trace.
    const abort = () => controller.abort('closed');
    const stopListening = onAbort(closing, abort);
    socket.once('close', () => {
      stopListening();
      abort();
    });
    return controller.signal;
  }

  return socket => {
    if (!signals.has(socket)) signals.set(socket, createSignal(socket));
    return signals.get(socket)!;
  };
}
