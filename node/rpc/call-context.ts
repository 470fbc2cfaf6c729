import type { Fault } from '../../ledger/types/errors.ts';
import type { Scope } from '../../server/auth/scopes.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import type { Subscriptions } from './subscriptions/subscriber.ts';

/** What a handler can use of the call that it answers. */
export interface CallContext {
  /** Whether the caller has disconnected, or the server is closing. */
  readonly isCancelled: boolean;
  /**
   * Aborted when the call is cancelled. All calls of a connection share it: listen with `onAbort`, and stop listening
   * when the call ends.
   */
  readonly signal: AbortSignal;
  /** Identifies the caller, for resources that callers share fairly. */
  readonly caller: CallerId;
  readonly scopes: readonly Scope[];
  /** Whether the call has crossed a network in clear. */
  readonly isPlain?: boolean;
  /** Reserves memory until the caller has received its response. Returns false if the caller has used up its share. */
  tryReserve(bytes: number): boolean;
  /**
   * Counts further calls against the caller's rate limit, for a method that does the work of several. Returns a fault
   * if the limit is exceeded.
   */
  charge(calls: number): Fault | null;
  /** The subscriptions of the caller's WebSocket; null for a call over HTTP. */
  readonly subscriptions: Subscriptions | null;
  /** Handlers use it through `work.ts`. */
  readonly scheduler: Scheduler;
}
