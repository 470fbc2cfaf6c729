/**
 * The realm of all bundles: a V8 context without the globals of Node, whose standard library is cut down to a fixed
 * list of functions that count their work, and is then frozen. docs/decisions/installed-modules.md has the reasons.
 */
import { constants, createContext, runInContext } from 'node:vm';
import { assert } from '../../../ledger/types/assert.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import {
  BIGINT_BITS_MAX,
  bounded,
  charge,
  chargeText,
  compared,
  copied,
  enter,
  FRAME_SIZE,
  field,
  leave,
  OBJECT_STEPS,
  primitive,
  sized,
  spread,
} from './meter.ts';

/** A bundle can call a function with anything. */
// biome-ignore lint/suspicious/noExplicitAny: each function checks what it relies on
export type Untyped = any;
type Callable = (this: Untyped, ...args: Untyped[]) => unknown;
/** Charges for a call before it is made, and may replace its arguments. */
type Cost = (self: Untyped, args: Untyped[]) => void;

const DEEP_FRAME_SIZE = 1_024;

export const context = createContext(constants.DONT_CONTEXTIFY, { codeGeneration: { strings: false, wasm: false } });

const real: Untyped = runInContext(
  `({ Object, Function, Array, String, Number, BigInt, Boolean, Map, Set, Uint8Array, Iterator, Math,
      iterators: [[].values(), new Map().keys(), new Set().keys(), ''[Symbol.iterator]()].map(Object.getPrototypeOf),
      record: () => ({}), list: items => [...items] })`,
  context,
);

export const newRecord: () => Record<string, unknown> = real.record;
export const listOf: (items: readonly unknown[]) => unknown[] = real.list;
export const RealmBytes: Uint8ArrayConstructor = real.Uint8Array;

/** A function of the host must not lead to the host's prototypes, nor have a name that a bundler has chosen. */
function adopt<F extends object>(fn: F, statics: object = {}): F {
  Reflect.deleteProperty(fn, 'name');
  Reflect.deleteProperty(fn, 'length');
  return Object.freeze(Object.assign(Object.setPrototypeOf(fn, real.Function.prototype), statics));
}

/** For a function of the host that calls the bundle again from deep inside. */
export const deep = (fn: Callable): Callable =>
  function (...args) {
    return leave(enter(0, DEEP_FRAME_SIZE), DEEP_FRAME_SIZE, fn.apply(this, args));
  };

/** Makes a function of the host callable in the realm. It must return only values of the realm. */
export function expose(fn: Callable, statics?: object): Callable {
  const { exposed } = {
    exposed(...args: unknown[]): unknown {
      return leave(enter(OBJECT_STEPS, FRAME_SIZE), FRAME_SIZE, fn.apply(this, args));
    },
  };
  return adopt(exposed, statics);
}

/** `fields` must be values of the realm that cannot change. */
export const constant = (fields: object): object => Object.freeze(Object.assign(newRecord(), fields));

/** Leaves a prototype with these methods. Its symbols, and the names in `kept`, stay as they are. */
function restrict(prototype: Untyped, methods: Readonly<Record<string, Callable>>, kept: readonly string[] = []): void {
  for (const name of Object.getOwnPropertyNames(prototype))
    if (!kept.includes(name)) Reflect.deleteProperty(prototype, name);
  for (const [name, fn] of Object.entries(methods)) Object.defineProperty(prototype, name, { value: expose(fn) });
  Object.freeze(prototype);
}

