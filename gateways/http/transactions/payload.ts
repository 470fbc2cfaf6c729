/** Encodes the JSON of a payload by the shape of its codec. It is the inverse of the API's `presentValue`. */
import { installedPayload } from '../../../ledger/module/installed.ts';
import { fromJson, type LeafCheck, Mismatch, mustBe, pointerTo, toJson } from '../../../ledger/module/json.ts';
import { isTokenId } from '../../../ledger/system/tokens/token.ts';
import { InvariantError } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode } from '../../../ledger/types/codec.ts';
import { isMemberId } from '../../../ledger/types/ids.ts';
import type { JsonObject } from '../../../ledger/types/json-value.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { hasRightChecksum } from '../../../modules/evm/cli/abi.ts';
import { invalidAt } from '../server/problem.ts';

const checkChecksum: LeafCheck = (shape, _value, pointer, json) => {
  if (shape.type === 'fixed' && shape.isPrefixedHex && shape.length === 20 && !hasRightChecksum(json as string))
    mustBe(pointer, 'an address with a right checksum', 'copy it again');
};

/** Throws a problem with the place of what is wrong. */
export function valueOfJson(shape: Shape, json: unknown, pointer: string, check: LeafCheck = checkChecksum): unknown {
  try {
    return fromJson(shape, json, pointer, check);
  } catch (error) {
    throw error instanceof Mismatch ? invalidAt(error.pointer, error.problem, error.hint) : error;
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

/** The codecs of an installed module are in its bundle, so its declarations have to tell the form of a text. */
const checkMeaning: LeafCheck = ({ meaning }, value, pointer) => {
  if (meaning === 'member' && !isMemberId(value as string)) mustBe(pointer, 'the id of a member, such as org0');
  if (meaning === 'token' && !isTokenId(value as string)) mustBe(pointer, 'the symbol of a token, such as QRT');
};

/** Like {@link encodePayload}, by the type that an installed module declares. */
export function encodeDeclared(shape: Shape, json: unknown, pointer: string): Bytes {
  const normal = toJson(shape, valueOfJson(shape, json, pointer, checkMeaning)) as JsonObject;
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
