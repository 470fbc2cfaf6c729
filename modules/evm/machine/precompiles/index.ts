import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Environment, Hex } from '../../rules/port.ts';
import { addressIn } from '../words.ts';
import { blake2f } from './blake2f.ts';
import { blsG1Add, blsG1Multiply, blsG2Add, blsG2Multiply, blsMapToG1, blsMapToG2, blsPairing } from './bls12-381.ts';
import { bn254Add, bn254Multiply, bn254Pairing } from './bn254.ts';
import { identity, ripemd160, sha256 } from './hashes.ts';
import { modexp, modexpOfCancun } from './modexp.ts';
import type { Precompile } from './precompile.ts';
import { ecrecover, p256Verify } from './signatures.ts';

export type { Precompile };

/** It verifies KZG proofs about blobs, which a ledger does not have. */
const pointEvaluation: Precompile = { gas: () => 0, weight: () => 0, run: () => null };

/** Whether Ethereum would check a proof. It refuses input of any other length, too. */
export const isPointEvaluation = (precompile: Precompile, input: Bytes): boolean =>
  precompile === pointEvaluation && input.length === 192;

const CANCUN = {
  1: ecrecover,
  2: sha256,
  3: ripemd160,
  4: identity,
  5: modexpOfCancun,
  6: bn254Add,
  7: bn254Multiply,
  8: bn254Pairing,
  9: blake2f,
  10: pointEvaluation,
};

const OSAKA = {
  ...CANCUN,
  5: modexp,
  11: blsG1Add,
  12: blsG1Multiply,
  13: blsG2Add,
  14: blsG2Multiply,
  15: blsPairing,
  16: blsMapToG1,
  17: blsMapToG2,
  256: p256Verify,
};

const byAddress = (byNumber: Record<number, Precompile>): ReadonlyMap<Hex, Precompile> =>
  new Map(Object.entries(byNumber).map(([number, precompile]) => [addressIn(BigInt(number)), precompile]));

export const PRECOMPILES: Record<Environment['fork'], ReadonlyMap<Hex, Precompile>> = {
  cancun: byAddress(CANCUN),
  osaka: byAddress(OSAKA),
};
