/**
 * Verifies Ed25519 signatures with libsodium, by the strict rule or the cofactored one, and in batches by the latter
 * (docs/protocol/encoding.md). All that is valid by the strict rule is valid by the cofactored one.
 */
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { numberToBytesLE } from '@noble/curves/utils.js';
import { type Bytes, fromHex, writeHex } from '../types/bytes.ts';
import type { PublicKey } from '../types/ids.ts';
import { SIGNATURE_BYTES } from '../types/transaction.ts';
import type { SignatureClaim } from './port.ts';
import { BATCH_MAX, SignatureBatch } from './simd/ed25519.ts';
import { isFused } from './simd/field25519.ts';
import { type Sodium, view } from './sodium.ts';

/** libsodium verifies fewer signatures sooner. */
export const BATCH_MIN = 6;

const PRIME = numberToBytesLE(ed25519.Point.Fp.ORDER, 32);
const ORDER = numberToBytesLE(ed25519.Point.Fn.ORDER, 32);
const SMALL_ORDER = ED25519_TORSION_SUBGROUP.map(hex => fromHex(hex)!);

/** Compares 32 bytes, little-endian, without the bits that `mask` removes from the highest byte of both. */
function compare(bytes: Bytes, from: number, other: Bytes, mask: number): number {
  let difference = (bytes[from + 31]! & mask) - (other[31]! & mask);
  for (let i = 30; i >= 0 && difference === 0; i--) difference = bytes[from + i]! - other[i]!;
  return difference;
}

/** Whether the first 32 bytes have a y that is canonical, and that no point of small order has. */
function isAllowedPoint(bytes: Bytes): boolean {
  for (const small of SMALL_ORDER) if (compare(bytes, 0, small, 0x7f) === 0) return false;
  return compare(bytes, 0, PRIME, 0x7f) < 0;
}

/** The key that is being used, and its part after the type. */
const keyBytes = Buffer.alloc(33);
const keyPoint = keyBytes.subarray(1);

const readKey = (key: PublicKey): boolean => key.length === 2 * keyBytes.length && writeHex(key, keyBytes, 0);

/** Applies all conditions but the equation, and that the points are on the curve. Sets {@link keyPoint}. */
const isWellFormed = (key: PublicKey, signature: Bytes): boolean =>
  signature.length === SIGNATURE_BYTES &&
  readKey(key) &&
  isAllowedPoint(keyPoint) &&
  isAllowedPoint(signature) &&
  compare(signature, 32, ORDER, 0xff) < 0;

/** The messages of a network's transactions all have one length. */
let hashed = Buffer.alloc(0);
const digest = Buffer.alloc(64);
const challenge = Buffer.alloc(32);

/** Returns the number k of RFC 8032 §5.1.7 for {@link keyPoint}. Valid until the next call. */
function challengeOf(sodium: Sodium, message: Bytes, signature: Bytes): Buffer {
  if (hashed.length !== 64 + message.length) hashed = Buffer.alloc(64 + message.length);
  // The key takes the place of S.
  hashed.set(signature);
  hashed.set(keyPoint, 32);
  hashed.set(message, 64);
  sodium.crypto_hash_sha512(digest, hashed);
  sodium.crypto_core_ed25519_scalar_reduce(challenge, digest);
  return challenge;
}

/** Checks 8·(S·B − R) = k·(8·A), which takes some five times as long as the strict equation. */
function holdsWithCofactor(sodium: Sodium, message: Bytes, signature: Bytes): boolean {
  function timesEight(point: Buffer): Buffer {
    for (let i = 0; i < 3; i++) sodium.crypto_core_ed25519_add(point, point, point);
    return point;
  }
  const left = Buffer.alloc(32);
  const right = Buffer.alloc(32);
  try {
    sodium.crypto_scalarmult_ed25519_base_noclamp(left, view(signature.subarray(32)));
    sodium.crypto_core_ed25519_sub(left, left, view(signature.subarray(0, 32)));
    const k = challengeOf(sodium, message, signature);
    sodium.crypto_scalarmult_ed25519_noclamp(right, k, timesEight(Buffer.from(keyPoint)));
    return timesEight(left).equals(right);
  } catch {
    // A point is not on the curve, or S or k is 0. To satisfy the equation then, one would have to invert SHA-512.
    return false;
  }
}

export function verifyEd25519(sodium: Sodium, { key, message, signature, isCofactored }: SignatureClaim): boolean {
  if (!isWellFormed(key, signature)) return false;
  if (sodium.crypto_sign_verify_detached(view(signature), view(message), keyPoint)) return true;
  return isCofactored === true && holdsWithCofactor(sodium, message, signature);
}

/** Created for the first batch. Null on a processor that cannot run it. */
let batch: SignatureBatch | null | undefined;

function holdTogether(sodium: Sodium, claims: readonly SignatureClaim[]): boolean {
  if (claims.length < BATCH_MIN) return false;
  if (batch === undefined) batch = isFused() ? new SignatureBatch(sodium) : null;
  if (batch === null) return false;
  batch.begin(claims.length);
  for (const { key, message, signature } of claims) {
    if (!isWellFormed(key, signature)) return false;
    batch.add(keyPoint, signature, challengeOf(sodium, message, signature));
  }
  return batch.holds();
}

/**
 * Returns the verdicts of {@link verifyEd25519} on claims that are all cofactored. A batch that fails is not halved:
 * that would take several times as long if most of its signatures are invalid.
 */
export function verifyInBatches(sodium: Sodium, claims: readonly SignatureClaim[]): boolean[] {
  const verdicts: boolean[] = [];
  const size = Math.ceil(claims.length / Math.ceil(claims.length / BATCH_MAX));
  for (let from = 0; from < claims.length; from += size) {
    const some = claims.slice(from, from + size);
    const areValid = holdTogether(sodium, some);
    for (const claim of some) verdicts.push(areValid || verifyEd25519(sodium, claim));
  }
  return verdicts;
}
