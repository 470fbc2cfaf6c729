/** Writes that are not part of a state tree yet: those of the block that is being executed. */
import { assert, InvariantError } from '../types/assert.ts';
import { type Bytes, equalBytes } from '../types/bytes.ts';
import { type Codec, decodeTrusted, encode } from '../types/codec.ts';
import { retainHiddenClass } from '../types/support/hidden-class.ts';
import { BYTES_PER_WEIGHT, Meter } from './meter.ts';

/** Length of a key, which is ASCII text. Longer keys could neither be stored nor proven. */
export const STATE_KEY_BYTES_MAX = 1_024;

/** Keys with GS1 ids and hashes are shorter than this. */
const ORDINARY_KEY_BYTES = 256;

/** A source of state: a tree or another overlay. */
export interface StateReader {
  /** Returns null if there is no value. */
  get(key: string): Bytes | null;
}

/** The value under a key, encoded, decoded or both. Each form is created from the other when it is needed. */
class Content {
  /** Null if there is no value; undefined if `value` is not encoded yet. */
  bytes: Bytes | null | undefined;
  /** The codec of `value`; null if it is not decoded yet. */
  codec: Codec<unknown> | null;
  value: unknown;

  constructor(bytes: Bytes | null | undefined, codec: Codec<unknown> | null, value: unknown) {
    this.bytes = bytes;
    this.codec = codec;
    this.value = value;
  }

  encoded(): Bytes | null {
    if (this.bytes === undefined) {
      this.bytes = encode(this.codec!, this.value);
      assert(this.bytes.length < BYTES_PER_WEIGHT, 'the weight of a value depends on when it is encoded');
    }
    return this.bytes;
  }

  /** 0 for a value that is not encoded yet, which is short. */
  knownLength(): number {
    return this.bytes?.length ?? 0;
  }

  decoded<T>(codec: Codec<T>): T | null {
    if (this.bytes === null) return null;
    if (this.codec !== codec) {
      this.value = decodeTrusted(codec, this.encoded()!);
      this.codec = codec;
    }
    return this.value as T;
  }
}

const ABSENT = new Content(null, null, null);
const contentOf = (bytes: Bytes | null): Content => (bytes === null ? ABSENT : new Content(bytes, null, null));

function differs(one: Content, other: Content): boolean {
  if (one === other) return false;
  const a = one.encoded();
  const b = other.encoded();
  return a === null || b === null ? a !== b : !equalBytes(a, b);
}

/** Returns the size of an entry including its key; 0 if there is none. */
function sizeOf(key: string, content: Content): number {
  const bytes = content.encoded();
  return bytes === null ? 0 : key.length + bytes.length;
}

/**
 * Size of the changes between two checkpoints: the number of changed entries, and their total size before and after,
 * including keys. Missing entries count as 0.
 */
export interface ChangeSizes {
  readonly entries: number;
  readonly replacedBytes: number;
  readonly writtenBytes: number;
  /** By how much the keys of new entries are longer than ordinary ones, in total. */
  readonly longKeyBytes: number;
}

/** Bounds for {@link Overlay.hasFewWritesSince}: number of writes, and length of each value. */
const FEW_WRITES = 8;
const SHORT_BYTES = 512;
export const FEW_WRITES_BYTES_MAX = FEW_WRITES * (STATE_KEY_BYTES_MAX + SHORT_BYTES);

/** A key that was read or written: its value in the base, which is read once, and its current value. */
class Cell {
  readonly key: string;
  readonly base: Content;
  content: Content;
  written = false;
  /** The call of {@link Overlay.storedBytesSince} that has counted it last. */
  countedIn = 0;

  constructor(key: string, base: Content) {
    this.key = key;
    this.base = base;
    this.content = base;
  }

  isChanged(): boolean {
    return differs(this.base, this.content);
  }
}

/**
 * Buffers writes on top of an immutable state. Blocks are executed on an overlay. It reads its own writes, and rolls
 * back those of a failed transaction at a cost that depends only on what that transaction wrote. Values that many
 * transactions of a block use are decoded and encoded only once. Therefore never modify a value after reading or
 * writing it.
 */
