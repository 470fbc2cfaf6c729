/** As much of Solidity's ABI as the native contracts need. */
import type { Context } from '../../../../ledger/module/operation.ts';
import { type Bytes, concatBytes, EMPTY, fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import { Unanswered } from '../../../supply/rules/answers.ts';
import { bytesOf, hexOf } from '../addresses.ts';
import type { Hex, Log, NativeCall, NativeResult, Weigh } from '../port.ts';

const WORD = 32;
export const ERROR_SELECTOR = '0x08c379a0';

export const wordOf = (value: bigint | Hex): Hex =>
  `0x${BigInt(value)
    .toString(16)
    .padStart(2 * WORD, '0')}`;

/** A word, or the content of a `string` or of `bytes`. */
type Field = bigint | Bytes;

const encodeWord = (value: bigint | number): Bytes => bytesOf(wordOf(BigInt(value)));

function encodeFields(fields: readonly Field[]): Bytes {
  const heads: Bytes[] = [];
  const tails: Bytes[] = [];
  let offset = WORD * fields.length;
  for (const field of fields) {
    heads.push(encodeWord(typeof field === 'bigint' ? field : offset));
    if (typeof field === 'bigint') continue;
    const padding = new Uint8Array(-field.length & (WORD - 1));
    tails.push(encodeWord(field.length), field, padding);
    offset += WORD + field.length + padding.length;
  }
  return concatBytes(...heads, ...tails);
}

const encodeText = (text: string): Bytes => encodeFields([utf8(text)]);

export const returnWord = (value: bigint | Hex, logs: readonly Log[] = []): NativeResult => ({
  isReverted: false,
  output: bytesOf(wordOf(value)),
  logs,
});

export const returnText = (text: string): NativeResult => ({ isReverted: false, output: encodeText(text), logs: [] });

/** For a struct of which at least one field is no word. */
export const returnStruct = (fields: readonly Field[]): NativeResult => ({
  isReverted: false,
  output: concatBytes(encodeWord(WORD), encodeFields(fields)),
  logs: [],
});

/** Solidity's `Error(string)`. */
export const errorOutput = (reason: string): Bytes => concatBytes(bytesOf(ERROR_SELECTOR), encodeText(reason));

export const revert = (reason: string): NativeResult => ({ isReverted: true, output: errorOutput(reason), logs: [] });

/** The arguments of a call, by position. One that is missing or malformed throws {@link BadArgument}. */
export interface Arguments {
  number(position: number): bigint;
  address(position: number): Hex;
  bytes(position: number): Bytes;
  text(position: number): string;
}

class BadArgument extends Error {}

/** Ends a native call with {@link revert} of its message. */
export class Reverted extends Error {}

export function argumentsIn(data: Bytes): Arguments {
  function read(offset: bigint, length: bigint): Bytes {
    if (offset + length > data.length) throw new BadArgument();
    return data.subarray(Number(offset), Number(offset + length));
  }
  const wordAt = (offset: bigint): bigint => BigInt(hexOf(read(offset, BigInt(WORD))));
  const number = (position: number): bigint => wordAt(BigInt(position * WORD));
  const bytes = (position: number): Bytes => read(number(position) + BigInt(WORD), wordAt(number(position)));
  return {
    number,
    bytes,
    address(position) {
      if (number(position) >> 160n !== 0n) throw new BadArgument();
      return `0x${wordOf(number(position)).slice(-40)}`;
    },
    text(position) {
      const text = fromUtf8(bytes(position));
      if (text === null) throw new BadArgument();
      return text;
    },
  };
}

export interface NativeContext
  extends Pick<Context, 'chainId' | 'state' | 'height' | 'time' | 'limits' | 'rulesVersion'> {
  /** Set only for a run that is not recorded: whether a node passes on this answer of version 6 about a recall. */
  readonly isRightAnswer?: (answer: boolean, uri: string, member: string | null, weigh: Weigh) => boolean;
}

/** The functions of a native contract, by selector. */
export type Functions = Readonly<Record<Hex, (args: Arguments) => NativeResult>>;

/** Like Solidity, it reverts without data if there is no such function or an argument is malformed. */
export function dispatch(functions: Functions, { data }: NativeCall): NativeResult {
  try {
    const result = functions[hexOf(data.subarray(0, 4))]?.(argumentsIn(data.subarray(4)));
    if (result) return result;
  } catch (error) {
    if (error instanceof Reverted || error instanceof Unanswered) return revert(error.message);
    if (!(error instanceof BadArgument)) throw error;
  }
  return { isReverted: true, output: EMPTY, logs: [] };
}
