/**
 * Saves writing the same keys again and again. If a short value is replaced by one of the same length, the change only
 * goes into the journal, where each batch of blocks has one value. So the entries of the database always have the right
 * keys and lengths, and readers take newer values from here. A checkpoint writes each of those once, some with every
 * batch, and then deletes their part of the journal.
 */
import { type Bytes, dataViewOf, EMPTY } from '../../ledger/types/bytes.ts';
import { type Codec, decode, encode, struct } from '../../ledger/types/codec.ts';
import { type Height, height } from '../../ledger/types/ids.ts';
import { storeDamaged } from '../home/disk-faults.ts';
import { BUCKET, textKey } from './level/database-keys.ts';
import type { Level, LevelBatch } from './level/level.ts';
import { scratchAllocator } from './scratch.ts';
import { type StateValues, stateValues } from './state-values.ts';

/** For longer values, the cost of a key of their own hardly matters. */
const VALUE_BYTES_MAX = 254;

/** A checkpoint begins at any of these. They bound the memory, and what a start has to read. */
export const JOURNAL_LIMITS = { keys: 131_072, bytes: 64 * 1024 * 1024, batches: 1_024, keysPerBatch: 2_048 };
export type JournalLimits = typeof JOURNAL_LIMITS;

/** Null means that the entry in the database is up to date again. */
const record: Codec<{ readonly height: Height; readonly values: StateValues }> = struct({
  height,
  values: stateValues,
});

/** Slots are used again, so that LevelDB soon merges a deleted value away. */
function slotKey(slot: number): Bytes {
  const key = Uint8Array.of(BUCKET.journal, 0, 0, 0, 0);
  dataViewOf(key).setUint32(1, slot);
  return key;
}

/** A version in memory: offset of the previous one or -1 (i32), length or `UP_TO_DATE` (u8), then the value. */
const UP_TO_DATE = VALUE_BYTES_MAX + 1;
const VERSION_HEAD = 5;

/** The part of the journal between two checkpoints. It keeps all versions, for readers that began some batches ago. */
class Generation {
  /** The offset of the last version of each key. */
  readonly newest = new Map<string, number>();
  readonly slots: number[] = [];
  /** Its size in the database. */
  bytes = 0;
  /** For each batch, its last height and the end of its versions. */
  readonly #batches: { readonly height: Height; readonly end: number }[] = [];
  #versions: Bytes = EMPTY;
  #view = dataViewOf(EMPTY);
  #end = 0;

