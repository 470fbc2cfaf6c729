/** Encodes the JSON of a payload by the shape of its codec. It is the inverse of the API's `presentValue`. */
import { installedPayload } from '../../../ledger/module/installed.ts';
import {
  type Builder,
  fromJson,
  Mismatch,
  PLAIN,
  pointerTo,
  toBinaryJson,
  typedLeafOf,
} from '../../../ledger/module/json.ts';
import { InvariantError } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, decode, encode } from '../../../ledger/types/codec.ts';
import { type Shape, shapeOf } from '../../../ledger/types/shape.ts';
import { invalidAt } from '../server/problem.ts';

/** Checks a value without parts, which already fits its shape. It refuses with `mustBe`. */
export type CheckLeaf = (shape: Shape, json: unknown) => void;

/** Each method throws a problem with the place of what is wrong. `pointer` is that of `json` in the body. */
export class Payloads {
  readonly #builder: Builder;

  constructor(checks: readonly CheckLeaf[]) {
    function leaf(shape: Shape, json: unknown): unknown {
      const value = typedLeafOf(shape, json);
      for (const check of checks) check(shape, json);
      return value;
    }
    this.#builder = { ...PLAIN, leaf };
  }

  parse(shape: Shape, json: unknown, pointer: string): unknown {
    try {
      return fromJson(shape, json, this.#builder);
    } catch (error) {
      throw error instanceof Mismatch ? invalidAt(pointer + error.pointer, error.problem, error.hint) : error;
    }
  }

  encode(codec: Codec<unknown>, json: unknown, pointer: string): Bytes {
    return encodeValue(codec, this.parse(shapeOf(codec), json, pointer), pointer);
  }

  /** By the type that an installed module declares. */
  encodeDeclared(shape: Shape, json: unknown, pointer: string): Bytes {
    return encodeValue(installedPayload, toBinaryJson(shape, this.parse(shape, json, pointer)), pointer);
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
