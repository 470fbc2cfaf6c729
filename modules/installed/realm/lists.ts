/** The lists and bytes of the realm. */
import { MISSING_PROPERTIES_FAIL } from '../../../ledger/rules-version.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { defineLater } from './absent.ts';
import {
  type Callable,
  type Cost,
  deep,
  listOf,
  type Methods,
  metered,
  primitives,
  RealmBytes,
  real,
  restrict,
  type Untyped,
} from './context.ts';
import {
  bounded,
  charge,
  chargeText,
  follows,
  OBJECT_STEPS,
  operand,
  primitive,
  SCAN,
  scanned,
  spread,
} from './meter.ts';

function lengthOf(list: unknown): number {
  assert(Array.isArray(list) || list instanceof RealmBytes, 'a method of lists is called on something else');
  return bounded(list.length);
}

const linear: Cost = self => charge(lengthOf(self));
const byIndexes: Cost = (self, args) => {
  primitives(self, args);
  linear(self, args);
};

/** For a method whose other arguments are items. */
const withIndexes =
  (...places: readonly number[]): Cost =>
  (self, args) => {
    linear(self, args);
    for (const place of places) operand(args[place]);
  };

/** For the items of a list that will be copied into another. */
function flattened(item: unknown): unknown {
  charge(Array.isArray(item) ? 4 * lengthOf(item) : 4);
  return item;
}

/** V8 has no fast path for iterating the lists of another context. */
function itemsOf(source: ArrayLike<unknown>, length: number): unknown[] {
  const items: unknown[] = [];
  for (let i = 0; i < length; i++) items.push(source[i]);
  return items;
}

export function hostList(list: readonly unknown[]): unknown[] {
  linear(list, []);
  return itemsOf(list, list.length);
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

const joined: Cost = (self, [separator = ',']) => {
  for (const item of hostList(self)) primitive(item);
  charge(OBJECT_STEPS * self.length);
  chargeText(self.length * String(primitive(separator)).length);
};

const arrayMethods: Methods = {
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
    'reverse shift toReversed unshift': linear,
    fill: withIndexes(1, 2),
    'splice toSpliced': withIndexes(0, 1),
    with: withIndexes(0),
    slice: byIndexes,
    'includes indexOf lastIndexOf': (self, [wanted, first]) => {
      charge(lengthOf(self) * (typeof wanted === 'string' ? 1 + (wanted.length >> 6) : 1));
      operand(first);
    },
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
    join: joined,
  }),
  sort: deep(function (compare) {
    return sortInto(this, this, compare);
  }),
  toSorted: deep(function (compare) {
    return sortInto(listOf([]), this, compare);
  }),
};

function lengthWanted(value: unknown): number {
  charge(bounded(value));
  return value as number;
}

/** A length may be a text or a fraction, but no bigint. */
const lengthOfObject = ({ length }: Untyped): number => Math.trunc(lengthWanted(length));

/** As `Array.from`: it takes what can be iterated, or has a length. */
export function from(source: Untyped, convert: Callable = item => item): unknown[] {
  const isIterable = Symbol.iterator in Object(source);
  // Version 7 takes only the length of an object.
  const indexed = follows(MISSING_PROPERTIES_FAIL) ? source : [];
  const items = isIterable ? hostList(spread(source)) : itemsOf(indexed, lengthOfObject(source));
  return listOf(items.map((item, index) => convert(item, index)));
}

export const arrayOf = (...args: unknown[]): unknown[] =>
  args.length === 1 && typeof args[0] === 'number' ? new real.Array(lengthWanted(args[0])) : listOf(args);

export const bytesFrom = (source: unknown): Uint8Array =>
  new RealmBytes(typeof source === 'number' ? lengthWanted(source) : (from(source ?? [], primitive) as never));

const bytesPrototype = Object.getPrototypeOf(RealmBytes.prototype);
const bytesMethods = metered(bytesPrototype, { 'at fill slice': byIndexes, 'every some': linear });
const byValue = (a: number, b: number): number => a - b;

/**
 * With these, bytes have each method of lists that they have in JavaScript. So `pack` can tell by a name what is
 * absent.
 */
const laterBytesMethods: Methods = {
  ...metered(bytesPrototype, {
    'entries keys values': lengthOf,
    'filter find findIndex findLast findLastIndex forEach reduce reduceRight reverse toReversed': linear,
    'includes indexOf lastIndexOf with': byIndexes,
    join: joined,
    map: (self, args) => {
      linear(self, args);
      const [convert, receiver] = args;
      args[0] = (...given: unknown[]) => primitive(Reflect.apply(convert, receiver, given));
    },
    set: (_, args) => {
      args[0] = bytesFrom(Object(args[0]));
      primitive(args[1]);
    },
  }),
  sort: deep(function (compare = byValue) {
    return sortInto(this, this, compare);
  }),
  toSorted: deep(function (compare = byValue) {
    return sortInto(new RealmBytes(lengthOf(this)) as never, this, compare);
  }),
};

const asText: Methods = {
  toString(this: unknown) {
    return arrayMethods.join!.call(this);
  },
};

Object.defineProperty(real.Array.prototype, SCAN, {
  get(): void {
    scanned(this);
  },
});
// V8 gives up the fast paths of all contexts if one changes the `constructor` of lists or bytes, or how to iterate.
restrict(real.Array.prototype, 'a list', { methods: arrayMethods, later: asText, kept: ['constructor', 'length'] });
restrict(RealmBytes.prototype, null, { kept: ['constructor'] });
Reflect.deleteProperty(bytesPrototype, 'byteLength');
defineLater(bytesPrototype, 'byteLength', lengthOf);
restrict(bytesPrototype, 'a Uint8Array', {
  methods: bytesMethods,
  later: { ...laterBytesMethods, ...asText },
  kept: ['length', 'byteLength'],
});
