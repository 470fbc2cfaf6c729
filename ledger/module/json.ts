/**
 * Converts between the values of a codec and their JSON, by the codec's shape. Installed modules get their payloads and
 * their state this way, so which JSON is accepted, and what it stands for, is part of the rules.
 */
import { parsePublicKey, publicKeyText } from '../crypto/keys.ts';
import { isTokenId } from '../system/tokens/token.ts';
import { isAddress } from '../types/address.ts';
import { InvariantError } from '../types/assert.ts';
import { type Bytes, utf8 } from '../types/bytes.ts';
import { isMemberId, type Millis, type PublicKey } from '../types/ids.ts';
import { isJsonRecord, type JsonValue } from '../types/json-value.ts';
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

/** Like {@link leafToJson}, but leaves bytes as they are, which is shorter and faster. */
export function leafToBinary(value: unknown, { type, meaning }: Shape): unknown {
  if (meaning === 'time' && Number.isInteger(value)) return formatTime(value as Millis);
  if (type === 'publicKey') return publicKeyText(value as PublicKey);
  return typeof value === 'bigint' ? value.toString() : value;
}

export const leafToJson = (value: unknown, shape: Shape): unknown =>
  value instanceof Uint8Array ? value.toBase64() : leafToBinary(value, shape);

/** These do not check the value. The second is for what is encoded next. */
export const toJson = (shape: Shape, value: unknown): JsonValue => mapLeaves(shape, value, leafToJson) as JsonValue;
export const toBinaryJson = (shape: Shape, value: unknown): JsonValue =>
  mapLeaves(shape, value, leafToBinary) as JsonValue;

/** JSON does not have a shape. */
export class Mismatch extends Error {
  /** The place, as a JSON pointer. It grows on the way out, so that valid JSON pays nothing for it. */
  pointer = '';
  /** Continues a sentence that begins with the place. */
  readonly problem: string;
  readonly hint: string | undefined;

  constructor(problem: string, hint?: string) {
    super(`the value ${problem}`);
    this.problem = problem;
    this.hint = hint;
  }

  below(key: unknown): this {
    this.pointer = pointerTo('', key) + this.pointer;
    this.message = `${this.pointer} ${this.problem}`;
    return this;
  }
}

/** Without it, an error could be as long as the request. */
const NAME_LENGTH_MAX = 100;

export const pointerTo = (parent: string, key: unknown): string =>
  `${parent}/${String(key).slice(0, NAME_LENGTH_MAX).replaceAll('~', '~0').replaceAll('/', '~1')}`;

export function mustBe(form: string, hint?: string): never {
  throw new Mismatch(`must be ${form}`, hint);
}

/** Makes the parts of what {@link fromJson} returns. */
export interface Builder {
  record(): Record<string, unknown>;
  list(items: unknown[]): unknown;
  none(): null;
  /** Whether a field that the shape lacks is left out. Any other is a mismatch. */
  skips?(name: string): boolean;
  /** For a value that contains no others. It calls {@link leafOf}, and may throw a {@link Mismatch} of its own. */
  leaf(shape: Shape, json: unknown): unknown;
}

export const PLAIN: Builder = { record: () => ({}), list: items => items, none: () => null, leaf: leafOf };

type ShapeOf<T extends Shape['type']> = Shape & { readonly type: T };

const anyOf = (values: readonly unknown[]): string => `one of ${values.join(', ')}`;

function partOf(shape: Shape, json: unknown, key: string | number, builder: Builder): unknown {
  try {
    return fromJson(shape, json, builder);
  } catch (error) {
    throw error instanceof Mismatch ? error.below(key) : error;
  }
}

/** `type` is that of a variant, which the object has besides the fields. */
function structOf(shape: Shape, json: unknown, builder: Builder, type?: string): object {
  const { fields } = shape as ShapeOf<'struct'>;
  if (!isJsonRecord(json)) return mustBe('an object');
  for (const name in json) {
    if (Object.hasOwn(fields, name) || (type !== undefined && name === 'type') || builder.skips?.(name)) continue;
    const names = Object.keys(fields);
    const hint = didYouMean(name.slice(0, 64), names, `the fields are: ${names.join(', ') || 'none'}`);
    throw new Mismatch('is no known field', hint).below(name);
  }
  const value = builder.record();
  if (type !== undefined) value.type = type;
  for (const name in fields) value[name] = partOf(fields[name]!, json[name], name, builder);
  return value;
}

function variantOf({ variants }: ShapeOf<'union'>, json: unknown, builder: Builder): object {
  if (!isJsonRecord(json)) return mustBe('an object');
  const { type } = json;
  if (typeof type !== 'string' || !Object.hasOwn(variants, type))
    throw new Mismatch(`must be ${anyOf(Object.keys(variants))}`).below('type');
  return structOf(variants[type]!.shape, json, builder, type);
}

