/**
 * Reads canonical RLP one level at a time, without copying. Libraries decode all levels at once and copy at each, so
 * that 126 KB of nested lists cost them 500 MB.
 */
import { type Bytes, EMPTY } from '../../../ledger/types/bytes.ts';

const STRING = 0x80;
const LIST = 0xc0;
const SHORT_LENGTH_MAX = 55;

/** Its message says what is wrong with a transaction. */
export class Invalid extends Error {}

export function check(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Invalid(what);
}

/** The items of a list, of which each method reads the next. */
export class RlpList {
  readonly #bytes: Bytes;
  readonly #end: number;
  /** Where the next item begins. */
  at: number;

  constructor(bytes: Bytes, at: number, end: number) {
    this.#bytes = bytes;
    this.at = at;
    this.#end = end;
  }

  get isDone(): boolean {
    return this.at === this.#end;
  }

  finish(): void {
    check(this.isDone, 'rlp: a list has too many items');
  }

  list(): RlpList {
    return new RlpList(this.#bytes, this.#skip(LIST), this.at);
  }

  /** Returns a view. It must have one of `lengths`, if any are given. */
  bytes(...lengths: number[]): Bytes {
    const start = this.#skip(STRING);
    check(lengths.length === 0 || lengths.includes(this.at - start), 'rlp: a field has the wrong length');
    return start === this.at ? EMPTY : this.#bytes.subarray(start, this.at);
  }

  /** Moves past an item of that kind, and returns where its content begins. */
  #skip(kind: typeof STRING | typeof LIST): number {
    check(!this.isDone, 'rlp: a list has too few items');
    const bytes = this.#bytes;
    const prefix = bytes[this.at]!;
    check(prefix >= LIST === (kind === LIST), 'rlp: a list stands for a field, or a field for a list');
    if (prefix < STRING) return this.at++;
    let start = this.at + 1;
    let length = prefix - kind;
    if (length > SHORT_LENGTH_MAX) {
      const digits = bytes.subarray(start, start + length - SHORT_LENGTH_MAX);
      start += length - SHORT_LENGTH_MAX;
      length = digits.reduce((value, digit) => value * 256 + digit, 0);
      // A second encoding would give the transaction another hash.
      check(digits[0] !== 0 && length > SHORT_LENGTH_MAX, 'rlp: the encoding is not canonical');
    }
    this.at = start + length;
    check(this.at <= this.#end, 'rlp: the transaction is cut off');
    check(kind === LIST || length !== 1 || bytes[start]! >= STRING, 'rlp: the encoding is not canonical');
    return start;
  }
}

/** The bytes in front of a list whose items have this length. */
export function listPrefix(length: number): number[] {
  if (length <= SHORT_LENGTH_MAX) return [LIST + length];
  const digits: number[] = [];
  for (let rest = length; rest > 0; rest >>>= 8) digits.unshift(rest & 0xff);
  return [LIST + SHORT_LENGTH_MAX + digits.length, ...digits];
}
