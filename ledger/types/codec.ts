/**
 * The binary encoding of this ledger (docs/protocol/encoding.md). Every codec is canonical: `decode(encode(x))` is
 * `x`, and bytes that are not the encoding of some value are refused. Integers are unsigned LEB128 in the shortest
 * form. Lists and byte strings start with their length. Every length is checked against its bound and against the
 * remaining bytes before anything is allocated.
 */
import { assert, InvariantError } from './assert.ts';
import { type Bytes, fromHex, fromUtf8, toHex, utf8 } from './bytes.ts';
import { err, ok, type Result } from './errors.ts';
import { DecodeFailure, failDecode, Reader } from './reader.ts';
import { type Shape, shapeOf } from './shape.ts';
import { createInterner } from './support/interned.ts';
import { Writer } from './writer.ts';

/** Why bytes were refused, and at which offset. */
export interface DecodeError {
  readonly code: 'DECODE_FAILED';
  readonly reason: string;
  readonly offset: number;
}

export interface Codec<T> {
  write(writer: Writer, value: T): void;
  read(reader: Reader): T;
  /** Absent if the codec is hand-written. */
  readonly shape?: Shape;
}

export type Decoder<T> = Pick<Codec<T>, 'read'>;

/** The type that a codec encodes. */
export type TypeOf<C> = C extends Codec<infer T> ? T : never;

/** Reusable writers and readers: one for each level of nested encoding and decoding. */
const writers: Writer[] = [];
const readers: Reader[] = [];
let encodeDepth = 0;
let decodeDepth = 0;

export function encode<T>(codec: Pick<Codec<T>, 'write'>, value: T): Bytes {
  writers[encodeDepth] ??= new Writer();
  const writer = writers[encodeDepth]!;
  encodeDepth++;
  try {
    codec.write(writer, value);
    return writer.take();
  } catch (error) {
    writer.take();
    throw error;
  } finally {
    encodeDepth--;
  }
}

/** Encodes `items` like `list(item, max)`. Also returns `spans`: the start and end of each encoded item. */
export function encodeList<T>(
  item: Codec<T>,
  max: number,
  items: readonly T[],
): { readonly bytes: Bytes; readonly spans: readonly number[] } {
  assert(items.length <= max, `more than ${max} items`);
  const spans = new Array<number>(2 * items.length);
  return { bytes: encode({ write: writer => writeWithSpans(writer, item, items, spans) }, items), spans };
}

/** Writes a list and stores the start and end of each item in `spans`. */
function writeWithSpans<T>(writer: Writer, item: Codec<T>, items: readonly T[], spans: number[]): void {
  writer.varint(items.length);
  for (let i = 0; i < items.length; i++) {
    spans[2 * i] = writer.offset;
    item.write(writer, items[i]!);
    spans[2 * i + 1] = writer.offset;
  }
}

/** Decodes all of `bytes`. Never throws, whatever the input. */
export const decode = <T>(codec: Decoder<T>, bytes: Bytes): Result<T, DecodeError> =>
  decodeFrame(codec, bytes, 0, bytes.length, false);

/**
 * Same as {@link decode} for the bytes from `start` to `end`, without copying: the byte strings of the value are views
 * of `bytes`. So `bytes` must never change, and stay in memory as long as the value.
 */
export const decodeInPlace = <T>(
  codec: Decoder<T>,
  bytes: Bytes,
  start = 0,
  end: number = bytes.length,
): Result<T, DecodeError> => decodeFrame(codec, bytes, start, end, true);

function decodeFrame<T>(
  codec: Decoder<T>,
  bytes: Bytes,
  start: number,
  end: number,
  isOwned: boolean,
): Result<T, DecodeError> {
  readers[decodeDepth] ??= new Reader();
  const reader = readers[decodeDepth]!;
  decodeDepth++;
  reader.begin(bytes, start, end, isOwned);
  try {
    const value = codec.read(reader);
    if (reader.remaining > 0) reader.fail('bytes left over');
    return ok(value);
  } catch (error) {
    if (!(error instanceof DecodeFailure)) throw error;
    return err({ code: 'DECODE_FAILED', reason: error.message, offset: reader.offset - start });
  } finally {
    reader.end();
    decodeDepth--;
  }
}

/**
 * Decodes bytes that this program has written. A failure means that they are damaged or that there is a bug, so it
 * throws.
 */
