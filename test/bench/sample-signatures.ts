/**
 * Ed25519 signatures that libsodium verifies to measure the speed of the machine. Nodes take less time for keys that
 * sign often.
 */
import sodium from 'sodium-native';

/** Returns `count` functions, each of which verifies another signature. */
export function sampleVerifications(count: number): readonly (() => void)[] {
  const publicKey = Buffer.alloc(sodium.crypto_sign_PUBLICKEYBYTES);
  const secretKey = Buffer.alloc(sodium.crypto_sign_SECRETKEYBYTES);
  sodium.crypto_sign_keypair(publicKey, secretKey);
  return Array.from({ length: count }, (_, i) => {
    const [message, signature] = [Buffer.alloc(80, i), Buffer.alloc(sodium.crypto_sign_BYTES)];
    sodium.crypto_sign_detached(signature, message, secretKey);
    return () => {
      if (!sodium.crypto_sign_verify_detached(signature, message, publicKey))
        throw new Error('a valid signature was refused');
    };
  });
}
