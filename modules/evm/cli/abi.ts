/** Encodes and decodes by Solidity's ABI, with viem. Import it dynamically: most commands never need it. */

import {
  type Abi,
  type AbiFunction,
  concat,
  decodeAbiParameters,
  decodeErrorResult,
  decodeEventLog,
  erc20Abi,
  isAddress,
  parseAbiItem,
  toFunctionSelector,
  toFunctionSignature,
} from 'viem';
import { type Fields, usageError } from '../../../cli/module.ts';
import { orNull } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { encodeArguments, type ReadAddress } from '../abi/arguments.ts';
import { parametersIn, typesOf } from '../abi/parameters.ts';
import type { RecordedLog } from '../rules/events.ts';
import type { Hex } from '../rules/port.ts';

export type Items = readonly unknown[];

export const ERC20: Items = erc20Abi;

/** Mixed case is a checksum (EIP-55). */
export const hasRightChecksum = (address: string): boolean => isAddress(address) || !/[a-f]/.test(address);

/** Those items of a stranger's ABI that can be used. Of two with one signature, the first stays. */
export function wellFormed(abi: Items): Items {
  const usable = new Map<string, unknown>();
  for (const item of abi.map(Object)) {
    const inputs = parametersIn(item.inputs);
    if (typeof item.name !== 'string' || inputs === null || parametersIn(item.outputs ?? []) === null) continue;
    const key = `${item.type} ${item.name}${typesOf(inputs)}`;
    if (!usable.has(key)) usable.set(key, { outputs: [], ...item });
  }
  return [...usable.values()];
}

/**
 * Finds a function by its name or signature. A signature needs no ABI, and takes its results from one if it has none.
 */
export function findFunction(
  abi: Items,
  wanted: string,
  argumentCount: number,
  abiHint = 'give --abi FILE',
): AbiFunction {
  const all = (abi as Abi).filter(item => item.type === 'function');
  const signature = `${abiHint}, or a signature such as 'balanceOf(address) returns (uint256)'`;
  if (wanted.includes('(')) {
    const given = orNull(() => parseAbiItem(`function ${wanted.replace(/^function /, '')}` as string) as AbiFunction);
    const spelled = given === null ? wanted.replaceAll(' ', '') : toFunctionSignature(given);
    const found = given?.outputs.length ? given : (all.find(item => toFunctionSignature(item) === spelled) ?? given);
    if (found === null) throw usageError(`${wanted} is not the signature of a function`, signature);
    return found;
  }
  const named = all.filter(item => item.name === wanted);
  const fitting = named.length > 1 ? named.filter(item => item.inputs.length === argumentCount) : named;
  if (fitting.length === 1) return fitting[0]!;
  if (named.length > 0)
    throw usageError(
      `${wanted} is overloaded`,
      `name one of ${named.map(each => toFunctionSignature(each)).join(', ')}`,
    );
  const names = all.map(item => item.name);
  const hint = all.length === 0 ? signature : didYouMean(wanted, names, `the functions are: ${names.join(', ')}`);
  throw usageError(`the function ${wanted} is not known`, hint);
}

export const encodeCall = (item: AbiFunction, given: readonly string[], readAddress: ReadAddress): Hex =>
  concat([toFunctionSelector(item), encodeArguments(item.inputs, given, readAddress)]);

export function encodeDeployment(abi: Items, code: Hex, given: readonly string[], readAddress: ReadAddress): Hex {
  const inputs = (abi as Abi).find(item => item.type === 'constructor')?.inputs ?? [];
  return concat([code, encodeArguments(inputs, given, readAddress)]);
}

/** Integers become decimal strings, whatever their size. */
const plain = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value ?? null, (_, part) => (/^(bigint|number)$/.test(typeof part) ? String(part) : part)));

/** One value, or a list of several. The bytes as they are if the ABI does not describe them. */
export function decodeResult({ outputs }: AbiFunction, output: Hex): unknown {
  const values = outputs.length === 0 ? null : orNull(() => decodeAbiParameters(outputs, output));
  if (values === null) return output === '0x' ? null : output;
  return plain(values.length === 1 ? values[0] : values);
}

/** A custom error, a reason or a panic, as it would be written in Solidity. */
export function revertText(abi: Items, data: Hex): string {
  const error = orNull(() => decodeErrorResult({ abi: abi as Abi, data }));
  if (error === null) return data === '0x' ? 'no reason' : data;
  return `${error.errorName}(${JSON.stringify(plain(error.args ?? [])).slice(1, -1)})`;
}

export function decodeLog(abi: Items, log: RecordedLog): Fields {
  const { address, topics, data } = log;
  const known = [abi, ERC20].map(items =>
    orNull(() => decodeEventLog({ abi: items as Abi, topics: topics as [Hex], data })),
  );
  const event = known.find(each => each !== null);
  return event ? { address, event: event.eventName, arguments: plain(event.args ?? {}) } : { address, topics, data };
}
