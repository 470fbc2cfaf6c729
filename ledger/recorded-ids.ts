/**
 * The transaction ids recorded within the deduplication window, with the time of their block, oldest first. Each takes
 * 24 bytes in a {@link ChunkStore}, and 5 to 16 in typed arrays, which cost the garbage collector nothing.
 *
 * The ids are stored in a log of chunks. Forgetting ids drops whole chunks from its start. An index maps ids to their
 * positions in the log, by open addressing with linear probing. Entries are never deleted from an index. A full index
 * is followed by a new one, sized by the number of ids held. Each added id also moves {@link MOVES_PER_ADD} entries to
 * the new index. So no block has to wait until all are moved, and a look-up searches at most two indexes.
 *
 * A slot has some bits of its id as a tag. A chunk is read only if that matches, which is rare for an id that is not
 * held.
 *
 * Only the first 24 bytes of each id are stored. Finding two ids that share them takes 2^96 hashes.
 *
 * Senders can influence ids, which are hashes, and search for ids that share a slot, whichever bits select it. An index
 * is at most three quarters full, so by chance {@link PROBES_MAX} consecutive slots are full with a probability of 1 in
 * 10^8. Ids that find no free slot, or {@link SAME_TAGS_MAX} with their tag before it, go into a Map, whose hash
 * function has a secret seed. An attack can therefore slow a look-up down by those probes and reads and the Map access,
 * but no more.
 */
import { assert } from './types/assert.ts';
import type { Millis, TransactionId } from './types/ids.ts';

/** A full part of the log, with ID_WORDS words for each id. */
export interface Chunk {
  /** Throws a FaultError if its storage fails. */
  read(): Int32Array;
  /** Called once, after the last read. */
  free(): void;
}

/** Keeps the words of a chunk, which have their own memory and never change. */
export type ChunkStore = (words: Int32Array) => Chunk;

const keepInMemory: ChunkStore = words => ({ read: () => words, free() {} });

/** The ids that one block recorded: those from position `start` to the start of the next run. */
interface Run {
  readonly start: number;
  readonly time: Millis;
}

/** An index of the log from position `start` on. */
interface Index {
  readonly start: number;
  /** How many ids the index takes, including those that are forgotten later. */
  readonly capacity: number;
  /** Number of low bits of a slot that hold the position, relative to `start`. The bits above are a non-zero tag. */
  readonly positionBits: number;
  /** A free slot is 0. */
  readonly slots: Int32Array;
  /** Positions of ids that found no free slot, by the stored part of the id. */
  readonly overflow: Map<string, number>;
}

const ID_DIGITS = 64;
const WORD_DIGITS = 8;
/** Words stored of each id. */
const ID_WORDS = 6;
const STORED_DIGITS = ID_WORDS * WORD_DIGITS;
const CHUNK_IDS = 256;
const INDEX_CHUNKS_MIN = 4;
const SLOTS_PER_ID = 4 / 3;
/**
 * Entries moved from the old to the new index for each added id. A new index has room for half as many new ids as there
 * are old ones. With more than two moves for each, the old index is done before the new one is full. Until then
 * every look-up searches both.
 */
const MOVES_PER_ADD = 16;
const PROBES_MAX = 512;
/** Without it, a sender could make every look-up of an id read hundreds of chunks. */
export const SAME_TAGS_MAX = 4;
const NOT_FOUND = -1;

/** Transaction ids and the time at which they were recorded, in order of recording. */
export class RecordedIds {
  readonly #store: ChunkStore;
  readonly #chunkIds: number;
  readonly #chunkBits: number;
  readonly #chunks: Chunk[] = [];
  /** The part of the log after the full chunks. */
  #tail: Int32Array;
  readonly #runs: Run[] = [];
  /** Positions in the log: of the first id in the first chunk, of the oldest id held, and after the newest. */
  #base = 0;
  #oldest = 0;
  #end = 0;
  #index: Index;
  /** The old index, while its entries are being moved: those from `#moveNext` to `#moveEnd`. */
  #oldIndex: Index | null = null;
  #moveNext = 0;
  #moveEnd = 0;

