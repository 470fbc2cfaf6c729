/** Ed25519 signatures whose points have a part of small order, which no ordinary signer makes. */
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import { identify, transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';

const { BASE, Fn } = ed25519.Point;

export const TORSION = ED25519_TORSION_SUBGROUP.map(hex => ed25519.Point.fromHex(hex));

/** Signs for the key `a`, which is `secret`·B apart from its torsion. R gets the torsion at this position. */
export function signWithTorsion(a: Bytes, secret: bigint, message: Bytes, torsion: number): Bytes {
  const nonce = Fn.create(bytesToNumberLE(sha512(concatBytes(numberToBytesLE(secret, 32), message))));
  const r = BASE.multiply(nonce).add(TORSION[torsion]!).toBytes();
  const k = bytesToNumberLE(sha512(concatBytes(r, a, message)));
  return concatBytes(r, numberToBytesLE(Fn.create(nonce + k * secret), 32));
}

/** Replaces the only signature of a transaction by one that is valid by the cofactored rule, and not by the strict. */
export function signedWithTorsion({ body, id, signatures }: IdentifiedTransaction, key: SecretKey) {
  const { pointBytes, scalar } = ed25519.utils.getExtendedPublicKey(key.secret);
  const signature = signWithTorsion(pointBytes, scalar, transactionSigningBytes(body.chainId, id), 1);
  return identify({ body, signatures: [{ key: signatures[0]!.key, signature }] });
}
