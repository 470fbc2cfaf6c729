import { p256 } from '@noble/curves/nist.js';
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { recover } from '../../../../ledger/crypto/recovery.ts';
import { concatBytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { wordAt } from '../words.ts';
import { bytesOfNumber, type Precompile, padded } from './precompile.ts';

export const ecrecover: Precompile = {
  gas: () => 3_000,
  weight: () => 60,
  run(input) {
    const v = wordAt(input, 32);
    const key = v === 27n || v === 28n ? recover(padded(input, 0, 32), padded(input, 64, 64), v === 27n ? 0 : 1) : null;
    return key === null ? EMPTY : keccak256(key).fill(0, 0, 12);
  },
};

/** EIP-7951. */
export const p256Verify: Precompile = {
  gas: () => 6_900,
  weight: () => 2_000,
  run(input) {
    if (input.length !== 160) return EMPTY;
    const key = concatBytes(Uint8Array.of(4), input.subarray(96));
    const isValid = p256.verify(input.subarray(32, 96), input.subarray(0, 32), key, { prehash: false, lowS: false });
    return isValid ? bytesOfNumber(1n, 32) : EMPTY;
  },
};
