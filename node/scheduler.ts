/**
 * Runs long work in slices, between which the rest of the process gets its turn. However many clients share their
 * slices and however long one response takes, consensus waits for one slice at most. Building and validating blocks has
 * slices of its own.
 */
import { setImmediate } from 'node:timers/promises';
import type { Coroutine } from '../ledger/types/coroutine.ts';
import { appendLink, type Link, type LinkedList, remove } from '../ledger/types/linked-list.ts';
import { onAbort } from '../ledger/types/on-abort.ts';

/** Length of a slice for clients' and peers' requests. */
const SLICE_MS = 5;
/** Length of a slice for building or validating a block. */
const BLOCK_SLICE_MS = 8;

let turnEnd: Promise<void> | null = null;

/**
 * Resolves once the event loop has handled everything that has already arrived. Send small responses after it: sending
 * one wakes up its receiver, which can take longer than the call, and responses that are sent together wake it up once.
 */
export function endOfTurn(): Promise<void> {
  turnEnd ??= setImmediate().then(() => {
    turnEnd = null;
  });
  return turnEnd;
}

/** Resolves once the work that was just started or resumed has run up to its next asynchronous wait. */
export const endOfTick = (): Promise<void> => new Promise(resolve => process.nextTick(resolve));

/** Use it directly before each piece of work: `while (scheduler.shouldYield()) await scheduler.nextSlice();` */
export interface Scheduler {
  /** Whether other work has to run first. */
  shouldYield(): boolean;
  /**
   * Resolves in a later slice. Another waiter may have used up that slice already, so check {@link shouldYield} again.
   * If `signal` is aborted during the wait, it resolves at once and leaves nothing in the queue. Pass it wherever the
   * waiters are bounded only by a quota that ends with their connection.
   */
  nextSlice(signal?: AbortSignal): Promise<void>;
}

/**
 * Creates a scheduler whose users share its slices in order of arrival. A user whose slice is over goes to the end of
 * the queue.
 */
export function createScheduler(): Scheduler {
  const waiting: LinkedList<Link<() => void>> = { first: null, last: null };
  let began = performance.now();
  let isPause = false;
  let isServing = false;

  const shouldYield = (): boolean => isPause || performance.now() - began > SLICE_MS;

  async function serve(): Promise<void> {
    isServing = true;
    while (waiting.first !== null) {
      isPause = true;
      await setImmediate();
      isPause = false;
      began = performance.now();
      // At least one, however late it is.
      do {
        waiting.first?.member();
        await endOfTick();
      } while (waiting.first !== null && !shouldYield());
    }
    isServing = false;
  }

  return {
    shouldYield,
    nextSlice(signal) {
      const { promise, resolve } = Promise.withResolvers<void>();
      const resume = (): void => {
        stopListening?.();
        remove(waiting, link);
        resolve();
      };
      const link = appendLink(waiting, resume);
      const stopListening = signal && !signal.aborted ? onAbort(signal, resume) : null;
      if (!isServing) void serve();
      return promise;
    },
  };
}

/**
 * The scheduler of all client requests, whichever part of the node serves them. With a scheduler for each part,
 * consensus would have to wait for one slice of each.
 */
export const clientScheduler: Scheduler = createScheduler();

/** The scheduler of all requests from other nodes. */
export const peerScheduler: Scheduler = createScheduler();

/**
 * Creates a scheduler for one caller that works on several things at once: together they take one place in the queue of
 * `scheduler`. They must all wait with the same signal, or all without one.
 */
export function createGroupScheduler(scheduler: Scheduler): Scheduler {
  let next: Promise<void> | null = null;
  return {
    shouldYield: () => next !== null || scheduler.shouldYield(),
    nextSlice(signal) {
      next ??= scheduler.nextSlice(signal).finally(() => {
        next = null;
      });
      return next;
    },
  };
}

/**
 * Creates a mutex that is fair to callers: work runs one piece at a time, and a caller's next piece queues only after
 * its previous one is done. A caller with a lot of work therefore has one place in the shared queue.
 */
export function createFairMutex(): <T>(caller: unknown, work: () => Promise<T>) => Promise<T> {
  const all = Symbol('all');
  const ends = new Map<unknown, Promise<unknown>>();
  /** Runs `work` after everything queued under `queue`. */
  function after<T>(queue: unknown, work: () => Promise<T>): Promise<T> {
    const result = (ends.get(queue) ?? Promise.resolve()).then(work);
    const end = result
      .catch(() => {})
      .then(() => {
        if (ends.get(queue) === end) ends.delete(queue);
      });
    ends.set(queue, end);
    return result;
  }
  return (caller, work) => after(caller, () => after(all, work));
}

/** Runs `steps` to the end for a client, in slices of {@link clientScheduler}. */
export async function runForClient<T>(steps: Coroutine<T>): Promise<T> {
  for (;;) {
    const step = steps.next();
    if (step.done) return step.value;
    while (clientScheduler.shouldYield()) await clientScheduler.nextSlice();
  }
}

/** Work on a block: building or validating it. */
export interface Task<T> {
  readonly steps: Coroutine<T>;
  /** Checked before each step; false abandons the task. */
  isWanted(): boolean;
  /** Called synchronously with the result, and with the time the task ran, without the pauses. */
  onDone(value: T, durationMs: number): void;
}

/** Runs a task to the end or until it is not wanted, and lets the event loop run after each {@link BLOCK_SLICE_MS}. */
export async function runInSlices<T>({ steps, isWanted, onDone }: Task<T>): Promise<void> {
  let durationMs = 0;
  for (let since = performance.now(); isWanted(); ) {
    const step = steps.next();
    const elapsedMs = performance.now() - since;
    if (step.done) return onDone(step.value, durationMs + elapsedMs);
    if (elapsedMs < BLOCK_SLICE_MS) continue;
    durationMs += elapsedMs;
    await setImmediate();
    since = performance.now();
  }
}

/** Runs `steps` for at most `limitMs`, not counting pauses, then abandons them. Returns whether they have ended. */
export function* withTimeLimit(steps: Coroutine<void>, limitMs: number): Coroutine<boolean> {
  for (let leftMs = limitMs; leftMs > 0; ) {
    const since = performance.now();
    if (steps.next().done) return true;
    leftMs -= performance.now() - since;
    yield;
  }
  return false;
}
