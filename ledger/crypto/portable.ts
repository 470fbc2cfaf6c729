/**
 * The {@link Crypto} port in plain TypeScript on noble. Browsers use it, and the tests use it as the reference for
 * `native.ts`.
 */

import type { ECDSA } from '@noble/curves/abstract/weierstrass.js';
import { ed25519 } from '@noble/curves/ed25519.js';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { sha256 as nobleSha256, sha512 } from '@noble/hashes/sha2.js';
import { type Bytes, concatBytes, fromBinaryString, fromHex, toHex, utf8 } from '../types/bytes.ts';
import { HASH_LENGTH, type Hash, isPublicKey, type PublicKey } from '../types/ids.ts';
import { SIGNATURE_BYTES } from '../types/transaction.ts';
import { KEY_TYPE_BYTES, type SecretKey, type SignatureClaim, type Spans } from './port.ts';

export function sha256(...parts: readonly Bytes[]): Bytes {
  return nobleSha256(parts.length === 1 ? parts[0]! : concatBytes(...parts));
}

export function sha256Hex(...parts: readonly Bytes[]): Hash {
  return toHex(sha256(...parts)) as Hash;
}

function toBinaryString(bytes: Bytes): string {
  let text = '';
  for (const byte of bytes) text += String.fromCharCode(byte);
  return text;
}

export const binaryStrings = (bytes: Bytes, spans: Spans): string[] =>
  Array.from({ length: spans.length / 2 }, (_, i) => toBinaryString(bytes.subarray(spans[2 * i], spans[2 * i + 1])));

export function sha256Binary(data: string | Bytes): string {
  return toBinaryString(nobleSha256(typeof data === 'string' ? fromBinaryString(data) : data));
}

export function sha256Each(prefix: Bytes, bytes: Bytes, spans: Spans): Bytes {
  const digests: Bytes[] = [];
  for (let i = 0; i < spans.length; i += 2) digests.push(sha256(prefix, bytes.subarray(spans[i], spans[i + 1])));
  return concatBytes(...digests);
}

export const hexDigests = (digests: Bytes): Hash[] =>
  Array.from({ length: digests.length / HASH_LENGTH }, (_, i) => toHex(digests, HASH_LENGTH * i, HASH_LENGTH) as Hash);

export function sha256Text(text: string): string {
  return sha256Binary(utf8(text));
}

/**
 * Sign the SHA-256 of the message, encode signatures as 64 bytes r ‖ s, and accept only the lower of the two valid s.
 */
const ECDSA_FORM = { prehash: true, lowS: true, format: 'compact' } as const;

function verifyClaim({ key, message, signature, isCofactored = false }: SignatureClaim): boolean {
  if (!isPublicKey(key) || signature.length !== SIGNATURE_BYTES) return false;
  const point = fromHex(key)!.subarray(1);
  try {
    if (key.startsWith(KEY_TYPE_BYTES.ed25519)) return verifyEd25519(point, message, signature, isCofactored);
    return (key.startsWith(KEY_TYPE_BYTES.p256) ? p256 : secp256k1).verify(signature, message, point, ECDSA_FORM);
  } catch {
    // The library throws if the bytes are not a valid point or scalar. For the caller this is just an invalid
    // signature.
    return false;
  }
}

export const verify = (key: PublicKey, message: Bytes, signature: Bytes): boolean =>
  verifyClaim({ key, message, signature });

export const verifyEach = (claims: readonly SignatureClaim[]): boolean[] => claims.map(verifyClaim);

const { Point } = ed25519;

/**
 * RFC 8032 §5.1.7 with the conditions of libsodium: A and R canonical and not of small order, S below the order
 * of the group. The library's own `verify` decides differently on hundreds of published edge cases.
 */
function verifyEd25519(key: Bytes, message: Bytes, signature: Bytes, isCofactored: boolean): boolean {
  const encodedR = signature.subarray(0, 32);
  const s = littleEndian(signature.subarray(32));
  if (s >= Point.Fn.ORDER) return false;
  const a = Point.fromBytes(key);
  const r = Point.fromBytes(encodedR);
  if (a.isSmallOrder() || r.isSmallOrder()) return false;
  const k = littleEndian(sha512(concatBytes(encodedR, key, message))) % Point.Fn.ORDER;
  const difference = Point.BASE.multiplyUnsafe(s).subtract(a.multiplyUnsafe(k)).subtract(r);
  return isCofactored ? difference.isSmallOrder() : difference.is0();
}

function littleEndian(bytes: Bytes): bigint {
  return BigInt(`0x${toHex(bytes.toReversed())}`);
}

/**
 * Signs with ed25519 (RFC 8032), or ECDSA with the nonce of RFC 6979 and the lower s. Throws if `key` is not a scalar
 * of its curve.
 */
export function sign(key: SecretKey, message: Bytes): Bytes {
  if (key.type === 'ed25519') return ed25519.sign(message, key.secret);
  return curveOf(key).sign(message, key.secret, ECDSA_FORM);
}

export function publicKeyOf(key: SecretKey): PublicKey {
  const point = key.type === 'ed25519' ? ed25519.getPublicKey(key.secret) : curveOf(key).getPublicKey(key.secret, true);
  return `${KEY_TYPE_BYTES[key.type]}${toHex(point)}` as PublicKey;
}

function curveOf(key: SecretKey): ECDSA {
  return key.type === 'p256' ? p256 : secp256k1;
}
