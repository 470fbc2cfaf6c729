/**
 * Distributed locks on the ledger. A lock is a key with a time to live, which its holder renews for as long as it runs.
 * Works in Node and in browsers.
 */

import type { FinalReceipt, KeyValue } from '../../../client/api.ts';
import { isTransient } from '../../../client/rpc/node-faults.ts';
import type { AuthOptions } from '../../../client/rpc/node-url.ts';
import { createRpc, type Rpc } from '../../../client/rpc/rpc.ts';
import { backoffMs, pause, startTimer, TIMER_MS_MAX } from '../../../client/rpc/timer.ts';
import { refusalFault } from '../../../client/transactions/refusals.ts';
import { LEFT_MS_MIN, submitUntilFinal } from '../../../client/transactions/submit.ts';
import { operationOf, signOperations, VALID_MS } from '../../../client/transactions/transaction.ts';
import { asVaultFault, type Signatory, waitingAtMost } from '../../../client/wallet/signing-key.ts';
import { check } from '../../../ledger/system/kv/check.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { ABSENT, type Condition, type Revision } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { type Bytes, EMPTY } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { isUncontended, type Turn, Waiter } from './lock-queue.ts';

export interface LockOptions extends AuthOptions {
  /** URLs of nodes of the network, at least one. */
  readonly urls: readonly string[];
  /**
   * A client for these nodes. By default each lock has its own, and so a connection of its own: share one if a process
   * takes hundreds of locks at a time.
   */
  readonly rpc?: Rpc;
  /** The account that takes the lock, which must need only one signature. The lock belongs to the account's member. */
  readonly holder: Signatory;
  /**
   * How long the lock stays taken after its holder has died, in ms. At least {@link LOCK_TTL_MS_MIN}, and several times
   * as long as a transaction takes to become final.
   */
  readonly ttlMs: number;
  /** The value of the key while the lock is held, which others can read. Empty by default. */
  readonly value?: Bytes;
  /**
   * Stops waiting for the lock: the call rejects with the signal's reason. If a transaction that takes the lock is
   * already under way, the lock is released as soon as the outcome is known, and the process keeps running until then.
   */
  readonly signal?: AbortSignal;
  /** Called when the caller has got in line behind a holder, and within a minute when that has changed. */
  readonly onWaiting?: (held: KeyValue) => void;
}

export interface Lock {
  /**
   * A number that is higher for every later holder. What the lock protects should refuse requests with a lower number
   * than it has seen: they come from a holder that has lost the lock without noticing.
   */
  readonly fencingToken: Revision;
  /**
   * The block in which the caller got the lock. Read what the lock protects with this `minHeight`: a node that is
   * behind could return it without the last changes of the previous holder.
   */
  readonly height: Height;
  /**
   * Put this operation in front of the others of a transaction: the ledger then refuses the transaction with
   * CONDITION_FAILED if the lock is no longer held.
   */
  readonly guard: Operation;
  /**
   * Aborted as soon as another holder may have the lock, with a LOCK_LOST fault as the reason. Stop the protected work
   * then.
   */
  readonly lost: AbortSignal;
  /**
   * Releases the lock. Call it in a `finally` block: until then the lock is renewed, and the process keeps running. It
   * never rejects, and resolves within a few seconds even if the release is not final, such as without a quorum. The
   * lock then expires by itself.
   */
  release(): Promise<void>;
}

/** Shortest `ttlMs` of a lock. */
export const LOCK_TTL_MS_MIN = 5_000;
/** Backoff after an attempt to take the lock has failed: initial and maximum delay. */
const BACKOFF_MS = 250;
const BACKOFF_MS_MAX = 10_000;
/** Timeout of a release. The lock expires by itself, so waiting longer gains nothing. */
const RELEASE_MS = 3_000;
/** How many times {@link acquireLock} may take a lock too late to use it before it gives up. */
const LATE_ATTEMPTS_MAX = 3;

