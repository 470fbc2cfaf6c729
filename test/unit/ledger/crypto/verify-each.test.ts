import { expect, test } from 'vitest';
import * as native from '../../../../ledger/crypto/native.ts';
import type { SecretKey, SignatureClaim } from '../../../../ledger/crypto/port.ts';
import * as portable from '../../../../ledger/crypto/portable.ts';
import type { PublicKey } from '../../../../ledger/types/ids.ts';

const keyOf = (type: SecretKey['type'], secret: number): SecretKey => ({
  type,
  secret: new Uint8Array(32).fill(secret),
});
const keys = [keyOf('ed25519', 1), keyOf('ed25519', 2), keyOf('p256', 3), keyOf('secp256k1', 4)];

/** Valid claims of all types of keys, among them some of each kind of invalid ones. */
function claimOf(i: number): SignatureClaim & { readonly isValid: boolean } {
  const key = keys[i % keys.length]!;
  const message = Uint8Array.of(i, 1);
  const signature = native.sign(key, message);
  const claim = { key: native.publicKeyOf(key), message, signature, isValid: false };
  if (i % 13 === 0) return { ...claim, signature: signature.subarray(1) };
  if (i % 11 === 0) return { ...claim, key: 'none' as PublicKey };
  if (i % 7 === 0) return { ...claim, message: Uint8Array.of(i, 2) };
  // Another key of the same type.
  if (i % 5 === 0) return { ...claim, key: native.publicKeyOf(keyOf(key.type, 5)) };
  return { ...claim, isValid: true };
}

test.each([
  ['native', native],
  ['portable', portable],
])('%s: many claims together have the results that they have one by one', (_, { verify, verifyEach }) => {
  const claims = Array.from({ length: 100 }, (_, i) => claimOf(i));
  const expected = claims.map(({ isValid }) => isValid);
  expect(verifyEach(claims.map((claim, i) => ({ ...claim, isCofactored: i % 3 > 0 })))).toEqual(expected);
  expect(claims.map(({ key, message, signature }) => verify(key, message, signature))).toEqual(expected);
  expect(verifyEach([])).toEqual([]);
});

test.each([
  ['native', native],
  ['portable', portable],
])('%s: leaves a Buffer as it is, although its slice() is no copy', (_, { sign, verify, publicKeyOf }) => {
  for (const key of keys) {
    const [secret, message] = [Buffer.from(key.secret), Buffer.from('a message')];
    const signature = Buffer.from(sign({ ...key, secret }, message));
    const before = Buffer.concat([secret, message, signature]);
    expect(verify(publicKeyOf({ ...key, secret }), message, signature)).toBe(true);
    expect(Buffer.concat([secret, message, signature])).toEqual(before);
  }
});