/** The items of a set may come in any order. */
function listOf({ item, max, compare }: ShapeOf<'list' | 'set'>, json: unknown, builder: Builder): unknown {
  if (!Array.isArray(json) || json.length > max) return mustBe(`a list of at most ${max} items`);
  const items: never[] = [];
  for (let i = 0, { length } = json; i < length; i++) items.push(partOf(item, json[i], i, builder) as never);
  if (compare === undefined) return builder.list(items);
  const order = items.map((_, i) => i).sort((a, b) => compare(items[a]!, items[b]!));
  const repeated = order.find((at, i) => i > 0 && compare(items[order[i - 1]!]!, items[at]!) === 0);
  if (repeated !== undefined) throw new Mismatch('repeats an earlier item', 'give each once').below(repeated);
  return builder.list(order.map(at => items[at]));
}

function bytesOf(json: unknown, min: number, max: number): Bytes {
  const bytes = typeof json === 'string' ? fromBase64(json) : json;
  if (bytes instanceof Uint8Array && bytes.length >= min && bytes.length <= max) return bytes;
  return mustBe(`${min === max ? '' : 'at most '}${max} bytes in base64, with padding`);
}

function hexOf(text: string | null, prefix: string, bytes: number): string {
  const digits = text?.startsWith(prefix) ? text.slice(prefix.length) : '';
  const isValid = digits.length === 2 * bytes && /^[\da-fA-F]*$/.test(digits);
  return isValid ? text!.toLowerCase() : mustBe(`${prefix && '0x and '}${2 * bytes} hex digits`);
}

function bigUintOf(text: string | null, bits: number): bigint {
  const value = /^(0|[1-9]\d{0,700})$/.test(text ?? '') ? BigInt(text!) : null;
  if (value !== null && value >> BigInt(bits) === 0n) return value;
  const hint = 'write base units in quotes, such as "1250" for 12.50 of a token with two decimals';
  return mustBe(`a decimal string of a whole number below 2^${bits}`, hint);
}

/** UTF-8 has at most three bytes for a code unit, so most texts need not be encoded. */
const fitsInto = (text: string, bytes: number): boolean => 3 * text.length <= bytes || utf8(text).length <= bytes;

export function leafOf(shape: Shape, json: unknown): unknown {
  const text = typeof json === 'string' ? json : null;
  if (shape.meaning === 'time') return parseRfc3339(text ?? '') ?? mustBe('a time such as 2026-01-02T03:04:05Z');
  if (shape.meaning === 'member' && text !== null && !isMemberId(text)) mustBe('the id of a member, such as org0');
  if (shape.meaning === 'token' && text !== null && !isTokenId(text)) mustBe('the symbol of a token, such as QRT');
  if (shape.isPositive && json === '0') mustBe('above zero');
  switch (shape.type) {
    case 'bool':
      return typeof json === 'boolean' ? json : mustBe('true or false');
    case 'address':
      return isAddress(text ?? '') ? text : mustBe('an address with a right checksum', 'copy all of it, from qr1 on');
    case 'publicKey':
      return parsePublicKey(text ?? '') ?? mustBe('a key with its type, such as ed25519: and 64 hex digits');
    case 'uint': {
      const fits = typeof json === 'number' && Number.isInteger(json) && json >= 0 && json <= shape.max;
      return fits ? Math.abs(json) : mustBe(`an integer from 0 to ${shape.max}`);
    }
    case 'bigUint':
      return bigUintOf(text, 8 * shape.bytesMax);
    case 'bytes':
      return bytesOf(json, 0, shape.bytesMax);
    case 'fixed':
      return shape.isPrefixedHex ? hexOf(text, '0x', shape.length) : bytesOf(json, shape.length, shape.length);
    case 'hex':
      return hexOf(text, '', shape.length);
    case 'text':
      return text !== null && fitsInto(text, shape.bytesMax)
        ? text
        : mustBe(`a text of at most ${shape.bytesMax} bytes`);
    case 'oneOf':
      return shape.values.includes(json) ? json : mustBe(anyOf(shape.values));
    default:
      throw new InvariantError('a codec has no shape');
  }
}

/**
 * Like {@link leafOf}, for what somebody is about to send. Hex can be valid base64 too, and the transaction would then
 * fail after it has published those bytes.
 */
export function typedLeafOf(shape: Shape, json: unknown): unknown {
  if (shape.type === 'bytes' && typeof json === 'string' && /^0x[\da-f]{16,}$/i.test(json))
    mustBe('in base64, not in hex', 'convert it; quorate collection disclosure prints base64 with --base64');
  return leafOf(shape, json);
}

/** The inverse of {@link toJson} and {@link toBinaryJson}. Throws a {@link Mismatch}. */
export function fromJson(shape: Shape, json: unknown, builder: Builder = PLAIN): unknown {
  if (shape.type === 'option')
    return json === undefined || json === null ? builder.none() : fromJson(shape.item, json, builder);
  if (json === undefined) throw new Mismatch('is missing');
  switch (shape.type) {
    case 'list':
    case 'set':
      return listOf(shape, json, builder);
    case 'struct':
      return structOf(shape, json, builder);
    case 'union':
      return variantOf(shape, json, builder);
    case 'flags':
      return fromJson({ type: 'list', item: { ...shape, type: 'oneOf' }, max: shape.values.length }, json);
    default:
      return builder.leaf(shape, json);
  }
}