/**
 * Waits until the lock is free, then takes it. Waiters get it in the order of their arrival, unless they are too slow
 * to take it. While it waits, it keeps trying even if no node answers.
 *
 * Returns the fault with which a node or the ledger refused the lock, or LOCK_TOO_SHORT if `ttlMs` is too short for
 * this network. Throws a `FaultError` with the code BAD_URL if a URL is invalid, and the reason of `signal` when that
 * is aborted.
 */
export async function acquireLock(key: string, options: LockOptions): Promise<Result<Lock, Fault>> {
  if (!(options.ttlMs >= LOCK_TTL_MS_MIN)) return err(belowMinimumFault(options.ttlMs));
  const rpc = options.rpc ?? createRpc(options, []);
  const isFree = await isUncontended(rpc, key, options.signal);
  if (!isFree.ok) return isFree;
  const taken = isFree.value ? await takeNow(rpc, key, options) : null;
  if (taken !== null && (taken.ok || taken.error.code !== 'CONDITION_FAILED')) return taken;
  const waiter = new Waiter(rpc, key, options);
  let inTurn: Result<Lock, Fault> | undefined;
  try {
    inTurn = await takeInTurn(rpc, key, options, waiter);
    return inTurn;
  } finally {
    if (!inTurn?.ok) void waiter.leave();
  }
}

async function takeInTurn(rpc: Rpc, key: string, options: LockOptions, waiter: Waiter): Promise<Result<Lock, Fault>> {
  async function takeWithTickets({ operations, hasLateTicket }: Turn): Promise<Result<Lock, Fault>> {
    const taken = await takeNow(rpc, key, options, operations);
    if (taken.ok && hasLateTicket) void waiter.leave();
    if (taken.ok || !isRefusedForTicket(taken.error)) return taken;
    // Anyone can change tickets, and must not keep the lock from being taken that way.
    const alone = await takeNow(rpc, key, options);
    if (alone.ok) void waiter.leave();
    return alone;
  }

  let lateAttempts = 0;
  for (let pauses = 0; ; pauses++) {
    const turn = await unlessAborted(waiter.waitForTurn(), options.signal);
    const taken = turn.ok ? await takeWithTickets(turn.value) : turn;
    if (taken.ok) return taken;
    // After a wait, LOCK_TOO_SHORT can be temporary: the node may only just have started. If a node's clock is wrong,
    // every attempt is late, which is why they are counted.
    const isLate = taken.error.code === 'LOCK_TOO_SHORT';
    if (isLate ? ++lateAttempts === LATE_ATTEMPTS_MAX : !isRetryable(taken.error)) return taken;
    // A node that is behind, or dishonest, may keep saying that the lock is free. Each wrong answer costs a
    // transaction, so back off.
    if (turn.ok && turn.value.wasHeld) pauses = 0;
    await pause(backoffMs(pauses, BACKOFF_MS, BACKOFF_MS_MAX), options.signal);
  }
}

/**
 * Takes the lock if it is free, and returns null without waiting if it is not. Use it to go on with other work
 * meanwhile. It does not get in line, and can take a free lock before those who wait for it. Faults and errors are
 * those of {@link acquireLock}.
 */
export async function tryAcquireLock(
  key: string,
  options: Omit<LockOptions, 'onWaiting'>,
): Promise<Result<Lock | null, Fault>> {
  if (!(options.ttlMs >= LOCK_TTL_MS_MIN)) return err(belowMinimumFault(options.ttlMs));
  const rpc = options.rpc ?? createRpc(options, []);
  // Reading first is free, whereas a refused transaction stays on the ledger.
  const held = await rpc.call('kv_get', { key }, options.signal && { signal: options.signal });
  if (held.ok) return ok(null);
  const taken = await takeNow(rpc, key, options);
  return taken.ok || taken.error.code !== 'CONDITION_FAILED' ? taken : ok(null);
}

