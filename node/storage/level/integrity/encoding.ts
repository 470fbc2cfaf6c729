/** The checksums, integers and keys that all files of LevelDB have. */
import crc32c from 'crc-32/crc32c.js';
import type { Bytes } from '../../../../ledger/types/bytes.ts';

/** LevelDB stores a CRC-32C rotated, and with a constant added. */
export function checksumOf(bytes: Bytes): number {
  const crc = crc32c.buf(bytes);
  return (((crc >>> 15) | (crc << 17)) + 0xa282ead8) >>> 0;
}

/** A key with one character for each byte, which compares as LevelDB compares bytes. */
export type Key = string;

export const keyOf = (bytes: Bytes): Key => Buffer.from(bytes).toString('latin1');

/** In its files, LevelDB appends a sequence number and a type to each key. */
const KEY_SUFFIX_BYTES = 8;

export const withoutSuffix = (stored: string): Key => stored.slice(0, -KEY_SUFFIX_BYTES);

/** Reads consecutive fields. */
export class Cursor {
  readonly #bytes: Buffer;
  offset: number;

  constructor(bytes: Buffer, offset = 0) {
    this.#bytes = bytes;
    this.offset = offset;
  }

  /** Returns 0 beyond the end. */
  varint(): number {
    let value = 0;
    for (let scale = 1; ; scale *= 0x80) {
      const byte = this.#bytes[this.offset++] ?? 0;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
  }

  /** Returns one character for each byte. */
  text(length: number = this.varint()): string {
    this.offset += length;
    return this.#bytes.toString('latin1', this.offset - length, this.offset);
  }
}
