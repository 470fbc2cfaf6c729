/**
 * The {@link Crypto} port on libsodium and OpenSSL, which nodes use, with the WebAssembly of `simd/` for trees and
 * for batches of signatures. Where libsodium does not load, OpenSSL signs with ed25519, and `portable.ts` verifies.
 */
import {
  createHash,
  createPrivateKey,
  createPublicKey,
  hash,
  type KeyObject,
  sign as opensslSign,
  verify as opensslVerify,
} from 'node:crypto';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { type Bytes, compareBytes, concatBytes, fromHex, toHex, writeHex } from '../types/bytes.ts';
import { HASH_LENGTH, type Hash, isPublicKey, type PublicKey } from '../types/ids.ts';
import { SIGNATURE_BYTES } from '../types/transaction.ts';
import { verifyEd25519, verifyInBatches } from './ed25519.ts';
import { canJoinBatch, KEY_TYPE_BYTES, type SecretKey, type SignatureClaim, type Spans } from './port.ts';
import * as portable from './portable.ts';
import { sha256Simd } from './simd/sha256.ts';
import { loadSodium, type Sodium, view } from './sodium.ts';

/** A key of the environment data, which a thread inherits from the one that starts it. */
const WASM_OFF = 'quorate.wasmOff';

/** Turns the WebAssembly off in this thread, and in those that it starts later. Call it before verifying anything. */
export const disableWasm = (): void => setEnvironmentData(WASM_OFF, true);

const usesWasm = (): boolean => getEnvironmentData(WASM_OFF) !== true;

export function sha256(...parts: readonly Bytes[]): Bytes {
  return fromHex(sha256Hex(...parts))!;
}

/** Input is assembled here. Allocating a buffer for each hash would take as long as hashing. */
const scratch = Buffer.alloc(4096);
const views = new Array<Bytes | undefined>(scratch.length + 1);

/** Returns the first `length` bytes of the scratch buffer. The views are cached by length. */
function scratchView(length: number): Bytes {
  let view = views[length];
  if (view === undefined) {
    view = new Uint8Array(scratch.buffer, scratch.byteOffset, length);
    views[length] = view;
  }
  return view;
}

export function sha256Hex(...parts: readonly Bytes[]): Hash {
  const whole = parts.length === 1 ? parts[0]! : joined(parts);
  if (whole !== null) return hash('sha256', whole, 'hex') as Hash;
  const stream = createHash('sha256');
  for (const part of parts) stream.update(part);
  return stream.digest('hex') as Hash;
}

/** Returns the concatenated parts, or null if they do not fit into the scratch buffer. */
function joined(parts: readonly Bytes[]): Bytes | null {
  let length = 0;
  for (const part of parts) {
    if (length + part.length > scratch.length) return null;
    scratch.set(part, length);
    length += part.length;
  }
  return scratchView(length);
}

/** V8 keeps arrays up to this length in its heap. */
const SHORT_BYTES_MAX = 64;

export function binaryStrings(bytes: Bytes, spans: Spans): string[] {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const texts: string[] = [];
  for (let i = 0; i < spans.length; i += 2) texts.push(buffer.toString('latin1', spans[i], spans[i + 1]));
  return texts;
}

export const sha256Binary = (data: string | Bytes): string =>
  hash('sha256', typeof data === 'string' ? Buffer.from(data, 'latin1') : data, 'binary');

export function sha256Each(prefix: Bytes, bytes: Bytes, spans: Spans): Bytes {
  if (usesWasm()) return sha256Simd(prefix, bytes, spans, sha256);
  const digests = new Uint8Array((spans.length / 2) * HASH_LENGTH);
  for (let i = 0; i < spans.length; i += 2)
    writeHex(sha256Hex(prefix, bytes.subarray(spans[i], spans[i + 1])), digests, (i / 2) * HASH_LENGTH);
  return digests;
}

export function hexDigests(digests: Bytes): Hash[] {
  // The memory of a short array is in V8's heap. Making a Buffer of it would move it out, which takes a microsecond.
  if (digests.length <= SHORT_BYTES_MAX) return portable.hexDigests(digests);
  const buffer = Buffer.from(digests.buffer, digests.byteOffset, digests.length);
  const texts: Hash[] = [];
  for (let at = 0; at < buffer.length; at += HASH_LENGTH)
    texts.push(buffer.toString('hex', at, at + HASH_LENGTH) as Hash);
  return texts;
}

export function sha256Text(text: string): string {
  return hash('sha256', text, 'binary');
}

export const verify = (key: PublicKey, message: Bytes, signature: Bytes): boolean =>
  verifyAlone({ key, message, signature });

export function verifyEach(claims: readonly SignatureClaim[]): boolean[] {
  const sodium = loadSodium().loaded;
  if (sodium === null || !usesWasm()) return claims.map(verifyAlone);
  const inBatches = verifyInBatches(sodium, claims.filter(canJoinBatch)).values();
  return claims.map(claim => (canJoinBatch(claim) ? inBatches.next().value! : verifyAlone(claim)));
}

function verifyAlone(claim: SignatureClaim): boolean {
  if (!claim.key.startsWith(KEY_TYPE_BYTES.ed25519)) return verifyEcdsa(claim);
  const sodium = loadSodium().loaded;
  return sodium === null ? portable.verifyEach([claim])[0]! : verifyEd25519(sodium, claim);
}

