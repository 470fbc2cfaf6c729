/**
 * Code, decoded for `interpret.ts` as far as it has run. Each item of the stream has a {@link Step} in its lowest byte,
 * and an operand in the others. A basic block begins with a BLOCK, which checks the stack and pays the fixed gas for
 * all of its instructions.
 */

import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { wordAt } from '../words.ts';
import type { DecodedCode } from './frame.ts';
import { INVALID_JUMP } from './halt.ts';
import { OPCODES } from './opcodes.ts';

/** They are numbered without gaps, so that V8 makes a table of the `switch`. */
const STEPS = {
  /** Its operand has the items that it needs on the stack in 11 bits, and above them how many it adds. The gas follows. */
  BLOCK: 0,
  /** Goes on at a position of the stream. */
  GOTO: 1,
  /** Calls the `execute` of an opcode. */
  EXECUTE: 2,
  /** The same, for an opcode that ends its block. */
  EXECUTE_LAST: 3,
  TRACE: 4,
  /** A PUSH and the jump after it. */
  JUMP_TO: 5,
  JUMPI_TO: 6,
  JUMP: 7,
  JUMPI: 8,
  PUSH: 9,
  DUP: 10,
  SWAP: 11,
  POP: 12,
  ADD: 13,
  MUL: 14,
  SUB: 15,
  DIV: 16,
  MOD: 17,
  LT: 18,
  GT: 19,
  SLT: 20,
  SGT: 21,
  EQ: 22,
  ISZERO: 23,
  AND: 24,
  OR: 25,
  XOR: 26,
  NOT: 27,
  SHL: 28,
  SHR: 29,
  MLOAD: 30,
  MSTORE: 31,
} as const;

export type Step = typeof STEPS;

export const STACK_MAX = 1_024;
const JUMP = 0x56;
const JUMPI = 0x57;
const PC = 0x58;
const JUMPDEST = 0x5b;
const PUSH0 = 0x5f;
const PUSH32 = 0x7f;
/** A block of one instruction: TRACE, BLOCK, its gas, the instruction, and GOTO. */
const ITEMS_PER_INSTRUCTION_MAX = 5;
/** In `starts`, for a JUMPDEST that is not decoded yet. */
const UNDECODED = -1;

/** The step of each opcode, apart from those that push a constant. */
const ITEMS = Int32Array.from(OPCODES, ({ name, pops, execute, flow }, byte) => {
  if (execute !== null) return (flow === 'continues' ? STEPS.EXECUTE : STEPS.EXECUTE_LAST) | (byte << 8);
  return STEPS[name.replace(/\d+$/, '') as keyof Step] | (pops << 8);
});

const BYTE_VALUES = Array.from({ length: 256 }, (_, byte) => BigInt(byte));

const immediateBytes = (byte: number): number => (byte > PUSH0 && byte <= PUSH32 ? byte - PUSH0 : 0);

export class Program implements DecodedCode {
  readonly code: Bytes;
  /** Execution begins at position 1. */
  readonly stream: Int32Array;
  readonly constants: bigint[] = [];
  /** The position of each JUMPDEST in the stream, by its place in the code; 0 for other places. */
  readonly #starts: Int32Array;
  /** A traced program has a TRACE and a block for each instruction. */
  readonly #isTraced: boolean;
  #length = 1;

  constructor(code: Bytes, isTraced: boolean) {
    this.code = code;
    this.#isTraced = isTraced;
    this.#starts = new Int32Array(code.length);
    let instructions = 0;
    for (let pc = 0; pc < code.length; pc += 1 + immediateBytes(code[pc]!)) {
      if (code[pc] === JUMPDEST) this.#starts[pc] = UNDECODED;
      instructions++;
    }
    this.stream = new Int32Array(1 + ITEMS_PER_INSTRUCTION_MAX * (instructions + 1));
    this.#decodeFrom(0);
  }

  /** Returns the position of a jump's destination. */
  destination(pc: number): number {
    const position = pc < this.#starts.length ? this.#starts[pc]! : 0;
    if (position > 0) return position;
    if (position === 0) throw INVALID_JUMP;
    this.#decodeFrom(pc);
    return this.#starts[pc]!;
  }

  /** Decodes the blocks that follow each other without a jump, so nothing is decoded twice. */
  #decodeFrom(first: number): void {
    for (let pc: number | null = first; pc !== null;) {
      const isDestination = this.code[pc] === JUMPDEST;
      if (isDestination && this.#starts[pc] !== UNDECODED) {
        this.#emit(STEPS.GOTO, this.#starts[pc]!);
        return;
      }
      if (isDestination) this.#starts[pc] = this.#length;
      if (this.#isTraced) this.#emit(STEPS.TRACE, pc);
      pc = this.#decodeBlock(pc);
    }
  }

  /** Returns the place of the next block, or null if execution cannot run into it. */
  #decodeBlock(first: number): number | null {
    const { code, stream } = this;
    const header = this.#length;
    this.#length += 2;
    let gas = 0;
    let height = 0;
    let heightMin = 0;
    let growth = 0;
    for (let pc = first; ;) {
      // Code ends with a STOP.
      const byte = pc < code.length ? code[pc]! : 0;
      const { gas: ownGas, pops, pushes, flow } = OPCODES[byte]!;
      gas += ownGas;
      heightMin = Math.max(heightMin, pops - height);
      height += pushes - pops;
      growth = Math.max(growth, height);
      this.#decodeInstruction(pc, byte, header + 2);
      pc += 1 + immediateBytes(byte);
      if (flow === 'continues' && code[pc] !== JUMPDEST && !this.#isTraced) continue;
      const bounds = Math.min(heightMin, STACK_MAX + 1) | (Math.min(growth, STACK_MAX + 1) << 11);
      stream[header] = STEPS.BLOCK | (bounds << 8);
      stream[header + 1] = gas;
      return flow === 'stops' ? null : pc;
    }
  }

  #decodeInstruction(pc: number, byte: number, blockStart: number): void {
    const { code, stream, constants } = this;
    const previous = this.#length > blockStart ? stream[this.#length - 1]! : 0;
    if ((byte === JUMP || byte === JUMPI) && (previous & 0xff) === STEPS.PUSH) {
      this.#length--;
      this.#emit(byte === JUMP ? STEPS.JUMP_TO : STEPS.JUMPI_TO, Math.min(Number(constants.pop()), code.length));
    } else if (byte === PC || (byte >= PUSH0 && byte <= PUSH32)) {
      this.#emit(STEPS.PUSH, constants.push(this.#constantAt(pc, byte)) - 1);
    } else if (byte !== JUMPDEST) stream[this.#length++] = ITEMS[byte]!;
  }

  #constantAt(pc: number, byte: number): bigint {
    if (byte === PC) return BigInt(pc);
    const size = immediateBytes(byte);
    if (size > 1) return wordAt(this.code, pc + 1, size);
    return size === 0 ? 0n : BYTE_VALUES[this.code[pc + 1] ?? 0]!;
  }

  #emit(step: number, operand: number): void {
    this.stream[this.#length++] = step | (operand << 8);
  }
}
