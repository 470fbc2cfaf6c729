/** Recovers the key of an ECDSA signature: with libsecp256k1 where it loads, and with noble elsewhere. */
import { createRequire } from 'node:module';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { type Bytes, concatBytes } from '../types/bytes.ts';
import { keccak256 } from './keccak.ts';
import type { RecoverableSignature } from './port.ts';

/** Returns the 64 bytes of the public key; null if there is none. `signature` is r ‖ s, and s may be high. */
export type Recover = (hash: Bytes, signature: Bytes, parity: 0 | 1) => Bytes | null;

type Attempt = (...args: Parameters<Recover>) => Bytes;

const orNull =
  (attempt: Attempt): Recover =>
  (...args) => {
    try {
      return attempt(...args).subarray(1);
    } catch {
      return null;
    }
  };

export const recoverPortably: Recover = orNull((hash, signature, parity) =>
  secp256k1.Signature.fromBytes(concatBytes(Uint8Array.of(parity), signature), 'recovered')
    .recoverPublicKey(hash)
    .toBytes(false),
);

function load(): Recover | null {
  try {
    // The main entry would fall back to yet another implementation.
    const { ecdsaRecover } = createRequire(import.meta.url)('secp256k1/bindings');
    return orNull((hash, signature, parity) => ecdsaRecover(signature, parity, hash, false));
  } catch {
    return null;
  }
}

let loaded: Recover | undefined;

/** The library is loaded at the first use: most commands never need it. */
export const recover: Recover = (...args) => {
  loaded ??= load() ?? recoverPortably;
  return loaded(...args);
};

/** Returns the signer's address, which is the last 20 bytes of the hash of its key; null if there is no such key. */
export function recoverSigner({ message, signature }: RecoverableSignature): Bytes | null {
  const key = recover(keccak256(message), signature.subarray(0, 64), signature[64] as 0 | 1);
  return key && keccak256(key).slice(12);
}
