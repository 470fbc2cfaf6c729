/**
 * The cost of a signature is the time that verifying it takes, in ed25519 signatures. Nodes bound by it how much may
 * wait and how much goes into a block: the signatures of one transaction can cost a hundred times as much as those of
 * another (docs/decisions/signatures.md). No rule of the ledger depends on it.
 */
import type { PublicKey } from './ids.ts';

const P256_COST = 2;
const SECP256K1_COST = 8;
/** libsecp256k1 recovers a signer four times as fast as Node verifies a signature on that curve. */
const RECOVERY_COST = 2;

/** Takes the place of the type of a key, for a signature that yields its signer. */
export const RECOVERABLE = 'ff';

/** Returns the cost of a signature by this key: at least 1. */
export function costOfSignature(key: PublicKey): number {
  const type = key[1];
  if (type === '1') return 1;
  if (type === '2') return P256_COST;
  return key.startsWith(RECOVERABLE) ? RECOVERY_COST : SECP256K1_COST;
}

/** Returns the cost of the signatures of a transaction. One without any is an envelope, whose signer is recovered. */
export function costOfSignatures(keys: readonly PublicKey[]): number {
  let cost = 0;
  for (const key of keys) cost += costOfSignature(key);
  return cost || RECOVERY_COST;
}
