/** Encodes arguments that people have typed, on the command line or into a page. */
import { type AbiParameter, BaseError, encodeAbiParameters } from 'viem';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Hex } from '../rules/port.ts';

/** Turns the name of a wallet, account or token into its address. */
export type ReadAddress = (text: string) => Hex;

const usageError = (message: string, hint: string): FaultError => new FaultError({ code: 'USAGE', message, hint });

/** Lists and tuples are JSON. Anything else is text, also inside of those. */
function argumentOf(parameter: AbiParameter, given: unknown, readAddress: ReadAddress): unknown {
  const { type } = parameter;
  const wrong = (must: string) => usageError(`${JSON.stringify(given)} is no ${type}`, `write ${must}`);
  const itemType = /^(.+)\[\d*\]$/.exec(type)?.[1];
  if (itemType !== undefined || 'components' in parameter) {
    let list = given;
    try {
      // Numbers stay text, because doubles would round them.
      if (typeof given === 'string')
        list = JSON.parse(given, (_, value, found?: { source: string }) =>
          typeof value === 'number' ? found!.source : value,
        );
    } catch {}
    const parts = itemType === undefined ? (parameter as { components: readonly AbiParameter[] }).components : null;
    if (!Array.isArray(list) || (parts && list.length !== parts.length))
      throw wrong(`a JSON array${parts ? ` of ${parts.length} values` : ', such as [1, 2]'}`);
    return list.map((item, at) => argumentOf(parts?.[at] ?? { ...parameter, type: itemType! }, item, readAddress));
  }
  if (typeof given === 'object') throw wrong('a single value');
  const text = String(given);
  if (type === 'address') return readAddress(text);
  if (type === 'bool' && !/^(true|false)$/.test(text)) throw wrong('true or false');
  if (/^u?int/.test(type) && !/^(-?\d+|0x[\da-f]+)$/i.test(text)) throw wrong('a whole number, in base units');
  if (type.startsWith('bytes') && !/^0x([\da-f]{2})*$/i.test(text)) throw wrong('0x and pairs of hex digits');
  return type === 'bool' ? text === 'true' : /^u?int/.test(type) ? BigInt(text) : text;
}

export function encodeArguments(
  inputs: readonly AbiParameter[],
  given: readonly string[],
  readAddress: ReadAddress,
): Hex {
  const list = inputs.map(({ type, name }) => `${type} ${name ?? ''}`.trim()).join(', ');
  if (given.length !== inputs.length)
    throw usageError(`it takes ${inputs.length} arguments, not ${given.length}`, `they are: ${list || 'none'}`);
  const values = inputs.map((input, at) => argumentOf(input, given[at], readAddress));
  try {
    return encodeAbiParameters(inputs, values);
  } catch (error) {
    throw error instanceof BaseError ? usageError(error.shortMessage, `the arguments are: ${list}`) : error;
  }
}
