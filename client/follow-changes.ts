/** Follows what an operator or a tool replaces while the process runs, such as the files of a certificate. */

const INTERVAL_MS = 1_000;

/** `onFault` learns of a change that cannot be used. What was loaded before stays in force. */
export interface Watching {
  readonly signal: AbortSignal;
  onFault(error: unknown): void;
}

/**
 * Passes what `read` returns to `apply` whenever its JSON has changed, beginning with that of `loaded`. It polls: events
 * of the file system miss links that are swapped, which is how containers get new secrets.
 */
export function followChanges<T>(
  loaded: T,
  read: () => T | Promise<T>,
  apply: (value: T) => void,
  { signal, onFault }: Watching,
  intervalMs: number = INTERVAL_MS,
): void {
  let applied = JSON.stringify(loaded);
  let reported: string | null = null;

  async function poll(): Promise<void> {
    if (signal.aborted) return;
    try {
      const value = await read();
      const json = JSON.stringify(value);
      if (json !== applied) apply(value);
      [applied, reported] = [json, null];
    } catch (error) {
      if (String(error) !== reported) onFault(error);
      reported = String(error);
    }
    setTimeout(poll, intervalMs).unref();
  }
  setTimeout(poll, intervalMs).unref();
}
