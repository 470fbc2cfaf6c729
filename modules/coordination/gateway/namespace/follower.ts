/** Keeps a replica up to date with the log of its namespace. */
import { EventEmitter } from 'node:events';
import { decodeEntry } from '../../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { decodeResponseBase64 } from '../../../../client/transactions/transaction-file.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import { type Fault, FaultError, unwrap } from '../../../../ledger/types/errors.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import { logEntry, type Position } from '../../rules/records.ts';
import { heads } from '../../rules/state.ts';
import { REQUEST_TIMEOUT_MS, timedOut } from './faults.ts';
import { type Logged, Replica } from './replica.ts';

/** Short, so that a node that has frozen is noticed. */
const POLL_MS = 1_000;
/** If an entry that is known to exist has not come by then, the call is made again, at the node that now answers. */
const OVERDUE_MS = 500;
const RETRY_MS = 250;
/** Between linearizable reads. A node that is cut off from the others answers polls as if nothing had changed. */
export const CONFIRMATION_MS = 1_000;
/** The most by which a read that is not linearizable lags behind. */
const LAG_MS_MAX = 3_000;

interface Events {
  /** Entries were applied. Listeners run before any request can see them. */
  changes: [entries: readonly Logged[]];
  /** `replica` is a new one, and changes may have been missed. */
  load: [];
  /** After either of them. */
  update: [];
  progress: [received: Position, total: Position];
  /** Null once the replica is kept up to date again. */
  trouble: [fault: Fault | null];
}

interface Waiter extends PromiseWithResolvers<void> {
  readonly position: Position;
  readonly since: number;
}

export class Follower extends EventEmitter<Events> {
  replica = new Replica();
  readonly #rpc: Rpc;
  readonly #namespace: string;
  readonly #stopped: AbortSignal;
  readonly #faults: Record<'poll' | 'sync', Fault | null> = { poll: null, sync: null };
  /** The replica has all that was final anywhere at this time. */
  #confirmedAt = Number.NEGATIVE_INFINITY;
  readonly #waiters = new Set<Waiter>();
  #loading: Replica | null = new Replica();
  #poll = { since: 0, controller: new AbortController() };
  #clockOffset = Date.now() - performance.now();
  #barrier: { readonly running: Promise<void>; next: Promise<void> | null } | null = null;

  constructor(rpc: Rpc, namespace: string, stopped: AbortSignal) {
    super();
    this.setMaxListeners(0);
    this.#rpc = rpc;
    this.#namespace = namespace;
    this.#stopped = stopped;
  }

  /** Why the replica may be out of date; null if it is kept up to date. */
  get trouble(): Fault | null {
    return this.#faults.poll ?? this.#faults.sync;
  }

  /** If not, `sync` before a read: this process or its node may have been cut off, or frozen. */
  get isRecent(): boolean {
    return performance.now() - this.#confirmedAt <= LAG_MS_MAX;
  }

  /** By the clock of the node. */
  now(): Millis {
    return Math.floor(performance.now() + this.#clockOffset);
  }

  /** Resolves once the replica has applied a position. */
  async reach(position: Position): Promise<void> {
    if (this.replica.head.position >= position) return;
    const waiter = { ...Promise.withResolvers<void>(), position, since: performance.now() };
    this.#waiters.add(waiter);
    return waiter.promise;
  }

  /** Resolves once the replica has all that was final anywhere at the call. Concurrent calls share a read. */
  sync(): Promise<void> {
    const barrier = this.#barrier;
    if (barrier !== null) {
      // The read in progress has begun too early for this caller.
      barrier.next ??= barrier.running.catch(() => {}).then(() => this.#barrier?.running ?? this.sync());
      return barrier.next;
    }
    const running = this.#readHead().finally(() => {
      this.#barrier = null;
    });
    this.#barrier = { running, next: null };
    return running;
  }

