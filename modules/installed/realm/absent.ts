/**
 * What JavaScript has, and the realm lacks. Reading it fails: as `undefined`, it would let a check pass in silence. The
 * lists are part of the rules, so they must not be taken from the V8 that happens to run.
 */
import { MISSING_PROPERTIES_FAIL } from '../../../ledger/rules-version.ts';
import { follows } from './meter.ts';

/** A plain object has none of these, so that any text can be its key. */
const INHERITED = `hasOwnProperty isPrototypeOf propertyIsEnumerable toLocaleString toString valueOf __defineGetter__
  __defineSetter__ __lookupGetter__ __lookupSetter__`;

const NAMES = {
  'a list': `copyWithin ${INHERITED}`,
  'a text': `anchor big blink bold fixed fontcolor fontsize italics link localeCompare match matchAll normalize search
    small strike sub substr sup toLocaleLowerCase toLocaleUpperCase toWellFormed trimLeft trimRight ${INHERITED}`,
  'a Uint8Array': `BYTES_PER_ELEMENT buffer byteLength byteOffset copyWithin setFromBase64 setFromHex subarray toBase64
    toHex ${INHERITED}`,
  'a number': `toExponential toPrecision ${INHERITED}`,
  'a bigint': INHERITED,
  'a boolean': INHERITED,
  'a Map': `getOrInsert getOrInsertComputed ${INHERITED}`,
  'a Set': `difference intersection isDisjointFrom isSubsetOf isSupersetOf symmetricDifference union ${INHERITED}`,
  'an iterator': `drop every filter find flatMap forEach map reduce some take toArray ${INHERITED}`,
  'a function': `apply arguments bind call caller length name ${INHERITED}`,
  'an error': `cause name stack ${INHERITED}`,
  'a regular expression': `compile dotAll exec flags global hasIndices ignoreCase lastIndex multiline source sticky
    unicode unicodeSets ${INHERITED}`,
  'a type': 'read shape write',
  'an entry': 'codec',
  Array: 'fromAsync of',
  BigInt: 'asIntN asUintN prototype',
  Error: 'captureStackTrace isError prepareStackTrace stackTraceLimit',
  Map: 'groupBy',
  Math: `E LN10 LN2 LOG10E LOG2E PI SQRT1_2 SQRT2 acos acosh asin asinh atan atan2 atanh cbrt clz32 cos cosh exp expm1
    f16round fround hypot imul log log10 log1p log2 pow random sin sinh sqrt sumPrecise tan tanh`,
  Number: `EPSILON MAX_VALUE MIN_SAFE_INTEGER MIN_VALUE NEGATIVE_INFINITY NaN POSITIVE_INFINITY parseFloat parseInt
    prototype`,
  Object: `assign create defineProperties defineProperty getOwnPropertyDescriptor getOwnPropertyDescriptors
    getOwnPropertyNames getOwnPropertySymbols getPrototypeOf groupBy is isExtensible isFrozen isSealed
    length name preventExtensions prototype seal setPrototypeOf`,
  String: 'fromCharCode fromCodePoint prototype raw',
  Uint8Array: 'BYTES_PER_ELEMENT from fromBase64 fromHex of',
} as const;

export type Owner = keyof typeof NAMES;

/** The names that some value lacks. */
export const ABSENT: ReadonlySet<string> = new Set(Object.values(NAMES).join(' ').split(/\s+/));

const laterGetters = new WeakSet<object>();

/** Adds a property of which version 7 sees nothing: there it is `undefined`, and a value can get its own. */
export function defineLater(holder: object, name: string, read: (self: never) => unknown): void {
  function get(this: never): unknown {
    return follows(MISSING_PROPERTIES_FAIL) ? read(this) : undefined;
  }
  function set(this: object, value: unknown): void {
    Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true });
  }
  laterGetters.add(get);
  Object.defineProperty(holder, name, { get, set });
}

export function lacking(what: string): never {
  throw new TypeError(`a module cannot use ${what}`);
}

/** Leaves out the names that `holder` has by now. */
export function defineAbsent(holder: object, owner: Owner): void {
  for (const name of NAMES[owner].split(/\s+/))
    if (!Object.hasOwn(holder, name)) defineLater(holder, name, () => lacking(`${name} of ${owner}`));
}

/** `Object.hasOwn`, without the properties of {@link defineLater}. */
export function hasOwn(object: object, name: string): boolean {
  const property = Object.getOwnPropertyDescriptor(object, name);
  return property !== undefined && !laterGetters.has(property.get!);
}

/** The operator `in`. */
export function has(name: string, object: object): boolean {
  if (!(name in object)) return false;
  if (follows(MISSING_PROPERTIES_FAIL)) return true;
  let holder: object | null = object;
  while (holder !== null && !hasOwn(holder, name)) holder = Object.getPrototypeOf(holder);
  return holder !== null;
}
