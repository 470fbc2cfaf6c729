/**
 * Signed messages, which prove that somebody holds a key. The signature covers the tag `quorate/message/1`, with its
 * length in front, and the message. The tag keeps it from being valid for a transaction. It contains no chain id,
 * because a key is the same on every network.
 */

import { verify } from '#crypto';
import { accountAddress } from '../../ledger/crypto/keys.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import type { Address } from '../../ledger/types/address.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { decode, encode, fixed, struct, text } from '../../ledger/types/codec.ts';
import type { Tag } from '../../ledger/types/domain-tags.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import { type KeySignature, SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';
import { toBase64 } from '../transactions/transaction-file.ts';
import { publicKeyFor, type Signed, type SigningKey, withSignatureOf } from './signing-key.ts';

const TAG = encode(text(64), 'quorate/message/1' satisfies Tag);

const keySignature = struct<KeySignature>({ key: publicKey, signature: fixed(SIGNATURE_BYTES) });

/** Signs a message. Returns the signature and the public key as base64; with a key in a vault, a promise of that. */
export function signMessage<K extends SigningKey>(key: K, message: Bytes): Signed<K, string> {
  return withSignatureOf(key, concatBytes(TAG, message), signature =>
    toBase64(encode(keySignature, { key: publicKeyFor(key), signature })),
  );
}

/**
 * Verifies a signature of {@link signMessage}, and returns the public key that signed `message`. With an `address`, the
 * key must also be the only key that the address was made of. The account may have other keys by now: `account_get` has
 * those that count.
 *
 * Returns the fault SIGNATURE_MALFORMED, SIGNATURE_INVALID or KEY_NOT_OF_ADDRESS if it is not valid.
 */
export function verifyMessage(text: string, message: Bytes, address: Address | null): Result<PublicKey, Fault> {
  const bytes = fromBase64(text.trim());
  const decoded = bytes && decode(keySignature, bytes);
  if (decoded === null || !decoded.ok)
    return refuse(
      'SIGNATURE_MALFORMED',
      'this is not the signature of a message',
      'pass everything that quorate wallet sign printed',
    );
  const { key, signature } = decoded.value;
  if (!verify(key, concatBytes(TAG, message), signature))
    return refuse('SIGNATURE_INVALID', 'the signature is not for this message', 'compare the message byte for byte');
  if (address !== null && accountAddress(1, [key]) !== address)
    return refuse(
      'KEY_NOT_OF_ADDRESS',
      `the message was signed by another key than that of ${address}`,
      'an account with several keys, or with new ones, is checked by its keys on the ledger: quorate members accounts',
    );
  return ok(key);
}

const refuse = (code: string, message: string, hint: string) => err({ code, message, hint });
