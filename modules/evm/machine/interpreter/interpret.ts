/** The loop that executes a frame's program. It has the frequent instructions, and leaves the others to `opcodes.ts`. */

import { SIGN_BIT, toIndex, WORD_BYTES, WORD_MAX } from '../words.ts';
import type { Frame } from './frame.ts';
import { STACK_OVERFLOW, STACK_UNDERFLOW } from './halt.ts';
import { OPCODES } from './opcodes.ts';
import { STACK_MAX, type Step } from './program.ts';

/** A frame pauses after about so much gas, so that a node can run a long call in slices. */
const SLICE_GAS = 200_000;
const TRACED_SLICE_GAS = 4_000;

const truncated = (value: bigint): bigint => (value > WORD_MAX ? value & WORD_MAX : value);

function trace(frame: Frame, pc: number): void {
  const { program, gas, depth, stack, height, memory, returnData } = frame;
  const { name, gas: fixedGas } = OPCODES[program!.code[pc] ?? 0]!;
  frame.context.isStepping = frame.context.tracer!.step!({
    pc,
    name,
    gas,
    fixedGas,
    refund: frame.context.substate.refund,
    returnData,
    depth,
    stack,
    height,
    memory: () => memory.view(0, memory.size),
  });
}

/** Returns when the frame has ended, waits for a callee, or pauses. The cases must be literals to become a table. */
export function interpret(frame: Frame): void {
  const { stack, memory } = frame;
  const program = frame.program!;
  const { stream, constants } = program;
  const pauseBelow = frame.gas - (frame.context.isStepping ? TRACED_SLICE_GAS : SLICE_GAS);
  let position = frame.position;
  /** The index of the topmost item. */
  let top = frame.height - 1;
  for (;;) {
    const item = stream[position++]!;
    const operand = item >> 8;
    switch (item & 0xff) {
      case 0 satisfies Step['BLOCK']:
        if (frame.gas < pauseBelow) {
          frame.position = position - 1;
          frame.height = top + 1;
          return;
        }
        if (top + 1 < (operand & 0x7ff)) throw STACK_UNDERFLOW;
        if (top + (operand >> 11) >= STACK_MAX) throw STACK_OVERFLOW;
        frame.useGas(stream[position++]!);
        break;
      case 1 satisfies Step['GOTO']:
        position = operand;
        break;
      case 2 satisfies Step['EXECUTE']:
        frame.height = top + 1;
        OPCODES[operand]!.execute!(frame);
        top = frame.height - 1;
        break;
      case 3 satisfies Step['EXECUTE_LAST']:
        frame.height = top + 1;
        frame.position = position;
        OPCODES[operand]!.execute!(frame);
        frame.settle();
        if (frame.outcome !== null || frame.callee !== null) return;
        top = frame.height - 1;
        break;
      case 4 satisfies Step['TRACE']:
        frame.height = top + 1;
        if (frame.context.isStepping) trace(frame, operand);
        break;
      case 5 satisfies Step['JUMP_TO']:
        position = program.destination(operand);
        break;
      case 6 satisfies Step['JUMPI_TO']:
        if (stack[top--] !== 0n) position = program.destination(operand);
        break;
      case 7 satisfies Step['JUMP']:
        position = program.destination(toIndex(stack[top--]!));
        break;
      case 8 satisfies Step['JUMPI']:
        top -= 2;
        if (stack[top + 1] !== 0n) position = program.destination(toIndex(stack[top + 2]!));
        break;
      case 9 satisfies Step['PUSH']:
        stack[++top] = constants[operand]!;
        break;
      case 10 satisfies Step['DUP']:
        top++;
        stack[top] = stack[top - operand]!;
        break;
      case 11 satisfies Step['SWAP']: {
        const other = stack[top + 1 - operand]!;
        stack[top + 1 - operand] = stack[top]!;
        stack[top] = other;
        break;
      }
      case 12 satisfies Step['POP']:
        top--;
        break;
      case 13 satisfies Step['ADD']:
        top--;
        stack[top] = truncated(stack[top + 1]! + stack[top]!);
        break;
      case 14 satisfies Step['MUL']:
        top--;
        stack[top] = truncated(stack[top + 1]! * stack[top]!);
        break;
      case 15 satisfies Step['SUB']: {
        top--;
        const difference = stack[top + 1]! - stack[top]!;
        stack[top] = difference < 0n ? difference & WORD_MAX : difference;
        break;
      }
      case 16 satisfies Step['DIV']:
        top--;
        if (stack[top] !== 0n) stack[top] = stack[top + 1]! / stack[top]!;
        break;
      case 17 satisfies Step['MOD']:
        top--;
        if (stack[top] !== 0n) stack[top] = stack[top + 1]! % stack[top]!;
        break;
      case 18 satisfies Step['LT']:
        top--;
        stack[top] = stack[top + 1]! < stack[top]! ? 1n : 0n;
        break;
      case 19 satisfies Step['GT']:
        top--;
        stack[top] = stack[top + 1]! > stack[top]! ? 1n : 0n;
        break;
      case 20 satisfies Step['SLT']:
        top--;
        stack[top] = (stack[top + 1]! ^ SIGN_BIT) < (stack[top]! ^ SIGN_BIT) ? 1n : 0n;
        break;
      case 21 satisfies Step['SGT']:
        top--;
        stack[top] = (stack[top + 1]! ^ SIGN_BIT) > (stack[top]! ^ SIGN_BIT) ? 1n : 0n;
        break;
      case 22 satisfies Step['EQ']:
        top--;
        stack[top] = stack[top + 1] === stack[top] ? 1n : 0n;
        break;
      case 23 satisfies Step['ISZERO']:
        stack[top] = stack[top] === 0n ? 1n : 0n;
        break;
      case 24 satisfies Step['AND']:
        top--;
        stack[top] = stack[top + 1]! & stack[top]!;
        break;
      case 25 satisfies Step['OR']:
        top--;
        stack[top] = stack[top + 1]! | stack[top]!;
        break;
      case 26 satisfies Step['XOR']:
        top--;
        stack[top] = stack[top + 1]! ^ stack[top]!;
        break;
      case 27 satisfies Step['NOT']:
        stack[top] = stack[top]! ^ WORD_MAX;
        break;
      case 28 satisfies Step['SHL']:
        top--;
        stack[top] = stack[top + 1]! > 255n ? 0n : truncated(stack[top]! << stack[top + 1]!);
        break;
      case 29 satisfies Step['SHR']:
        top--;
        stack[top] = stack[top + 1]! > 255n ? 0n : stack[top]! >> stack[top + 1]!;
        break;
      case 30 satisfies Step['MLOAD']: {
        const at = toIndex(stack[top]!);
        frame.expand(at, WORD_BYTES);
        stack[top] = memory.load(at);
        break;
      }
      case 31 satisfies Step['MSTORE']: {
        const at = toIndex(stack[top]!);
        frame.expand(at, WORD_BYTES);
        memory.store(at, stack[top - 1]!);
        top -= 2;
        break;
      }
    }
  }
}