export function decodeTrusted<T>(codec: Decoder<T>, bytes: Bytes): T {
  const result = decode(codec, bytes);
  if (!result.ok) throw new InvariantError(`own bytes do not decode: ${result.error.reason} at ${result.error.offset}`);
  return result.value;
}

/**
 * Returns a codec like `codec` whose byte strings are views of the decoded frame instead of copies. Use it for a value
 * that takes up its whole frame and is kept as a whole, such as a block, which contains thousands of byte strings.
 */
export const zeroCopy = <T>(codec: Codec<T>): Codec<T> => ({
  ...codec,
  read(reader) {
    reader.ownFrame();
    return codec.read(reader);
  },
});

export const bool: Codec<boolean> = {
  write(writer, value) {
    // An untyped caller might pass the string 'false', which is truthy.
    assert(typeof value === 'boolean', 'neither true nor false');
    writer.u8(value ? 1 : 0);
  },
  read(reader) {
    const byte = reader.u8();
    return byte > 1 ? reader.fail('boolean is neither 0 nor 1') : byte === 1;
  },
  shape: { type: 'bool' },
};

/** An integer from 0 to `max`, by default 2^53 - 1. */
export function uint(max: number = Number.MAX_SAFE_INTEGER): Codec<number> {
  return {
    write(writer, value) {
      if (!Number.isSafeInteger(value) || value < 0 || value > max)
        throw new InvariantError(`integer out of range: ${value}`);
      writer.varint(value);
    },
    read(reader) {
      const value = reader.varint();
      return value > max ? reader.fail(`integer above ${max}`) : value;
    },
    shape: { type: 'uint', max },
  };
}

/**
 * Integers of up to this many bytes are exact as a number. Reading and writing these directly is several times faster
 * than through hex digits.
 */
const SMALL_BYTES = 6;
const SMALL_MAX = 2n ** 48n - 1n;

function writeSmall(writer: Writer, value: number): void {
  let length = 0;
  for (let rest = value; rest > 0; rest = Math.floor(rest / 0x100)) length++;
  writer.u8(length);
  for (let scale = 0x100 ** (length - 1); scale >= 1; scale /= 0x100) writer.u8(Math.floor(value / scale) % 0x100);
}

/** A non-negative bigint below 2^(8·maxBytes): a length byte, then big-endian bytes without a leading zero. */
export function bigUint(maxBytes: number): Codec<bigint> {
  assert(maxBytes <= 255, 'bigUint is too wide');
  return {
    write(writer, value) {
      // An untyped caller might pass a number, whose fraction would be lost: a payment of 12.5 would become 12.
      assert(typeof value === 'bigint' && value >= 0n, 'not a bigint of 0n or more');
      if (value <= SMALL_MAX && maxBytes >= SMALL_BYTES) return writeSmall(writer, Number(value));
      let digits = value === 0n ? '' : value.toString(16);
      if (digits.length % 2 === 1) digits = `0${digits}`;
      const bytes = fromHex(digits);
      assert(bytes !== null && bytes.length <= maxBytes, 'bigUint out of range');
      writer.u8(bytes.length);
      writer.raw(bytes);
    },
    read(reader) {
      const length = reader.u8();
      if (length > maxBytes) reader.fail(`integer longer than ${maxBytes} bytes`);
      if (length === 0) return 0n;
      const first = reader.u8();
      if (first === 0) reader.fail('integer is not in its shortest form');
      if (length > SMALL_BYTES) return BigInt(`0x${toHex(Uint8Array.of(first))}${toHex(reader.view(length - 1))}`);
      let value = first;
      for (let i = 1; i < length; i++) value = value * 0x100 + reader.u8();
      return BigInt(value);
    },
    shape: { type: 'bigUint', bytesMax: maxBytes },
  };
}

/** An untyped caller might pass another value with a length, such as a string, which would be encoded wrongly. */
function assertBytes(value: Bytes): void {
  assert(value instanceof Uint8Array, 'not bytes: a Uint8Array');
}

/** Exactly `length` bytes. */
export function fixed(length: number): Codec<Bytes> {
  return {
    write(writer, value) {
      assertBytes(value);
      if (value.length !== length) throw new InvariantError(`expected ${length} bytes, got ${value.length}`);
      writer.raw(value);
    },
    read: reader => reader.raw(length),
    shape: { type: 'fixed', length },
  };
}

/** Exactly `length` bytes, represented in memory as lower-case hex of the branded type `T`. */
export function hex<T extends string>(length: number): Codec<T> {
  return {
    write(writer, value) {
      if (value.length !== 2 * length || !writer.hex(value))
        throw new InvariantError(`expected ${length} bytes in hex`);
    },
    read: reader => reader.hex(length) as T,
    shape: { type: 'hex', length },
  };
}

