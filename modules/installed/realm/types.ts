/**
 * The codecs of `quorate/module`, as a bundle gets them: handles of shapes. Its values are stored as JSON, so it needs
 * nothing else of a codec, and shapes are cheap enough to be created again for each run.
 */
import { amount, tokenId } from '../../../ledger/system/tokens/token.ts';
import { address } from '../../../ledger/types/address.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { bool, type Codec } from '../../../ledger/types/codec.ts';
import { hash, height, memberId, timestamp } from '../../../ledger/types/ids.ts';
import { shapeOf } from '../../../ledger/types/shape.ts';
import { defineAbsent, type Owner } from './absent.ts';
import { expose, type Untyped } from './context.ts';
import { namesIn } from './meter.ts';
import { type CheckedShape, copyOut } from './values.ts';

export const TYPE_EXPECTED = 'a type such as text(100) is expected';

class Type {
  readonly #shape: CheckedShape;

  constructor(shape: CheckedShape) {
    this.#shape = shape;
  }

  static isType(type: unknown): type is Type {
    return typeof type === 'object' && type !== null && #shape in type;
  }

  static shapeIn(type: unknown): CheckedShape {
    assert(Type.isType(type), TYPE_EXPECTED);
    return type.#shape;
  }
}

/** A handle must not lead to the prototypes of the host. */
export function seal({ prototype }: { readonly prototype: object }, owner: Owner, methods: object = {}): void {
  Reflect.deleteProperty(prototype, 'constructor');
  defineAbsent(prototype, owner);
  Object.freeze(Object.assign(Object.setPrototypeOf(prototype, null), methods));
}

seal(Type, 'a type');

export const { isType, shapeIn } = Type;

function limit(value: unknown, max = Number.MAX_SAFE_INTEGER): number {
  assert(
    Number.isInteger(value) && (value as number) >= 0 && (value as number) <= max,
    `a type needs a limit of 0 to ${max}`,
  );
  return value as number;
}

function mapFields<T>(fields: Untyped, convert: (field: Untyped) => T): Record<string, T> {
  const converted: Record<string, T> = {};
  for (const name of namesIn(fields)) {
    assert(name !== '__proto__', 'a field cannot be named __proto__');
    converted[name] = convert(fields[name]);
  }
  return converted;
}

const fixed = (codec: Codec<Untyped>, check: Partial<CheckedShape> = {}): object =>
  Object.freeze(new Type({ ...shapeOf(codec), ...check } as CheckedShape));

const creating = (create: (...args: Untyped[]) => CheckedShape): object =>
  expose((...args) => new Type(create(...args)));

/** Its integers then stay within those of the realm. */
const INTEGER_BYTES_MAX = 64;

const text = creating((max, accepts, form) => ({
  type: 'text',
  bytesMax: limit(max),
  accepts,
  form: typeof form === 'string' ? form : '',
}));

export const TYPES: Readonly<Record<string, object>> = {
  address: fixed(address),
  amount: fixed(amount),
  bool: fixed(bool),
  hash: fixed(hash),
  height: fixed(height),
  memberId: fixed(memberId),
  positiveAmount: fixed(amount, { isPositive: true }),
  timestamp: fixed(timestamp),
  tokenId: fixed(tokenId),
  bigUint: creating(max => ({ type: 'bigUint', bytesMax: limit(max, INTEGER_BYTES_MAX) })),
  bytes: creating(max => ({ type: 'bytes', bytesMax: limit(max) })),
  list: creating((item, max) => ({ type: 'list', item: shapeIn(item), max: limit(max) })),
  oneOf: creating(values => ({ type: 'oneOf', values: copyOut(values) })),
  option: creating(item => ({ type: 'option', item: shapeIn(item) })),
  struct: creating(fields => ({ type: 'struct', fields: mapFields(fields, shapeIn) })),
  text,
  uint: creating((max = Number.MAX_SAFE_INTEGER) => ({ type: 'uint', max: limit(max) })),
  uninternedText: text,
  union: creating(variants => ({
    type: 'union',
    variants: mapFields(variants, variant => ({ tag: limit(variant[0]), shape: shapeIn(variant[1]) })),
  })),
};
