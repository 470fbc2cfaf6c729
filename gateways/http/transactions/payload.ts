/** Encodes the JSON of a payload by the shape of its codec. It is the inverse of the API's `presentValue`. */
import { installedPayload } from '../../../ledger/module/installed.ts';
import {
  type Builder,
  fromJson,
  Mismatch,
  mustBe,
  PLAIN,
  pointerTo,
  toBinaryJson,
  typedLeafOf,
} from '../../../ledger/module/json.ts';
import { InvariantError } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode } from '../../../ledger/types/codec.ts';
import type { JsonRecord } from '../../../ledger/types/json-value.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { hasRightChecksum } from '../../../modules/evm/cli/abi.ts';
import { invalidAt } from '../server/problem.ts';

function checkedLeaf(shape: Shape, json: unknown): unknown {
  const value = typedLeafOf(shape, json);
  if (shape.type === 'fixed' && shape.isPrefixedHex && shape.length === 20 && !hasRightChecksum(json as string))
    mustBe('an address with a right checksum', 'copy it again');
  return value;
}

const CHECKED: Builder = { ...PLAIN, leaf: checkedLeaf };

/** Throws a problem with the place of what is wrong. */
export function valueOfJson(shape: Shape, json: unknown, pointer: string): unknown {
  try {
    return fromJson(shape, json, CHECKED);
  } catch (error) {
    throw error instanceof Mismatch ? invalidAt(pointer + error.pointer, error.problem, error.hint) : error;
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
  return encodeValue(codec, valueOfJson(shapeOf(codec), json, pointer), pointer);
}

/** Like {@link encodePayload}, by the type that an installed module declares. */
export function encodeDeclared(shape: Shape, json: unknown, pointer: string): Bytes {
  const normal = toBinaryJson(shape, valueOfJson(shape, json, pointer)) as JsonRecord;
  return encodeValue(installedPayload, normal, pointer);
}

function encodeValue(codec: Codec<unknown>, value: unknown, pointer: string): Bytes {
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
