/** Stores the final state by key, and the values that the last final blocks replaced in it. */

import { type Bytes, EMPTY, fromUtf8 } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import { BUCKET, heightKey, textKey } from './level/database-keys.ts';
import { type Level, type LevelBatch, UNDO_BLOCKS } from './level/level.ts';
import type { BlockRef } from './log/recovery.ts';
import { FINAL, readMeta } from './metadata.ts';
import type { StateJournal } from './state-journal.ts';
import { type StateEntry, type StateValues, stateValues } from './state-values.ts';

/** The changes that a block made to the state, and the values that they replaced. */
export interface StateDiff {
  readonly height: Height;
  readonly changes: StateValues;
  readonly undo: StateValues;
}

/** Writes the state changes of consecutive blocks. A key that several blocks changed is written once. */
export function putState(batch: LevelBatch, journal: StateJournal, diffs: readonly StateDiff[]): void {
  const last = diffs.at(-1)!.height;
  for (const { height, undo: replaced } of diffs) {
    if (height > last - UNDO_BLOCKS) batch.put(heightKey(BUCKET.undo, height), encode(stateValues, replaced));
    if (height >= UNDO_BLOCKS) batch.delete(heightKey(BUCKET.undo, height - UNDO_BLOCKS));
  }
  journal.put(batch, last, joined(diffs.map(diff => diff.changes)), joined(diffs.map(diff => diff.undo).reverse()));
}

/** Sorts between the state and the undo records. */
const SENTINEL = Uint8Array.of(BUCKET.undo);

/**
 * Makes sure that an entry follows the state. A list ends at the first key after it that is not deleted, so a list of
 * the last keys would otherwise step over a deleted undo record for every block.
 */
export async function putStateSentinel(level: Level): Promise<void> {
  if (level.get(SENTINEL) === null) await level.write(batch => batch.put(SENTINEL, EMPTY));
}

/** Later values replace earlier ones. */
function joined(all: readonly StateValues[]): StateValues {
  if (all.length === 1) return all[0]!;
  const last = new Map<string, Bytes | null>();
  for (const values of all) for (const [key, value] of values) last.set(key, value);
  return last;
}

export interface StateView {
  readonly final: BlockRef;
  /** Yields every entry, in pages and in order of key. Can be read once. */
  entries(): AsyncIterable<readonly StateEntry[]>;
  close(): Promise<void>;
}

export interface StateStore {
  /** Returns the values that the block at this height replaced; null if they are not kept. */
  undo(height: Height): StateValues | null;
  /**
   * Returns up to `limit` entries whose keys begin with `prefix` and come after the key `after`, in order of key bytes.
   */
  list(prefix: string, after: string | null, limit: number, bytesMax?: number): Promise<StateEntry[]>;
  /** Returns the whole state as it is now; null if no block has been written yet. */
  view(): StateView | null;
}

function keyOf({ path }: { readonly path: string }, key: Bytes): string {
  const name = fromUtf8(key.subarray(1));
  if (name === null) throw storeDamaged(path, 'a state key is not text');
  return name;
}

export function openStateStore(level: Level, journal: StateJournal): StateStore {
  return {
    undo(at) {
      const stored = level.get(heightKey(BUCKET.undo, at));
      if (stored === null) return null;
      const result = decode(stateValues, stored);
      if (!result.ok) throw storeDamaged(level.path, `the undo record at height ${at} does not decode`);
      return result.value;
    },
    async list(prefix, after, limit, bytesMax) {
      const last = after === null || after < prefix ? null : textKey(BUCKET.state, after);
      let upToDate: ReturnType<StateJournal['readerAt']>;
      const page = await level.page(textKey(BUCKET.state, prefix), last, limit, bytesMax, view => {
        upToDate = journal.readerAt(readMeta(view, FINAL)?.height ?? -1);
      });
      return page.map(([key, value]) => {
        const name = keyOf(level, key);
        return [name, upToDate(name, value)] as const;
      });
    },
    view() {
      const { inspected: final, pages, close } = level.view(BUCKET.state, view => readMeta(view, FINAL));
      if (final === null) {
        void close();
        return null;
      }
      const upToDate = journal.readerAt(final.height);
      async function* entries(): AsyncGenerator<readonly StateEntry[]> {
        for await (const page of pages) yield page.map(([key, value]) => [key, upToDate(key, value)] as const);
      }
      return { final, entries, close };
    },
  };
}