/** Tries once to take the lock, together with `operations`. Returns CONDITION_FAILED if another holder has it. */
async function takeNow(
  rpc: Rpc,
  key: string,
  options: LockOptions,
  operations: readonly Operation[] = [],
): Promise<Result<Lock, Fault>> {
  const { signal, ttlMs } = options;
  signal?.throwIfAborted();
  // Not aborted by the signal: the transaction may still take the lock, which then has to be released. After `ttlMs`
  // the lease would have expired, and the next transaction shows whether this one was recorded.
  const taking = putLease(rpc, key, options, ABSENT, operations, { timeoutMs: () => ttlMs });
  const lease = await unlessAborted(taking, signal).catch(reason => {
    taking.then(taken => (taken.ok ? deleteLease(rpc, key, options, taken.value) : taken)).catch(() => {});
    throw reason;
  });
  if (!lease.ok) return lease;
  if (lease.value.endsAt > performance.now()) return ok(holdLease(rpc, key, options, lease.value));
  await deleteLease(rpc, key, options, lease.value);
  return err(tooShortFault(key));
}

/** Resolves with `result`, or rejects with the reason of `signal` as soon as that is aborted. */
async function unlessAborted<T>(result: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  const { promise: aborted, reject } = Promise.withResolvers<never>();
  const stop = () => reject(signal!.reason);
  signal?.addEventListener('abort', stop, { once: true });
  try {
    return await Promise.race([result, aborted]);
  } finally {
    signal?.removeEventListener('abort', stop);
  }
}

/** Whether the ledger refused another operation than the first, which takes the lock. */
const isRefusedForTicket = ({ data }: Fault): boolean =>
  ((data?.receipt as FinalReceipt | undefined)?.operation ?? 0) > 0;

/** Whether a later attempt may succeed. */
const isRetryable = (fault: Fault): boolean =>
  isTransient(fault) || ['CONDITION_FAILED', 'EXPIRED', 'OUTCOME_UNKNOWN'].includes(fault.code);

interface Lease {
  readonly revision: Revision;
  readonly height: Height;
  /** The lock cannot be taken by another holder before this time, in ms of `performance.now()`. */
  readonly endsAt: number;
}

interface Patience {
  /** Returns the time for the next step. It is divided among the nodes, so that a frozen one cannot take all of it. */
  timeoutMs(): number;
  readonly signal?: AbortSignal;
}

/** Writes the key with a time to live of `ttlMs` if `condition` holds, in one transaction with `more`. */
async function putLease(
  rpc: Rpc,
  key: string,
  options: LockOptions,
  condition: Condition,
  more: readonly Operation[],
  patience: Patience,
): Promise<Result<Lease, Fault>> {
  const { value = EMPTY, ttlMs } = options;
  const sent = await send(rpc, options, [operationOf(put, { key, value, ttlMs, condition }), ...more], patience);
  if (!sent.ok) return sent;
  const { receipt, startedAt, aheadMs, driftMs } = sent.value;
  const { created, until } = receipt.events[0]!.attributes;
  // If the node's clock is behind, `until` seems later than it is. The lease never lasts longer than `ttlMs` from the
  // request.
  const endsAt = Math.min(Number(until) - aheadMs, startedAt + ttlMs) - 2 * driftMs;
  return ok({ revision: Number(created), height: receipt.height, endsAt });
}

const deleteLease = (rpc: Rpc, key: string, options: LockOptions, { revision }: Pick<Lease, 'revision'>) =>
  send(rpc, options, [operationOf(remove, { key, condition: { type: 'created', revision } })], {
    timeoutMs: () => RELEASE_MS,
  });

interface Sent {
  readonly receipt: FinalReceipt;
  /** When the request began, before there was a transaction, in ms of `performance.now()`. */
  readonly startedAt: number;
  /** Upper bound of how far the node's clock is ahead of `performance.now()`, in ms. */
  readonly aheadMs: number;
  /**
   * How far a validator's clock may be off, in ms. Two clocks can differ by twice as much, and a lock can expire that
   * much early.
   */
  readonly driftMs: number;
}

