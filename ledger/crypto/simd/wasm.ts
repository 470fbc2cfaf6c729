/**
 * Assembles small WebAssembly modules (WebAssembly Core Specification 3.0) for computations on vectors of 128 bits,
 * which JavaScript does not have. The source code that generates them is all there is to review: no compiler and no
 * binary file.
 */

/**
 * Instructions that leave one value on the stack, or none. They are composed as nested arrays and flattened at the end.
 */
export type Code = readonly (number | Code)[];
const flat = (code: Code): number[] => (code as readonly number[]).flat(Number.POSITIVE_INFINITY);

/** LEB128, the encoding of unsigned integers. */
const leb = (value: number): Code => (value < 0x80 ? [value] : [(value & 0x7f) | 0x80, leb(value >>> 7)]);
/** An integer constant, not negative. The encoding is signed, so the last byte must be less than 64. */
export const integer = (value: number): Code => {
  const signed = (rest: number): Code => (rest < 0x40 ? [rest] : [(rest & 0x7f) | 0x80, signed(rest >>> 7)]);
  return [0x41, signed(value)];
};

export const addIntegers = (left: Code, right: Code): Code => [left, right, 0x6a];

/** The instructions for vectors that modules use, by their names in the specification. */
const VECTOR_INSTRUCTIONS = {
  'v128.load': 0x00,
  'v128.store': 0x0b,
  'i8x16.shuffle': 0x0d,
  'v128.or': 0x50,
  'v128.xor': 0x51,
  'v128.bitselect': 0x52,
  'i32x4.shl': 0xab,
  'i32x4.shr_u': 0xad,
  'i32x4.add': 0xae,
  'f64x2.add': 0xf0,
  'f64x2.sub': 0xf1,
  'f64x2.mul': 0xf2,
  'f64x2.relaxed_madd': 0x107,
} as const;
export const vector = (name: keyof typeof VECTOR_INSTRUCTIONS): Code => [0xfd, leb(VECTOR_INSTRUCTIONS[name])];
/** Combines any number of terms with an instruction that takes two. */
export const joined =
  (operation: Code) =>
  (...terms: readonly Code[]): Code =>
    terms.map((term, i) => (i === 0 ? term : [term, operation]));
export const xor = joined(vector('v128.xor'));

/** Parameters and vectors of a function are numbered together, parameters first. */
export const get = (local: number): Code => [0x20, leb(local)];
export const set = (local: number, value: Code): Code => [value, 0x21, leb(local)];

const ZERO = integer(0);
/** Loads a vector from the constant address `at`, or from that many bytes after `base`. */
export const load = (at: number, base = ZERO): Code => [base, vector('v128.load'), 0, leb(at)];
export const store = (at: number, value: Code, base = ZERO): Code => [base, value, vector('v128.store'), 0, leb(at)];

export const copyMemory = (to: Code, from: Code, count: Code): Code => [to, from, count, 0xfc, 10, 0, 0];

/**
 * Builds a vector from parts of two vectors. `bytes` lists the bytes of a part in the order in which they are taken;
 * the parts of both vectors are numbered together.
 */
export const pick = (left: Code, right: Code, bytes: readonly number[], ...parts: readonly number[]): Code => [
  left,
  right,
  vector('i8x16.shuffle'),
  parts.map(part => bytes.map(offset => bytes.length * part + offset)),
];

/** A function without result. Other code of its module calls it by its position. */
export interface WasmFunction {
  readonly name: string;
  /** Number of parameters, which are integers. */
  readonly parameters: number;
  /** Number of local variables, which are vectors. */
  readonly vectors: number;
  readonly code: Code;
}

export const call = (position: number, ...parameters: readonly Code[]): Code => [parameters, 0x10, leb(position)];

const PAGE_BYTES = 64 * 1024;

/** Missing in the type definitions of Node. */
declare const WebAssembly: {
  readonly Module: new (code: Uint8Array<ArrayBuffer>) => object;
  readonly Instance: new (module: object) => { readonly exports: unknown };
};

/** Compiles functions that share a memory of at least `bytes`. Returns them by name. */
export function compile<Name extends string>(
  functions: readonly (WasmFunction & { readonly name: Name })[],
  bytes: number,
): { readonly memory: ArrayBuffer; readonly run: Readonly<Record<Name, (...parameters: number[]) => void>> } {
  const INTEGER = 0x7f;
  const VECTOR = 0x7b;
  const FUNCTION = 0x60;
  const END = 0x0b;
  const sized = (...content: Code): Code => {
    const whole = flat(content);
    return [leb(whole.length), whole];
  };
  const list = (items: readonly Code[]): Code => sized(leb(items.length), items);
  const text = (value: string): Code => sized(...[...value].map(character => character.charCodeAt(0)));
  const sections: Code = [
    [1, list(functions.map(({ parameters }) => [FUNCTION, parameters, new Array(parameters).fill(INTEGER), 0]))],
    [3, list(functions.map((_, i) => leb(i)))],
    [5, list([[0, leb(Math.ceil(bytes / PAGE_BYTES))]])],
    [7, list([[text('memory'), 2, 0], ...functions.map(({ name }, i): Code => [text(name), 0, leb(i)])])],
    [10, list(functions.map(({ vectors, code }) => sized(1, leb(vectors), VECTOR, code, END)))],
  ];
  const module = new WebAssembly.Module(new Uint8Array(flat([0x00, 0x61, 0x73, 0x6d, 1, 0, 0, 0, sections])));
  const { memory, ...run } = new WebAssembly.Instance(module).exports as { memory: { buffer: ArrayBuffer } };
  return { memory: memory.buffer, run: run as unknown as Record<Name, () => void> };
}
