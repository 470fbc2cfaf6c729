import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ECDSA } from '@noble/curves/abstract/weierstrass.js';
import { ED25519_TORSION_SUBGROUP, ed25519 } from '@noble/curves/ed25519.js';
import { p256 } from '@noble/curves/nist.js';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import { sha512 } from '@noble/hashes/sha2.js';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { BATCH_MIN } from '../../ledger/crypto/ed25519.ts';
import * as native from '../../ledger/crypto/native.ts';
import type { Crypto, KeyType, SecretKey } from '../../ledger/crypto/port.ts';
import * as portable from '../../ledger/crypto/portable.ts';
import { type Bytes, concatBytes, EMPTY, fromHex, toHex, utf8 } from '../../ledger/types/bytes.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';

const adapters: Record<string, Crypto> = { native, portable };

const COMPANY = Array.from({ length: BATCH_MIN }, (_, i) => {
  const key: SecretKey = { type: 'ed25519', secret: native.sha256(Uint8Array.of(i)) };
  return { key: native.publicKeyOf(key), message: EMPTY, signature: native.sign(key, EMPTY), isCofactored: true };
});

/** Verifies by the cofactored rule with both adapters, alone and in a batch. All must agree. */
function verifyCofactored(key: string, message: Bytes, signature: Bytes): boolean {
  const claim = { key: key as PublicKey, message, signature, isCofactored: true };
  const [verdict] = portable.verifyEach([claim]);
  expect(native.verifyEach([claim])).toEqual([verdict]);
  expect(native.verifyEach([claim, ...COMPANY])).toEqual([verdict, ...COMPANY.map(() => true)]);
  return verdict!;
}

/** Verifies a signature with both adapters, which must agree. */
function verifyWithBoth(key: string, message: Bytes, signature: Bytes): boolean {
  const [first, second] = Object.values(adapters).map(each => each.verify(key as PublicKey, message, signature));
  expect(second, `the adapters disagree on ${key} ${toHex(message)} ${toHex(signature)}`).toBe(first);
  return first!;
}

const readVectors = (name: string): unknown =>
  JSON.parse(readFileSync(join(SHARED_FOLDER, 'vectors/ed25519', name), 'utf8')) as unknown;

interface Rfc8032Vector {
  readonly secretKey: string;
  readonly publicKey: string;
  readonly message: string;
  readonly signature: string;
}

interface EdgeCase {
  readonly key: string;
  readonly sig: string;
  readonly msg: string;
  readonly flags: readonly string[] | null;
}

describe('ed25519, published cases', VECTORS, () => {
  test('RFC 8032 §7.1: signing reproduces every signature, and verification accepts it', () => {
    const { vectors } = readVectors('rfc8032-7.1.json') as { vectors: Rfc8032Vector[] };
    expect(vectors).toHaveLength(3);
    for (const each of vectors) {
      const key: SecretKey = { type: 'ed25519', secret: fromHex(each.secretKey)! };
      const message = fromHex(each.message)!;
      for (const adapter of Object.values(adapters)) {
        expect(adapter.publicKeyOf(key)).toBe(`01${each.publicKey}`);
        expect(toHex(adapter.sign(key, message))).toBe(each.signature);
      }
      expect(verifyWithBoth(`01${each.publicKey}`, message, fromHex(each.signature)!)).toBe(true);
    }
  });

  test('speccheck: the results match those of libsodium in "Taming the many EdDSAs"', () => {
    const cases = readVectors('speccheck-cases.json') as { message: string; pub_key: string; signature: string }[];
    const verdicts = cases.map(each =>
      verifyWithBoth(`01${each.pub_key}`, fromHex(each.message)!, fromHex(each.signature)!),
    );
    // 0–2: points of small order. 3: A and R of mixed order, valid even without the cofactor. 4, 5: valid only with the
    // cofactor. 6, 7: S not below the group order. 8–11: R or A not canonical.
    expect(verdicts.map(Number).join('')).toBe('000100000000');
    const cofactored = cases.map(each =>
      verifyCofactored(`01${each.pub_key}`, fromHex(each.message)!, fromHex(each.signature)!),
    );
    expect(cofactored.map(Number).join('')).toBe('000111000000');
  });

  test('CCTV: 43 of 914 signatures are valid; all others have a flag that explains the refusal', () => {
    const cases = readVectors('cctv-ed25519vectors.json') as EdgeCase[];
    const invalidFlags = ['low_order_A', 'low_order_R', 'low_order_residue', 'non_canonical_A', 'non_canonical_R'];
    const verdicts = cases.map(each => verifyWithBoth(`01${each.key}`, utf8(each.msg), fromHex(each.sig)!));
    cases.forEach((each, i) => {
      const expected = !invalidFlags.some(flag => each.flags?.includes(flag));
      expect(verdicts[i], `flags ${each.flags}`).toBe(expected);
    });
    expect(verdicts.length).toBe(914);
    expect(verdicts.filter(Boolean).length).toBe(43);
    for (const { key, msg, sig, flags } of cases)
      expect(verifyCofactored(`01${key}`, utf8(msg), fromHex(sig)!), `flags ${flags}`).toBe(
        !invalidFlags.some(flag => flag !== 'low_order_residue' && flags?.includes(flag)),
      );
    expect(native.sha256Hex(utf8(verdicts.map(Number).join('')))).toBe(
      '9111cd3acbe211e15031707588bc9d68cb7b0c2d8f500fad1ebfedfc4362ffab',
    );
  });
});

