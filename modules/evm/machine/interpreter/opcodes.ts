/** Every instruction of the fork Osaka: its fixed gas, what it takes from the stack and leaves there, and what it does. */
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bitLength, power, signed, toIndex, wordAt, wordsIn, wrapped } from '../words.ts';
import { access, balanceOf, codeHashOf, codeOf } from './accounts.ts';
import { call, create, HASH_WORD_GAS, selfDestruct } from './calls.ts';
import type { Frame } from './frame.ts';
import { BEYOND_RETURN_DATA, INVALID_OPCODE } from './halt.ts';
import { loadSlot, loadTransient, log, storeSlot, storeTransient } from './storage.ts';
import type { Account } from './substate.ts';
import { powerWeight } from './weights.ts';

type Execute = (frame: Frame) => void;

export interface Opcode {
  readonly name: string;
  readonly gas: number;
  readonly pops: number;
  readonly pushes: number;
  /** Null for the most frequent instructions, which `interpret.ts` has in its loop. */
  readonly execute: Execute | null;
  /**
   * A basic block pays its fixed gas in advance. So whatever looks at the gas, has a weight, or can halt for another
   * reason than gas, `ends` its block. An instruction `stops` if the next one is never reached from it.
   */
  readonly flow: 'continues' | 'ends' | 'stops';
}

const COPY_WORD_GAS = 3;
const EXPONENT_BYTE_GAS = 50;

/** These make an instruction of a function from its operands, the topmost first, to its result. */
const pushing =
  (result: (frame: Frame) => bigint | number): Execute =>
  frame =>
    frame.push(BigInt(result(frame)));
const binary =
  (result: (a: bigint, b: bigint) => bigint): Execute =>
  frame =>
    frame.push(result(frame.pop(), frame.pop()));
const modular =
  (result: (a: bigint, b: bigint) => bigint): Execute =>
  frame => {
    const whole = result(frame.pop(), frame.pop());
    const modulus = frame.pop();
    frame.push(modulus === 0n ? 0n : whole % modulus);
  };

const accessed = (frame: Frame): Account => access(frame, frame.popAccount());

function exponentiate(frame: Frame): void {
  const base = frame.pop();
  const exponent = frame.pop();
  const bytes = Math.ceil(bitLength(exponent) / 8);
  frame.useGas(EXPONENT_BYTE_GAS * bytes);
  frame.weigh(powerWeight(bytes));
  frame.push(power(base, exponent));
}

function countLeadingZeros(frame: Frame): void {
  if (frame.context.environment.fork === 'cancun') throw INVALID_OPCODE;
  frame.push(BigInt(256 - bitLength(frame.pop())));
}

function hash(frame: Frame): void {
  const bytes = frame.popBytes();
  frame.useGas(HASH_WORD_GAS * wordsIn(bytes.length));
  frame.push(wordAt(keccak256(bytes), 0));
}

function storeByte(frame: Frame): void {
  const at = frame.popIndex();
  frame.expand(at, 1);
  frame.memory.storeByte(at, toIndex(frame.pop() & 0xffn));
}

/** Pops the place in the memory, the offset in the source, and the size. A null source is the memory itself. */
function copy(frame: Frame, source: Bytes | null): void {
  const at = frame.popIndex();
  const from = frame.popIndex();
  const size = frame.popIndex();
  frame.useGas(COPY_WORD_GAS * wordsIn(size));
  frame.expand(source === null ? Math.max(at, from) : at, size);
  if (source === null) frame.memory.move(from, at, size);
  else frame.memory.copyFrom(source, from, at, size);
}

function copyReturnData(frame: Frame): void {
  const { stack, height, returnData } = frame;
  if (toIndex(stack[height - 2]!) + toIndex(stack[height - 3]!) > returnData.length) throw BEYOND_RETURN_DATA;
  copy(frame, returnData);
}

function blockHash(frame: Frame): bigint {
  const { environment } = frame.context;
  const number = frame.pop();
  return number < environment.number && number >= environment.number - 256n ? environment.blockHash(number) : 0n;
}

/** No transaction of a ledger has blobs. */
function blobHash(frame: Frame): bigint {
  frame.pop();
  return 0n;
}

function invalid(): void {
  throw INVALID_OPCODE;
}

type Row = readonly [
  code: number,
  name: string,
  gas: number,
  pops: number,
  pushes: number,
  execute?: Execute | null,
  flow?: Opcode['flow'],
];