  add(slot: number, last: Height, values: StateValues, bytes: number): void {
    if (this.#end + bytes + VERSION_HEAD * values.size > this.#versions.length) {
      const larger = new Uint8Array(2 * this.#end + bytes + VERSION_HEAD * values.size);
      larger.set(this.#versions.subarray(0, this.#end));
      this.#versions = larger;
      this.#view = dataViewOf(larger);
    }
    values.forEach((value, key) => {
      this.#view.setInt32(this.#end, this.newest.get(key) ?? -1);
      this.#versions[this.#end + 4] = value === null ? UP_TO_DATE : value.length;
      if (value !== null) this.#versions.set(value, this.#end + VERSION_HEAD);
      this.newest.set(key, this.#end);
      this.#end += VERSION_HEAD + (value?.length ?? 0);
    });
    this.#batches.push({ height: last, end: this.#end });
    this.slots.push(slot);
    this.bytes += bytes;
  }

  /** Returns where the versions after the block at `last` begin. */
  endAt(last: Height): number {
    return this.#batches.findLast(batch => batch.height <= last)?.end ?? 0;
  }

  /** Returns the last version of a key before the offset `end`; undefined if there is none. */
  versionOf(key: string, end = this.#end): Bytes | null | undefined {
    let at = this.newest.get(key) ?? -1;
    while (at >= end) at = this.#view.getInt32(at);
    if (at < 0) return undefined;
    const length = this.#versions[at + 4]!;
    return length === UP_TO_DATE ? null : this.#versions.slice(at + VERSION_HEAD, at + VERSION_HEAD + length);
  }
}

export async function openStateJournal(level: Level, limits = JOURNAL_LIMITS): Promise<StateJournal> {
  // Only the heights are decoded at first: all records together would take some hundred megabytes.
  const stored: { readonly slot: number; readonly height: Height; readonly bytes: Bytes }[] = [];
  for await (const page of level.scan(Uint8Array.of(BUCKET.journal)))
    for (const [key, bytes] of page) {
      const first = decode({ read: reader => [height.read(reader), reader.skip(reader.remaining)] as const }, bytes);
      stored.push({ slot: dataViewOf(key).getUint32(1), height: first.ok ? first.value[0] : 0, bytes });
    }
  const generation = new Generation();
  for (const { slot, bytes } of stored.sort((a, b) => a.height - b.height)) {
    const decoded = decode(record, bytes);
    if (!decoded.ok) throw storeDamaged(level.path, 'the journal of the state does not decode');
    generation.add(slot, decoded.value.height, decoded.value.values, bytes.length);
  }
  return new StateJournal(generation, limits);
}

const allocateKey = scratchAllocator();

function putEntry(batch: LevelBatch, key: string, value: Bytes | null): void {
  const at = textKey(BUCKET.state, key, allocateKey);
  if (value === null) batch.delete(at);
  else batch.put(at, value);
}

interface Checkpoint {
  readonly generation: Generation;
  /** Those that are not written yet; null once the batch with the last of them is made. */
  keys: Iterator<string> | null;
}

export class StateJournal {
  readonly #limits: JournalLimits;
  #current: Generation;
  #checkpoint: Checkpoint | null = null;

  constructor(generation: Generation, limits: JournalLimits) {
    this.#current = generation;
    this.#limits = limits;
  }

  /** Adds the changes of the blocks up to `last` to their batch. The batch before must have been written. */
  put(batch: LevelBatch, last: Height, changes: StateValues, replaced: StateValues): void {
    this.#advanceCheckpoint();
    const current = this.#current;
    const earlier = this.#checkpoint?.generation;
    const values = new Map<string, Bytes | null>();
    changes.forEach((value, key) => {
      if (value !== null && value.length <= VALUE_BYTES_MAX && value.length === replaced.get(key)?.length) {
        values.set(key, value);
        return;
      }
      putEntry(batch, key, value);
      if (current.newest.has(key) || earlier?.newest.has(key)) values.set(key, null);
    });
    if (values.size > 0) {
      const slot = this.#freeSlot();
      const encoded = encode(record, { height: last, values });
      batch.put(slotKey(slot), encoded);
      current.add(slot, last, values, encoded.length);
    }
    // Faster than keys are added, so that it ends before the next one is due.
    this.#writeCheckpoint(batch, Math.max(this.#limits.keysPerBatch, 2 * values.size));
  }

  /**
   * Returns a function that brings an entry up to date, as it was read when `last` was the final block of the database.
   * Call this method at that moment. Its result stays valid.
   */
  readerAt(last: Height): (key: string, stored: Bytes) => Bytes {
    const generations = [this.#current, ...(this.#checkpoint ? [this.#checkpoint.generation] : [])];
    const ends = generations.map(generation => generation.endAt(last));
    return (key, stored) => {
      for (let i = 0; i < generations.length; i++) {
        const value = generations[i]!.versionOf(key, ends[i]);
        if (value !== undefined) return value ?? stored;
      }
      return stored;
    };
  }

  #advanceCheckpoint(): void {
    if (this.#checkpoint?.keys === null) this.#checkpoint = null;
    const { keys, bytes, batches } = this.#limits;
    const generation = this.#current;
    const isDue = generation.newest.size >= keys || generation.bytes >= bytes || generation.slots.length >= batches;
    if (!isDue || this.#checkpoint !== null) return;
    this.#checkpoint = { generation, keys: generation.newest.keys() };
    this.#current = new Generation();
  }

  #writeCheckpoint(batch: LevelBatch, count: number): void {
    const checkpoint = this.#checkpoint;
    if (checkpoint === null) return;
    for (let i = 0; i < count; i++) {
      const { done, value: key } = checkpoint.keys!.next();
      if (done) {
        for (const slot of checkpoint.generation.slots) batch.delete(slotKey(slot));
        checkpoint.keys = null;
        return;
      }
      const value = this.#current.newest.has(key) ? null : checkpoint.generation.versionOf(key)!;
      if (value !== null) putEntry(batch, key, value);
    }
  }

  #freeSlot(): number {
    const used = new Set([...this.#current.slots, ...(this.#checkpoint?.generation.slots ?? [])]);
    let slot = 0;
    while (used.has(slot)) slot++;
    return slot;
  }
}