/** Returns the functions of `owner` with their costs, which are given by a list of names. */
function metered(owner: Untyped, costs: Readonly<Record<string, Cost>>): Record<string, Callable> {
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

const free: Cost = () => {};
const primitives: Cost = (_, args) => args.forEach(primitive);

function lengthOf(list: unknown): number {
  assert(Array.isArray(list) || list instanceof RealmBytes, 'a method of lists is called on something else');
  return bounded(list.length);
}

const linear: Cost = self => charge(lengthOf(self));
const byIndexes: Cost = (self, args) => {
  primitives(self, args);
  linear(self, args);
};

/** For the items of a list that will be copied into another. */
function flattened(item: unknown): unknown {
  charge(Array.isArray(item) ? 4 * lengthOf(item) : 4);
  return item;
}

function hostList(list: readonly unknown[]): unknown[] {
  linear(list, []);
  return [...list];
}

const byText = (a: unknown, b: unknown): number => compareText(String(primitive(a)), String(primitive(b)));

/** The algorithm of V8 changes, and with it how often the comparison is called and charged. */
function mergeSort(items: readonly unknown[], compare: Callable): unknown[] {
  if (items.length < 2) return [...items];
  charge(items.length);
  const left = mergeSort(items.slice(0, items.length >> 1), compare);
  const right = mergeSort(items.slice(items.length >> 1), compare);
  const merged: unknown[] = [];
  let next = 0;
  for (const item of left) {
    while (next < right.length && Number(primitive(compare(item, right[next]))) > 0) merged.push(right[next++]);
    merged.push(item);
  }
  return merged.concat(right.slice(next));
}

function sortInto(target: unknown[], list: readonly unknown[], compare: Callable = byText): unknown[] {
  const items = hostList(list);
  const defined = items.filter(item => item !== undefined);
  const sorted = mergeSort(defined, compare);
  for (let i = 0; i < items.length; i++) target[i] = sorted[i];
  return target;
}

const arrayMethods: Record<string, Callable> = {
  ...metered(real.Array.prototype, {
    'at pop entries keys values': (self, args) => {
      lengthOf(self);
      primitives(self, args);
    },
    push: (self, args) => {
      lengthOf(self);
      charge(2 * args.length);
    },
    'every filter find findIndex findLast findLastIndex forEach map reduce reduceRight some': linear,
    'fill reverse shift splice toReversed toSpliced unshift with': linear,
    slice: byIndexes,
    'includes indexOf lastIndexOf': (self, [wanted]) =>
      charge(lengthOf(self) * (typeof wanted === 'string' ? 1 + (wanted.length >> 6) : 1)),
    concat: (self, args) => [self, ...args].forEach(flattened),
    flat: (self, args) => {
      assert(args.length === 0, 'flat takes no depth');
      hostList(self).forEach(flattened);
    },
    flatMap: (self, args) => {
      linear(self, args);
      const [convert] = args;
      args[0] = (item: unknown, index: number, list: unknown) => flattened(convert(item, index, list));
    },
    join: (self, [separator = ',']) => {
      for (const item of hostList(self)) primitive(item);
      charge(OBJECT_STEPS * self.length);
      chargeText(self.length * String(primitive(separator)).length);
    },
  }),
  sort: deep(function (compare) {
    return sortInto(this, this, compare);
  }),
  toSorted: deep(function (compare) {
    return sortInto(listOf([]), this, compare);
  }),
};

function checkedText(self: unknown, args: unknown[]): string {
  assert(typeof self === 'string', 'a method of texts is called on something else');
  primitives(self, args);
  return self;
}

const lengthOfText = (self: unknown, args: unknown[]): number => compared(checkedText(self, args)).length;

/** In the worst case, a search compares at every place. */
const search: Cost = (self, args) => chargeText((lengthOfText(self, args) * String(args[0]).length) / OBJECT_STEPS);

const stringMethods = metered(real.String.prototype, {
  'at charAt charCodeAt codePointAt': (self, args) => void checkedText(self, args),
  'concat endsWith isWellFormed slice startsWith substring trim trimEnd trimStart': lengthOfText,
  'includes indexOf lastIndexOf': search,
  split: (self, args) => {
    search(self, args);
    charge(self.length);
  },
  'replace replaceAll': (self, args) => {
    search(self, args);
    const replacement = String(args[1]);
    // A `$` can stand for all the text around the match.
    chargeText((self.length + 1) * replacement.length * (replacement.includes('$') ? self.length + 1 : 1));
  },
  'padEnd padStart': (self, args) => chargeText(lengthOfText(self, args) + bounded(args[0])),
  repeat: (self, args) => chargeText(bounded(lengthOfText(self, args) * bounded(args[0]))),
  'toLowerCase toUpperCase': (self, args) => {
    lengthOfText(self, args);
    assert(!/[\u0080-\uffff]/.test(self), 'only ASCII text can change its case: Unicode differs between nodes');
  },
});

const keyed: Cost = (_, [key]) => void compared(key);
const added: Cost = (self, args) => {
  keyed(self, args);
  charge(OBJECT_STEPS);
};
const collectionCosts: Readonly<Record<string, Cost>> = {
  'has delete': keyed,
  'clear entries keys values': free,
  forEach: self => charge(bounded(self?.size)),
};

const bytesPrototype = Object.getPrototypeOf(RealmBytes.prototype);
const digits: Cost = (self, args) => {
  primitives(self, [self, ...args]);
  charge(typeof self === 'bigint' ? BIGINT_BITS_MAX / OBJECT_STEPS : 2 * OBJECT_STEPS);
};
/** The digits of a fraction in another base are not specified. */
const inRadix: Cost = (self, args) => {
  assert(args[0] === undefined || Number.isSafeInteger(self), 'only an integer can be written in another base');
  digits(self, args);
};

/** For `new`, and for `instanceof`. */
function constructorOf(native: Untyped, create: Callable, statics?: object): Callable {
  function construct(...args: unknown[]): unknown {
    charge(4 * OBJECT_STEPS);
    return create(...args);
  }
  construct.prototype = native.prototype;
  return adopt(construct, statics);
}

const exposeAll = (methods: Readonly<Record<string, Callable>>): Record<string, Callable> =>
  Object.fromEntries(Object.entries(methods).map(([name, fn]) => [name, expose(fn)]));

function lengthWanted(value: unknown): number {
  charge(bounded(value));
  return value as number;
}

/** As `Array.from`: it takes what can be iterated, or has a length. */
function from(source: Untyped, convert: Callable = item => item): unknown[] {
  const isIterable = Symbol.iterator in Object(source);
  const items = isIterable ? hostList(spread(source)) : Array.from({ length: lengthWanted(source.length) });
  return listOf(items.map((item, index) => convert(item, index)));
}

const arrayOf = (...args: unknown[]): unknown[] =>
  args.length === 1 && typeof args[0] === 'number' ? new real.Array(lengthWanted(args[0])) : listOf(args);

const bytesFrom = (source: unknown): Uint8Array =>
  new RealmBytes(typeof source === 'number' ? lengthWanted(source) : (from(source ?? [], primitive) as never));

const collectionOf = (native: Untyped): Callable =>
  constructorOf(native, items => new native(items === undefined || items === null ? null : from(items)));

function bigIntOf(value: string): bigint {
  assert(typeof value !== 'string' || value.length <= BIGINT_BITS_MAX, 'too many digits for an integer');
  return sized(BigInt(primitive(value)));
}

const errorOf = constructorOf({ prototype: constant({}) }, message => Object.assign(newRecord(), { message }));

/** The globals that `new` can be used with. */
export const CONSTRUCTORS: Readonly<Record<string, Callable>> = {
  Array: constructorOf(real.Array, arrayOf, {
    from: expose(from),
    isArray: expose(Array.isArray),
  }),
  Map: collectionOf(real.Map),
  Set: collectionOf(real.Set),
  Uint8Array: constructorOf(RealmBytes, bytesFrom),
  Error: errorOf,
  RangeError: errorOf,
  TypeError: errorOf,
};

export const GLOBALS: Readonly<Record<string, unknown>> = {
  ...CONSTRUCTORS,
  BigInt: expose(bigIntOf),
  Boolean: expose(Boolean),
  Math: constant(exposeAll(metered(real.Math, { 'abs ceil floor max min round sign trunc': primitives }))),
  Number: expose(value => Number(primitive(value)), {
    MAX_SAFE_INTEGER: Number.MAX_SAFE_INTEGER,
    ...exposeAll(metered(real.Number, { 'isFinite isInteger isNaN isSafeInteger': free })),
  }),
  Object: constant(
    exposeAll(
      metered(real.Object, {
        'entries freeze keys values': (_, [object]) => copied(object),
        hasOwn: (_, [, key]) => primitive(key),
        fromEntries: (_, args) => {
          args[0] = hostList(spread(args[0])).map((pair: Untyped) => [field(pair[0]), pair[1]]);
          charge(OBJECT_STEPS * args[0].length);
        },
      }),
    ),
  ),
  String: expose(value => String(primitive(value))),
};

const patterns = new Map<string, object>();

/** A regular expression of a bundle, whose matching tries at most length^`choices` ways. It only has `test`. */
export const patternOf = (source: string, choices: number): object =>
  patterns.getOrInsertComputed(source, () => {
    const pattern = new RegExp(source);
    function test(value: unknown): boolean {
      const text = String(primitive(value));
      let ways = 1;
      for (let i = 0; i < choices; i++) ways = Math.min(ways * (text.length + 1), Number.MAX_SAFE_INTEGER);
      chargeText(ways);
      return pattern.test(text);
    }
    return constant({ test: expose(test) });
  });

// V8 gives up the fast paths of all contexts if one changes the `constructor` of lists or bytes, or how to iterate.
restrict(real.Array.prototype, arrayMethods, ['constructor', 'length']);
restrict(RealmBytes.prototype, {}, ['constructor']);
restrict(bytesPrototype, metered(bytesPrototype, { 'at fill slice': byIndexes, 'every some': linear }), ['length']);
restrict(real.String.prototype, stringMethods, ['length']);
restrict(real.Map.prototype, metered(real.Map.prototype, { ...collectionCosts, get: keyed, set: added }), ['size']);
restrict(real.Set.prototype, metered(real.Set.prototype, { ...collectionCosts, add: added }), ['size']);
restrict(real.Number.prototype, metered(real.Number.prototype, { toFixed: digits, toString: inRadix }));
restrict(real.BigInt.prototype, metered(real.BigInt.prototype, { toString: digits }));
for (const prototype of real.iterators) {
  adopt(prototype.next);
  restrict(prototype, {}, ['next']);
}
for (const { prototype } of [real.Boolean, real.Iterator, real.Function, real.Object]) restrict(prototype, {});
for (const name of Object.getOwnPropertyNames(context)) Reflect.deleteProperty(context, name);
