/**
 * Counts the work, memory and stack of a bundle, in steps that follow from its source alone. Every number here is part
 * of the rules. A run is synchronous and never inside another, so there is one count for the whole process.
 */
import { REALM_TIME_BOUNDED } from '../../../ledger/rules-version.ts';
import { AccessLimitError, type Meter } from '../../../ledger/state/meter.ts';

/** A step is about one node of the syntax tree, or eight bytes of memory. */
const STEPS_PER_WEIGHT = 32;
const CHARACTERS_PER_STEP = 8;
/** For creating an object, a list or a function, and for calling a function of the ledger. */
export const OBJECT_STEPS = 8;
const BIGINT_STEPS = 4;
/** A larger one can be written as digits wherever it is used, which takes quadratic time. */
const SMALL_BIGINT_MAX = 2n ** 256n;
const LARGE_BIGINT_STEPS = 64;
/** For each character of a text that is compared with a bigint. */
const DIGIT_STEPS = 4;

/** Of a text, a list or bytes that one step of the code creates or goes through. */
const LENGTH_MAX = 2 ** 20;
export const BIGINT_BITS_MAX = 1_024;
const BIGINT_MAX = 2n ** BigInt(BIGINT_BITS_MAX);

/** A call takes this much of the stack, and one more for each node of its function. */
export const FRAME_SIZE = 32;
/** V8 then needs at most about a quarter of its stack, in any tier. */
const STACK_MAX = 16_000;

let meter: Meter;
let rulesVersion = 0;
let steps = 0;
let stack = 0;
let longNames = 0;
/** The objects of assignments whose keys are being evaluated, and the left sides of comparisons. */
const targets: unknown[] = [];

/** An exception ends a run at any point, so this resets everything. */
export function startCounting(on: Meter, version: number): void {
  meter = on;
  rulesVersion = version;
  longNames = 0;
  steps = 0;
  stack = 0;
  targets.length = 0;
}

/** Whether the rules of this run have a change of `rules-version.ts`. */
export const follows = (change: number): boolean => rulesVersion >= change;

export function charge(count: number): void {
  steps += count;
  if (steps < STEPS_PER_WEIGHT) return;
  const weight = Math.floor(steps / STEPS_PER_WEIGHT);
  steps -= weight * STEPS_PER_WEIGHT;
  meter.weighExtra(weight);
}

/** For work that version 7 does not count. */
export function surcharge(count: number): void {
  if (follows(REALM_TIME_BOUNDED)) charge(count);
}

/** Returns a length that the code asks for, as a number of items. */
export function bounded(length: unknown): number {
  const count = Math.trunc(Number(primitive(length))) || 0;
  if (count > LENGTH_MAX) throw new AccessLimitError();
  return Math.max(count, 0);
}

export const chargeText = (length: number): void => charge(Math.floor(length / CHARACTERS_PER_STEP));

/** Charges a text by its length, for what has to compare or hash it. */
export function compared<T>(value: T): T {
  if (typeof value === 'string') chargeText(value.length);
  else if (typeof value === 'bigint') {
    charge(BIGINT_STEPS);
    if (value > SMALL_BIGINT_MAX || value < -SMALL_BIGINT_MAX) surcharge(LARGE_BIGINT_STEPS);
  }
  return value;
}

/** Objects are never converted. That would call code at places that differ between versions of V8. */
export function primitive<T>(value: T): T {
  if ((typeof value === 'object' && value !== null) || typeof value === 'function')
    throw new TypeError('a list, an object or a function is used as a number or a text');
  return compared(value);
}

/** Like {@link primitive}, at the places where version 7 converts a value to a number without counting that. */
export const operand = <T>(value: T): T =>
  follows(REALM_TIME_BOUNDED) && typeof value !== 'bigint' ? primitive(value) : value;

/** Only a proxy sees both what an assignment reads and what it writes, in a pattern too. */
const CONVERTING: ProxyHandler<Record<PropertyKey, unknown>> = {
  get: (object, name) => operand(object[name]),
  set(object, name, value) {
    object[name] = operand(value);
    return true;
  },
};

/** For the object of an assignment that converts to a number. */
const converting = (object: unknown): unknown =>
  follows(REALM_TIME_BOUNDED) && Object(object) === object ? new Proxy(object as never, CONVERTING) : object;

export function sized<T>(value: T): T {
  const isTooLarge =
    typeof value === 'string'
      ? value.length > LENGTH_MAX
      : typeof value === 'bigint' && (value > BIGINT_MAX || value < -BIGINT_MAX);
  if (isTooLarge) throw new AccessLimitError();
  return value;
}

/** Returns the height of the stack with the new frame. */
export function enter(count: number, frame: number): number {
  charge(count);
  stack += frame;
  if (stack > STACK_MAX) throw new AccessLimitError();
  return stack;
}

export function leave<T>(entered: number, frame: number, result?: T): T {
  stack = entered - frame;
  return result as T;
}

