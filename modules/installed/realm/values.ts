/**
 * Copies values into and out of the realm. No object is ever shared: one of the host would lead a bundle to functions
 * that count nothing, and one of a bundle could change after it was checked.
 */
import { isUint8Array } from 'node:util/types';
import { type Builder, fromJson, leafOf, leafToBinary, leafToJson, mustBe } from '../../../ledger/module/json.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { allocatePooled, type Bytes } from '../../../ledger/types/bytes.ts';
import { type JsonValue, NESTING_MAX } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { listOf, newRecord, RealmBytes, type Untyped } from './context.ts';
import { bounded, charge, compared, surcharge } from './meter.ts';
import { isPassedOn } from './run.ts';

/** For each part of a value: it is also converted, checked, and encoded or decoded. */
const PART_STEPS = 16;

/** A type of a bundle. The functions in it are of one run. */
export type CheckedShape = Shape & { readonly accepts?: (value: Untyped) => unknown };

/** Memory of its own for each would take longer than all else that a small operation does. */
function pooled(bytes: Bytes): Bytes {
  charge(bytes.length >> 2);
  const copy = allocatePooled(bytes.length);
  copy.set(bytes);
  return copy;
}

/** V8 keeps shorter bytes in its own heap. */
const HEAP_BYTES_MAX = 64;

export function copyIn(value: unknown): Untyped {
  charge(PART_STEPS);
  if (typeof value !== 'object' || value === null) return compared(value);
  if (value instanceof Uint8Array) {
    const copy = pooled(value);
    // A bundle cannot reach the buffer of its bytes.
    return copy.length > HEAP_BYTES_MAX
      ? new RealmBytes(copy.buffer, copy.byteOffset, copy.length)
      : new RealmBytes(copy);
  }
  if (Array.isArray(value)) return listOf(value.map(copyIn));
  const record = newRecord();
  for (const name in value) record[name] = copyIn((value as Untyped)[name]);
  return record;
}

export function copyOut(value: Untyped, depth = 0): Untyped {
  charge(PART_STEPS);
  assert(typeof value !== 'function', 'a function is no value');
  assert(typeof value !== 'string' || value.isWellFormed(), 'a text has half of a surrogate pair');
  if (typeof value !== 'object' || value === null) return compared(value);
  assert(depth < NESTING_MAX, 'a value is nested too deeply, or contains itself');
  if (isUint8Array(value)) return pooled(value);
  if (Array.isArray(value))
    return Array.from({ length: bounded(value.length) }, (_, i) => copyOut(value[i], depth + 1));
  const record: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    assert(name !== '__proto__', 'a field cannot be named __proto__');
    record[name] = copyOut(value[name], depth + 1);
  }
  return record;
}

function checkAccepted({ accepts, form }: CheckedShape, value: unknown): void {
  if (accepts !== undefined && !accepts(value)) mustBe(form || 'of another form');
}

function counted<T>(part: T): T {
  charge(PART_STEPS);
  return part;
}

function checkedLeaf(shape: Shape, json: unknown): unknown {
  if (shape.type === 'oneOf') surcharge(shape.values.length >> 2);
  return leafOf(shape, json);
}

/** Builds values of the realm from JSON that was checked when it was stored. */
const STORED: Builder = {
  record: () => counted(newRecord()),
  list: items => counted(listOf(items)),
  none: () => counted(null),
  leaf: (shape, json) => copyIn(checkedLeaf(shape, json)),
};

const SENT: Builder = {
  ...STORED,
  leaf(shape, json) {
    const value = STORED.leaf(shape, json);
    checkAccepted(shape, value);
    return value;
  },
};

/** Goes through a value of the realm as if it were JSON, and builds the JSON that it stands for. */
const jsonBuilder = (convert: typeof leafToJson): Builder => ({
  record: () => counted({}),
  list: counted,
  skips: isPassedOn,
  none: () => counted(null),
  leaf(shape, value) {
    if (shape.type === 'bigUint' && typeof value !== 'bigint') mustBe('a bigint, such as 5n');
    const json = convert(copyOut(value), shape);
    const read = checkedLeaf(shape, json);
    if (typeof read !== typeof value) mustBe(`of the type ${read instanceof Uint8Array ? 'Uint8Array' : typeof read}`);
    checkAccepted(shape, read);
    return json;
  },
});

const BINARY = jsonBuilder(leafToBinary);
const TEXTUAL = jsonBuilder(leafToJson);

/** These return a value of the realm. The second throws a `Mismatch` unless the JSON has the type. */
export const storedIn = (shape: CheckedShape, json: JsonValue): unknown => fromJson(shape, json, STORED);
export const sentIn = (shape: CheckedShape, json: unknown): unknown => fromJson(shape, json, SENT);

/** These throw a `Mismatch` unless the value of the realm has the type. Only the second has bytes as base64. */
export const binaryJsonOf = (shape: CheckedShape, value: unknown): JsonValue =>
  fromJson(shape, value, BINARY) as JsonValue;
export const jsonOf = (shape: CheckedShape, value: unknown): JsonValue => fromJson(shape, value, TEXTUAL) as JsonValue;
