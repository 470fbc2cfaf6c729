/**
 * The queue of those who wait for a lock, so that they get it in the order of their arrival and a release causes one
 * transaction, not one of each: Hunt et al., ZooKeeper (USENIX ATC 2010), §2.4, "Simple Locks without Herd Effect".
 *
 * Each waiter writes a ticket, a key that expires at once. So it need not be renewed, and whoever takes the lock can
 * delete the tickets of waiters that have died. The queue only decides who tries when. That a lock has one holder must
 * never depend on it: anyone can delete a ticket.
 */

import type { KeyValue } from '../../../client/api.ts';
import { firstItems } from '../../../client/reading/pages.ts';
import { type AuthOptions, parseNodeUrl } from '../../../client/rpc/node-url.ts';
import type { CallOptions, Rpc } from '../../../client/rpc/rpc.ts';
import { subscribe } from '../../../client/rpc/subscribe.ts';
import { pause, startTimer } from '../../../client/rpc/timer.ts';
import { sendOperations } from '../../../client/transactions/send.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { ABSENT } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { newTicket, type Place, placeIn, type Queue, TICKETS_MAX, ticketPrefix } from './lock-place.ts';

export interface WaiterOptions extends AuthOptions {
  readonly urls: readonly string[];
  readonly holder: Signatory;
  readonly signal?: AbortSignal;
  readonly onWaiting?: (held: KeyValue) => void;
}

export interface Turn {
  /** Delete the caller's ticket and those before it. Put them into the transaction that takes the lock. */
  readonly operations: readonly Operation[];
  /** Whether the lock was held while the caller waited. */
  readonly wasHeld: boolean;
  /** Whether a ticket of the caller may yet appear, as on a slow network. Call `leave` after taking the lock. */
  readonly hasLateTicket: boolean;
}

/** How often a waiter writes its ticket. Without this bound, whoever deletes tickets could make it write for ever. */
const TICKET_WRITES_MAX = 3;
/** Pause before the queue is read again. */
const REREAD_MS = 250;
/** A longer pause if nodes refuse the subscription. Many waiters must not use up the rate limit of a holder. */
const POLL_MS = 1_000;
/**
 * The queue is read again at least this often, whatever the subscription reports. If the clock of the node is behind, a
 * lock that has expired still seems to be held.
 */
const RECHECK_MS = 60 * 1_000;
/** Timeout of writing or deleting a ticket. A process whose caller has given up keeps running until then. */
const TICKET_MS = 3_000;

/** Returns whether a lock is free and nobody waits for it, as far as a node knows. */
export async function isUncontended(rpc: Rpc, key: string, signal?: AbortSignal): Promise<Result<boolean, Fault>> {
  const [held, tickets] = await Promise.all([
    rpc.call('kv_get', { key }, signal && { signal }),
    rpc.call('kv_list', { prefix: ticketPrefix(key), expired: true, limit: 1 }, signal && { signal }),
  ]);
  if (!held.ok && held.error.code !== 'NOT_FOUND') return held;
  return tickets.ok ? ok(!held.ok && tickets.value.items.length === 0) : tickets;
}

export class Waiter {
  readonly #rpc: Rpc;
  readonly #key: string;
  readonly #options: WaiterOptions;
  #urls: readonly string[];
  #ticket: string | undefined;
  #writes = 0;
  #hasLateTicket = false;
  #writing: Promise<Result<unknown, Fault>> | undefined;
  /** The revision of the last holder that was reported; revisions begin at 1. */
  #reported = 0;

  constructor(rpc: Rpc, key: string, options: WaiterOptions) {
    this.#rpc = rpc;
    this.#key = key;
    this.#options = options;
    this.#urls = options.urls;
  }

