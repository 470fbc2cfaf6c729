/** Stores the final state by key, and the values that the last final blocks replaced in it. */
import { STATE_KEY_BYTES_MAX } from '../../ledger/state/overlay.ts';
import { type Bytes, EMPTY, fromUtf8 } from '../../ledger/types/bytes.ts';
import { bytes, type Codec, decode, encode, option, text } from '../../ledger/types/codec.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import { BUCKET, heightKey, textKey } from './level/database-keys.ts';
import { type Level, type LevelBatch, UNDO_BLOCKS } from './level/level.ts';
import { scratchAllocator } from './scratch.ts';

const VALUE_BYTES_MAX = 16 * 1024 * 1024;
/** Changed keys of one block. A limit for the decoder, above what a block of 8 MB can change. */
const CHANGES_MAX = 4_000_000;

/** State keys with their new or previous values. null means that the key does not exist. */
export type StateValues = ReadonlyMap<string, Bytes | null>;
export type StateEntry = readonly [key: string, value: Bytes];

const name = text(STATE_KEY_BYTES_MAX);
const previousValue = option(bytes(VALUE_BYTES_MAX));

/** Encoded as a list of (key, optional value), without allocating an object for each. */
const undo: Codec<StateValues> = {
  write(writer, values) {
    writer.varint(values.size);
    for (const [key, value] of values) {
      name.write(writer, key);
      previousValue.write(writer, value);
    }
  },
  read(reader) {
    const count = reader.varint();
    if (count > CHANGES_MAX || count > reader.remaining) reader.fail('more changes than there can be');
    const values = new Map<string, Bytes | null>();
    for (let i = 0; i < count; i++) values.set(name.read(reader), previousValue.read(reader));
    return values;
  },
};

/** The changes that a block made to the state, and the values that they replaced. */
export interface StateDiff {
  readonly height: Height;
  readonly changes: StateValues;
  readonly undo: StateValues;
}

const allocateKey = scratchAllocator();

/** Writes the state changes of consecutive blocks. A key that several blocks changed is written once. */
export function putState(batch: LevelBatch, diffs: readonly StateDiff[]): void {
  const last = diffs.at(-1)!.height;
  for (const { height, undo: replaced } of diffs) {
    if (height > last - UNDO_BLOCKS) batch.put(heightKey(BUCKET.undo, height), encode(undo, replaced));
    if (height >= UNDO_BLOCKS) batch.delete(heightKey(BUCKET.undo, height - UNDO_BLOCKS));
  }
  for (const [key, value] of lastValues(diffs)) {
    const at = textKey(BUCKET.state, key, allocateKey);
    if (value === null) batch.delete(at);
    else batch.put(at, value);
  }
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

function lastValues(diffs: readonly StateDiff[]): StateValues {
  if (diffs.length === 1) return diffs[0]!.changes;
  const last = new Map<string, Bytes | null>();
  for (const { changes } of diffs) for (const [key, value] of changes) last.set(key, value);
  return last;
}

export interface StateStore {
  /** Returns the values that the block at this height replaced; null if they are not kept. */
  undo(height: Height): StateValues | null;
  /**
   * Returns up to `limit` entries whose keys begin with `prefix` and come after the key `after`, in order of key bytes.
   */
  list(prefix: string, after: string | null, limit: number, bytesMax?: number): Promise<StateEntry[]>;
  /** Yields the whole state as it is when the iteration begins, in order of key bytes and in pages. */
  entries(): AsyncGenerator<readonly StateEntry[]>;
}

function keyOf({ path }: { readonly path: string }, key: Bytes): string {
  const name = fromUtf8(key.subarray(1));
  if (name === null) throw storeDamaged(path, 'a state key is not text');
  return name;
}

/** Yields the whole state of a database, in order of key bytes and in pages. */
export const stateEntries = (level: Level): AsyncGenerator<readonly StateEntry[]> => level.scanTexts(BUCKET.state);

export function openStateStore(level: Level): StateStore {
  return {
    undo(at) {
      const stored = level.get(heightKey(BUCKET.undo, at));
      if (stored === null) return null;
      const result = decode(undo, stored);
      if (!result.ok) throw storeDamaged(level.path, `the undo record at height ${at} does not decode`);
      return result.value;
    },
    async list(prefix, after, limit, bytesMax) {
      const last = after === null || after < prefix ? null : textKey(BUCKET.state, after);
      const page = await level.page(textKey(BUCKET.state, prefix), last, limit, bytesMax);
      return page.map(([key, value]) => [keyOf(level, key), value] as const);
    },
    entries: () => stateEntries(level),
  };
}