  /** `chunkIds`, a power of two, is the number of ids in a chunk. */
  constructor(store: ChunkStore = keepInMemory, chunkIds: number = CHUNK_IDS) {
    this.#store = store;
    this.#chunkIds = chunkIds;
    this.#chunkBits = Math.log2(chunkIds);
    assert(Number.isInteger(this.#chunkBits), 'chunk size is not a power of two');
    this.#tail = new Int32Array(chunkIds * ID_WORDS);
    this.#index = indexFrom(0, chunkIds * INDEX_CHUNKS_MIN);
  }

  get size(): number {
    return this.#end - this.#oldest;
  }

  /** Returns undefined if the id is not held. */
  get(id: TransactionId): Millis | undefined {
    const position = this.#findPosition(id, wordOf(id, 0), wordOf(id, 1));
    return position === NOT_FOUND ? undefined : this.#timeAt(position);
  }

  /** Adds an id that is not held. `time` must not be earlier than that of the previous call. */
  add(id: TransactionId, time: Millis): void {
    assert(id.length === ID_DIGITS, 'not an id');
    this.#makeRoom();
    if (this.#runs.at(-1)?.time !== time) this.#runs.push({ start: this.#end, time });
    this.#append(id);
  }

  /** Forgets the ids that were recorded before `time`. */
  forgetBefore(time: Millis): void {
    while (this.#runs.length > 0 && this.#runs[0]!.time < time) {
      this.#runs.shift();
      this.#oldest = this.#runs[0]?.start ?? this.#end;
    }
    while (this.#oldest - this.#base >= this.#chunkIds) {
      this.#chunks.shift()!.free();
      this.#base += this.#chunkIds;
    }
  }

  #chunkAt(position: number): Int32Array {
    return this.#chunks.at((position - this.#base) >>> this.#chunkBits)?.read() ?? this.#tail;
  }

  #offsetInChunk(position: number): number {
    return (position - this.#base) & (this.#chunkIds - 1);
  }

  #matches(position: number, id: TransactionId, firstWord: number): boolean {
    if (position < this.#oldest) return false;
    const words = this.#chunkAt(position);
    const at = this.#offsetInChunk(position) * ID_WORDS;
    if (words[at] !== firstWord) return false;
    for (let i = 1; i < ID_WORDS; i++) if (words[at + i] !== wordOf(id, i)) return false;
    return true;
  }

  #findInIndex(at: Index, id: TransactionId, firstWord: number, secondWord: number): number {
    const { start, slots, positionBits } = at;
    const tag = tagOf(firstWord, positionBits);
    const mask = (1 << positionBits) - 1;
    let probe = homeOf(secondWord, slots.length);
    for (let i = 0, sameTags = 0; i < PROBES_MAX && sameTags < SAME_TAGS_MAX; i++) {
      const slot = slots[probe]!;
      if (slot === 0) return NOT_FOUND;
      if (slot >>> positionBits === tag) {
        const position = start + (slot & mask);
        if (this.#matches(position, id, firstWord)) return position;
        sameTags++;
      }
      if (++probe === slots.length) probe = 0;
    }
    const position = at.overflow.get(id.slice(0, STORED_DIGITS));
    return position === undefined || position < this.#oldest ? NOT_FOUND : position;
  }

  #findPosition(id: TransactionId, firstWord: number, secondWord: number): number {
    const position = this.#findInIndex(this.#index, id, firstWord, secondWord);
    if (position !== NOT_FOUND || this.#oldIndex === null) return position;
    return this.#findInIndex(this.#oldIndex, id, firstWord, secondWord);
  }

  #append(id: TransactionId): void {
    const at = this.#offsetInChunk(this.#end) * ID_WORDS;
    for (let i = 0; i < ID_WORDS; i++) this.#tail[at + i] = wordOf(id, i);
    const known = this.#findPosition(id, this.#tail[at]!, this.#tail[at + 1]!);
    assert(known === NOT_FOUND, 'an id is recorded twice within the window');
    this.#addToIndex(this.#end++);
    if (this.#offsetInChunk(this.#end) > 0) return;
    this.#chunks.push(this.#store(this.#tail));
    this.#tail = new Int32Array(this.#tail.length);
  }

  #timeAt(position: number): Millis {
    let low = 0;
    for (let high = this.#runs.length; high - low > 1;) {
      const middle = (low + high) >>> 1;
      if (this.#runs[middle]!.start <= position) low = middle;
      else high = middle;
    }
    return this.#runs[low]!.time;
  }

  /** Adds the id at `position` to `#index`. */
  #addToIndex(position: number): void {
    const words = this.#chunkAt(position);
    const at = this.#offsetInChunk(position) * ID_WORDS;
    const { start, slots, positionBits, overflow } = this.#index;
    const tag = tagOf(words[at]!, positionBits);
    const free = freeSlot(this.#index, tag, words[at + 1]!);
    if (free === NOT_FOUND) overflow.set(storedPart(words, at), position);
    else slots[free] = (tag << positionBits) | (position - start);
  }

  #makeRoom(): void {
    if (this.#end - this.#index.start === this.#index.capacity) {
      assert(this.#oldIndex === null, 'the new index is full before all entries of the old one are moved');
      this.#oldIndex = this.#index;
      this.#moveNext = this.#oldest;
      this.#moveEnd = this.#end;
      const held = this.#end - this.#oldest;
      this.#index = indexFrom(this.#oldest, Math.max(this.#chunkIds * INDEX_CHUNKS_MIN, held + Math.ceil(held / 2)));
    }
    if (this.#oldIndex === null) return;
    this.#moveNext = Math.max(this.#moveNext, this.#oldest);
    for (let i = 0; i < MOVES_PER_ADD && this.#moveNext < this.#moveEnd; i++) this.#addToIndex(this.#moveNext++);
    if (this.#moveNext >= this.#moveEnd) this.#oldIndex = null;
  }
}

const indexFrom = (start: number, capacity: number): Index => ({
  start,
  capacity,
  positionBits: 32 - Math.clz32(capacity - 1),
  slots: new Int32Array(Math.ceil(capacity * SLOTS_PER_ID)),
  overflow: new Map(),
});

/** Uses other bits than those that select the slot. */
const tagOf = (firstWord: number, positionBits: number): number => firstWord >>> positionBits || 1;

/** Maps 32 bits evenly to any number of slots. */
const homeOf = (secondWord: number, slots: number): number => Math.floor(((secondWord >>> 0) / 2 ** 32) * slots);

/** Gives up exactly where a look-up of the same id does. */
function freeSlot({ slots, positionBits }: Index, tag: number, secondWord: number): number {
  let probe = homeOf(secondWord, slots.length);
  for (let i = 0, sameTags = 0; i < PROBES_MAX && sameTags < SAME_TAGS_MAX; i++) {
    if (slots[probe] === 0) return probe;
    if (slots[probe]! >>> positionBits === tag) sameTags++;
    if (++probe === slots.length) probe = 0;
  }
  return NOT_FOUND;
}

/** Parses eight lower-case hex digits into 32 bits. */
function wordOf(id: TransactionId, index: number): number {
  let word = 0;
  const end = (index + 1) * WORD_DIGITS;
  for (let i = index * WORD_DIGITS; i < end; i++) {
    const code = id.charCodeAt(i);
    // The low four bits of '0' are 0 and of 'a' are 1. Only letters have bit 6.
    word = (word << 4) | ((code & 15) + 9 * (code >>> 6));
  }
  return word;
}

function storedPart(words: Int32Array, at: number): string {
  let stored = '';
  for (let i = at; i < at + ID_WORDS; i++) stored += (words[i]! >>> 0).toString(16).padStart(WORD_DIGITS, '0');
  return stored;
}