interface Curve {
  /**
   * Half the order of the group, rounded down. A signature with a larger s is refused, because s and order − s are both
   * valid and only the lower one is canonical.
   */
  readonly sMax: Bytes;
  /** SubjectPublicKeyInfo (RFC 5480) of a compressed point, up to the point. */
  readonly keyPrefix: Bytes;
}

const P256: Curve = {
  sMax: fromHex('7fffffff800000007fffffffffffffffde737d56d38bcf4279dce5617e3192a8')!,
  keyPrefix: fromHex('3039301306072a8648ce3d020106082a8648ce3d030107032200')!,
};

const SECP256K1: Curve = {
  sMax: fromHex('7fffffffffffffffffffffffffffffff5d576e7357a4501ddfe92f46681b20a0')!,
  keyPrefix: fromHex('3036301006072a8648ce3d020106052b8104000a032200')!,
};

/** Verifies signatures of one key, which is decoded only once. */
type Verifier = (message: Bytes, signature: Bytes) => boolean;

/** For recently seen keys, because decoding one can take as long as a verification. */
const ecdsaVerifiers = new Map<PublicKey, Verifier>();
/** An OpenSSL key takes about 2 KB outside the heap. */
const ECDSA_VERIFIERS_MAX = 4_096;

function verifyEcdsa({ key, message, signature }: SignatureClaim): boolean {
  if (signature.length !== SIGNATURE_BYTES) return false;
  let verifier = ecdsaVerifiers.get(key);
  if (verifier === undefined) {
    if (!isPublicKey(key)) return false;
    verifier = createEcdsaVerifier(key);
    if (ecdsaVerifiers.size >= ECDSA_VERIFIERS_MAX) ecdsaVerifiers.clear();
    ecdsaVerifiers.set(key, verifier);
  }
  return verifier(message, signature);
}

function createEcdsaVerifier(key: PublicKey): Verifier {
  const curve = key.startsWith(KEY_TYPE_BYTES.p256) ? P256 : SECP256K1;
  const decoded = ecdsaKey(curve, fromHex(key)!.subarray(1));
  if (decoded === null) return () => false;
  const options = { key: decoded, dsaEncoding: 'ieee-p1363' } as const;
  return (message, signature) =>
    compareBytes(signature.subarray(32), curve.sMax) <= 0 && opensslVerify('sha256', message, options, signature);
}

/** Returns null if `point` is not on the curve. */
function ecdsaKey(curve: Curve, point: Bytes): KeyObject | null {
  try {
    return createPublicKey({ key: view(concatBytes(curve.keyPrefix, point)), format: 'der', type: 'spki' });
  } catch {
    return null;
  }
}

interface KeyPair {
  readonly publicKey: Buffer;
  readonly secretKey: Buffer;
}

/**
 * Expanded ed25519 keys, cached as long as the secret key object is alive. Expanding a key takes as long as signing.
 */
const pairs = new WeakMap<SecretKey, KeyPair>();

function pairOf(sodium: Sodium, key: SecretKey): KeyPair {
  let pair = pairs.get(key);
  if (pair === undefined) {
    pair = { publicKey: Buffer.alloc(32), secretKey: Buffer.alloc(64) };
    sodium.crypto_sign_seed_keypair(pair.publicKey, pair.secretKey, view(key.secret));
    pairs.set(key, pair);
  }
  return pair;
}

/** PrivateKeyInfo (RFC 8410) of an ed25519 key, up to its seed. */
const PKCS8_PREFIX = fromHex('302e020100300506032b657004220420')!;
const opensslKeys = new WeakMap<SecretKey, KeyObject>();

export const opensslKeyOf = (key: SecretKey): KeyObject =>
  opensslKeys.getOrInsertComputed(key, ({ secret }) =>
    createPrivateKey({ key: view(concatBytes(PKCS8_PREFIX, secret)), format: 'der', type: 'pkcs8' }),
  );

/**
 * ECDSA keys sign with the portable adapter, because OpenSSL does not offer RFC 6979 here. Nodes sign their own votes
 * with ed25519.
 */
export function sign(key: SecretKey, message: Bytes): Bytes {
  if (key.type !== 'ed25519') return portable.sign(key, message);
  const sodium = loadSodium().loaded;
  if (sodium === null) return new Uint8Array(opensslSign(null, message, opensslKeyOf(key)));
  const signature = new Uint8Array(SIGNATURE_BYTES);
  sodium.crypto_sign_detached(view(signature), view(message), pairOf(sodium, key).secretKey);
  return signature;
}

/** Each signature of a transaction names its key, and deriving that in JavaScript takes longer than signing. */
const portableKeys = new WeakMap<SecretKey, PublicKey>();

export function publicKeyOf(key: SecretKey): PublicKey {
  const sodium = loadSodium().loaded;
  if (key.type !== 'ed25519' || sodium === null) return portableKeys.getOrInsertComputed(key, portable.publicKeyOf);
  return `${KEY_TYPE_BYTES.ed25519}${toHex(pairOf(sodium, key).publicKey)}` as PublicKey;
}