/** Returns the items of anything that can be iterated. */
export function spread(value: unknown): readonly unknown[] {
  // Whatever else can be iterated has been paid for item by item.
  const items = Array.isArray(value) ? value : [...(value as Iterable<unknown>)];
  charge((items === value ? 1 : OBJECT_STEPS) * bounded(items.length));
  return items;
}

/** V8 keeps the fields of an object that are named by small numbers in a list, with all the gaps between them. */
const GAP_MAX = 2_048;

export function gapSteps(name: unknown): number {
  const index = typeof name === 'string' && !(name.charCodeAt(0) <= 0x39) ? 0 : Number(name);
  return index > 0 ? Math.floor(Math.min(index, GAP_MAX)) : 0;
}

/** Looking for the fields of a list goes through its holes too. */
export function scanned<T>(object: T): T {
  if (Array.isArray(object)) surcharge(object.length);
  return object;
}

/** Returns the names of the fields of an object, and charges for going through them. */
export function namesIn(object: object): string[] {
  const names = Object.keys(scanned(object));
  let gap = 0;
  for (const name of names) gap = Math.max(gap, gapSteps(name));
  charge(2 * OBJECT_STEPS * bounded(names.length) + gap);
  return names;
}

export function copied<T>(value: T): T {
  if (value !== null && value !== undefined) namesIn(value);
  return value;
}

/** V8 hashes a longer text by its length alone. */
export const HASHED_LENGTH_MAX = 16_383;

/** For the name of a field. A long one may be compared with each other long one. */
export function named<T>(name: T): T {
  if (typeof name === 'string' && name.length > HASHED_LENGTH_MAX && follows(REALM_TIME_BOUNDED))
    chargeText(name.length * longNames++);
  return primitive(name);
}

/** The constructors of lists and bytes allocate without being counted. */
function key(name: unknown): unknown {
  if (name === 'constructor') throw new TypeError('"constructor" cannot be a key of an object: use a Map');
  return named(name);
}

/** For a key that may be new in an object. */
export function field(name: unknown): unknown {
  charge(OBJECT_STEPS + gapSteps(key(name)));
  return name;
}

/** `Math.pow` differs in its last digit between platforms, so only exact results are allowed. */
function power(base: unknown, exponent: unknown): number | bigint {
  if (typeof base !== typeof exponent || (typeof base !== 'number' && typeof base !== 'bigint'))
    throw new TypeError('** takes two integers of the same type');
  const times = BigInt(exponent as bigint);
  const bits = BigInt(base).toString(2).length - 1;
  if (BigInt(bits) * times > BIGINT_BITS_MAX) throw new AccessLimitError();
  charge(BIGINT_BITS_MAX / OBJECT_STEPS);
  const result = sized(BigInt(base) ** times);
  return typeof base === 'bigint' ? result : Number(result);
}

/** A pattern with a rest reads this key, which lets a list charge for its holes. */
export const SCAN: unique symbol = Symbol();

/** What the instrumented code of a bundle calls. */
export const probes = {
  enter,
  leave,
  compared,
  primitive,
  sized,
  spread,
  copied,
  key,
  field,
  power,
  operand,
  converting,
  SCAN,
  held: (_before: unknown, value: unknown): { value: unknown } => ({ value }),
  left(value: unknown): unknown {
    targets.push(value);
    return primitive(value);
  },
  right(value: unknown): unknown {
    const left = targets.pop();
    if (typeof left === 'bigint' && typeof value === 'string') surcharge(DIGIT_STEPS * value.length);
    if (typeof left === 'string' && typeof value === 'bigint') surcharge(DIGIT_STEPS * left.length);
    return primitive(value);
  },
  /** Begins an iteration of a loop in the function that has `entered`. */
  repeat(count: number, entered: number): void {
    stack = entered;
    charge(count);
  },
  /** Arguments are on the stack, and count until the function returns or its loop repeats. */
  pushed(value: unknown): readonly unknown[] {
    const items = spread(value);
    enter(0, 2 * items.length);
    return items;
  },
  shift(count: unknown): unknown {
    if (typeof count === 'bigint' && (count > BIGINT_BITS_MAX || count < -BIGINT_BITS_MAX))
      throw new AccessLimitError();
    return primitive(count);
  },
  target(object: unknown): unknown {
    targets.push(object);
    return ArrayBuffer.isView(object) ? converting(object) : object;
  },
  /** A list that grew by more than one item would allocate without being counted. */
  slot(name: unknown): unknown {
    const object = targets.pop();
    if (!Array.isArray(object) && !ArrayBuffer.isView(object)) return field(name);
    if (typeof name !== 'number' || name > (object as unknown[]).length)
      throw new TypeError('a list can only be written at an index up to its length');
    charge(2);
    return name;
  },
  /** Whatever is thrown becomes an error of the host, which has a stack trace. */
  thrown(value: unknown): Error {
    const message = typeof value === 'string' ? value : (value as { readonly message?: unknown } | null)?.message;
    return new Error(typeof message === 'string' ? message : 'the module has thrown an exception');
  },
};
