/**
 * Converts between the values of a codec and their JSON, by the codec's shape. Installed modules get their payloads and
 * their state this way, so which JSON is accepted, and what it stands for, is part of the rules.
 */
import { parsePublicKey, publicKeyText } from '../crypto/keys.ts';
import { isAddress } from '../types/address.ts';
import { InvariantError } from '../types/assert.ts';
import { type Bytes, utf8 } from '../types/bytes.ts';
import type { Millis, PublicKey } from '../types/ids.ts';
import { isJsonObject, type JsonValue } from '../types/json-value.ts';
import { mapLeaves, type Shape } from '../types/shape.ts';
import { didYouMean } from '../types/support/edit-distance.ts';
import { formatTime, parseRfc3339 } from '../types/timestamp.ts';

/** Decodes base64. Returns null unless it is the only spelling of its bytes, with padding. */
export function fromBase64(text: string): Bytes | null {
  if (text.length % 4 !== 0) return null;
  const padding = text.endsWith('==') ? 2 : Number(text.endsWith('='));
  // `Uint8Array.fromBase64` takes five times as long for a short text.
  const bytes = new Uint8Array((3 * text.length) / 4 - padding);
  try {
    const { read, written } = bytes.setFromBase64(text, { lastChunkHandling: 'strict' });
    // The decoder skips white space.
    return read === text.length && written === bytes.length ? bytes : null;
  } catch {
    return null;
  }
}

export function leafToJson(value: unknown, { type, meaning }: Shape): unknown {
  if (meaning === 'time' && Number.isInteger(value)) return formatTime(value as Millis);
  if (type === 'publicKey') return publicKeyText(value as PublicKey);
  if (typeof value === 'bigint') return value.toString();
  return value instanceof Uint8Array ? value.toBase64() : value;
}

/** It does not check the value. */
export const toJson = (shape: Shape, value: unknown): JsonValue => mapLeaves(shape, value, leafToJson) as JsonValue;

/** JSON does not have a shape. */
export class Mismatch extends Error {
  /** The place, as a JSON pointer. */
  readonly pointer: string;
  /** Continues a sentence that begins with the place. */
  readonly problem: string;
  readonly hint: string | undefined;

  constructor(pointer: string, problem: string, hint?: string) {
    super(`${pointer || 'the value'} ${problem}`);
    this.pointer = pointer;
    this.problem = problem;
    this.hint = hint;
  }
}

/** Without it, an error could be as long as the request. */
const NAME_LENGTH_MAX = 100;

export const pointerTo = (parent: string, key: unknown): string =>
  `${parent}/${String(key).slice(0, NAME_LENGTH_MAX).replaceAll('~', '~0').replaceAll('/', '~1')}`;

export function mustBe(pointer: string, form: string, hint?: string): never {
  throw new Mismatch(pointer, `must be ${form}`, hint);
}

/** Is called with each value that contains no others, and may throw a {@link Mismatch}. */
export type LeafCheck = (shape: Shape, value: unknown, pointer: string, json: unknown) => void;

type ShapeOf<T extends Shape['type']> = Shape & { readonly type: T };

const anyOf = (values: readonly unknown[]): string => `one of ${values.join(', ')}`;

function structOf({ fields }: ShapeOf<'struct'>, json: unknown, pointer: string, check?: LeafCheck): object {
  if (!isJsonObject(json)) return mustBe(pointer, 'an object');
  const names = Object.keys(fields);
  for (const name of Object.keys(json)) {
    if (Object.hasOwn(fields, name)) continue;
    const hint = didYouMean(name.slice(0, 64), names, `the fields are: ${names.join(', ') || 'none'}`);
    throw new Mismatch(pointerTo(pointer, name), 'is no known field', hint);
  }
  const value: Record<string, unknown> = {};
  for (const name of names) value[name] = fromJson(fields[name]!, json[name], `${pointer}/${name}`, check);
  return value;
}

function variantOf({ variants }: ShapeOf<'union'>, json: unknown, pointer: string, check?: LeafCheck): object {
  if (!isJsonObject(json)) return mustBe(pointer, 'an object');
  const { type, ...fields } = json;
  if (typeof type !== 'string' || !Object.hasOwn(variants, type))
    mustBe(`${pointer}/type`, anyOf(Object.keys(variants)));
  return { type, ...(fromJson(variants[type]!.shape, fields, pointer, check) as object) };
}

