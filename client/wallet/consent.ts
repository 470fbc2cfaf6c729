/** Consents to move an account to another member, as base64 text that people can pass on. */
import { publicKeyOf, sign } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Consent, consent, consentPayload, type Move } from '../../ledger/system/members/consent.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { fromBase64, toBase64 } from '../transactions/transaction-file.ts';

/** Signs the consent of one key to a move. Valid until `move.until`, on the network `chainId` alone. */
export const signConsent = (key: SecretKey, chainId: ChainId, move: Move): Consent => ({
  key: publicKeyOf(key),
  until: move.until,
  signature: sign(key, consentPayload(chainId, move)),
});

/** Encodes a consent as base64. */
export const consentText = (signed: Consent): string => toBase64(encode(consent, signed));

/** Decodes the text of a consent; null if it is not one. The signature is not verified. */
export function parseConsent(text: string): Consent | null {
  const bytes = fromBase64(text.trim());
  const decoded = bytes && decode(consent, bytes);
  return decoded?.ok ? decoded.value : null;
}
