import { onAbort } from '../../ledger/types/support/on-abort.ts';

/** The longest delay of `setTimeout`. With a longer one it fires immediately. */
export const TIMER_MS_MAX = 2 ** 31 - 1;

/** Like `setTimeout`, but with any delay: a negative one counts as 0, and a longer one as {@link TIMER_MS_MAX}. */
export const startTimer = (run: () => void, ms: number) => setTimeout(run, Math.min(Math.max(ms, 0), TIMER_MS_MAX));

/** Exponential backoff: the pause after this many earlier pauses, which doubles from `firstMs` up to `msMax`. */
export const backoffMs = (pauses: number, firstMs: number, msMax: number): number =>
  Math.min(firstMs * 2 ** pauses, msMax);

export interface Backoff {
  readonly firstMs: number;
  readonly msMax: number;
  /** How long the other side has asked to be left alone. It can be more than `msMax`. */
  askedMsOf?(error: unknown): number;
}

export interface Failure {
  readonly error: Error;
  /** Those that have failed, with this one. */
  readonly attempts: number;
  readonly retryInMs: number;
}

/** Repeats an attempt until it succeeds, `signal` is aborted, or `onFailure` throws. */
export async function retry<T>(
  attempt: () => Promise<T>,
  { firstMs, msMax, askedMsOf }: Backoff,
  signal: AbortSignal,
  onFailure: (failure: Failure) => void | Promise<void>,
): Promise<T> {
  for (let attempts = 1; ; attempts++)
    try {
      return await attempt();
    } catch (error) {
      signal.throwIfAborted();
      const retryInMs = Math.max(askedMsOf?.(error) ?? 0, backoffMs(attempts - 1, firstMs, msMax));
      await onFailure({ error: error as Error, attempts, retryInMs });
      await pause(retryInMs, signal);
    }
}

/** Resolves with `answer`, or with null if there is none after `ms`, which may be negative. */
export async function withTimeout<T>(answer: Promise<T>, ms: number): Promise<T | null> {
  const { promise: timeout, resolve } = Promise.withResolvers<null>();
  const timer = startTimer(() => resolve(null), ms);
  try {
    return await Promise.race([answer, timeout]);
  } finally {
    clearTimeout(timer);
  }
}

/** Resolves after `ms`, or rejects with the reason of `signal` as soon as that is aborted. */
export function pause(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const stop = () => {
      clearTimeout(timer);
      reject(signal!.reason);
    };
    const timer = setTimeout(() => {
      stopListening?.();
      resolve();
    }, ms);
    const stopListening = signal && onAbort(signal, stop);
  });
}

/**
 * A deadline that is noticed this late is extended once, by as much. The process has paused, and an answer may be
 * waiting to be read.
 */
const GRACE_MS = 100;

interface Deadline {
  readonly signal: AbortSignal;
  hasPassed(): boolean;
  /** Call it when the work has ended. The signal is not aborted afterwards. */
  release(): void;
}

/**
 * Creates a signal that is aborted after `ms`, or with any of `sources`. `AbortSignal.timeout` would keep finished work
 * in memory until its time is up.
 */
export function createDeadline(ms: number, ...sources: readonly (AbortSignal | undefined)[]): Deadline {
  const controller = new AbortController();
  let hasPassed = false;
  function expire(): void {
    hasPassed = true;
    controller.abort();
  }
  const dueAt = performance.now() + ms;
  let timer = startTimer(() => {
    if (performance.now() - dueAt < GRACE_MS) expire();
    else timer = startTimer(expire, GRACE_MS);
  }, ms);
  const stops: (() => void)[] = [];
  for (const source of sources) {
    if (source?.aborted) controller.abort(source.reason);
    else if (source) stops.push(onAbort(source, () => controller.abort(source.reason)));
  }
  return {
    signal: controller.signal,
    hasPassed: () => hasPassed,
    release() {
      clearTimeout(timer);
      for (const stopListening of stops) stopListening();
    },
  };
}
