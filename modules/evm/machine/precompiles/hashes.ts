import { createRIPEMD160 } from 'hash-wasm';
import { sha256 as hashOf } from '#crypto';
import { type Bytes, concatBytes } from '../../../../ledger/types/bytes.ts';
import { wordsIn } from '../words.ts';
import type { Precompile } from './precompile.ts';

const ripemd = await createRIPEMD160();

const byWords = (baseGas: number, wordGas: number, run: (input: Bytes) => Bytes): Precompile => ({
  gas: input => baseGas + wordGas * wordsIn(input.length),
  weight: () => 2,
  run,
});

export const sha256 = byWords(60, 12, input => hashOf(input));
export const ripemd160 = byWords(600, 120, input =>
  concatBytes(new Uint8Array(12), ripemd.init().update(input).digest('binary')),
);
export const identity = byWords(15, 3, input => input.slice());
