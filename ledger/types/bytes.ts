/** Raw bytes. Never modify a value of this type after passing it on. */
export type Bytes = Uint8Array;

export const EMPTY: Bytes = new Uint8Array(0);

/** V8 keeps arrays up to this length in its own heap. Allocating memory outside of the heap takes ten times as long. */
const HEAP_BYTES_MAX = 64;
/** Longer arrays up to this length share a slab of memory. The slab lives as long as any of them. */
const POOLED_BYTES_MAX = 2_048;
const SLAB_BYTES = 8_192;
let slab = new Uint8Array(SLAB_BYTES);
let slabUsed = 0;

/**
 * Allocates `length` bytes. The caller must fill them before passing them on, and should keep them only briefly: they
 * may keep a whole slab in memory. Give data that is kept for long, or counted by its length, its own memory.
 */
export function allocatePooled(length: number): Bytes {
  if (length <= HEAP_BYTES_MAX || length > POOLED_BYTES_MAX) return new Uint8Array(length);
  if (slabUsed + length > SLAB_BYTES) {
    slab = new Uint8Array(SLAB_BYTES);
    slabUsed = 0;
  }
  const at = slabUsed;
  slabUsed += length;
  return slab.subarray(at, slabUsed);
}

/**
 * Size of the slabs for long-lived copies. A hundred thousand waiting transactions, each the last one of its slab, take
 * 200 MB. With larger slabs, a sender of many transactions that are refused and few that wait could exhaust the node's
 * memory.
 */
export const LONG_LIVED_SLAB_BYTES = 2_048;
/** Longer copies get their own memory, which costs little more than their part of a slab. */
const LONG_LIVED_BYTES_MAX = 512;
let longLivedSlab = new Uint8Array(LONG_LIVED_SLAB_BYTES);
let longLivedUsed = 0;

/** Where a copy is: in `memory`, from `start` on. */
export interface Placed {
  readonly memory: Bytes;
  readonly start: number;
}

/**
 * Copies bytes that may be kept for long, such as those of a waiting transaction. Allocating memory for each of
 * thousands of copies a second would take longer than decoding them, and garbage collection as long again. A copy keeps
 * at most one slab of 2 KiB in memory, or only itself if it is longer than {@link LONG_LIVED_BYTES_MAX}.
 */
export function placeLongLived(bytes: Bytes): Placed {
  if (bytes.length > LONG_LIVED_BYTES_MAX) return { memory: new Uint8Array(bytes), start: 0 };
  if (longLivedUsed + bytes.length > LONG_LIVED_SLAB_BYTES) {
    longLivedSlab = new Uint8Array(LONG_LIVED_SLAB_BYTES);
    longLivedUsed = 0;
  }
  const start = longLivedUsed;
  longLivedUsed += bytes.length;
  longLivedSlab.set(bytes, start);
  return { memory: longLivedSlab, start };
}

/** Same as {@link placeLongLived}, but returns a view of the copy. */
export function longLivedCopy(bytes: Bytes): Bytes {
  const { memory, start } = placeLongLived(bytes);
  return memory.subarray(start, start + bytes.length);
}

/** Copies the bytes from `start` to `end` into memory from {@link allocatePooled}. */
export function pooledCopy(bytes: Bytes, start = 0, end: number = bytes.length): Bytes {
  const copy = allocatePooled(end - start);
  if (copy.length > HEAP_BYTES_MAX) copy.set(bytes.subarray(start, end));
  // Most values that a block writes are short. Creating a view to copy from would take longer than this loop.
  else for (let i = 0; i < copy.length; i++) copy[i] = bytes[start + i]!;
  return copy;
}

const DIGITS = Array.from('0123456789abcdef', digit => digit.charCodeAt(0));

/**
 * Ids and keys are at most this long. Their character codes are collected in arrays that are reused, one for each
 * length.
 */
const SHORT_BYTES_MAX = 64;
const hexCodes = Array.from({ length: SHORT_BYTES_MAX + 1 }, (_, count) => new Array<number>(2 * count).fill(0));

/** Returns lower-case hex digits, two for each byte: of all bytes, or of `count` bytes from `at` on. */
export function toHex(bytes: Bytes, at = 0, count: number = bytes.length - at): string {
  if (count > SHORT_BYTES_MAX) {
    const parts: string[] = [];
    for (let done = 0; done < count; done += SHORT_BYTES_MAX)
      parts.push(toHex(bytes, at + done, Math.min(SHORT_BYTES_MAX, count - done)));
    return parts.join('');
  }
  const codes = hexCodes[count]!;
  for (let i = 0; i < count; i++) {
    const byte = bytes[at + i]!;
    codes[2 * i] = DIGITS[byte >> 4]!;
    codes[2 * i + 1] = DIGITS[byte & 15]!;
  }
  return String.fromCharCode.apply(null, codes);
}

