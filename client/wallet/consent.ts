/** Consents to move an account to another member, as base64 text that people can pass on. */

import { fromBase64 } from '../../ledger/module/json.ts';
import { type Consent, consent, consentPayload, type Move } from '../../ledger/system/members/consent.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { toBase64 } from '../transactions/transaction-file.ts';
import { publicKeyFor, type Signed, type SigningKey, withSignatureOf } from './signing-key.ts';

/** Signs the consent of one key to a move. Valid until `move.until`, on the network `chainId` alone. */
export const signConsent = <K extends SigningKey>(key: K, chainId: ChainId, move: Move): Signed<K, Consent> =>
  withSignatureOf(key, consentPayload(chainId, move), signature => ({
    key: publicKeyFor(key),
    until: move.until,
    signature,
  }));

/** Encodes a consent as base64. */
export const consentText = (signed: Consent): string => toBase64(encode(consent, signed));

/** Decodes the text of a consent; null if it is not one. The signature is not verified. */
export function parseConsent(text: string): Consent | null {
  const bytes = fromBase64(text.trim());
  const decoded = bytes && decode(consent, bytes);
  return decoded?.ok ? decoded.value : null;
}
