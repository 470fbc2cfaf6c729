/** What a call over HTTP can use: see {@link CallContext}. */
import type { ServerResponse } from 'node:http';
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
    if (this.#response.destroyed || !this.#quota.tryReserve(bytes)) return false;
    if (this.#reservedBytes === 0) this.#response.once('close', () => this.#quota.release(this.#reservedBytes));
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
    isCancelled: response => closing.aborted || (response.destroyed && !response.writableFinished),
    createSignal(response) {
      if (closing.aborted || response.destroyed) return AbortSignal.abort();
      const controller = new AbortController();
      pending.add(controller);
      response.once('close', () => {
        pending.delete(controller);
        if (!response.writableFinished) controller.abort();
      });
      return controller.signal;
    },
  };
}
