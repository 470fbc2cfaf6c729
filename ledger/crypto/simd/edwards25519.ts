/**
 * The points of Ed25519 in extended coordinates, two at a time, with the complete formulas of Hisil, Wong, Carter and
 * Dawson (2008). Everything is kept at fixed addresses of one memory.
 */
import { numberToBytesLE } from '@noble/curves/utils.js';
import {
  add,
  FIELD_BYTES,
  fieldFunctions,
  LIMBS,
  MULTIPLY,
  PAIR_BYTES,
  PRIME,
  SQUARE,
  subtract,
  VECTOR_BYTES,
  writeFieldConstants,
  writeNumber,
} from './field25519.ts';
import { addIntegers, type Code, call, compile, get, integer, load, pick, set, store } from './wasm.ts';

/** The offsets of the coordinates of two points, each of which is a pair. */
export const [X, Y, Z, T] = [0, PAIR_BYTES, 2 * PAIR_BYTES, 3 * PAIR_BYTES];
export const POINTS_BYTES = 4 * PAIR_BYTES;

/**
 * An entry is a single point that is ready to be added: y − x, y + x, y − x, 2dxy and −2dxy, each with its limbs next
 * to each other. The same five numbers, from the second on, are the entry of the negated point.
 */
export const NUMBER_BYTES = PAIR_BYTES / 2;
export const ENTRY_BYTES = 5 * NUMBER_BYTES;

/** A group is so many pairs. Their multiplications do not wait for each other, so the processor overlaps them. */
export const GROUP_PAIRS = 4;

const D = 37095705934669439343138083508754565189542113879843219016388785533085940283555n;
const ROOT_OF_MINUS_ONE = 19681161376707505956807079304988542015446066515923890162744021073123829784752n;

let used = Math.ceil(FIELD_BYTES / 64) * 64;

/** Returns the address of a new part of the memory. Call it only while modules are loaded. */
export function reserve(bytes: number): number {
  used += bytes;
  return used - bytes;
}

export const CONSTANTS = {
  one: reserve(PAIR_BYTES),
  d: reserve(PAIR_BYTES),
  twiceD: reserve(PAIR_BYTES),
  rootOfMinusOne: reserve(PAIR_BYTES),
} as const;
export const NEUTRAL = reserve(POINTS_BYTES);
/** The two points to which `addEntries` adds. */
export const RUNNING_SUM = reserve(POINTS_BYTES);

/** A fixed address, or an offset from the address in a parameter. */
type Place = number | readonly [parameter: number, offset: number];

// Intermediate results, with the letters of the paper.
const pair = (): number => reserve(PAIR_BYTES);
const [A, B, C, E, F, G, H] = [pair(), pair(), pair(), pair(), pair(), pair(), pair()];
const [DIFFERENCE, SUM, PRODUCT] = [pair(), pair(), pair()];
/** Local vectors, which follow the parameters. */
const [U, V] = [3, 4];

const shifted = (place: Place, by: number): Place =>
  typeof place === 'number' ? place + by : [place[0], place[1] + by];
const addressOf = (place: Place): Code =>
  typeof place === 'number' ? integer(place) : addIntegers(get(place[0]), integer(place[1]));
const read = (place: Place, at: number): Code =>
  typeof place === 'number' ? load(place + at) : load(place[1] + at, get(place[0]));
const forLimbs = (code: (at: number) => Code, count = LIMBS): Code =>
  Array.from({ length: count }, (_, i) => code(VECTOR_BYTES * i));
const forPairs = (code: (at: number) => Code): Code =>
  Array.from({ length: GROUP_PAIRS }, (_, i) => code(PAIR_BYTES * i));
const multiplied = (...places: readonly [Place, Place, Place]): Code => call(MULTIPLY, ...places.map(addressOf));
const squared = (...places: readonly [Place, Place]): Code => call(SQUARE, ...places.map(addressOf));

const sumAndDifference = (sum: number, difference: number, left: readonly Place[], right: Place): Code =>
  forLimbs(at => [
    set(U, add(...left.map(term => read(term, at)))),
    set(V, read(right, at)),
    store(sum + at, add(get(U), get(V))),
    store(difference + at, subtract(get(U), get(V))),
  ]);