/** The items of a set may come in any order. */
function listOf(shape: ShapeOf<'list' | 'set'>, json: unknown, pointer: string, check?: LeafCheck): unknown[] {
  const { item, max, compare } = shape;
  if (!Array.isArray(json) || json.length > max) return mustBe(pointer, `a list of at most ${max} items`);
  const items = json.map((each, i) => fromJson(item, each, `${pointer}/${i}`, check) as never);
  if (compare === undefined) return items;
  const order = items.map((_, i) => i).sort((a, b) => compare(items[a]!, items[b]!));
  const repeated = order.find((at, i) => i > 0 && compare(items[order[i - 1]!]!, items[at]!) === 0);
  if (repeated !== undefined) throw new Mismatch(`${pointer}/${repeated}`, 'repeats an earlier item', 'give each once');
  return order.map(at => items[at]);
}

function bytesOf(text: string | null, pointer: string, min: number, max: number): Bytes {
  const bytes = text === null ? null : fromBase64(text);
  if (bytes !== null && bytes.length >= min && bytes.length <= max) return bytes;
  return mustBe(pointer, `${min === max ? '' : 'at most '}${max} bytes in base64, with padding`);
}

function hexOf(text: string | null, pointer: string, prefix: string, bytes: number): string {
  const digits = text?.startsWith(prefix) ? text.slice(prefix.length) : '';
  const isValid = digits.length === 2 * bytes && /^[\da-fA-F]*$/.test(digits);
  return isValid ? text!.toLowerCase() : mustBe(pointer, `${prefix && '0x and '}${2 * bytes} hex digits`);
}

function bigUintOf(text: string | null, pointer: string, bits: number): bigint {
  const value = /^(0|[1-9]\d{0,700})$/.test(text ?? '') ? BigInt(text!) : null;
  if (value !== null && value >> BigInt(bits) === 0n) return value;
  const hint = 'write base units in quotes, such as "1250" for 12.50 of a token with two decimals';
  return mustBe(pointer, `a decimal string of a whole number below 2^${bits}`, hint);
}

/** UTF-8 has at most three bytes for a code unit, so most texts need not be encoded. */
const fitsInto = (text: string, bytes: number): boolean => 3 * text.length <= bytes || utf8(text).length <= bytes;

function leafOf(shape: Shape, json: unknown, pointer: string): unknown {
  const text = typeof json === 'string' ? json : null;
  if (shape.meaning === 'time')
    return parseRfc3339(text ?? '') ?? mustBe(pointer, 'a time such as 2026-01-02T03:04:05Z');
  switch (shape.type) {
    case 'bool':
      return typeof json === 'boolean' ? json : mustBe(pointer, 'true or false');
    case 'address':
      return isAddress(text ?? '')
        ? text
        : mustBe(pointer, 'an address with a right checksum', 'copy all of it, from qr1 on');
    case 'publicKey':
      return parsePublicKey(text ?? '') ?? mustBe(pointer, 'a key with its type, such as ed25519: and 64 hex digits');
    case 'uint': {
      const fits = typeof json === 'number' && Number.isInteger(json) && json >= 0 && json <= shape.max;
      return fits ? Math.abs(json) : mustBe(pointer, `an integer from 0 to ${shape.max}`);
    }
    case 'bigUint':
      return bigUintOf(text, pointer, 8 * shape.bytesMax);
    case 'bytes':
      return bytesOf(text, pointer, 0, shape.bytesMax);
    case 'fixed':
      return shape.isPrefixedHex
        ? hexOf(text, pointer, '0x', shape.length)
        : bytesOf(text, pointer, shape.length, shape.length);
    case 'hex':
      return hexOf(text, pointer, '', shape.length);
    case 'text':
      return text !== null && fitsInto(text, shape.bytesMax)
        ? text
        : mustBe(pointer, `a text of at most ${shape.bytesMax} bytes`);
    case 'oneOf':
      return shape.values.includes(json) ? json : mustBe(pointer, anyOf(shape.values));
    default:
      throw new InvariantError(`the codec at ${pointer} has no shape`);
  }
}

/** The inverse of {@link toJson}. Throws a {@link Mismatch}. `pointer` is the place of `json` in what contains it. */
export function fromJson(shape: Shape, json: unknown, pointer = '', check?: LeafCheck): unknown {
  if (shape.type === 'option')
    return json === undefined || json === null ? null : fromJson(shape.item, json, pointer, check);
  if (json === undefined) throw new Mismatch(pointer, 'is missing');
  switch (shape.type) {
    case 'list':
    case 'set':
      return listOf(shape, json, pointer, check);
    case 'struct':
      return structOf(shape, json, pointer, check);
    case 'union':
      return variantOf(shape, json, pointer, check);
    case 'flags':
      return fromJson({ type: 'list', item: { ...shape, type: 'oneOf' }, max: shape.values.length }, json, pointer);
    default: {
      const value = leafOf(shape, json, pointer);
      check?.(shape, value, pointer, json);
      return value;
    }
  }
}
