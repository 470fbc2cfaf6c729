/**
 * The realm of all bundles: a V8 context without the globals of Node, whose standard library is cut down to a fixed
 * list of functions that count their work, and is then frozen. docs/decisions/installed-modules.md has the reasons.
 */
import { constants, createContext, runInContext } from 'node:vm';
import { defineAbsent, defineLater, type Owner } from './absent.ts';
import { enter, FRAME_SIZE, leave, OBJECT_STEPS, primitive, sized } from './meter.ts';

/** A bundle can call a function with anything. */
// biome-ignore lint/suspicious/noExplicitAny: each function checks what it relies on
export type Untyped = any;
export type Callable = (this: Untyped, ...args: Untyped[]) => unknown;
export type Methods = Readonly<Record<string, Callable>>;
/** Charges for a call before it is made, and may replace its arguments. */
export type Cost = (self: Untyped, args: Untyped[]) => void;

const DEEP_FRAME_SIZE = 1_024;

export const context = createContext(constants.DONT_CONTEXTIFY, { codeGeneration: { strings: false, wasm: false } });

/** What V8 has put into the context. Only the files that make the standard library may use it. */
export const real: Untyped = runInContext(
  `({ Object, Function, Array, String, Number, BigInt, Boolean, Uint8Array, Iterator, Math,
      iterators: [[].values(), ''[Symbol.iterator]()].map(Object.getPrototypeOf),
      record: () => ({}), list: items => [...items], pair: (a, b) => [a, b], step: (value, done) => ({ value, done }) })`,
  context,
);
for (const name of Object.getOwnPropertyNames(context)) Reflect.deleteProperty(context, name);

export const newRecord: () => Record<string, unknown> = real.record;
export const listOf: (items: readonly unknown[]) => unknown[] = real.list;
export const RealmBytes: Uint8ArrayConstructor = real.Uint8Array;

/** A function of the host must not lead to the host's prototypes, nor have a name that a bundler has chosen. */
export function adopt<F extends object>(fn: F, statics: object = {}, owner?: Owner): F {
  Reflect.deleteProperty(fn, 'name');
  Reflect.deleteProperty(fn, 'length');
  Object.defineProperties(
    Object.setPrototypeOf(fn, real.Function.prototype),
    Object.getOwnPropertyDescriptors(statics),
  );
  if (owner !== undefined) defineAbsent(fn, owner);
  return Object.freeze(fn);
}

/** For a function of the host that calls the bundle again from deep inside. */
export const deep = (fn: Callable): Callable =>
  function (...args) {
    return leave(enter(0, DEEP_FRAME_SIZE), DEEP_FRAME_SIZE, fn.apply(this, args));
  };

/** Makes a function of the host callable in the realm. It must return only values of the realm. */
export function expose(fn: Callable, statics?: object, owner?: Owner): Callable {
  const { exposed } = {
    exposed(...args: unknown[]): unknown {
      return leave(enter(OBJECT_STEPS, FRAME_SIZE), FRAME_SIZE, fn.apply(this, args));
    },
  };
  return adopt(exposed, statics, owner);
}

export const exposeAll = (methods: Methods): Methods =>
  Object.fromEntries(Object.entries(methods).map(([name, fn]) => [name, expose(fn)]));

/** `fields` must be values of the realm that cannot change. */
export function constant(fields: object, owner?: Owner): object {
  const record = Object.assign(newRecord(), fields);
  if (owner !== undefined) defineAbsent(record, owner);
  return Object.freeze(record);
}

interface Members {
  readonly methods?: Methods;
  /** The methods that version 7 of the rules lacks. */
  readonly later?: Methods;
  /** Names that stay as they are. */
  readonly kept?: readonly string[];
}

/** Leaves a prototype with these members, and its symbols. */
export function restrict(prototype: Untyped, owner: Owner | null, { methods, later, kept }: Members = {}): void {
  for (const name of Object.getOwnPropertyNames(prototype))
    if (!kept?.includes(name)) Reflect.deleteProperty(prototype, name);
  for (const [name, value] of Object.entries(exposeAll(methods ?? {})))
    Object.defineProperty(prototype, name, { value });
  for (const [name, method] of Object.entries(exposeAll(later ?? {}))) defineLater(prototype, name, () => method);
  if (owner !== null) defineAbsent(prototype, owner);
  Object.freeze(prototype);
}

/** Returns the functions of `owner` with their costs, which are given by a list of names. */
export function metered(owner: Untyped, costs: Readonly<Record<string, Cost>>): Methods {
  const methods: Record<string, Callable> = {};
  for (const [names, cost] of Object.entries(costs))
    for (const name of names.split(' ')) {
      const native: Callable = owner[name];
      methods[name] = function (...args) {
        cost(this, args);
        return sized(Reflect.apply(native, this, args));
      };
    }
  return methods;
}

export const free: Cost = () => {};
export const primitives: Cost = (_, args) => args.forEach(primitive);
