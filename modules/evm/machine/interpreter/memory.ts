import { allocatePooled, type Bytes, dataViewOf, EMPTY } from '../../../../ledger/types/bytes.ts';
import { readWord, WORD_BYTES, wordsIn, writeWord } from '../words.ts';

const FIRST_BYTES = 512;
const NO_VIEW = dataViewOf(EMPTY);

const gasOf = (words: number): number => 3 * words + Math.floor((words * words) / 512);

/** The memory of a frame. Every access must lie within {@link size}, unless it is empty. */
export class Memory {
  /** A multiple of 32. */
  size = 0;
  #bytes: Bytes = EMPTY;
  #view = NO_VIEW;

  /** The gas for growing to `end`, which lies beyond the size. */
  gasFor(end: number): number {
    return gasOf(wordsIn(end)) - gasOf(this.size / WORD_BYTES);
  }

  growTo(end: number): void {
    this.size = wordsIn(end) * WORD_BYTES;
    if (this.size <= this.#bytes.length) return;
    const larger = allocatePooled(Math.max(this.size, 2 * this.#bytes.length, FIRST_BYTES)).fill(0, this.#bytes.length);
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = dataViewOf(larger);
  }

  load(at: number): bigint {
    return readWord(this.#view, at);
  }

  store(at: number, word: bigint): void {
    writeWord(this.#view, at, word);
  }

  storeByte(at: number, byte: number): void {
    this.#bytes[at] = byte;
  }

  /** No copy: it holds only until the frame writes again. */
  view(at: number, size: number): Bytes {
    return this.#bytes.subarray(at, at + size);
  }

  /** Fills up with zeros what lies beyond the end of `source`. */
  copyFrom(source: Bytes, from: number, at: number, size: number): void {
    if (size === 0) return;
    const present = source.subarray(from, from + size);
    this.#bytes.set(present, at);
    if (present.length < size) this.#bytes.fill(0, at + present.length, at + size);
  }

  move(from: number, at: number, size: number): void {
    this.#bytes.copyWithin(at, from, from + size);
  }
}
