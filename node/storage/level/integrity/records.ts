/** The format of LevelDB's log files and of its manifest (doc/log_format.md in its sources). */
import { checksumOf } from './encoding.ts';

/** A record is divided into fragments so that none crosses a multiple of this. */
const BLOCK_BYTES = 32 * 1024;
/** checksum u32, length u16, type u8. The checksum covers the type and the data. */
const HEADER_BYTES = 7;
const TYPE = { whole: 1, last: 4 } as const;

export interface Records {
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