export class Overlay implements StateReader {
  /** Shared with the overlays on top of this one: work counts even if it is discarded. */
  readonly meter: Meter;
  readonly #base: StateReader;
  readonly #cells = new Map<string, Cell>();
  /** The last two cells accessed. A transfer reads two accounts and writes both soon after. */
  #newer: Cell | null = null;
  #older: Cell | null = null;
  /** In order of first write. */
  readonly #written: Cell[] = [];
  /** Undo log: which cell each write changed, and its previous content. */
  readonly #undoCells: Cell[] = [];
  readonly #undoContents: Content[] = [];
  /** How many entries of the undo log are valid. The arrays keep their room for the next transaction. */
  #undoCount = 0;
  #counts = 0;
  /** While it watches: the cells that were accessed, with the content that each had then. */
  #watched: Map<Cell, Content> | null = null;

  /** Creates an empty overlay. `base` must not change while it is used. */
  constructor(base: StateReader) {
    this.#base = base;
    this.meter = base instanceof Overlay ? base.meter : new Meter();
  }

  get(key: string): Bytes | null {
    return this.#lookUp(key).encoded();
  }

  /** Writes a value; null deletes. */
  set(key: string, value: Bytes | null): void {
    this.#put(key, contentOf(value));
  }

  /** Returns the value under a key, decoded by `codec`. */
  read<T>(codec: Codec<T>, key: string): T | null {
    return this.#lookUp(key).decoded(codec);
  }

  /** Same as {@link set} with the encoding of `value`; null deletes. */
  write<T>(codec: Codec<T>, key: string, value: T | null): void {
    this.#put(key, value === null ? ABSENT : new Content(encode(codec, value), codec as Codec<unknown>, value));
  }

  /**
   * Same as {@link write}, but encodes only the last value, after all transactions of the block. For values that many
   * transactions write. Do not use it for values that `codec` may refuse, because then it would be unknown which
   * operation wrote them. Values must be shorter than {@link BYTES_PER_WEIGHT}, because they count as such until
   * they are encoded.
   */
  writeLazily<T>(codec: Codec<T>, key: string, value: T | null): void {
    this.#put(key, value === null ? ABSENT : new Content(undefined, codec as Codec<unknown>, value));
  }

  /**
   * Returns a checkpoint for {@link rollback}. Checkpoints can be nested: rolling back to one invalidates all later
   * ones.
   */
  checkpoint(): number {
    return this.#undoCount;
  }

