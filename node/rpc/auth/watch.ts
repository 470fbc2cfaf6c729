/** Loads files, and follows their changes. */
import { followChanges, type Watching } from '../../../client/follow-changes.ts';

export type { Watching };

/** Passes what `read` returns to `apply`, now and whenever it has changed. Rejects if that fails the first time. */
export async function watch<T>(read: () => Promise<T>, apply: (value: T) => void, watching: Watching): Promise<void> {
  const loaded = await read();
  apply(loaded);
  followChanges(loaded, read, apply, watching);
}
