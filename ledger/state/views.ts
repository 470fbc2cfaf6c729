/** Paths and values at positions in a buffer. A `DataView` reads four bytes at once, whatever their alignment. */
import type { Bytes } from '../types/bytes.ts';
import { DIGEST_BYTES } from './path.ts';

/** Up to this length a loop is faster than making two arrays for a call of `set`. */
const LOOP_BYTES_MAX = 256;
/** A buffer grows by at least this factor, so that adding to it takes linear time. */
const GROWTH = 1.25;

/** Returns an array that shares the memory of `view`, which must begin with its buffer. */
export const bytesIn = (view: DataView, at: number, length: number): Bytes => new Uint8Array(view.buffer, at, length);

/** The two ranges must not overlap. */
export function copyBytes(from: DataView, fromAt: number, to: DataView, toAt: number, length: number): void {
  if (length > LOOP_BYTES_MAX) {
    bytesIn(to, toAt, length).set(new Uint8Array(from.buffer, from.byteOffset + fromAt, length));
    return;
  }
  let done = 0;
  for (; done + 4 <= length; done += 4) to.setInt32(toAt + done, from.getInt32(fromAt + done, true), true);
  for (; done < length; done++) to.setUint8(toAt + done, from.getUint8(fromAt + done));
}

/** Returns a copy of `length` bytes. */
export function copyOf(view: DataView, at: number, length: number): Bytes {
  if (length > LOOP_BYTES_MAX) return bytesIn(view, at, length).slice();
  const bytes = new Uint8Array(length);
  for (let i = 0; i < length; i++) bytes[i] = view.getUint8(at + i);
  return bytes;
}

/** Returns a buffer of at least `needed` bytes, which begins with the `used` bytes of `view`. */
export function grown(view: DataView, used: number, needed: number): DataView {
  const larger = new DataView(new ArrayBuffer(Math.max(needed, Math.ceil(GROWTH * used))));
  copyBytes(view, 0, larger, 0, used);
  return larger;
}

export function setDigest(view: DataView, at: number, digest: string): void {
  for (let i = 0; i < DIGEST_BYTES; i++) view.setUint8(at + i, digest.charCodeAt(i));
}

export function comparePaths(a: DataView, aAt: number, b: DataView, bAt: number): number {
  for (let i = 0; i < DIGEST_BYTES; i += 4) {
    const left = a.getUint32(aAt + i);
    const right = b.getUint32(bAt + i);
    if (left !== right) return left < right ? -1 : 1;
  }
  return 0;
}

/** Returns the nibble at `depth` of the path at `at`. */
export function nibbleAt(view: DataView, at: number, depth: number): number {
  const byte = view.getUint8(at + (depth >>> 1));
  return (depth & 1) === 0 ? byte >>> 4 : byte & 15;
}

/** Compares the beginning of the path at `at` with hex digits. */
export function comparePrefix(view: DataView, at: number, prefix: string): number {
  for (let depth = 0; depth < prefix.length; depth++) {
    const difference = nibbleAt(view, at, depth) - Number.parseInt(prefix[depth]!, 16);
    if (difference !== 0) return difference;
  }
  return 0;
}
