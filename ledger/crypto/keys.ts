/** The text form of public keys, and the address of an account that a set of keys controls. */
import { sha256 } from '#crypto';
import { ACCOUNT_KIND, ADDRESS_VERSION, type Address, addressText } from '../types/address.ts';
import { assert } from '../types/assert.ts';
import { compareText, concatBytes } from '../types/bytes.ts';
import { ascending, encode, struct, text, uint } from '../types/codec.ts';
import type { Tag } from '../types/domain-tags.ts';
import { isPublicKey, type PublicKey, publicKey } from '../types/ids.ts';
import { SIGNATURES_MAX } from '../types/transaction.ts';
import { KEY_TYPE_BYTES, type KeyType } from './port.ts';

const TYPES = new Map(Object.entries(KEY_TYPE_BYTES).map(([type, byte]) => [byte, type as KeyType]));

export function keyTypeOf(key: PublicKey): KeyType {
  const type = TYPES.get(key.slice(0, 2));
  assert(type, 'unknown key type');
  return type;
}

/** Returns `ed25519:` and 64 hex digits, or `p256:` or `secp256k1:` and 66 hex digits (SEC 1, compressed). */
export function publicKeyText(key: PublicKey): string {
  return `${keyTypeOf(key)}:${key.slice(2)}`;
}

/**
 * Parses the text form that {@link publicKeyText} returns; null for any other text. The signature verifier checks
 * whether the bytes are a point of the curve.
 */
export function parsePublicKey(value: string): PublicKey | null {
  const colon = value.indexOf(':');
  const type = value.slice(0, Math.max(colon, 0));
  if (!Object.hasOwn(KEY_TYPE_BYTES, type)) return null;
  const key = KEY_TYPE_BYTES[type as KeyType] + value.slice(colon + 1);
  return isPublicKey(key) ? key : null;
}

/** The keys of an account, and how many of them must sign: possibly all. */
export const holdersFields = {
  threshold: uint(SIGNATURES_MAX),
  keys: ascending(publicKey, SIGNATURES_MAX, compareText),
};
const holders = struct(holdersFields);

const ACCOUNT_TAG = encode(text(64), 'quorate/account/1' satisfies Tag);

/**
 * Returns the address of the account that any `threshold` of `keys` control. The order of the keys does not matter.
 * Requires 1 ≤ threshold ≤ keys ≤ 16 and no duplicate keys.
 *
 * This is the only tagged hash without a chain id, so an address is the same on every network. An organisation can
 * publish its address before a network exists, and a wallet can show it without knowing a network. Signatures for one
 * network are still invalid on another, because signed data contains the chain id.
 */
export function accountAddress(threshold: number, keys: readonly PublicKey[]): Address {
  assert(threshold >= 1 && threshold <= keys.length, 'threshold is not between 1 and the number of keys');
  const hash = sha256(ACCOUNT_TAG, encode(holders, { threshold, keys: keys.toSorted(compareText) }));
  return addressText(concatBytes(Uint8Array.of(ADDRESS_VERSION, ACCOUNT_KIND), hash));
}