const family = (first: number, last: number, row: (n: number) => Row): Row[] =>
  Array.from({ length: last - first + 1 }, (_, at) => row(first + at));

const ROWS: readonly Row[] = [
  [0x00, 'STOP', 0, 0, 0, frame => frame.end('success', EMPTY), 'stops'],
  [0x01, 'ADD', 3, 2, 1],
  [0x02, 'MUL', 5, 2, 1],
  [0x03, 'SUB', 3, 2, 1],
  [0x04, 'DIV', 5, 2, 1],
  [0x05, 'SDIV', 5, 2, 1, binary((a, b) => (b === 0n ? 0n : wrapped(signed(a) / signed(b))))],
  [0x06, 'MOD', 5, 2, 1],
  [0x07, 'SMOD', 5, 2, 1, binary((a, b) => (b === 0n ? 0n : wrapped(signed(a) % signed(b))))],
  [0x08, 'ADDMOD', 8, 3, 1, modular((a, b) => a + b)],
  [0x09, 'MULMOD', 8, 3, 1, modular((a, b) => a * b)],
  [0x0a, 'EXP', 10, 2, 1, exponentiate, 'ends'],
  [0x0b, 'SIGNEXTEND', 5, 2, 1, binary((n, a) => (n > 30n ? a : wrapped(BigInt.asIntN(8 * toIndex(n) + 8, a))))],
  [0x10, 'LT', 3, 2, 1],
  [0x11, 'GT', 3, 2, 1],
  [0x12, 'SLT', 3, 2, 1],
  [0x13, 'SGT', 3, 2, 1],
  [0x14, 'EQ', 3, 2, 1],
  [0x15, 'ISZERO', 3, 1, 1],
  [0x16, 'AND', 3, 2, 1],
  [0x17, 'OR', 3, 2, 1],
  [0x18, 'XOR', 3, 2, 1],
  [0x19, 'NOT', 3, 1, 1],
  [0x1a, 'BYTE', 3, 2, 1, binary((n, a) => (n > 31n ? 0n : (a >> (248n - 8n * n)) & 0xffn))],
  [0x1b, 'SHL', 3, 2, 1],
  [0x1c, 'SHR', 3, 2, 1],
  [0x1d, 'SAR', 3, 2, 1, binary((n, a) => wrapped(signed(a) >> (n > 255n ? 255n : n)))],
  [0x1e, 'CLZ', 5, 1, 1, countLeadingZeros],
  [0x20, 'KECCAK256', 30, 2, 1, hash],
  [0x30, 'ADDRESS', 2, 0, 1, pushing(({ call }) => call.account.word)],
  [0x31, 'BALANCE', 0, 1, 1, pushing(frame => balanceOf(frame, accessed(frame))), 'ends'],
  [0x32, 'ORIGIN', 2, 0, 1, pushing(({ context }) => context.origin.word)],
  [0x33, 'CALLER', 2, 0, 1, pushing(({ call }) => call.caller.word)],
  [0x34, 'CALLVALUE', 2, 0, 1, pushing(({ call }) => call.value)],
  [0x35, 'CALLDATALOAD', 3, 1, 1, pushing(frame => wordAt(frame.data, frame.popIndex()))],
  [0x36, 'CALLDATASIZE', 2, 0, 1, pushing(({ data }) => data.length)],
  [0x37, 'CALLDATACOPY', 3, 3, 0, frame => copy(frame, frame.data)],
  [0x38, 'CODESIZE', 2, 0, 1, pushing(({ program }) => program!.code.length)],
  [0x39, 'CODECOPY', 3, 3, 0, frame => copy(frame, frame.program!.code)],
  [0x3a, 'GASPRICE', 2, 0, 1, pushing(({ context }) => context.environment.gasPrice)],
  [0x3b, 'EXTCODESIZE', 0, 1, 1, pushing(frame => codeOf(frame, accessed(frame)).length), 'ends'],
  [0x3c, 'EXTCODECOPY', 0, 4, 0, frame => copy(frame, codeOf(frame, accessed(frame))), 'ends'],
  [0x3d, 'RETURNDATASIZE', 2, 0, 1, pushing(({ returnData }) => returnData.length)],
  [0x3e, 'RETURNDATACOPY', 3, 3, 0, copyReturnData, 'ends'],
  [0x3f, 'EXTCODEHASH', 0, 1, 1, pushing(frame => codeHashOf(frame, accessed(frame))), 'ends'],
  [0x40, 'BLOCKHASH', 20, 1, 1, pushing(blockHash), 'ends'],
  [0x41, 'COINBASE', 2, 0, 1, pushing(({ context }) => context.substate.account(context.environment.coinbase).word)],
  [0x42, 'TIMESTAMP', 2, 0, 1, pushing(({ context }) => context.environment.timestamp)],
  [0x43, 'NUMBER', 2, 0, 1, pushing(({ context }) => context.environment.number)],
  [0x44, 'PREVRANDAO', 2, 0, 1, pushing(({ context }) => context.environment.prevRandao)],
  [0x45, 'GASLIMIT', 2, 0, 1, pushing(({ context }) => context.environment.gasLimit)],
  [0x46, 'CHAINID', 2, 0, 1, pushing(({ context }) => context.environment.chainId)],
  [0x47, 'SELFBALANCE', 5, 0, 1, pushing(frame => balanceOf(frame, frame.call.account)), 'ends'],
  [0x48, 'BASEFEE', 2, 0, 1, pushing(({ context }) => context.environment.baseFee)],
  [0x49, 'BLOBHASH', 3, 1, 1, pushing(blobHash)],
  [0x4a, 'BLOBBASEFEE', 2, 0, 1, pushing(() => 1n)],
  [0x50, 'POP', 2, 1, 0],
  [0x51, 'MLOAD', 3, 1, 1],
  [0x52, 'MSTORE', 3, 2, 0],
  [0x53, 'MSTORE8', 3, 2, 0, storeByte],
  [0x54, 'SLOAD', 0, 1, 1, loadSlot, 'ends'],
  [0x55, 'SSTORE', 0, 2, 0, storeSlot, 'ends'],
  [0x56, 'JUMP', 8, 1, 0, null, 'stops'],
  [0x57, 'JUMPI', 10, 2, 0, null, 'ends'],
  [0x58, 'PC', 2, 0, 1],
  [0x59, 'MSIZE', 2, 0, 1, pushing(({ memory }) => memory.size)],
  [0x5a, 'GAS', 2, 0, 1, pushing(({ gas }) => gas), 'ends'],
  [0x5b, 'JUMPDEST', 1, 0, 0],
  [0x5c, 'TLOAD', 100, 1, 1, loadTransient],
  [0x5d, 'TSTORE', 100, 2, 0, storeTransient, 'ends'],
  [0x5e, 'MCOPY', 3, 3, 0, frame => copy(frame, null)],
  ...family(0, 32, n => [0x5f + n, `PUSH${n}`, n === 0 ? 2 : 3, 0, 1]),
  ...family(1, 16, n => [0x7f + n, `DUP${n}`, 3, n, n + 1]),
  ...family(1, 16, n => [0x8f + n, `SWAP${n}`, 3, n + 1, n + 1]),
  ...family(0, 4, n => [0xa0 + n, `LOG${n}`, 375 * (n + 1), n + 2, 0, frame => log(frame, n), 'ends']),
  [0xf0, 'CREATE', 32_000, 3, 1, frame => create(frame, 'CREATE'), 'ends'],
  [0xf1, 'CALL', 0, 7, 1, frame => call(frame, 'CALL'), 'ends'],
  [0xf2, 'CALLCODE', 0, 7, 1, frame => call(frame, 'CALLCODE'), 'ends'],
  [0xf3, 'RETURN', 0, 2, 0, frame => frame.end('success', frame.popBytes()), 'stops'],
  [0xf4, 'DELEGATECALL', 0, 6, 1, frame => call(frame, 'DELEGATECALL'), 'ends'],
  [0xf5, 'CREATE2', 32_000, 4, 1, frame => create(frame, 'CREATE2'), 'ends'],
  [0xfa, 'STATICCALL', 0, 6, 1, frame => call(frame, 'STATICCALL'), 'ends'],
  [0xfd, 'REVERT', 0, 2, 0, frame => frame.end('reverted', frame.popBytes()), 'stops'],
  [0xff, 'SELFDESTRUCT', 5_000, 1, 0, selfDestruct, 'stops'],
];

/** By their byte. */
export const OPCODES: readonly Opcode[] = Array.from({ length: 256 }, (_, byte) => {
  const row: Row = ROWS.find(([code]) => code === byte) ?? [byte, 'INVALID', 0, 0, 0, invalid, 'stops'];
  const [, name, gas, pops, pushes, execute = null, flow = 'continues'] = row;
  return { name, gas, pops, pushes, execute, flow };
});