/** At most `max` bytes, preceded by their length. */
export function bytes(max: number): Codec<Bytes> {
  return {
    write(writer, value) {
      assertBytes(value);
      if (value.length > max) throw new InvariantError(`more than ${max} bytes`);
      writer.varint(value.length);
      writer.raw(value);
    },
    read(reader) {
      const length = reader.varint();
      return length > max ? reader.fail(`more than ${max} bytes`) : reader.raw(length);
    },
    shape: { type: 'bytes', bytesMax: max },
  };
}

/** Same as {@link bytes}, but decoded as a view of the frame. For decoders that convert the bytes immediately. */
export const byteViews = (max: number): Codec<Bytes> => ({
  ...bytes(max),
  read(reader) {
    const length = reader.varint();
    return length > max ? reader.fail(`more than ${max} bytes`) : reader.view(length);
  },
});

/** Encoded like a list of `fixed(length)`, but represented as a single array. */
export const packedList = (length: number, max: number): Codec<Bytes> => ({
  write(writer, value) {
    const count = value.length / length;
    assert(Number.isInteger(count) && count <= max, `not rows of ${length} bytes, or more than ${max}`);
    writer.varint(count);
    writer.raw(value);
  },
  read(reader) {
    const count = reader.varint();
    return count > max ? reader.fail(`more than ${max} items`) : reader.raw(length * count);
  },
});

function textOf(encoded: Bytes, accepts: (value: string) => boolean): string {
  const value = fromUtf8(encoded) ?? failDecode('text is not UTF-8');
  return accepts(value) ? value : failDecode('text of a wrong form');
}

function readTextLength(reader: Reader, max: number): number {
  const length = reader.varint();
  return length > max ? reader.fail(`text longer than ${max} bytes`) : length;
}

/** How many short texts each text codec interns. Most texts are names of a few chains, operations or tokens. */
const INTERNED_TEXTS = 64;
const INTERNED_BYTES_MAX = 64;

/**
 * Text of at most `max` bytes of UTF-8 that `accepts` accepts. `accepts` must depend on the text alone. `form`
 * describes accepted texts in error messages. Text with a lone surrogate has no UTF-8 encoding and cannot be written.
 */
export function text(max: number, accepts: (value: string) => boolean = () => true, form = ''): Codec<string> {
  const texts = createInterner(INTERNED_TEXTS, Math.min(max, INTERNED_BYTES_MAX), encoded => textOf(encoded, accepts));
  return {
    write(writer, value) {
      if (value.length <= max && accepts(value) && writer.ascii(value)) return;
      const encoded = utf8(value);
      const isValid = encoded.length <= max && value.isWellFormed() && accepts(value);
      assert(isValid, `text refused: "${value.slice(0, 80)}"${form && ` is not ${form}`}`);
      writer.varint(encoded.length);
      writer.raw(encoded);
    },
    read: reader => reader.interned(texts, readTextLength(reader, max)),
    shape: { type: 'text', bytesMax: max },
  };
}

/** Same as {@link text}, and faster for texts that rarely repeat. */
export const uninternedText = (max: number, accepts: (value: string) => boolean, form: string): Codec<string> => ({
  ...text(max, accepts, form),
  read: reader => textOf(reader.view(readTextLength(reader, max)), accepts),
});

/** At most `max` items, preceded by their number. */
export function list<T>(item: Codec<T>, max: number): Codec<readonly T[]> {
  return {
    write(writer, value) {
      assert(Array.isArray(value), 'not a list');
      if (value.length > max) throw new InvariantError(`more than ${max} items`);
      writer.varint(value.length);
      for (const element of value) item.write(writer, element);
    },
    read(reader) {
      const count = reader.varint();
      if (count > max) reader.fail(`more than ${max} items`);
      // Every item takes at least one byte, so a short frame cannot cause a large allocation.
      if (count > reader.remaining) reader.fail('unexpected end');
      // Pushing the first item to an empty array would reserve room for sixteen more.
      if (count === 1) return [item.read(reader)];
      const items: T[] = [];
      for (let i = 0; i < count; i++) items.push(item.read(reader));
      return items;
    },
    shape: { type: 'list', item: shapeOf(item), max },
  };
}

