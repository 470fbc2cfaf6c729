/** What a call over HTTP can use: see {@link CallContext}. */

import type { ServerResponse } from 'node:http';
import { onAbort } from '../../../ledger/types/support/on-abort.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import type { Quota } from '../../../server/http/quota.ts';
import type { CallerId } from '../../../server/scheduling/caller.ts';
import type { Scheduler } from '../../../server/scheduling/scheduler.ts';
import type { CallContext } from '../method.ts';

/** A class, because an object literal with accessors would take longer to create than many calls take. */
export class HttpContext implements CallContext {
  readonly caller: CallerId;
  readonly charge: CallContext['charge'];
  readonly signal: AbortSignal;
  readonly subscriptions = null;
  readonly scopes: readonly Scope[];
  readonly isPlain: boolean;
  readonly scheduler: Scheduler;
  readonly #quota: Quota;
  readonly #response: ServerResponse;
  #reservedBytes = 0;

  /** `signal` is that of the connection, from `createConnectionSignals`. */
  constructor(
    quota: Quota,
    response: ServerResponse,
    signal: AbortSignal,
    scheduler: Scheduler,
    scopes: readonly Scope[] | null = null,
    isPlain = false,
  ) {
    this.isPlain = isPlain;
    this.scopes = scopes ?? [];
    this.caller = quota.caller;
    this.charge = quota.charge;
    this.signal = signal;
    this.scheduler = scheduler;
    this.#quota = quota;
    this.#response = response;
  }

  get isCancelled(): boolean {
    return this.signal.aborted || this.#response.req.socket.destroyed;
  }

  tryReserve(bytes: number): boolean {
    // Nothing would ever release what is reserved for a request that is over.
    if (this.#response.destroyed || this.#response.req.socket.destroyed || !this.#quota.tryReserve(bytes)) return false;
    // If the signal of an open connection is aborted, the server is closing, and its quotas end with it.
    if (this.#reservedBytes === 0 && bytes > 0 && !this.signal.aborted) this.#releaseWhenOver();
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
