/** Modular exponentiation: EIP-198, with the prices of EIP-2565 in Cancun, and EIP-7823 and EIP-7883 in Osaka. */

import { pow } from '@noble/curves/abstract/modular.js';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { hexOf } from '../../rules/addresses.ts';
import { bitLength, wordAt } from '../words.ts';
import { bytesOfNumber, type Precompile, padded } from './precompile.ts';

const HEADER_BYTES = 96;
const OPERAND_BYTES_MAX = 1_024;

interface Lengths {
  readonly base: number;
  readonly exponent: number;
  readonly modulus: number;
}

const lengthsIn = (input: Bytes): Lengths => ({
  base: Number(wordAt(input, 0)),
  exponent: Number(wordAt(input, 32)),
  modulus: Number(wordAt(input, 64)),
});

const limbsOf = ({ base, modulus }: Lengths): number => Math.ceil(Math.max(base, modulus) / 8);

/** `perByte` counts for each byte of the exponent after the first 32. */
function iterationsOf(input: Bytes, { base, exponent }: Lengths, perByte: number): number {
  const head = wordAt(input, HEADER_BYTES + base, Math.min(exponent, 32));
  return Math.max(1, perByte * Math.max(0, exponent - 32) + Math.max(0, bitLength(head) - 1));
}

const numberIn = (bytes: Bytes): bigint => (bytes.length === 0 ? 0n : BigInt(hexOf(bytes)));

function run(input: Bytes): Bytes {
  const { base, exponent, modulus } = lengthsIn(input);
  if (modulus === 0) return EMPTY;
  const operand = (at: number, length: number): bigint => numberIn(padded(input, HEADER_BYTES + at, length));
  const divisor = operand(base + exponent, modulus);
  return bytesOfNumber(divisor <= 1n ? 0n : pow(operand(0, base) % divisor, operand(base, exponent), divisor), modulus);
}

/** A multiplication of BigInts has a fixed cost that gas leaves out. */
function weight(gas: number, input: Bytes): number {
  const lengths = lengthsIn(input);
  const { base, exponent, modulus } = lengths;
  return Math.floor(iterationsOf(input, lengths, 8) / 4 + gas / 200 + (base + exponent + modulus) / 16);
}

export const modexp: Precompile = {
  gas(input) {
    const lengths = lengthsIn(input);
    if (Math.max(lengths.base, lengths.exponent, lengths.modulus) > OPERAND_BYTES_MAX) return Number.POSITIVE_INFINITY;
    const limbs = limbsOf(lengths);
    return Math.max(500, (limbs <= 4 ? 16 : 2 * limbs ** 2) * iterationsOf(input, lengths, 16));
  },
  weight,
  run,
};

/** Only the published vectors run under Cancun, so it needs no weight. */
export const modexpOfCancun: Precompile = {
  gas(input) {
    const lengths = lengthsIn(input);
    return Math.max(200, Math.floor((limbsOf(lengths) ** 2 * iterationsOf(input, lengths, 8)) / 3));
  },
  weight: () => 0,
  run,
};
