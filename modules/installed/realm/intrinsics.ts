/** The globals of the realm. */

import { MISSING_PROPERTIES_FAIL } from '../../../ledger/rules-version.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { hasOwn, lacking, type Owner } from './absent.ts';
import { MAP, SET } from './collections.ts';
import {
  adopt,
  type Callable,
  type Cost,
  constant,
  expose,
  exposeAll,
  free,
  metered,
  newRecord,
  primitives,
  RealmBytes,
  real,
  restrict,
  type Untyped,
} from './context.ts';
import { arrayOf, bytesFrom, from, hostList } from './lists.ts';
import {
  BIGINT_BITS_MAX,
  charge,
  copied,
  field,
  follows,
  named,
  OBJECT_STEPS,
  primitive,
  sized,
  spread,
} from './meter.ts';
import { restrictTexts } from './texts.ts';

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
function constructorOf(prototype: object, create: Callable, owner?: Owner, statics?: object): Callable {
  function construct(...args: unknown[]): unknown {
    charge(4 * OBJECT_STEPS);
    return create(...args);
  }
  construct.prototype = prototype;
  return adopt(construct, statics, owner);
}

function bigIntOf(value: string): bigint {
  assert(typeof value !== 'string' || value.length <= BIGINT_BITS_MAX, 'too many digits for an integer');
  return sized(BigInt(primitive(value)));
}

const ERROR = constant({}, 'an error');

/** The kinds of errors are one, so `instanceof` could not tell them apart. */
const isError = (value: unknown): boolean =>
  follows(MISSING_PROPERTIES_FAIL) &&
  Object.prototype.isPrototypeOf.call(ERROR, value as object) &&
  lacking('instanceof with an error');

const errorOf = constructorOf(
  constant({}),
  message => Object.assign(Object.create(ERROR), { message }),
  'Error',
  Object.defineProperty({}, Symbol.hasInstance, { value: isError }),
);

/** The globals that `new` can be used with. */
export const CONSTRUCTORS: Readonly<Record<string, Callable>> = {
  Array: constructorOf(real.Array.prototype, arrayOf, 'Array', exposeAll({ from, isArray: Array.isArray })),
  Map: constructorOf(MAP.prototype, MAP.create, 'Map'),
  Set: constructorOf(SET.prototype, SET.create),
  Uint8Array: constructorOf(RealmBytes.prototype, bytesFrom, 'Uint8Array'),
  Error: errorOf,
  RangeError: errorOf,
  TypeError: errorOf,
};

const objectFunctions = {
  ...metered(real.Object, {
    'entries freeze keys values': (_, [object]) => copied(object),
  }),
  // V8's own makes a hidden class for each of up to a thousand fields.
  fromEntries(source: unknown): object {
    const pairs = hostList(spread(source)).map((pair: Untyped) => [field(pair[0]), pair[1]]);
    charge(OBJECT_STEPS * pairs.length);
    const record = newRecord();
    for (const [name, value] of pairs) record[name] = value;
    return record;
  },
  hasOwn: (object: object, name: string) => hasOwn(object, named(name)),
};

export const GLOBALS: Readonly<Record<string, unknown>> = {
  ...CONSTRUCTORS,
  BigInt: expose(bigIntOf, {}, 'BigInt'),
  Boolean: expose(Boolean),
  Math: constant(exposeAll(metered(real.Math, { 'abs ceil floor max min round sign trunc': primitives })), 'Math'),
  Number: expose(
    value => Number(primitive(value)),
    {
      MAX_SAFE_INTEGER: Number.MAX_SAFE_INTEGER,
      ...exposeAll(metered(real.Number, { 'isFinite isInteger isNaN isSafeInteger': free })),
    },
    'Number',
  ),
  Object: constant(exposeAll(objectFunctions), 'Object'),
  String: expose(value => String(primitive(value)), {}, 'String'),
};

restrictTexts();
restrict(real.Number.prototype, 'a number', {
  methods: metered(real.Number.prototype, { toFixed: digits, toString: inRadix }),
});
restrict(real.BigInt.prototype, 'a bigint', { methods: metered(real.BigInt.prototype, { toString: digits }) });
restrict(real.Boolean.prototype, 'a boolean', { later: metered(real.Boolean.prototype, { toString: free }) });
for (const prototype of real.iterators) {
  adopt(prototype.next);
  restrict(prototype, null, { kept: ['next'] });
}
restrict(real.Iterator.prototype, 'an iterator');
restrict(real.Function.prototype, 'a function');
restrict(real.Object.prototype, null);