  /**
   * Waits until the caller should try to take the lock, as far as a node knows. If that fails, call it again: the
   * caller keeps its place. Returns the fault of a call or of the ticket's transaction. Throws the reason of `signal`.
   */
  async waitForTurn(): Promise<Result<Turn, Fault>> {
    const { signal, onWaiting } = this.#options;
    const reading: CallOptions = { onAnswer: (_height, url) => this.#prefer(url), ...(signal && { signal }) };
    for (let wasHeld = false; ;) {
      const queue = await readQueue(this.#rpc, this.#key, reading);
      if (!queue.ok) return queue;
      const { lock, height } = queue.value;
      this.#ticket ??= newTicket(this.#key, height);
      const place = placeIn(queue.value, this.#key, this.#ticket, performance.now());
      if (this.#needsTicket(place)) {
        signal?.throwIfAborted();
        this.#writing = this.#writeTicket(this.#ticket);
        const written = await this.#writing;
        if (!written.ok) return written;
        continue;
      }
      if (lock !== null) {
        if (lock.createRevision !== this.#reported) onWaiting?.(lock);
        this.#reported = lock.createRevision;
        wasHeld = true;
      }
      if (isFirst(place) || (await this.#follow(place, height)))
        return ok({ operations: place.served().map(removalOf), wasHeld, hasLateTicket: this.#hasLateTicket });
      await pause(REREAD_MS, signal);
    }
  }

  /** Deletes the caller's ticket, if it can within a few seconds. Never rejects. */
  async leave(): Promise<void> {
    await this.#writing?.catch(() => {});
    if (this.#writes === 0) return;
    const removal = removalOf(this.#ticket!);
    await sendOperations(this.#rpc, this.#options.holder, [removal], { timeoutMs: TICKET_MS }).catch(() => {});
  }

  /** Subscriptions begin with the node that has answered. On a silent one, the caller would miss its turn. */
  #prefer(url: string): void {
    const index = this.#urls.findIndex(given => parseNodeUrl(given)?.url === url);
    if (index > 0) this.#urls = [...this.#urls.slice(index), ...this.#urls.slice(0, index)];
  }

  async #writeTicket(name: string): Promise<Result<unknown, Fault>> {
    // Not aborted by the signal: the transaction may still write the ticket, which then has to be deleted.
    const operation = operationOf(put, { key: name, value: utf8(this.#key), ttlMs: 0, condition: ABSENT });
    const written = await sendOperations(this.#rpc, this.#options.holder, [operation], { timeoutMs: TICKET_MS });
    if (written.ok || ['OUTCOME_UNKNOWN', 'CONDITION_FAILED'].includes(written.error.code)) this.#writes++;
    this.#hasLateTicket ||= !written.ok && written.error.code === 'OUTCOME_UNKNOWN';
    return written;
  }

  /**
   * Follows the events after the block `height`. Returns true when it is the caller's turn as far as they have told,
   * and false when the queue has to be read again.
   */
  async #follow(place: Place, height: Height): Promise<boolean> {
    const { signal, authToken } = this.#options;
    const due = new AbortController();
    const recheckAt = performance.now() + RECHECK_MS;
    const leftMs = () =>
      Math.min(place.dueAt, place.isLockFree ? Number.POSITIVE_INFINITY : recheckAt) - performance.now();
    let timer = startTimer(() => due.abort(), leftMs());
    const events = subscribe(this.#urls, 'events', {
      // `prefix` rather than `concerns`: there, a node would refuse a key that begins like an address as an invalid
      // address.
      filter: { prefix: [this.#key, ticketPrefix(this.#key)] },
      from: `${height + 1}:0`,
      authToken,
      signal: AbortSignal.any([due.signal, ...(signal === undefined ? [] : [signal])]),
      retryTimeoutMs: Number.POSITIVE_INFINITY,
    });
    try {
      for await (const { item } of events) {
        place.apply(item, performance.now());
        if (this.#needsTicket(place)) return false;
        clearTimeout(timer);
        timer = startTimer(() => due.abort(), leftMs());
      }
    } catch (error) {
      if (due.signal.aborted) return place.isLockFree;
      if (!(error instanceof FaultError)) throw error;
      // No node serves the subscription. Those ahead still get their time.
      await pause(place.isLockFree ? leftMs() : Math.min(leftMs(), POLL_MS), signal);
    } finally {
      clearTimeout(timer);
    }
    return place.isLockFree;
  }

  /** The first ticket is written even if the lock is free by now: otherwise all who lost the race would race again. */
  #needsTicket(place: Place): boolean {
    return !place.hasTicket && this.#writes < (isFirst(place) ? 1 : TICKET_WRITES_MAX);
  }
}

const isFirst = ({ isLockFree, ahead }: Place): boolean => isLockFree && ahead === 0;

/** An expired key counts as absent. The condition keeps the operation from ever deleting a value. */
const removalOf = (ticket: string): Operation => operationOf(remove, { key: ticket, condition: ABSENT });

/** Reads a queue as it is at the block `height` or later. */
async function readQueue(
  rpc: Rpc,
  key: string,
  options: CallOptions,
): Promise<Result<Queue & { readonly height: Height; readonly lock: KeyValue | null }, Fault>> {
  const status = await rpc.call('chain_getStatus', {}, options);
  if (!status.ok) return status;
  const listed = await firstItems(rpc, 'kv_list', { prefix: ticketPrefix(key), expired: true }, TICKETS_MAX);
  if (!listed.ok) return listed;
  // The lock is read last. Otherwise it could seem free although the ticket that has just taken it is gone.
  const held = await rpc.call('kv_get', { key }, options);
  if (!held.ok && held.error.code !== 'NOT_FOUND') return held;
  const { finalHeight: height, now } = status.value;
  return ok({
    height,
    now: Date.parse(now),
    tickets: listed.value.items.map(ticket => ticket.key),
    lock: held.ok ? held.value : null,
    lockHeight: held.ok ? held.value.height : Number(held.error.data?.height ?? height),
  });
}
