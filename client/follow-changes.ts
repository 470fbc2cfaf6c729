/** Follows what an operator or a tool replaces while the process runs, such as the files of a certificate. */

const INTERVAL_MS = 1_000;

/** `onFault` learns of a change that cannot be used. What was loaded before stays in force. */
export interface Watching {
  readonly signal: AbortSignal;
  onFault(error: unknown): void;
}

/**
 * Passes what `read` returns to `apply` whenever its JSON has changed, beginning with that of `loaded`. It polls:
 * events of the file system miss links that are swapped, which is how containers get new secrets.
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
      applied = json;
      reported = null;
    } catch (error) {
      if (String(error) !== reported) onFault(error);
      reported = String(error);
    }
    setTimeout(poll, intervalMs).unref();
  }
  setTimeout(poll, intervalMs).unref();
}

/** Passes what `read` returns to `apply`, now and whenever it has changed. Rejects if that fails the first time. */
export async function watch<T>(read: () => Promise<T>, apply: (value: T) => void, watching: Watching): Promise<void> {
  const loaded = await read();
  apply(loaded);
  followChanges(loaded, read, apply, watching);
}