const MESSAGE = utf8('twelve pallets of oranges');
const secretOf = (type: KeyType): SecretKey => ({ type, secret: native.sha256(utf8(`a secret key for ${type}`)) });

describe('ed25519, constructed cases', () => {
  const key = secretOf('ed25519');
  const publicKey = native.publicKeyOf(key);
  const signature = native.sign(key, MESSAGE);
  const order = 2n ** 252n + 27742317777372353535851937790883648493n;

  const withS = (change: (s: bigint) => bigint): Bytes => {
    const s = BigInt(`0x${toHex(signature.slice(32).reverse())}`);
    const changed = fromHex(change(s).toString(16).padStart(64, '0'))!;
    return concatBytes(signature.subarray(0, 32), changed.reverse());
  };

  /** With a public key of small order, this signature satisfies the equation for every message. */
  const UNIVERSAL = fromHex(`58${'66'.repeat(31)}01${'00'.repeat(31)}`)!;

  test.each([
    ['valid', publicKey, signature, true],
    ['s + L', publicKey, withS(s => s + order), false],
    ['s = 0', publicKey, withS(() => 0n), false],
    ['s = L', publicKey, withS(() => order), false],
    ['s all ones', publicKey, withS(() => 2n ** 256n - 1n), false],
    ['63 bytes', publicKey, signature.subarray(0, 63), false],
    ['65 bytes', publicKey, concatBytes(signature, Uint8Array.of(0)), false],
    ['no bytes', publicKey, EMPTY, false],
    ['all zeros', publicKey, new Uint8Array(64), false],
    // S·B − k·A equals S·B for every message. Here S = 1.
    ['a key of small order, for which anyone can forge signatures', `01${'01'.padEnd(64, '0')}`, UNIVERSAL, false],
    ['a key with the type byte of another curve', `02${publicKey.slice(2)}`, signature, false],
    ['a key with an unknown type byte', `04${publicKey.slice(2)}`, signature, false],
    ['a key that is not a point of the curve', `01${'02'.padEnd(64, '0')}`, signature, false],
    ['a short key', publicKey.slice(0, -2), signature, false],
    ['a long key', `${publicKey}00`, signature, false],
    ['a key in upper case', publicKey.toUpperCase(), signature, false],
    ['no key', '', signature, false],
  ])('%s', (_title, ...[each, bytes, expected]) => {
    expect(verifyWithBoth(each, MESSAGE, bytes)).toBe(expected);
    expect(verifyCofactored(each, MESSAGE, bytes)).toBe(expected);
  });
});