  /** Returns whether a key for which `matches` returns true was written since `checkpoint`. */
  wroteSince(checkpoint: number, matches: (key: string) => boolean): boolean {
    for (let i = checkpoint; i < this.#undoCount; i++) if (matches(this.#undoCells[i]!.key)) return true;
    return false;
  }

  /** Returns the key of each write since `checkpoint`. */
  keysSince(checkpoint: number): string[] {
    return this.#undoCells.slice(checkpoint, this.#undoCount).map(cell => cell.key);
  }

  /** Returns the keys that have a value and had none at `checkpoint`, in order of first write. It is no access. */
  keysAddedSince(checkpoint: number): string[] {
    const seen = new Set<Cell>();
    const added: string[] = [];
    for (let i = checkpoint; i < this.#undoCount; i++) {
      const cell = this.#undoCells[i]!;
      if (!seen.has(cell) && this.#undoContents[i] === ABSENT && cell.content !== ABSENT) added.push(cell.key);
      seen.add(cell);
    }
    return added;
  }

  /**
   * Returns whether at most eight writes, all of short values and ordinary keys, were made since `checkpoint`. These
   * have at most {@link FEW_WRITES_BYTES_MAX}, so they need not be measured.
   */
  hasFewWritesSince(checkpoint: number): boolean {
    if (this.#undoCount - checkpoint > FEW_WRITES) return false;
    for (let i = checkpoint; i < this.#undoCount; i++) {
      const { key, content } = this.#undoCells[i]!;
      if (content.knownLength() > SHORT_BYTES || key.length > ORDINARY_KEY_BYTES) return false;
    }
    return true;
  }

  /** Returns the size of all net changes since `checkpoint`. */
  changesSince(checkpoint: number): ChangeSizes {
    const before = new Map<Cell, Content>();
    for (let i = checkpoint; i < this.#undoCount; i++)
      if (!before.has(this.#undoCells[i]!)) before.set(this.#undoCells[i]!, this.#undoContents[i]!);
    let entries = 0;
    let replacedBytes = 0;
    let writtenBytes = 0;
    let longKeyBytes = 0;
    for (const [{ key, content }, old] of before) {
      if (!differs(old, content)) continue;
      entries += 1;
      replacedBytes += sizeOf(key, old);
      writtenBytes += sizeOf(key, content);
      if (old.encoded() === null) longKeyBytes += Math.max(0, key.length - ORDINARY_KEY_BYTES);
    }
    return { entries, replacedBytes, writtenBytes, longKeyBytes };
  }

  /**
   * Returns the size of the entries that were written or deleted since `checkpoint`, each once. A value counts as the
   * middle of its step of {@link BYTES_PER_WEIGHT}, which is the same whether it is encoded yet or not. An entry that
   * replaces another counts too: nodes that keep past states store both.
   */
  storedBytesSince(checkpoint: number): number {
    const count = ++this.#counts;
    let bytes = 0;
    for (let i = checkpoint; i < this.#undoCount; i++) {
      const cell = this.#undoCells[i]!;
      if (cell.countedIn === count) continue;
      cell.countedIn = count;
      const length = cell.content.knownLength();
      bytes += cell.key.length + length - (length % BYTES_PER_WEIGHT) + BYTES_PER_WEIGHT / 2;
    }
    return bytes;
  }

  rollback(checkpoint: number): void {
    while (this.#undoCount > checkpoint) {
      const last = --this.#undoCount;
      this.#undoCells[last]!.content = this.#undoContents[last]!;
    }
  }

  /** Invalidates all checkpoints, so that the undo log does not grow with each transaction of a block. */
  releaseCheckpoints(): void {
    this.#undoCount = 0;
  }

  /** Returns all entries that differ from the base, in order of first write. */
  writes(): ReadonlyMap<string, Bytes | null> {
    const changes = new Map<string, Bytes | null>();
    for (const cell of this.#written) if (cell.isChanged()) changes.set(cell.key, cell.content.encoded());
    return changes;
  }

  /** Returns the base's values of the keys in {@link writes}. Writing them restores the base. */
  undoData(): ReadonlyMap<string, Bytes | null> {
    const changes = new Map<string, Bytes | null>();
    for (const cell of this.#written) if (cell.isChanged()) changes.set(cell.key, cell.base.encoded());
    return changes;
  }

  /** Runs `work`, and passes on each entry that it has accessed and found different from the base. */
  watch<T>(work: () => T, found: (key: string, value: Bytes | null) => void): T {
    const watched = new Map<Cell, Content>();
    this.#watched = watched;
    this.#newer = null;
    this.#older = null;
    const result = work();
    this.#watched = null;
    for (const [{ key, base }, content] of watched) if (content !== base) found(key, content.encoded());
    return result;
  }

  #lookUp(key: string): Content {
    const { content } = this.#cellOf(key);
    this.meter.weighRead(content.knownLength(), key.length);
    return content;
  }

  #cellOf(key: string): Cell {
    this.meter.countAccess();
    // With `?.` the comparisons would also see undefined, and be compiled for any type instead of strings.
    if (this.#newer !== null && this.#newer.key === key) return this.#newer;
    if (this.#older !== null && this.#older.key === key) return this.#older;
    this.#older = this.#newer;
    this.#newer = this.#find(key);
    return this.#newer;
  }

  #find(key: string): Cell {
    let cell = this.#cells.get(key);
    if (cell === undefined) {
      cell = new Cell(key, contentOf(this.#base.get(key)));
      this.#cells.set(key, cell);
    }
    if (this.#watched !== null && !this.#watched.has(cell)) this.#watched.set(cell, cell.content);
    return cell;
  }

  #put(key: string, content: Content): void {
    const cell = this.#cellOf(key);
    if (!cell.written) {
      if (key.length > STATE_KEY_BYTES_MAX) throw new InvariantError(`a state key of ${key.length} characters`);
      cell.written = true;
      this.#written.push(cell);
    }
    this.meter.weighWrite(cell.content.knownLength(), content.knownLength(), key.length);
    this.#undoCells[this.#undoCount] = cell;
    this.#undoContents[this.#undoCount++] = cell.content;
    cell.content = content;
  }
}

const placeholder = new Overlay({ get: () => null });
placeholder.get('');
retainHiddenClass(placeholder);