  async #readHead(): Promise<void> {
    const since = performance.now();
    const params = { key: heads.path(this.#namespace), consistency: 'linearizable' } as const;
    try {
      const options = { totalTimeoutMs: REQUEST_TIMEOUT_MS, signal: this.#stopped };
      const { value } = unwrap(await this.#rpc.call('state_get', params, options));
      await this.reach(decodeEntry(heads, value, this.#namespace)?.position ?? 0);
    } catch (error) {
      if (this.#stopped.aborted) throw timedOut();
      if (error instanceof FaultError) this.#report('sync', error);
      throw error;
    }
    this.#confirmedAt = since;
    this.#report('sync', null);
  }

  #report(source: 'poll' | 'sync', fault: Fault | null): void {
    const wasWell = this.trouble === null;
    this.#faults[source] = fault;
    if (wasWell !== (this.trouble === null)) this.emit('trouble', this.trouble);
  }

  async run(): Promise<void> {
    const stopped = this.#stopped;
    const timer = setInterval(() => this.#checkWaiters(), OVERDUE_MS / 2);
    stopped.addEventListener('abort', () => this.#poll.controller.abort());
    while (!stopped.aborted) {
      this.#poll = { since: performance.now(), controller: new AbortController() };
      const { signal } = this.#poll.controller;
      const fault = await this.#fetch(signal).catch(error => (signal.aborted ? null : Promise.reject(error)));
      if (signal.aborted) continue;
      this.#report('poll', fault);
      if (fault !== null) await pause(RETRY_MS);
    }
    clearInterval(timer);
  }

  async #fetch(signal: AbortSignal): Promise<Fault | null> {
    const replica = this.#loading ?? this.replica;
    const timeoutMs = this.#loading === null ? POLL_MS : 0;
    const params = { namespace: this.#namespace, after: replica.received, timeoutMs };
    const page = await this.#rpc.call('coordination_waitForChanges', params, { longPollMs: POLL_MS, signal });
    if (!page.ok) return page.error;
    // The node read its clock during the call. Do not assume that it was at the end: this process may have been frozen.
    const now = Date.parse(page.value.now);
    this.#clockOffset = Math.min(Math.max(this.#clockOffset, now - performance.now()), now - this.#poll.since);
    const head = decodeEntry(heads, page.value.head, this.#namespace)!;
    if (head.position < Math.max(replica.received, this.replica.received) || head.swept < replica.head.swept)
      await pause(RETRY_MS);
    else if (!replica.canContinue(head)) this.#loading = new Replica();
    else {
      const entries = page.value.entries.map(({ position, entry }): Logged => {
        const { revision, time, replaces, change } = decodeTrusted(logEntry, decodeResponseBase64(entry));
        return { revision, time, replaces, change, position, earlier: null };
      });
      this.#announce(replica, replica.add(entries, head), head.position);
    }
    return null;
  }

  #announce(replica: Replica, applied: readonly Logged[], last: Position): void {
    if (replica === this.replica) {
      if (applied.length > 0) this.emit('changes', applied);
    } else if (replica.received < last) this.emit('progress', replica.received, last);
    else {
      this.replica = replica;
      this.#loading = null;
      this.emit('load');
    }
    if (replica === this.replica) this.emit('update');
    for (const waiter of this.#waiters) if (waiter.position <= this.replica.head.position) this.#take(waiter).resolve();
  }

  #take(waiter: Waiter): Waiter {
    this.#waiters.delete(waiter);
    return waiter;
  }

  #checkWaiters(): void {
    const now = performance.now();
    for (const waiter of this.#waiters)
      if (now - waiter.since > REQUEST_TIMEOUT_MS) this.#take(waiter).reject(timedOut());
    const [first] = this.#waiters;
    // Restart only a poll that began before the entry existed: a later one may be slow because its page is large.
    if (
      first !== undefined &&
      this.#loading === null &&
      now - first.since > OVERDUE_MS &&
      this.#poll.since < first.since
    )
      this.#poll.controller.abort();
  }
}