const NOT_HEX = 16;
/** The value of each lower-case hex digit, by character code. */
const NIBBLES = new Uint8Array(256).fill(NOT_HEX);
for (let value = 0; value < 16; value++) NIBBLES[value.toString(16).charCodeAt(0)] = value;

const encoder = new TextEncoder();
/** Room for the digits of a short value, and for one more character of any kind. */
const digits = new Uint8Array(2 * SHORT_BYTES_MAX + 4);

/**
 * Decodes lower-case hex `text` into `bytes` from `at` on. Returns false for any other text; then what was written is
 * undefined.
 */
export function writeHex(text: string, bytes: Bytes, at: number): boolean {
  const count = text.length >> 1;
  if (2 * count !== text.length) return false;
  // Copying all characters at once takes less time than reading them one by one. Any that is not ASCII becomes a byte
  // that is no digit.
  const codes = count <= SHORT_BYTES_MAX ? digits : new Uint8Array(text.length + 4);
  encoder.encodeInto(text, codes);
  let invalid = 0;
  for (let i = 0; i < count; i++) {
    const high = NIBBLES[codes[2 * i]!]!;
    const low = NIBBLES[codes[2 * i + 1]!]!;
    invalid |= high | low;
    bytes[at + i] = (high << 4) | low;
  }
  return invalid < NOT_HEX;
}

/** Decodes lower-case hex `text`. Returns null for any other text, including upper-case hex. */
export function fromHex(text: string): Bytes | null {
  const bytes = new Uint8Array(text.length >> 1);
  return writeHex(text, bytes, 0) ? bytes : null;
}

/** Returns a view that reads and writes numbers in `bytes`, which may be a part of a larger buffer. */
export const dataViewOf = (bytes: Bytes): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/** Compares in lexicographic order of unsigned bytes: returns a negative number, zero or a positive number. */
export function compareBytes(a: Bytes, b: Bytes): number {
  const shared = Math.min(a.length, b.length);
  for (let i = 0; i < shared; i++) {
    const difference = a[i]! - b[i]!;
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equalBytes(a: Bytes, b: Bytes): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/** Null equals only null. */
export const equalOptionalBytes = (a: Bytes | null, b: Bytes | null): boolean =>
  a === null || b === null ? a === b : equalBytes(a, b);

export function concatBytes(...parts: readonly Bytes[]): Bytes {
  let length = 0;
  for (const part of parts) length += part.length;
  const whole = new Uint8Array(length);
  let at = 0;
  for (const part of parts) {
    whole.set(part, at);
    at += part.length;
  }
  return whole;
}

/** Compares by UTF-16 code units, which does not depend on the locale. For ASCII text it is the order of bytes. */
export function compareText(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function utf8(text: string): Bytes {
  return encoder.encode(text);
}

const textCodes = Array.from({ length: SHORT_BYTES_MAX + 1 }, (_, count) => new Array<number>(count).fill(0));

/** Returns one character for each byte. Takes at most {@link SHORT_BYTES_MAX} bytes. */
export function shortBinaryString(bytes: Bytes): string {
  const codes = textCodes[bytes.length]!;
  for (let i = 0; i < codes.length; i++) codes[i] = bytes[i]!;
  return String.fromCharCode.apply(null, codes);
}

function isShortAscii(bytes: Bytes): boolean {
  if (bytes.length > SHORT_BYTES_MAX) return false;
  for (let i = 0; i < bytes.length; i++) if (bytes[i]! > 0x7f) return false;
  return true;
}

/** Decodes UTF-8. Returns null if `bytes` are invalid. A byte order mark is kept as a character. */
export function fromUtf8(bytes: Bytes): string | null {
  // Short ASCII text, such as keys and names, is decoded all the time, and takes longer with the TextDecoder.
  if (isShortAscii(bytes)) return shortBinaryString(bytes);
  try {
    return decoder.decode(bytes);
  } catch {
    return null;
  }
}

/** Returns the bytes of the first `count` characters of a binary string. */
export function fromBinaryString(text: string, count: number = text.length): Bytes {
  const bytes = new Uint8Array(count);
  for (let i = 0; i < count; i++) bytes[i] = text.charCodeAt(i);
  return bytes;
}
