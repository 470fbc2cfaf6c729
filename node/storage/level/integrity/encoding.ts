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

// The format of LevelDB's log files and of its manifest (doc/log_format.md in its sources).

/** A record is divided into fragments so that none crosses a multiple of this. */
const BLOCK_BYTES = 32 * 1024;
/** checksum u32, length u16, type u8. The checksum covers the type and the data. */
const HEADER_BYTES = 7;
const TYPE = { whole: 1, last: 4 } as const;

interface Records {
  readonly records: readonly Buffer[];
  /** The offset in the file at which the last of them ends. */
  readonly end: number;
}

/** Reads the records up to the first that is incomplete or damaged. `bytes` begin at the offset `start` of the file. */
export function readRecords(bytes: Buffer, start = 0): Records {
  const records: Buffer[] = [];
  let fragments: Buffer[] = [];
  let end = start;
  for (let at = 0; ;) {
    const left = BLOCK_BYTES - ((start + at) % BLOCK_BYTES);
    if (left < HEADER_BYTES) at += left;
    const data = at + HEADER_BYTES;
    if (data > bytes.length) break;
    const next = data + bytes.readUInt16LE(at + 4);
    if (next > bytes.length || checksumOf(bytes.subarray(data - 1, next)) !== bytes.readUInt32LE(at)) break;
    fragments.push(bytes.subarray(data, next));
    at = next;
    const type = bytes[data - 1];
    if (type !== TYPE.whole && type !== TYPE.last) continue;
    records.push(fragments.length === 1 ? fragments[0]! : Buffer.concat(fragments));
    fragments = [];
    end = start + at;
  }
  return { records, end };
}
