/**
 * The binary encoding of a JSON value, for payloads and state whose schema only an installed module knows. It describes
 * itself, so anybody can read a transaction or a proof without that module, and under any later version of it.
 */
import { assert } from './assert.ts';
import type { Bytes } from './bytes.ts';
import { bytes, type Codec, text, uint, uninternedText } from './codec.ts';
import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** Its numbers are integers from 0 to 2^53 - 1. The fields of an object have an order. Bytes stand for their base64. */
export type JsonValue = null | boolean | number | string | Bytes | readonly JsonValue[] | JsonRecord;
export type JsonRecord = { readonly [name: string]: JsonValue };

/** Lists and objects inside each other. It bounds the stack of whatever walks a value. */
export const NESTING_MAX = 16;
/** A larger value would have no proof. */
const JSON_BYTES_MAX = 512 * 1024;

/** Every object inherits these, and programs rely on that. */
const INHERITED = 'constructor hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString toString valueOf';
const inherited: ReadonlySet<string> = new Set(INHERITED.split(' '));

export const isFieldName = (name: string): boolean => /^[a-z][A-Za-z0-9]{0,63}$/.test(name) && !inherited.has(name);

const fieldName = text(64, isFieldName, 'the name of a field, such as dueDate');
const anyText = uninternedText(JSON_BYTES_MAX, () => true, '');
const anyBytes = bytes(JSON_BYTES_MAX);
const integer = uint();

const NULL = 0;
const FALSE = 1;
const TRUE = 2;
const NUMBER = 3;
const TEXT = 4;
const LIST = 5;
const OBJECT = 6;
const BYTES = 7;

function write(writer: Writer, value: JsonValue, depth: number): void {
  if (value === null) writer.u8(NULL);
  else if (typeof value === 'boolean') writer.u8(value ? TRUE : FALSE);
  else if (typeof value === 'number') {
    writer.u8(NUMBER);
    integer.write(writer, value);
  } else if (typeof value === 'string') {
    writer.u8(TEXT);
    anyText.write(writer, value);
  } else if (value instanceof Uint8Array) {
    writer.u8(BYTES);
    anyBytes.write(writer, value);
  } else writeNested(writer, value, depth + 1);
}

function writeNested(writer: Writer, value: readonly JsonValue[] | JsonRecord, depth: number): void {
  assert(typeof value === 'object', 'not a JSON value');
  assert(depth <= NESTING_MAX, 'nested too deeply');
  if (Array.isArray(value)) {
    writer.u8(LIST);
    writer.varint(value.length);
    for (const item of value) write(writer, item, depth);
    return;
  }
  const names = Object.keys(value);
  writer.u8(OBJECT);
  writer.varint(names.length);
  for (const name of names) {
    fieldName.write(writer, name);
    write(writer, (value as JsonRecord)[name]!, depth);
  }
}

function read(reader: Reader, depth: number, keepsBytes: boolean): JsonValue {
  const tag = reader.u8();
  if (tag === NULL) return null;
  if (tag === FALSE || tag === TRUE) return tag === TRUE;
  if (tag === NUMBER) return integer.read(reader);
  if (tag === TEXT) return anyText.read(reader);
  if (tag === BYTES) return keepsBytes ? anyBytes.read(reader) : anyBytes.read(reader).toBase64();
  if (tag !== LIST && tag !== OBJECT) reader.fail('unknown type of value');
  if (depth === NESTING_MAX) reader.fail('nested too deeply');
  const count = reader.varint();
  if (count > reader.remaining) reader.fail('unexpected end');
  if (tag === LIST) return Array.from({ length: count }, () => read(reader, depth + 1, keepsBytes));
  const object: Record<string, JsonValue> = {};
  for (let i = 0; i < count; i++) {
    const name = fieldName.read(reader);
    if (Object.hasOwn(object, name)) reader.fail('a field stands twice');
    object[name] = read(reader, depth + 1, keepsBytes);
  }
  return object;
}

export const jsonValue: Codec<JsonValue> = {
  write(writer, value) {
    const start = writer.offset;
    write(writer, value, 0);
    assert(writer.offset - start <= JSON_BYTES_MAX, 'a value of more than 512 KiB');
  },
  read: reader => read(reader, 0, true),
};

/** Reads bytes as their base64. For whoever shows a value or passes it on as JSON, and never encodes it again. */
export const plainJson: Codec<JsonValue> = { ...jsonValue, read: reader => read(reader, 0, false) };

export const isJsonRecord = (json: unknown): json is JsonRecord =>
  typeof json === 'object' && json !== null && !Array.isArray(json) && !ArrayBuffer.isView(json);
