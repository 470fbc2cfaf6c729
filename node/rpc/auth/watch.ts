/** Follows files that an operator or a tool replaces while the process runs. */
import { isDeepStrictEqual } from 'node:util';

const INTERVAL_MS = 1_000;

/** `onFault` learns of a change that cannot be used. What was loaded before stays in force. */
export interface Watching {
  readonly signal: AbortSignal;
  onFault(error: unknown): void;
}

/**
 * Passes what `read` returns to `apply`, now and whenever it has changed. Rejects if that fails the first time. It
 * polls: events of the file system miss links that are swapped, which is how containers get new secrets.
 */
export async function watch<T>(
  read: () => Promise<T>,
  apply: (value: T) => void,
  { signal, onFault }: Watching,
): Promise<void> {
  let applied = await read();
  apply(applied);
  let reported: string | null = null;

  async function poll(): Promise<void> {
    try {
      const value = await read();
      if (!isDeepStrictEqual(value, applied)) apply(value);
      [applied, reported] = [value, null];
    } catch (error) {
      if (String(error) !== reported) onFault(error);
      reported = String(error);
    }
    schedule();
  }

  function schedule(): void {
    if (!signal.aborted) setTimeout(poll, INTERVAL_MS).unref();
  }
  schedule();
}
