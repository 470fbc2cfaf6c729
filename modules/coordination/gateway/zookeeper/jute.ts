/** Jute, ZooKeeper's encoding: big-endian integers, and lengths of four bytes with -1 for null. */
import type { Bytes } from '../../../../ledger/types/bytes.ts';

/** Ends the connection. */
export class MalformedError extends Error {}

export class JuteReader {
  readonly #frame: Buffer;
  #at = 0;

  constructor(frame: Buffer) {
    this.#frame = frame;
  }

  #take(length: number): Buffer {
    if (length < 0 || this.#at + length > this.#frame.length) throw new MalformedError();
    this.#at += length;
    return this.#frame.subarray(this.#at - length, this.#at);
  }

  bool(): boolean {
    return this.#take(1)[0] !== 0;
  }

  int(): number {
    return this.#take(4).readInt32BE();
  }

  /** Beyond 2⁵³ it is rounded. */
  long(): number {
    return Number(this.#take(8).readBigInt64BE());
  }

  /** A long, in hex. */
  id(): string {
    return this.#take(8).toString('hex');
  }

  buffer(): Buffer | null {
    const length = this.int();
    return length === -1 ? null : this.#take(length);
  }

  text(): string {
    return this.buffer()?.toString() ?? '';
  }

  list<T>(item: () => T): T[] {
    const items: T[] = [];
    for (let left = this.int(); left > 0; left--) items.push(item());
    return items;
  }
}

/** A number is an int, a bigint a long, an array a record of its parts; null is a missing buffer. */
export type Jute = number | bigint | boolean | string | Bytes | null | readonly Jute[];

export const juteList = (items: readonly Jute[]): Jute => [items.length, items];

export const juteId = (hex: string | null): bigint => BigInt.asIntN(64, BigInt(`0x${hex ?? 0}`));

export function sizeOf(value: Jute): number {
  if (typeof value === 'string') return 4 + Buffer.byteLength(value);
  if (value instanceof Uint8Array) return 4 + value.length;
  if (Array.isArray(value)) return value.reduce((sum: number, part) => sum + sizeOf(part), 0);
  return typeof value === 'bigint' ? 8 : typeof value === 'boolean' ? 1 : 4;
}

/** Returns the end of what it has written. */
function write(frame: Buffer, at: number, value: Jute): number {
  if (value === null || typeof value === 'number') return frame.writeInt32BE((value ?? -1) | 0, at);
  if (typeof value === 'bigint') return frame.writeBigInt64BE(value, at);
  if (typeof value === 'boolean') return frame.writeUInt8(Number(value), at);
  if (typeof value === 'string') return write(frame, at, Buffer.from(value));
  if (!(value instanceof Uint8Array)) return value.reduce((end: number, part) => write(frame, end, part), at);
  frame.set(value, frame.writeInt32BE(value.length, at));
  return at + 4 + value.length;
}

/** With its length. */
export function juteFrame(value: Jute): Buffer {
  const length = sizeOf(value);
  const frame = Buffer.allocUnsafe(4 + length);
  write(frame, 0, [length, value]);
  return frame;
}

/** ZooKeeper's default of `jute.maxbuffer`. Beyond it, ZooKeeper ends the connection too. */
const FRAME_BYTES_MAX = 0xfffff;
/** Whoever has no session yet gets no more memory. */
const FIRST_BYTES_MAX = 1_024;

/** Splits a stream into frames. A connection can instead begin with a word of four letters, which is all of it. */
export async function* framesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer | string, void> {
  let parts: Buffer[] = [];
  let buffered = 0;
  let needed = 4;
  let isFirst = true;
  for await (const chunk of chunks) {
    parts.push(chunk);
    buffered += chunk.length;
    if (buffered < needed) continue;
    let rest = parts.length === 1 ? chunk : Buffer.concat(parts);
    for (needed = 4; rest.length >= 4; isFirst = false, needed = 4) {
      if (isFirst && /^[a-z]{4}$/.test(rest.toString('latin1', 0, 4))) return yield rest.toString('latin1', 0, 4);
      needed = 4 + rest.readUInt32BE();
      if (needed > 4 + (isFirst ? FIRST_BYTES_MAX : FRAME_BYTES_MAX)) throw new MalformedError();
      if (rest.length < needed) break;
      yield rest.subarray(4, needed);
      rest = rest.subarray(needed);
    }
    parts = rest.length > 0 ? [rest] : [];
    buffered = rest.length;
  }
}
