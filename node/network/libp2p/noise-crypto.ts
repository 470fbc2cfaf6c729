/**
 * X25519 (RFC 7748) and ChaCha20-Poly1305 (RFC 8439) for Noise, on libsodium. The Noise library's own functions create
 * a cipher of Node for each long record, which takes far longer than encrypting it (docs/decisions/dependencies.md).
 */
import { loadSodium } from '../../../ledger/crypto/sodium.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Data } from './byte-list.ts';

const KEY_BYTES = 32;
const TAG_BYTES = 16;

/**
 * The type definitions lack the cipher, and ask for Buffers. The first argument is the output; invalid input throws.
 */
const sodium = loadSodium().loaded as unknown as Record<
  'randombytes_buf' | `crypto_scalarmult${'' | '_base'}` | `crypto_aead_chacha20poly1305_ietf_${'encrypt' | 'decrypt'}`,
  (...parameters: readonly (Bytes | null)[]) => void
>;

function keyPairOf(privateKey: Bytes): { privateKey: Bytes; publicKey: Bytes } {
  const publicKey = new Uint8Array(KEY_BYTES);
  sodium.crypto_scalarmult_base(publicKey, privateKey);
  return { privateKey, publicKey };
}

/**
 * Replaces these functions of the library's `ICryptoInterface`, where libsodium has loaded. If one throws, the library
 * ends the connection.
 */
export const sodiumNoiseCrypto = {
  generateX25519KeyPairFromSeed: keyPairOf,

  generateX25519KeyPair() {
    const privateKey = new Uint8Array(KEY_BYTES);
    sodium.randombytes_buf(privateKey);
    return keyPairOf(privateKey);
  },

  /** Throws for a public key of small order, with which the result would not be secret. */
  generateX25519SharedKey(privateKey: Data, publicKey: Data): Bytes {
    const shared = new Uint8Array(KEY_BYTES);
    sodium.crypto_scalarmult(shared, privateKey.subarray(), publicKey.subarray());
    return shared;
  },

  chaCha20Poly1305Encrypt(plaintext: Data, nonce: Bytes, associated: Bytes, key: Bytes): Bytes {
    const ciphertext = Buffer.allocUnsafe(plaintext.byteLength + TAG_BYTES);
    sodium.crypto_aead_chacha20poly1305_ietf_encrypt(ciphertext, plaintext.subarray(), associated, null, nonce, key);
    return ciphertext;
  },

  /**
   * Throws unless the tag is right. `target` may begin where the ciphertext does. Without it the ciphertext must stay
   * as it is, because a handshake hashes it afterwards.
   */
  chaCha20Poly1305Decrypt(ciphertext: Data, nonce: Bytes, associated: Bytes, key: Bytes, target?: Bytes): Bytes {
    const plaintext = target ?? new Uint8Array(ciphertext.byteLength - TAG_BYTES);
    sodium.crypto_aead_chacha20poly1305_ietf_decrypt(plaintext, null, ciphertext.subarray(), associated, nonce, key);
    return plaintext;
  },
};