/** Like {@link list}, with the items in strictly ascending order of `compare`. So each set has a single encoding. */
export function ascending<T>(item: Codec<T>, max: number, compare: (a: T, b: T) => number): Codec<readonly T[]> {
  const plain = list(item, max);
  const sorted = (items: readonly T[]) => items.every((value, i) => i === 0 || compare(items[i - 1]!, value) < 0);
  return {
    write(writer, value) {
      assert(sorted(value), 'items are not in ascending order');
      plain.write(writer, value);
    },
    read(reader) {
      const items = plain.read(reader);
      return sorted(items) ? items : reader.fail('items are not in ascending order');
    },
    shape: { type: 'set', item: shapeOf(item), max, compare },
  };
}

export function option<T>(item: Codec<T>): Codec<T | null> {
  return {
    write(writer, value) {
      bool.write(writer, value !== null);
      if (value !== null) item.write(writer, value);
    },
    read: reader => (bool.read(reader) ? item.read(reader) : null),
    shape: { type: 'option', item: shapeOf(item) },
  };
}

/** A struct: its fields in the order in which `fields` lists them. */
export function struct<T extends object>(fields: { readonly [K in keyof T]: Codec<T[K]> }): Codec<T> {
  const names = Object.keys(fields);
  const codecs = Object.values<Codec<unknown>>(fields);
  return {
    write(writer, value) {
      for (let i = 0; i < names.length; i++) codecs[i]!.write(writer, (value as Record<string, unknown>)[names[i]!]);
    },
    read(reader) {
      const value: Record<string, unknown> = {};
      for (let i = 0; i < names.length; i++) value[names[i]!] = codecs[i]!.read(reader);
      return value as T;
    },
    shape: { type: 'struct', fields: Object.fromEntries(names.map((name, i) => [name, shapeOf(codecs[i]!)])) },
  };
}

/** The union of the value types of `V`, each with its key as `type`. */
type Variants<V> = { [K in keyof V]: { readonly type: K } & V[K] }[keyof V];

/** One of several structs, distinguished by `type`. On the wire each starts with its tag number. */
export function union<V extends Record<string, object>>(
  variants: {
    readonly [K in keyof V]: readonly [tag: number, codec: Codec<V[K]>];
  },
): Codec<Variants<V>> {
  const entries = Object.entries(variants) as unknown as [string, readonly [number, Codec<object>]][];
  const byType = new Map(entries);
  const byTag = new Map(entries.map(([type, [tag, codec]]) => [tag, { type, codec }]));
  assert(byTag.size === entries.length, 'two variants share a tag');
  return {
    write(writer, value) {
      const variant = byType.get(value.type as string);
      assert(variant, 'unknown variant');
      writer.u8(variant[0]);
      variant[1].write(writer, value);
    },
    read(reader) {
      const variant = byTag.get(reader.u8());
      if (!variant) return reader.fail('unknown variant');
      return { type: variant.type, ...variant.codec.read(reader) } as Variants<V>;
    },
    shape: {
      type: 'union',
      variants: Object.fromEntries(entries.map(([type, [tag, codec]]) => [type, { tag, shape: shapeOf(codec) }])),
    },
  };
}

/**
 * A codec that checks or converts the values of `wire`. In a payload, one that converts them needs a `shape` of its
 * own.
 */
export function mapped<W, T>(
  wire: Codec<W>,
  to: (wire: W, reader: Reader) => T,
  from: (value: T) => W,
  shape: Shape = shapeOf(wire),
): Codec<T> {
  return {
    write: (writer, value) => wire.write(writer, from(value)),
    read: reader => to(wire.read(reader), reader),
    shape,
  };
}

/** One of `values`, encoded as its index. */
export const oneOf = <T>(values: readonly T[]): Codec<T> =>
  mapped(
    uint(values.length - 1),
    index => values[index]!,
    value => values.indexOf(value),
    { type: 'oneOf', values },
  );

/** A set of `values` in their order, without duplicates. On the wire, bit i stands for the i-th value. */
export function flags<T>(values: readonly T[]): Codec<readonly T[]> {
  /** The decoded sets by their bits. Thousands of accounts share the same few, so they are frozen. */
  const sets: (readonly T[])[] = [];
  return mapped(
    uint(2 ** values.length - 1),
    bits => {
      sets[bits] ??= Object.freeze(values.filter((_, i) => (bits >>> i) & 1));
      return sets[bits];
    },
    set => values.reduce((bits, value, i) => (set.includes(value) ? bits | (1 << i) : bits), 0),
    { type: 'flags', values },
  );
}
