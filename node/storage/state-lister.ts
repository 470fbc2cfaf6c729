/**
 * Lists the final state from the database and the blocks that wait for it. Having those written first would take tens
 * of milliseconds, and keep small blocks from being gathered (docs/decisions/storage.md).
 */
import { type Bytes, compareText } from '../../ledger/types/bytes.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { PageTooLarge } from './level/checked-page.ts';
import { PAGE_ENTRIES_MAX } from './level/level.ts';
import type { StateStore } from './state-store.ts';
import type { StateEntry, StateValues } from './state-values.ts';
import type { UnwrittenBlock, WriteBehind } from './write-behind.ts';

/** Changes that one list looks through. Blocks with more are about to be written anyway. */
export const SEARCHED_CHANGES_MAX = 8_192;

/**
 * Returns up to `limit` (at most 1000) entries of the final state whose keys begin with `prefix` and come after the key
 * `after`, in order of key. Without `minHeight`, all final blocks are written to the database first. With it, any state
 * from that height on will do, which rarely needs a wait. For `bytesMax` see `Level.page`.
 */
export type ListState = (
  prefix: string,
  after: string | null,
  limit: number,
  minHeight?: Height,
  bytesMax?: number,
) => Promise<readonly StateEntry[]>;

export const stateLister =
  (state: Pick<StateStore, 'list'>, writeBehind: Pick<WriteBehind, 'queue' | 'at' | 'flush'>): ListState =>
  async (prefix, after, limit, minHeight, bytesMax) => {
    if (minHeight !== undefined && writeBehind.at(minHeight) === null)
      return state.list(prefix, after, limit, bytesMax);
    const changes = minHeight === undefined ? null : changesIn(writeBehind.queue, prefix, after ?? '');
    if (changes !== null) {
      // Each deletion may hide one of the stored entries.
      const storedLimit = changes.values().reduce((sum, value) => sum + Number(value === null), limit);
      try {
        if (storedLimit <= PAGE_ENTRIES_MAX)
          return merged(await state.list(prefix, after, storedLimit, bytesMax), changes).slice(0, limit);
      } catch (error) {
        // The page may fit once the deletions are written.
        if (!(error instanceof PageTooLarge) || storedLimit === limit) throw error;
      }
    }
    await writeBehind.flush();
    return state.list(prefix, after, limit, bytesMax);
  };

/**
 * The last values that the blocks give to keys with `prefix` after `after`; null if there are too many to search or
 * sort.
 */
function changesIn(blocks: readonly UnwrittenBlock[], prefix: string, after: string): StateValues | null {
  if (blocks.reduce((sum, each) => sum + each.changes.size, 0) > SEARCHED_CHANGES_MAX) return null;
  const found = new Map<string, Bytes | null>();
  for (const { changes } of blocks)
    for (const key of changes.keys()) {
      if (key.startsWith(prefix) && key > after) found.set(key, changes.get(key) ?? null);
      if (found.size > PAGE_ENTRIES_MAX) return null;
    }
  return found;
}

function merged(stored: readonly StateEntry[], changes: StateValues): readonly StateEntry[] {
  if (changes.size === 0) return stored;
  const entries = stored.filter(([key]) => !changes.has(key));
  for (const [key, value] of changes) if (value !== null) entries.push([key, value]);
  // Keys are ASCII, so this is the order of the database.
  return entries.sort(([a], [b]) => compareText(a, b));
}