/** Each signature satisfies the equation of RFC 8032 with the cofactor, so only a stricter rule can refuse it. */
describe('ed25519, points outside the subgroup and their encodings', () => {
  const { Point } = ed25519;
  const { BASE, Fn, Fp } = Point;
  const [secret, nonce] = [12_345n, 67_890n];
  const smallOrder = ED25519_TORSION_SUBGROUP.map(hex => Point.fromHex(hex));
  const ofOrder8 = smallOrder.find(point => !point.double().double().is0())!;

  /** A point in some encoding, and the multiple of the base point that it is apart from a point of small order. */
  type Part = readonly [encoding: Bytes, scalar: bigint];
  const prime = (scalar: bigint): Part => [BASE.multiply(scalar).toBytes(), scalar];
  const mixed = (scalar: bigint): Part => [BASE.multiply(scalar).add(ofOrder8).toBytes(), scalar];

  /** Signs the first message for which the equation without the cofactor holds, or does not. Returns the verdict. */
  function verdict([a, aScalar]: Part, [r, rScalar]: Part, holdsWithoutCofactor: boolean): boolean {
    for (let i = 0; i < 1_000; i++) {
      const message = utf8(`message ${i}`);
      const k = Fn.create(bytesToNumberLE(sha512(concatBytes(r, a, message))));
      const s = Fn.create(rScalar + k * aScalar);
      const rest = BASE.multiplyUnsafe(s)
        .subtract(Point.fromBytes(a, true).multiplyUnsafe(k))
        .subtract(Point.fromBytes(r, true));
      expect(rest.isSmallOrder()).toBe(true);
      if (rest.is0() !== holdsWithoutCofactor) continue;
      const [key, signature] = [`01${toHex(a)}` as PublicKey, concatBytes(r, numberToBytesLE(s, 32))];
      expect(verifyCofactored(key, message, signature)).toBe(aScalar !== 0n && rScalar !== 0n);
      return verifyWithBoth(key, message, signature);
    }
    return expect.fail('no such message');
  }

  /** The other ways to write a point of small order: y + p instead of y, and a sign for x = 0. */
  const nonCanonical = smallOrder.flatMap(point => {
    const { x, y } = point.toAffine();
    const ys = [y, y + Fp.ORDER].filter(value => value < 2n ** 255n);
    const signs = x === 0n ? [0n, 1n] : [x & 1n];
    const encodings = ys.flatMap(value => signs.map(sign => toHex(numberToBytesLE(value + (sign << 255n), 32))));
    return encodings.filter(hex => hex !== point.toHex());
  });

  test('a key of mixed order is valid exactly if the equation holds without the cofactor', () => {
    for (const r of [prime(nonce), mixed(nonce)])
      for (const holds of [true, false]) expect(verdict(mixed(secret), r, holds)).toBe(holds);
  });

  test('an R of mixed order is refused for a key in the subgroup', () => {
    expect(verdict(prime(secret), mixed(nonce), false)).toBe(false);
  });

  test('the eight points of small order have six encodings that are not canonical', () => {
    expect([smallOrder.length, nonCanonical.length]).toEqual([8, 6]);
  });

  test.each([...ED25519_TORSION_SUBGROUP, ...nonCanonical])('%s is refused as a key and as R', hex => {
    const small: Part = [fromHex(hex)!, 0n];
    expect(verdict(small, prime(nonce), true)).toBe(false);
    expect(verdict(mixed(secret), small, true)).toBe(false);
  });
});

const bigEndian = (value: bigint): Bytes => fromHex(value.toString(16).padStart(64, '0'))!;
const pair = (r: bigint, s: bigint): Bytes => concatBytes(bigEndian(r), bigEndian(s));

interface Case {
  readonly title: string;
  readonly key: string;
  readonly signature: Bytes;
  readonly valid: boolean;
}

