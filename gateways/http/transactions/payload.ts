/** Encodes the JSON of a payload by the shape of its codec. It is the inverse of the API's `presentValue`. */
import { parsePublicKey } from '../../../ledger/crypto/keys.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { InvariantError } from '../../../ledger/types/assert.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode } from '../../../ledger/types/codec.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { parseRfc3339 } from '../../../ledger/types/timestamp.ts';
import { hasRightChecksum } from '../../../modules/evm/cli/abi.ts';
import { fromBase64 } from '../../../node/json.ts';
import { invalidAt, pointerTo } from '../server/problem.ts';

type ShapeOf<T extends Shape['type']> = Shape & { readonly type: T };

const isObject = (json: unknown): json is Record<string, unknown> =>
  typeof json === 'object' && json !== null && !Array.isArray(json);

function mustBe(pointer: string, form: string, hint?: string): never {
  throw invalidAt(pointer, `must be ${form}`, hint);
}

const anyOf = (values: readonly unknown[]): string => `one of ${values.join(', ')}`;

function structOf({ fields }: ShapeOf<'struct'>, json: unknown, pointer: string): Record<string, unknown> {
  if (!isObject(json)) return mustBe(pointer, 'an object');
  const names = Object.keys(fields);
  for (const name of Object.keys(json)) {
    if (Object.hasOwn(fields, name)) continue;
    const hint = didYouMean(name.slice(0, 64), names, `the fields are: ${names.join(', ') || 'none'}`);
    throw invalidAt(pointerTo(pointer, name), 'is no known field', hint);
  }
  const value: Record<string, unknown> = {};
  for (const name of names) value[name] = fromJson(fields[name]!, json[name], `${pointer}/${name}`);
  return value;
}

function variantOf({ variants }: ShapeOf<'union'>, json: unknown, pointer: string): object {
  if (!isObject(json)) return mustBe(pointer, 'an object');
  const { type, ...fields } = json;
  if (typeof type !== 'string' || !Object.hasOwn(variants, type))
    mustBe(`${pointer}/type`, anyOf(Object.keys(variants)));
  return { type, ...(fromJson(variants[type]!.shape, fields, pointer) as object) };
}

/** The items of a set may come in any order. */
function listOf({ item, max, compare }: ShapeOf<'list' | 'set'>, json: unknown, pointer: string): unknown[] {
  if (!Array.isArray(json) || json.length > max) return mustBe(pointer, `a list of at most ${max} items`);
  const items = json.map((each, i) => fromJson(item, each, `${pointer}/${i}`) as never);
  if (compare === undefined) return items;
  const order = items.map((_, i) => i).sort((a, b) => compare(items[a]!, items[b]!));
  const repeated = order.find((at, i) => i > 0 && compare(items[order[i - 1]!]!, items[at]!) === 0);
  if (repeated !== undefined) throw invalidAt(`${pointer}/${repeated}`, 'repeats an earlier item', 'give each once');
  return order.map(at => items[at]);
}

function bytesOf(text: string | null, pointer: string, min: number, max: number): Bytes {
  const bytes = text === null ? null : fromBase64(text);
  if (bytes !== null && bytes.length >= min && bytes.length <= max) return bytes;
  return mustBe(pointer, `${min === max ? '' : 'at most '}${max} bytes in base64, with padding`);
}

function hexOf(text: string | null, pointer: string, prefix: string, bytes: number): string {
  const isValid = text?.length === prefix.length + 2 * bytes && new RegExp(`^${prefix}[\\da-fA-F]*$`).test(text);
  return isValid ? text.toLowerCase() : mustBe(pointer, `${prefix && '0x and '}${2 * bytes} hex digits`);
}

function fromJson(shape: Shape, json: unknown, pointer: string): unknown {
  if (shape.type === 'option') return json === undefined || json === null ? null : fromJson(shape.item, json, pointer);
  if (json === undefined) throw invalidAt(pointer, 'is missing');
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
      const fits = typeof json === 'number' && json >= 0 && json <= shape.max;
      return fits ? Math.abs(json) : mustBe(pointer, `an integer from 0 to ${shape.max}`);
    }
    case 'bigUint': {
      const bits = 8 * shape.bytesMax;
      const fits = /^(0|[1-9]\d{0,700})$/.test(text ?? '') && BigInt(text!) >> BigInt(bits) === 0n;
      const hint = 'write base units in quotes, such as "1250" for 12.50 of a token with two decimals';
      return fits ? BigInt(text!) : mustBe(pointer, `a decimal string of a whole number below 2^${bits}`, hint);
    }
    case 'bytes':
      return bytesOf(text, pointer, 0, shape.bytesMax);
    case 'fixed':
      if (!shape.isPrefixedHex) return bytesOf(text, pointer, shape.length, shape.length);
      if (text !== null && /^0x[\da-fA-F]{40}$/.test(text) && !hasRightChecksum(text))
        mustBe(pointer, 'an address with a right checksum', 'copy it again');
      return hexOf(text, pointer, '0x', shape.length);
    case 'hex':
      return hexOf(text, pointer, '', shape.length);
    case 'text':
      return text !== null && utf8(text).length <= shape.bytesMax
        ? text
        : mustBe(pointer, `a text of at most ${shape.bytesMax} bytes`);
    case 'list':
    case 'set':
      return listOf(shape, json, pointer);
    case 'struct':
      return structOf(shape, json, pointer);
    case 'union':
      return variantOf(shape, json, pointer);
    case 'oneOf':
      return shape.values.includes(json) ? json : mustBe(pointer, anyOf(shape.values));
    case 'flags':
      return fromJson({ type: 'list', item: { ...shape, type: 'oneOf' }, max: shape.values.length }, json, pointer);
    case 'custom':
      throw new InvariantError(`the codec at ${pointer} has no shape`);
  }
}

/** Only a codec knows the form of its texts. The value that it refuses is the last one that it reads. */
function refusedPlace(codec: Codec<unknown>, value: unknown, root: string): string {
  let place = root;
  function watched(inner: unknown, pointer: string): unknown {
    if (typeof inner !== 'object' || inner === null || inner instanceof Uint8Array) return inner;
    return new Proxy(inner, {
      get(target, key) {
        const found = Reflect.get(target, key);
        if (!Object.prototype.propertyIsEnumerable.call(target, key)) return found;
        place = pointerTo(pointer, key);
        return watched(found, place);
      },
    });
  }
  try {
    encode(codec, watched(value, root));
  } catch {
    // It fails as it did for the caller, who has the error. Only the place is new.
  }
  return place;
}

/** Throws a problem with the place of what is wrong. `pointer` is that of the payload in the body. */
export function encodePayload(codec: Codec<unknown>, json: unknown, pointer: string): Bytes {
  const value = fromJson(shapeOf(codec), json, pointer);
  let bytes: Bytes;
  try {
    bytes = encode(codec, value);
  } catch (error) {
    if (!(error instanceof InvariantError)) throw error;
    throw invalidAt(refusedPlace(codec, value, pointer), `is not valid: ${error.message}`);
  }
  // Some codecs check the relations of their fields only when they read.
  const decoded = decode(codec, bytes);
  if (!decoded.ok) throw invalidAt(pointer, `is not valid: ${decoded.error.reason}`);
  return bytes;
}
