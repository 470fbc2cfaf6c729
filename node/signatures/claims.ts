/** Checks claims of all kinds, on this thread or in a worker: signatures by keys, and those that yield their signer. */

import { verifyEach } from '#crypto';
import type { RecoverableSignature, SignatureClaim } from '../../ledger/crypto/port.ts';
import { recoverSigner } from '../../ledger/crypto/recovery.ts';
import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { RECOVERABLE } from '../../ledger/types/signature-cost.ts';

/** Whether a claim is true. For a valid one that names no signer, the signer's address. */
export type CheckResult = boolean | Bytes;

/** The address of the signer follows the type, if one is claimed. */
export const recoveryClaim = ({ message, signature }: RecoverableSignature, signer?: Bytes): SignatureClaim => ({
  key: (RECOVERABLE + (signer ? toHex(signer) : '')) as PublicKey,
  message,
  signature,
});

const isRecoverable = ({ key }: SignatureClaim): boolean => key.startsWith(RECOVERABLE);

function recover(claim: SignatureClaim): CheckResult {
  const signer = recoverSigner(claim);
  if (signer === null) return false;
  return claim.key === RECOVERABLE ? signer : claim.key === RECOVERABLE + toHex(signer);
}

export function checkClaims(claims: readonly SignatureClaim[]): CheckResult[] {
  if (!claims.some(isRecoverable)) return verifyEach(claims);
  const byKeys = verifyEach(claims.filter(claim => !isRecoverable(claim))).values();
  return claims.map(claim => (isRecoverable(claim) ? recover(claim) : byKeys.next().value!));
}
