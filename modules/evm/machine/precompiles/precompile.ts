import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { bytesOf } from '../../rules/addresses.ts';

export interface Precompile {
  /** Its time must not depend on the length of the input, which a call gets for nothing. */
  gas(input: Bytes): number;
  /** What it weighs besides its gas. The numbers are rules of the ledger (../../SPEC.md). */
  weight(gas: number, input: Bytes): number;
  /** Returns null for invalid input. The input is a view of the caller's memory, which the output must not be. */
  run(input: Bytes): Bytes | null;
}

export const perThousandGas =
  (weight: number): Precompile['weight'] =>
  gas =>
    Math.floor((gas * weight) / 1_000);

/** A part of the input, in which bytes beyond the end count as 0. */
export function padded(input: Bytes, at: number, length: number): Bytes {
  const part = new Uint8Array(length);
  part.set(input.subarray(at, at + length));
  return part;
}

export const bytesOfNumber = (value: bigint, length: number): Bytes =>
  bytesOf(`0x${value.toString(16).padStart(2 * length, '0')}`);

/** Divides the input into items of one length; null if some bytes are left over. */
export function itemsIn(input: Bytes, length: number): Bytes[] | null {
  if (input.length % length !== 0) return null;
  return Array.from({ length: input.length / length }, (_, at) => input.subarray(at * length, (at + 1) * length));
}