/** Signatures over `MESSAGE`, computed with curve arithmetic so that each invalid one has exactly one defect. */
function ecdsaCases(type: 'p256' | 'secp256k1', curve: ECDSA): Case[] {
  const { Fn, Fp, BASE } = curve.Point;
  const n = Fn.ORDER;
  const p = Fp.ORDER;
  const typeByte = type === 'p256' ? '02' : '03';
  const textOf = (point: typeof BASE): string => typeByte + toHex(point.toBytes(true));
  const e = Fn.create(BigInt(`0x${native.sha256Hex(MESSAGE)}`));
  const scalar = (label: string): bigint => Fn.create(BigInt(`0x${native.sha256Hex(utf8(label))}`));

  const secret = scalar('secret');
  const key = textOf(BASE.multiply(secret));
  const k = scalar('nonce');
  const r = Fn.create(BASE.multiply(k).x);
  const anyS = Fn.mul(Fn.inv(k), Fn.add(e, Fn.mul(r, secret)));
  const low = anyS > n / 2n ? n - anyS : anyS;

  // Returns the public key for which a given s is valid.
  const keyForS = (s: bigint): string => textOf(BASE.multiply(Fn.mul(Fn.inv(r), Fn.sub(Fn.mul(s, k), e))));
  const half = n / 2n;

  // A nonce point whose x is between the order n and the prime p, so that r = x - n.
  const pointFrom = (from: bigint): typeof BASE => {
    for (let x = from; ; x++)
      try {
        return curve.Point.fromBytes(concatBytes(Uint8Array.of(2), bigEndian(x)));
      } catch {
        // About half of all x are not on the curve. Try the next one.
      }
  };
  const nonce = pointFrom(n + 1n);
  const wrapped = nonce.x - n;
  const keyForNonce = textOf(nonce.multiply(low).subtract(BASE.multiply(e)).multiply(Fn.inv(wrapped)));

  const small = pointFrom(1n);
  const notOnCurve = Array.from({ length: 64 }, (_, x) => `${typeByte}02${toHex(bigEndian(BigInt(x + 1)))}`).find(
    text => {
      try {
        return !curve.Point.fromHex(text.slice(2));
      } catch {
        return true;
      }
    },
  )!;

  const good = pair(r, low);
  const cases: [string, string, Bytes, boolean][] = [
    ['valid', key, good, true],
    ['s above half the order', key, pair(r, n - low), false],
    ['s exactly half the order, rounded down', keyForS(half), pair(r, half), true],
    ['s exactly half the order, rounded up', keyForS(half + 1n), pair(r, half + 1n), false],
    ['r = 0', key, pair(0n, low), false],
    ['s = 0', key, pair(r, 0n), false],
    ['r = s = 0', key, pair(0n, 0n), false],
    ['r = n', key, pair(n, low), false],
    ['s = n', key, pair(r, n), false],
    ['r and s all ones', key, new Uint8Array(64).fill(255), false],
    ['r and s swapped', key, pair(low, r), false],
    ['r for a nonce point with x above the order', keyForNonce, pair(wrapped, low), true],
    ['the same point, with x instead of x - n as r', keyForNonce, pair(nonce.x, low), false],
    ['a nonce point at infinity', textOf(BASE.multiply(Fn.neg(Fn.mul(Fn.inv(r), e)))), good, false],
    ['63 bytes', key, good.subarray(0, 63), false],
    ['65 bytes', key, concatBytes(good, Uint8Array.of(0)), false],
    ['no bytes', key, EMPTY, false],
    ['DER instead of r ‖ s', key, new curve.Signature(r, low).toBytes('der'), false],
    [
      'a key with the opposite sign of y',
      `${key.slice(0, 2)}${key[3] === '2' ? '03' : '02'}${key.slice(4)}`,
      good,
      false,
    ],
    ['an uncompressed key', typeByte + toHex(BASE.multiply(secret).toBytes(false)), good, false],
    ['a hybrid key', `${key.slice(0, 2)}06${key.slice(4)}`, good, false],
    ['the point at infinity as key, one byte', `${typeByte}00`, good, false],
    ['the point at infinity as key, padded', typeByte + '00'.repeat(33), good, false],
    ['a key that is not a point of the curve', notOnCurve, good, false],
    ['a key with x not below the prime', `${typeByte}02${toHex(bigEndian(p + small.x))}`, good, false],
    ['a short key', key.slice(0, -2), good, false],
    ['a long key', `${key}00`, good, false],
    ['a key with the type byte of ed25519', `01${key.slice(2)}`, good, false],
    [
      'a key with the type byte of the other ECDSA curve',
      `${typeByte === '02' ? '03' : '02'}${key.slice(2)}`,
      good,
      false,
    ],
  ];
  return cases.map(([title, text, signature, valid]) => ({ title, key: text, signature, valid }));
}

describe.each([
  ['p256', p256],
  ['secp256k1', secp256k1],
] as const)('%s', (type, curve) => {
  test.each(ecdsaCases(type, curve))('$title: $valid', each => {
    expect(verifyWithBoth(each.key, MESSAGE, each.signature)).toBe(each.valid);
  });
});

