/** Decodes data from somebody who is not trusted. Time and result grow no faster than the data. */
import { decodeAbiParameters } from 'viem';
import { fromUtf8 } from '../../../ledger/types/bytes.ts';
import { bytesOf } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';
import { jsonOf, type Parameter } from './parameters.ts';

/** Integers are decimal, and addresses and bytes are hex. Arrays and structs are lists. */
export type Value = string | boolean | readonly Value[];

/** The library would show what is not there: it cuts an address to its size, and repairs a string. */
function rawType(type: string): string {
  if (type === 'address' || type.startsWith('uint')) return 'uint256';
  if (type.startsWith('int')) return 'int256';
  if (type === 'function') return 'bytes24';
  return type === 'string' ? 'bytes' : type;
}

function elementaryOf(type: string, raw: unknown): Value {
  if (typeof raw !== 'bigint') return type === 'string' ? (fromUtf8(bytesOf(raw as Hex)) ?? misfit()) : (raw as Value);
  const bits = type === 'address' ? 160 : Number(/\d+/.exec(type)![0]);
  if (raw !== (type.startsWith('int') ? BigInt.asIntN(bits, raw) : BigInt.asUintN(bits, raw))) misfit();
  return type === 'address' ? `0x${raw.toString(16).padStart(40, '0')}` : String(raw);
}

function misfit(): never {
  throw new RangeError('the data does not fit');
}

/** Names are repeated for each struct of an array. */
const NAME_LENGTH_PER_BYTE = 4;

/** Null if the data does not fit the parameters. That includes offsets which use the same bytes again and again. */
export function decodeValues(parameters: readonly Parameter[], data: Hex): readonly Value[] | null {
  let bytesLeft = data.length / 2 - 1;
  let namesLeft = NAME_LENGTH_PER_BYTE * bytesLeft;

  function toValue({ name, type, list, components }: Parameter, raw: unknown): Value {
    if (list?.length === null) bytesLeft -= 32;
    if (!list && !components) bytesLeft -= type === 'string' || type === 'bytes' ? 31 + (raw as Hex).length / 2 : 32;
    if (!list) namesLeft -= name.length;
    if (bytesLeft < 0 || namesLeft < 0) misfit();
    if (!Array.isArray(raw)) return elementaryOf(type, raw);
    return raw.map((item, at) => toValue(list ? list.item : components![at]!, item));
  }

  if (parameters.length === 0) return [];
  try {
    const types = parameters.map(parameter => jsonOf(parameter, rawType));
    return decodeAbiParameters(types, data).map((raw, at) => toValue(parameters[at]!, raw));
  } catch {
    return null;
  }
}
