/**
 * Runs cleanup when a signal ends this process. By default a signal ends the process at once, whatever is half done.
 */
import { constants } from 'node:os';

export const TERMINATION_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Shells report a command that was ended by a signal with this exit code plus the number of the signal. */
const SIGNAL_EXIT_CODE = 128;
/** Without this bound, an interrupted command would go on for as long as it waits for a network that is down. */
const WIND_DOWN_MS = 3_000;

const cleanups = new Set<() => void>();

/** For a server that stops in order. Resolves at a signal, which then does not end the process. */
export const terminationSignal = (): Promise<void> =>
  new Promise(resolve => {
    for (const signal of TERMINATION_SIGNALS) process.once(signal, () => resolve());
  });

/** Runs `cleanup` if a signal ends this process. Call the result, or dispose of it, to cancel this. */
export function onTerminationSignal(cleanup: () => void): (() => void) & Disposable {
  // Run before all other listeners: one that listens once is removed when it is called, and `end` could not count it
  // any more.
  if (cleanups.size === 0) for (const signal of TERMINATION_SIGNALS) process.prependListener(signal, end);
  cleanups.add(cleanup);
  const cancel = (): void => {
    if (cleanups.delete(cleanup) && cleanups.size === 0)
      for (const signal of TERMINATION_SIGNALS) process.off(signal, end);
  };
  return Object.assign(cancel, { [Symbol.dispose]: cancel });
}

/**
 * Returns the result of `work`. A signal meanwhile aborts it instead of ending the process at once: the call then never
 * settles, and the process ends by that signal when nothing is pending any more, or after {@link WIND_DOWN_MS}. A
 * second signal ends it at once.
 */
export async function abortOnTerminationSignal<T>(work: (aborted: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  function interrupt(signal: NodeJS.Signals): void {
    stopListening();
    controller.abort();
    process.once('beforeExit', () => end(signal));
    setTimeout(end, WIND_DOWN_MS, signal).unref();
  }
  function stopListening(): void {
    for (const signal of TERMINATION_SIGNALS) process.off(signal, interrupt);
  }
  for (const signal of TERMINATION_SIGNALS) process.on(signal, interrupt);
  try {
    return await work(controller.signal);
  } catch (error) {
    if (controller.signal.aborted) return new Promise(() => {});
    throw error;
  } finally {
    stopListening();
  }
}

function end(signal: NodeJS.Signals): void {
  // A command with its own listener handles the signal itself.
  if (process.listenerCount(signal) > 1) return;
  for (const cleanup of [...cleanups].reverse()) cleanup();
  for (const name of TERMINATION_SIGNALS) process.off(name, end);
  // End by the signal instead of an exit code, so that a shell stops its script, too.
  process.kill(process.pid, signal);
  // The first process of a container survives that signal.
  process.exit(SIGNAL_EXIT_CODE + constants.signals[signal]);
}
