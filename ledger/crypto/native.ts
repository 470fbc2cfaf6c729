/**
 * The {@link Crypto} port on libsodium and OpenSSL, which nodes use, with the WebAssembly of `simd/` for trees and
 * for keys that sign often. Where libsodium does not load, ed25519 is that of `portable.ts`, and no key gets tables.
 */
import { createHash, createPublicKey, hash, type KeyObject, verify as opensslVerify } from 'node:crypto';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';
import { ed25519 } from '@noble/curves/ed25519.js';
import { type Bytes, compareBytes, concatBytes, fromHex, toHex, writeHex } from '../types/bytes.ts';
import { HASH_LENGTH, type Hash, isPublicKey, type PublicKey } from '../types/ids.ts';
import { SIGNATURE_BYTES } from '../types/transaction.ts';
import { KEY_TYPE_BYTES, type SecretKey, type SignatureClaim, type Spans } from './port.ts';
import * as portable from './portable.ts';
import { CHECKS_MAX, createKeyTables, type KeyTables, type SignatureCheck } from './simd/ed25519.ts';
import { createFrequentKeys, createSignatureCounter } from './simd/frequent-keys.ts';
import { sha256Simd } from './simd/sha256.ts';
import { type Sodium, sodium } from './sodium.ts';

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

/** Up to this length, a loop is faster than a call of Node's own functions. */
const SHORT_BYTES_MAX = 64;

export function binaryStrings(bytes: Bytes, spans: Spans): string[] {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const texts: string[] = [];
  for (let i = 0; i < spans.length; i += 2) texts.push(buffer.toString('latin1', spans[i], spans[i + 1]));
  return texts;
}

export function fromBinaryString(text: string, at: number, count: number): Bytes {
  const bytes = new Uint8Array(count);
  if (count > SHORT_BYTES_MAX) Buffer.from(bytes.buffer).write(text.slice(at, at + count), 'latin1');
  else for (let i = 0; i < count; i++) bytes[i] = text.charCodeAt(at + i);
  return bytes;
}

export function sha256Binary(data: string | Bytes, length: number = data.length): string {
  if (typeof data !== 'string') return hash('sha256', data, 'binary');
  if (length > scratch.length) return hash('sha256', Buffer.from(data.slice(0, length), 'latin1'), 'binary');
  return hash('sha256', scratchView(scratch.write(data, 0, length, 'latin1')), 'binary');
}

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

/** Tables for keys that sign often. Created for the first such key, which takes some 30 ms. */
let tables: KeyTables | null = null;
/** Tables for this many keys take 19 MB. */
const TABLES_MAX = 2_048;
/** For each key that has tables: its 32 bytes, and the check of its signatures. */
const frequent = createFrequentKeys<{ readonly point: Bytes; readonly check: SignatureCheck }>(TABLES_MAX);
/**
 * Making the tables of a key takes as long as some ten verifications. The key is offered a place each time that it has
 * caused as much work without them.
 */
const VERIFICATIONS_BEFORE_TABLES = 12;
/** With more counters, keys that sign too rarely to keep a place would take the places from each other. */
const countSignature = createSignatureCounter(2 * TABLES_MAX, VERIFICATIONS_BEFORE_TABLES);

export const verify = (key: PublicKey, message: Bytes, signature: Bytes): boolean =>
  verifyEach([{ key, message, signature }])[0]!;

export function verifyEach(claims: readonly SignatureClaim[]): boolean[] {
  const verdicts: boolean[] = [];
  for (let from = 0; from < claims.length; from += CHECKS_MAX)
    verdicts.push(...verifyTogether(claims.slice(from, from + CHECKS_MAX)));
  return verdicts;
}

/** Takes at most {@link CHECKS_MAX} claims. */
function verifyTogether(claims: readonly SignatureClaim[]): boolean[] {
  /** The claims that are checked with tables. */
  const started: number[] = [];
  for (let i = 0; i < claims.length; i++) if (startCheck(started.length, claims[i]!)) started.push(i);
  const verdicts = claims.map(() => false);
  tables?.finish(started.length).forEach((isValid, check) => {
    verdicts[started[check]!] = isValid;
  });
  // libsodium has the last word on refusals, which are rare.
  return verdicts.map((isValid, i) => isValid || verifyWithoutTables(claims[i]!));
}

/** Starts a check with tables: {@link SignatureCheck}. Returns false if the claim cannot be checked with them. */
function startCheck(index: number, claim: SignatureClaim): boolean {
  const found = frequent.use(claim.key);
  if (found === null || sodium === null) return false;
  const { message, signature } = claim;
  if (signature.length !== SIGNATURE_BYTES) return false;
  const r = signature.subarray(0, 32);
  found.check(index, r, signature.subarray(32), challengeOf(sodium, r, found.point, message));
  return true;
}

/** The ed25519 key that is being used, and its part after the type. Most keys without tables do not come again soon. */
const keyBytes = Buffer.alloc(33);
const keyPoint = keyBytes.subarray(1);

function verifyWithoutTables({ key, message, signature }: SignatureClaim): boolean {
  if (signature.length !== SIGNATURE_BYTES) return false;
  if (!key.startsWith(KEY_TYPE_BYTES.ed25519)) return verifyEcdsa(key, message, signature);
  if (sodium === null) return portable.verify(key, message, signature);
  if (key.length !== 2 * keyBytes.length || !writeHex(key, keyBytes, 0)) return false;
  const isValid = sodium.crypto_sign_verify_detached(view(signature), view(message), keyPoint);
  if (isValid && countSignature(key) && usesWasm()) offerTables(sodium, key);
  return isValid;
}

function offerTables(sodium: Sodium, key: PublicKey): void {
  frequent.offer(key, place => {
    const point = view(fromHex(key)!.subarray(1));
    if (!sodium.crypto_core_ed25519_is_valid_point(point)) return null;
    tables ??= createKeyTables(TABLES_MAX);
    return { point, check: tables.put(place, ed25519.Point.fromBytes(point).toAffine()) };
  });
}

const digest = Buffer.alloc(64);
const challenge = Buffer.alloc(32);

/** Returns the number k of RFC 8032 §5.1.7. Valid until the next call. */
function challengeOf(sodium: Sodium, ...parts: readonly [r: Bytes, key: Bytes, message: Bytes]): Bytes {
  sodium.crypto_hash_sha512(digest, view(joined(parts) ?? concatBytes(...parts)));
  sodium.crypto_core_ed25519_scalar_reduce(challenge, digest);
  return challenge;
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

function verifyEcdsa(key: PublicKey, message: Bytes, signature: Bytes): boolean {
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

/**
 * ECDSA keys sign with the portable adapter, because OpenSSL does not offer RFC 6979 here. Nodes sign their own votes
 * with ed25519.
 */
export function sign(key: SecretKey, message: Bytes): Bytes {
  if (key.type !== 'ed25519' || sodium === null) return portable.sign(key, message);
  const signature = new Uint8Array(SIGNATURE_BYTES);
  sodium.crypto_sign_detached(view(signature), view(message), pairOf(sodium, key).secretKey);
  return signature;
}

export function publicKeyOf(key: SecretKey): PublicKey {
  if (key.type !== 'ed25519' || sodium === null) return portable.publicKeyOf(key);
  return `${KEY_TYPE_BYTES.ed25519}${toHex(pairOf(sodium, key).publicKey)}` as PublicKey;
}

/**
 * Casts bytes to the type that the binding declares. The binding accepts any view, so a copy or a Buffer view would
 * only cost time.
 */
function view(bytes: Bytes): Buffer {
  return bytes as Buffer;
}