/** The last step of all formulas. */
const coordinates = (result: Place): Code => [
  multiplied(shifted(result, X), E, F),
  multiplied(shifted(result, Y), G, H),
  multiplied(shifted(result, T), E, H),
  multiplied(shifted(result, Z), F, G),
];

/** Adds the points with y − x in DIFFERENCE, y + x in SUM and 2dxy in PRODUCT. `z` is the product of both Z. */
const addition = (to: Place, z: Place): Code => [
  multiplied(C, shifted(to, T), PRODUCT),
  sumAndDifference(B, A, [shifted(to, Y)], shifted(to, X)),
  multiplied(A, A, DIFFERENCE),
  multiplied(B, B, SUM),
  sumAndDifference(H, E, [B], A),
  sumAndDifference(G, F, [z, z], C),
  coordinates(to),
];

const FLOAT_BYTES = [0, 1, 2, 3, 4, 5, 6, 7];

/** Makes a pair of the numbers at this offset in the entries of the first two parameters. */
const interleave = (to: number, offset: number): Code =>
  forLimbs(
    at => [
      set(U, load(offset + at, get(0))),
      set(V, load(offset + at, get(1))),
      store(to + 2 * at, pick(get(U), get(V), FLOAT_BYTES, 0, 2)),
      store(to + 2 * at + VECTOR_BYTES, pick(get(U), get(V), FLOAT_BYTES, 1, 3)),
    ],
    LIMBS / 2,
  );

const doubling = (): Code => [
  forLimbs(at => store(E + at, add(read([0, X], at), read([0, Y], at)))),
  squared(A, [0, X]),
  squared(B, [0, Y]),
  squared(C, [0, Z]),
  squared(E, E),
  sumAndDifference(H, G, [A], B),
  forLimbs(at => [
    store(E + at, subtract(read(H, at), read(E, at))),
    store(F + at, add(read(C, at), read(C, at), read(G, at))),
  ]),
  coordinates([0, 0]),
];

const define = <Name extends string>(name: Name, parameters: number, ...code: Code) =>
  ({ name, parameters, vectors: V + 1 - parameters, code }) as const;

/** All parameters are addresses. Except in `addEntries`, the first is that of the result. */
const curveFunctions = () => [
  ...fieldFunctions(),
  define(
    'addEntries',
    2,
    interleave(DIFFERENCE, 0),
    interleave(SUM, NUMBER_BYTES),
    interleave(PRODUCT, 3 * NUMBER_BYTES),
    addition(RUNNING_SUM, RUNNING_SUM + Z),
  ),
  define(
    'addPoints',
    2,
    sumAndDifference(SUM, DIFFERENCE, [[1, Y]], [1, X]),
    multiplied(PRODUCT, [1, T], CONSTANTS.twiceD),
    multiplied([0, Z], [0, Z], [1, Z]),
    addition([0, 0], [0, Z]),
  ),
  define('doublePoints', 1, doubling()),
  define(
    'multiplyGroups',
    3,
    forPairs(at => multiplied([0, at], [1, at], [2, at])),
  ),
  define(
    'multiplyGroupByPair',
    3,
    forPairs(at => multiplied([0, at], [1, at], [2, 0])),
  ),
  define(
    'squareGroup',
    2,
    forPairs(at => squared([0, at], [1, at])),
  ),
];

type FunctionName = ReturnType<typeof curveFunctions>[number]['name'];

export interface Curve {
  /** The memory. The index of a number is its address divided by 8, plus 1 for the second of a pair. */
  readonly floats: Float64Array;
  readonly run: Readonly<Record<FunctionName, (...addresses: number[]) => void>>;
}

export function createCurve(): Curve {
  const { memory, run } = compile<FunctionName>(curveFunctions(), used);
  const floats = new Float64Array(memory);
  writeFieldConstants(floats);
  const constants = [
    [CONSTANTS.one, 1n],
    [CONSTANTS.d, D],
    [CONSTANTS.twiceD, (2n * D) % PRIME],
    [CONSTANTS.rootOfMinusOne, ROOT_OF_MINUS_ONE],
    [NEUTRAL + Y, 1n],
    [NEUTRAL + Z, 1n],
  ] as const;
  for (const [address, value] of constants)
    for (const lane of [0, 1]) writeNumber(numberToBytesLE(value, 32), 0, floats, address / 8 + lane);
  return { floats, run };
}