/**
 * P-256: RFC 6979 A.2.5 (SHA-256, "sample"), with the lower of the two valid s. secp256k1: a widely published vector.
 */
test.each([
  [
    'p256',
    'c9afa9d845ba75166b5c215767b1d6934e50c3db36e89b127b8a622b120f6721',
    'sample',
    'efd48b2aacb6a8fd1140dd9cd45e81d69d2c877b56aaf991c34d0ea84eaf3716',
    'f7cb1c942d657c41d436c7a1b6e29f65f3e900dbb9aff4064dc4ab2f843acda8',
  ],
  [
    'secp256k1',
    '0000000000000000000000000000000000000000000000000000000000000001',
    'Satoshi Nakamoto',
    '934b1ea10a4b3c1757e2b0c017d0b6143ce3c9a7e6a4a49860d7a6ab210ee3d8',
    '2442ce9d2b916064108014783e923ec36b49743e2ffa1c4496f01a512aafd9e5',
  ],
] as const)('%s signs with the deterministic nonce of RFC 6979', (type, secret, message, r, s) => {
  const order = (type === 'p256' ? p256 : secp256k1).Point.Fn.ORDER;
  const published = BigInt(`0x${s}`);
  const expected = pair(BigInt(`0x${r}`), published > order / 2n ? order - published : published);
  for (const adapter of Object.values(adapters))
    expect(toHex(adapter.sign({ type, secret: fromHex(secret)! }, utf8(message)))).toBe(toHex(expected));
});

describe.each(['ed25519', 'p256', 'secp256k1'] as const)('%s, any key and message', type => {
  const secret = fc.uint8Array({ minLength: 32, maxLength: 32 }).map(bytes => native.sha256(bytes));

  test('both adapters derive the same key and signature, accept it, and refuse it with one bit changed', async () => {
    await fc.assert(
      fc.property(secret, fc.uint8Array({ maxLength: 200 }), fc.nat(511), (bytes, message, bit) => {
        const key: SecretKey = { type, secret: bytes };
        const publicKey = native.publicKeyOf(key);
        const signature = native.sign(key, message);
        expect(portable.publicKeyOf(key)).toBe(publicKey);
        expect(portable.sign(key, message)).toEqual(signature);
        expect(verifyWithBoth(publicKey, message, signature)).toBe(true);
        const changed = signature.slice();
        changed[bit >> 3]! ^= 1 << (bit & 7);
        expect(verifyWithBoth(publicKey, message, changed)).toBe(false);
        expect(verifyWithBoth(publicKey, concatBytes(message, Uint8Array.of(0)), signature)).toBe(false);
      }),
      { numRuns: 25 },
    );
  });

  test('verification of arbitrary input returns false and never throws', async () => {
    const typeByte = { ed25519: '01', p256: '02', secp256k1: '03' }[type];
    const keyText = fc.oneof(
      fc.uint8Array({ minLength: 32, maxLength: 33 }).map(bytes => typeByte + toHex(bytes)),
      fc.uint8Array({ minLength: 32, maxLength: 32 }).map(bytes => `${typeByte}02${toHex(bytes)}`),
      fc.string({ maxLength: 80 }),
    );
    const signature = fc.oneof(fc.uint8Array({ minLength: 64, maxLength: 64 }), fc.uint8Array({ maxLength: 80 }));
    await fc.assert(
      fc.property(keyText, fc.uint8Array({ maxLength: 40 }), signature, (key, message, bytes) => {
        expect(verifyWithBoth(key, message, bytes)).toBe(false);
      }),
      { numRuns: 100 },
    );
  });
});

test('both adapters hash the concatenation of the parts', async () => {
  await fc.assert(
    fc.property(fc.array(fc.uint8Array({ maxLength: 100 }), { maxLength: 4 }), parts => {
      const whole = native.sha256Hex(concatBytes(...parts));
      for (const adapter of Object.values(adapters)) {
        expect(adapter.sha256Hex(...parts)).toBe(whole);
        expect(toHex(adapter.sha256(...parts))).toBe(whole);
      }
    }),
  );
  expect(native.sha256Hex(utf8('abc'))).toBe('ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad');
});
