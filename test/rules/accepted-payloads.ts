import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import { DecodeFailure, Reader } from '../../ledger/types/reader.ts';
import { findOperation } from '../support/modules.ts';
import { withoutStackTraces } from '../support/stack-traces.ts';

/**
 * Describes which payloads an operation accepts that differ from `payload` in one byte: for each byte, which of the 256
 * possible values are accepted there, as bits in hex.
 */
export function acceptedBytes(kind: string, payload: Bytes): string[] {
  const { schema } = findOperation(kind)!;
  return Array.from(payload, (_, at) =>
    withoutStackTraces(() => {
      const altered = payload.slice();
      const accepted = new Uint8Array(32);
      for (let value = 0; value < 256; value++) {
        altered[at] = value;
        if (decode(schema, altered).ok) accepted[value >> 3]! |= 1 << (value & 7);
      }
      return toHex(accepted);
    }),
  );
}

/**
 * Returns the largest number that an operation accepts instead of each one in `payload`: values, lengths of texts and
 * lists, and tags of variants, in the order in which they are read. The bytes of a value count as numbers, too.
 */
export function largestNumbers(kind: string, payload: Bytes): number[] {
  const { schema } = findOperation(kind)!;
  const whole = new AlteredReader(payload);
  schema.read(whole);
  return whole.numbers.map((own, at) =>
    lastWhere(own, Number.MAX_SAFE_INTEGER, value => {
      try {
        schema.read(new AlteredReader(payload, at, value));
      } catch (error) {
        if (error instanceof DecodeFailure) return false;
        if (error !== READS_ON) throw error;
      }
      return true;
    }),
  );
}

const READS_ON = new Error('the decoder has accepted the altered number');

/** Reads `value` instead of the number at index `alteredAt`, and throws {@link READS_ON} when more is read after it. */
class AlteredReader extends Reader {
  readonly numbers: number[] = [];
  readonly #alteredAt: number;
  readonly #value: number;

  constructor(bytes: Bytes, alteredAt = Number.POSITIVE_INFINITY, value = 0) {
    super();
    this.#alteredAt = alteredAt;
    this.#value = value;
    this.begin(bytes, 0, bytes.length, false);
  }

  override get remaining(): number {
    if (this.numbers.length > this.#alteredAt) throw READS_ON;
    return super.remaining;
  }

  override u8(): number {
    return this.#altered(super.u8());
  }

  override varint(): number {
    return this.#altered(super.varint());
  }

  #altered(own: number): number {
    return this.numbers.push(own) > this.#alteredAt ? this.#value : own;
  }
}

/** Returns the last number up to `max` for which `test` holds, if it holds up to there and for none after. */
function lastWhere(first: number, max: number, test: (value: number) => boolean): number {
  let [low, high] = [first, max + 1];
  while (high - low > 1) {
    const middle = Math.floor((low + high) / 2);
    if (test(middle)) low = middle;
    else high = middle;
  }
  return low;
}
