import type { Bytes } from '../types/bytes.ts';
import type { Hash, PublicKey } from '../types/ids.ts';

export type KeyType = 'ed25519' | 'p256' | 'secp256k1';

/** Type byte of each key type, in hex: the first two digits of a {@link PublicKey}. Part of the protocol. */
export const KEY_TYPE_BYTES: Readonly<Record<KeyType, string>> = { ed25519: '01', p256: '02', secp256k1: '03' };

/** A private key of 32 bytes: an ed25519 seed, or the scalar of an ECDSA key. */
export interface SecretKey {
  readonly type: KeyType;
  readonly secret: Bytes;
}

/** A signature, and the key and message that it is said to belong to. */
export interface SignatureClaim {
  readonly key: PublicKey;
  readonly message: Bytes;
  readonly signature: Bytes;
  /** Whether an ed25519 signature is judged by the cofactored rule, which accepts more than the strict one. */
  readonly isCofactored?: boolean;
}

/** Only the cofactored rule gives a signature the same verdict alone and in every batch. */
export const canJoinBatch = ({ key, isCofactored }: SignatureClaim): boolean =>
  isCofactored === true && key.startsWith(KEY_TYPE_BYTES.ed25519);

/** An ECDSA signature on secp256k1 over the Keccak-256 of `message`, as Ethereum makes them. It yields its signer. */
export interface RecoverableSignature {
  readonly message: Bytes;
  /** r ‖ s ‖ the parity of y. */
  readonly signature: Bytes;
}

/**
 * Positions of the parts of a byte array, in ascending order. Part i goes from `spans[2i]`, inclusive, to
 * `spans[2i + 1]`, exclusive.
 */
export type Spans = ArrayLike<number>;

/**
 * The cryptographic functions that the ledger needs, and binary strings of hashes and hashed values. All are
 * synchronous. Import them from `#crypto`, which resolves to `native.ts` in Node and to `portable.ts` elsewhere. Both
 * give the same result on every input; tests check this.
 */
export interface Crypto {
  /** SHA-256 of the concatenated parts. */
  sha256(...parts: readonly Bytes[]): Bytes;
  /** SHA-256 of the concatenated parts, as 64 lower-case hex digits. */
  sha256Hex(...parts: readonly Bytes[]): Hash;
  /** Returns each of the parts of `bytes` as a binary string of its own: one character for each byte. */
  binaryStrings(bytes: Bytes, spans: Spans): string[];
  /** SHA-256 of a byte array or a binary string, as a binary string of 32 characters. */
  sha256Binary(data: string | Bytes): string;
  /**
   * SHA-256 of `prefix` followed by each of the messages in `bytes`. Returns the concatenated digests. For Merkle
   * trees and changes of the state: hashing many short messages this way takes a fraction of the time.
   */
  sha256Each(prefix: Bytes, bytes: Bytes, spans: Spans): Bytes;
  /** Splits concatenated digests, such as those of {@link sha256Each}, and returns each in hex. */
  hexDigests(digests: Bytes): Hash[];
  /** SHA-256 of the UTF-8 encoding of a text, as a binary string. */
  sha256Text(text: string): string;
  /** Returns whether `signature` (64 bytes) is valid by the strict rule; false for malformed input. Never throws. */
  verify(key: PublicKey, message: Bytes, signature: Bytes): boolean;
  /** Like {@link verify} for each claim, by its rule. Many that can join a batch take less time than as many calls. */
  verifyEach(claims: readonly SignatureClaim[]): boolean[];
  /** Deterministic: the same key and message always result in the same 64 bytes. */
  sign(key: SecretKey, message: Bytes): Bytes;
  /** Returns the public key that belongs to `key`. */
  publicKeyOf(key: SecretKey): PublicKey;
}
