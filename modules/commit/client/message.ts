/** The signed message that agents exchange under `3pc`. */

import { verify } from '#crypto';
import { publicKeyFor, type Signed, type SigningKey, withSignatureOf } from '../../../client/wallet/signing-key.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { decode, encode, fixed, oneOf, struct, uint } from '../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../ledger/types/domain-tags.ts';
import { type PublicKey, publicKey } from '../../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../../ledger/types/transaction.ts';
import { PHASES, type Standing } from '../protocol/standing.ts';
import { type Terms, termsCodec } from '../rules/terms.ts';

/** More than a message with the longest terms. */
export const MESSAGE_BYTES_MAX = 4_096;

export interface Message {
  readonly terms: Terms;
  readonly from: Address;
  readonly standing: Standing;
}

/** A journal stores it as an integer of 32 bits. */
const round = uint(2 ** 30);
const messageCodec = struct<Message>({
  terms: termsCodec,
  from: address,
  standing: struct<Standing>({ phase: oneOf(PHASES), elected: round, attempt: round }),
});
const signedCodec = struct({ message: messageCodec, key: publicKey, signature: fixed(SIGNATURE_BYTES) });

const signingBytes = (message: Message): Bytes =>
  concatBytes(tagPrefix('quorate/commit/standing/1', message.terms.ledger), encode(messageCodec, message));

export const sealMessage = <K extends SigningKey>(key: K, message: Message): Signed<K, Bytes> =>
  withSignatureOf(key, signingBytes(message), signature =>
    encode(signedCodec, { message, key: publicKeyFor(key), signature }),
  );

/** Returns a message with the key that has signed it; null if the bytes are anything else. */
export function openMessage(bytes: Bytes): (Message & { readonly key: PublicKey }) | null {
  const signed = decode(signedCodec, bytes);
  if (!signed.ok) return null;
  const { message, key, signature } = signed.value;
  return verify(key, signingBytes(message), signature) ? { ...message, key } : null;
}
