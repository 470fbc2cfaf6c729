/**
 * A worker process that verifies Ed25519 signatures with libsodium for about a second, and reports its rate per second.
 * Nodes take less time for keys that sign often.
 */
import sodium from 'sodium-native';

const DURATION_MS = 1_000;
const BATCH = 64;

const publicKey = Buffer.alloc(sodium.crypto_sign_PUBLICKEYBYTES);
const secretKey = Buffer.alloc(sodium.crypto_sign_SECRETKEYBYTES);
sodium.crypto_sign_keypair(publicKey, secretKey);
const samples = Array.from({ length: BATCH }, (_, i) => {
  const message = Buffer.alloc(80, i);
  const signature = Buffer.alloc(sodium.crypto_sign_BYTES);
  sodium.crypto_sign_detached(signature, message, secretKey);
  return { message, signature };
});

function verifyBatch(): void {
  for (const { message, signature } of samples)
    if (!sodium.crypto_sign_verify_detached(signature, message, publicKey))
      throw new Error('a valid signature was refused');
}

// Warm up until the code is compiled.
for (let i = 0; i < 10; i++) verifyBatch();
const start = performance.now();
let done = 0;
while (performance.now() - start < DURATION_MS) {
  verifyBatch();
  done += BATCH;
}
process.send!((done / (performance.now() - start)) * 1_000, () => process.disconnect!());
