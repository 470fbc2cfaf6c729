import { randomBytes } from 'node:crypto';
import { pureJsCrypto as reference } from '@libp2p/noise';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { toHex } from '../../../../../ledger/types/bytes.ts';
import { sodiumNoiseCrypto } from '../../../../../node/network/libp2p/noise-crypto.ts';
import { RECORD_CONTENT_BYTES_MAX } from '../../../../../node/network/libp2p/noise-records.ts';

const { chaCha20Poly1305Encrypt: encrypt, chaCha20Poly1305Decrypt: decrypt } = sodiumNoiseCrypto;
const { generateX25519KeyPair: newKeyPair, generateX25519SharedKey: sharedKey } = sodiumNoiseCrypto;
const TAG_BYTES = 16;
const bytes = (length: number) => fc.uint8Array({ minLength: length, maxLength: length });
const newSecrets = () => [randomBytes(12), new Uint8Array(), randomBytes(32)] as const;

describe('the cipher of Noise', () => {
  it('agrees with the reference, and leaves the ciphertext of a handshake as it is', async () => {
    const secrets = fc.tuple(bytes(12), fc.oneof(bytes(0), bytes(32)), bytes(32));
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 2_000, size: 'max' }), secrets, (plaintext, rest) => {
        const ciphertext = encrypt(plaintext, ...rest);
        expect(toHex(decrypt(ciphertext, ...rest))).toBe(toHex(plaintext));
        expect(toHex(ciphertext)).toBe(toHex(reference.chaCha20Poly1305Encrypt(plaintext, ...rest).subarray()));
      }),
    );
  });

  it.each([0, 1, 63, 64, 65, 513, RECORD_CONTENT_BYTES_MAX])('decrypts %i bytes in place, among others', length => {
    const [plaintext, secrets] = [randomBytes(length), newSecrets()];
    const received = Buffer.concat([Buffer.of(1), encrypt(plaintext, ...secrets), Buffer.of(2)]);
    const record = received.subarray(1, -1);
    expect(toHex(decrypt(record, ...secrets, record.subarray(0, -TAG_BYTES)))).toBe(toHex(plaintext));
    expect([received[0], received.at(-1)]).toEqual([1, 2]);
  });

  it.each([0, 40])('refuses a record of %i bytes that is changed anywhere, or cut off', length => {
    const secrets = newSecrets();
    const record = Uint8Array.from(encrypt(randomBytes(length), ...secrets));
    for (const [at, byte] of record.entries()) {
      expect(() => decrypt(record.with(at, byte ^ 1), ...secrets)).toThrow('could not verify');
      expect(() => decrypt(record.subarray(0, at), ...secrets)).toThrow();
    }
  });
});

describe('the key exchange of Noise', () => {
  it('agrees with the reference', () => {
    const [own, other] = [newKeyPair(), reference.generateX25519KeyPair()];
    expect(sharedKey(own.privateKey, other.publicKey)).toEqual(
      reference.generateX25519SharedKey(other.privateKey, own.publicKey),
    );
  });

  it('makes another key each time', () => {
    expect(newKeyPair().publicKey).not.toEqual(newKeyPair().publicKey);
  });

  it.each([
    ['zero', new Uint8Array(32)],
    ['one', new Uint8Array(32).with(0, 1)],
    ['too short', new Uint8Array(31).fill(9)],
  ])('refuses a public key that is %s', (_, publicKey) => {
    expect(() => sharedKey(newKeyPair().privateKey, publicKey)).toThrow();
  });
});