/**
 * Signs and submits operations, and waits until they are final. A refusal by the ledger is returned as a fault with its
 * code. The transaction is valid for the `ttlMs` of the lock at most, so that one that arrives late is never recorded.
 */
async function send(
  rpc: Rpc,
  { holder, ttlMs }: LockOptions,
  operations: readonly Operation[],
  { timeoutMs, ...waiting }: Patience,
): Promise<Result<Sent, Fault>> {
  // A longer validity would make it an offline transaction, of which an account can have only a few.
  const validMs = Math.min(ttlMs, VALID_MS);
  const startedAt = performance.now();
  const status = await rpc.call('chain_getStatus', {}, { ...waiting, totalTimeoutMs: timeoutMs() });
  if (!status.ok) return status;
  const signatory = { address: holder.address, key: waitingAtMost(holder.key, { ...waiting, timeoutMs: timeoutMs() }) };
  const receipt = await Promise.resolve(signOperations(status.value, signatory, operations, validMs)).then(
    transaction => submitUntilFinal(rpc, transaction, { ...waiting, timeoutMs: timeoutMs() }),
    asVaultFault,
  );
  if (!receipt.ok) return receipt;
  const { now, driftMs } = status.value;
  return receipt.value.succeeded
    ? ok({ receipt: receipt.value, startedAt, aheadMs: Date.parse(now) - startedAt, driftMs })
    : err(refusalFault(receipt.value, operations, holder.address));
}

/** Renews the lease until the lock is released or lost. */
function holdLease(
  rpc: Rpc,
  key: string,
  options: LockOptions,
  { revision: fencingToken, height, endsAt: firstEndsAt }: Lease,
): Lock {
  const condition: Condition = { type: 'created', revision: fencingToken };
  const lost = new AbortController();
  const released = new AbortController();
  const endSignal = AbortSignal.any([lost.signal, released.signal]);
  const lose = () => lost.abort(lostFault(key));
  const loseAt = (time: number) => startTimer(lose, time - performance.now());
  let endsAt = firstEndsAt;
  const leftMs = () => Math.max(0, endsAt - performance.now());
  const untilEnd: Patience = { timeoutMs: () => leftMs() + LEFT_MS_MIN, signal: endSignal };
  let expiry = loseAt(endsAt);
  endSignal.addEventListener('abort', () => clearTimeout(expiry), { once: true });

  async function renew(): Promise<never> {
    for (;;) {
      // If a node has taken long to answer, less than a third of the time may be left.
      await pause(Math.min(options.ttlMs / 3, leftMs() / 2, TIMER_MS_MAX), endSignal);
      const lease = await putLease(rpc, key, options, condition, [], untilEnd);
      endSignal.throwIfAborted();
      if (lease.ok) {
        clearTimeout(expiry);
        endsAt = lease.value.endsAt;
        expiry = loseAt(endsAt);
      } else if (lease.error.code === 'CONDITION_FAILED') lose();
    }
  }

  renew().catch(() => {});
  return {
    fencingToken,
    height,
    guard: operationOf(check, { key, condition }),
    lost: lost.signal,
    async release() {
      released.abort();
      if (!lost.signal.aborted) await deleteLease(rpc, key, options, { revision: fencingToken });
    },
  };
}

const belowMinimumFault = (ttlMs: number): Fault => ({
  code: 'LOCK_TOO_SHORT',
  message: `${ttlMs} ms is too short for a lock`,
  hint: `use a ttlMs of at least ${LOCK_TTL_MS_MIN} ms`,
});

const tooShortFault = (key: string): Fault => ({
  code: 'LOCK_TOO_SHORT',
  message: `the lock ${key} had almost expired before a node confirmed it`,
  hint: 'use a longer ttlMs; if that does not help, check the clocks of the nodes',
});

const lostFault = (key: string): Fault => ({
  code: 'LOCK_LOST',
  message: `the lock ${key} could not be renewed in time: another holder may have it now`,
  hint: 'stop the work that it protects, then acquire it again',
});
