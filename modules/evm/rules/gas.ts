/** Gas is free, and only limits a transaction. The costs are those of Ethereum's fork Osaka. */
import { PARAMETERS_DEFAULT } from '../../../ledger/system/validators/parameters.ts';
import type { Message } from './port.ts';

/** That of EIP-7825. A transaction has it unless a vote has raised `contracts.gasMax`. */
export const ETHEREUM_GAS_MAX = PARAMETERS_DEFAULT.gasMax;
/** Each so much gas weighs 1. Beyond the free weight of a run, each further unit of weight costs as much. */
export const GAS_PER_WEIGHT = 200;
/** A run weighs at least 1 for so much of all the gas that it has used. */
export const USED_GAS_PER_WEIGHT = 400;
/** The weight of a full block, as gas, and one more transaction. */
export const blockGasMax = (gasMax: number): number => 200_000 * USED_GAS_PER_WEIGHT + gasMax;
export const CODE_BYTE_GAS = 200;

const BASE_GAS = 21_000;

/** The tokens of EIP-7623. */
function sizeOf({ data }: Pick<Message, 'data'>): number {
  let size = data.length;
  for (let at = 0; at < data.length; at++) if (data[at] !== 0) size += 3;
  return size;
}

/** What is charged before any code runs. */
export function intrinsicGas(message: Omit<Message, 'gasLimit'>): number {
  const creation = message.to === null ? 32_000 + 2 * Math.ceil(message.data.length / 32) : 0;
  const listed = message.accessList.reduce((sum, { storageKeys }) => sum + 2_400 + 1_900 * storageKeys.length, 0);
  return BASE_GAS + 4 * sizeOf(message) + creation + listed;
}

/** The least that a transaction uses (EIP-7623). */
export const floorGas = (message: Pick<Message, 'data'>): number => BASE_GAS + 10 * sizeOf(message);

export const gasLimitMin = (message: Omit<Message, 'gasLimit'>): number =>
  Math.max(intrinsicGas(message), floorGas(message));

/** After the refund (EIP-3529). */
export const netGas = (gross: number, refund: number): number => gross - Math.min(refund, Math.floor(gross / 5));
