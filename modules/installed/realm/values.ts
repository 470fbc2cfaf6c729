/**
 * Copies values into and out of the realm. No object is ever shared: one of the host would lead a bundle to functions
 * that count nothing, and one of a bundle could change after it was checked.
 */
import { isUint8Array } from 'node:util/types';
import { fromJson, type LeafCheck, mustBe, toJson } from '../../../ledger/module/json.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { type JsonValue, NESTING_MAX } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { newList, newRecord, RealmBytes, type Untyped } from './intrinsics.ts';
import { bounded, charge, compared } from './meter.ts';

/** For each part of a value: it is also converted, checked, and encoded or decoded. */
const PART_STEPS = 16;

/** A type of a bundle. The functions in it are of one run. */
export type CheckedShape = Shape & { readonly accepts?: (value: Untyped) => unknown; readonly form?: string };

export function copyIn(value: unknown): Untyped {
  charge(PART_STEPS);
  if (typeof value !== 'object' || value === null) return compared(value);
  if (value instanceof Uint8Array) {
    charge(value.length >> 2);
    return new RealmBytes(value);
  }
  if (Array.isArray(value)) {
    const list = newList();
    for (let i = 0; i < value.length; i++) list[i] = copyIn(value[i]);
    return list;
  }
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
  if (isUint8Array(value)) {
    charge(value.length >> 2);
    return new Uint8Array(value);
  }
  if (Array.isArray(value))
    return Array.from({ length: bounded(value.length) }, (_, i) => copyOut(value[i], depth + 1));
  const record: Record<string, unknown> = {};
  for (const name of Object.keys(value)) {
    assert(name !== '__proto__', 'a field cannot be named __proto__');
    record[name] = copyOut(value[name], depth + 1);
  }
  return record;
}

export const checkAccepted: LeafCheck = ({ accepts, form }: CheckedShape, value, pointer) => {
  if (accepts !== undefined && !accepts(value)) mustBe(pointer, form || 'of another form');
};

/** Returns the JSON of a value of the realm. Throws a `Mismatch` unless it has the type. */
export function jsonOf(shape: CheckedShape, value: unknown): JsonValue {
  const json = toJson(shape, copyOut(value));
  fromJson(shape, json, '', checkAccepted);
  return json;
}
