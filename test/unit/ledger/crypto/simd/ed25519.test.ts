import { ed25519 } from '@noble/curves/ed25519.js';
import { bytesToNumberLE, numberToBytesLE } from '@noble/curves/utils.js';
import * as fc from 'fast-check';
import sodium from 'sodium-native';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { BATCH_MIN } from '../../../../../ledger/crypto/ed25519.ts';
import * as native from '../../../../../ledger/crypto/native.ts';
import * as portable from '../../../../../ledger/crypto/portable.ts';
import { decompress } from '../../../../../ledger/crypto/simd/decompression.ts';
import { BATCH_MAX, SignatureBatch } from '../../../../../ledger/crypto/simd/ed25519.ts';
import { createCurve } from '../../../../../ledger/crypto/simd/edwards25519.ts';
import { isFused } from '../../../../../ledger/crypto/simd/field25519.ts';
import { ENTRIES, Pippenger, SCALAR_STRIDE } from '../../../../../ledger/crypto/simd/pippenger.ts';
import { concatBytes, toHex, utf8 } from '../../../../../ledger/types/bytes.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { needs } from '../../../../support/needs.ts';
import { signWithTorsion, TORSION } from '../../../../support/torsion.ts';

const { Point } = ed25519;
const { BASE, Fn, Fp, ZERO } = Point;
const bytesOf = (value: bigint) => numberToBytesLE(value, 32);

const CLAIMS = Array.from({ length: 2 * BATCH_MAX + 1 }, (_, i) => {
  const secret = { type: 'ed25519', secret: native.sha256(utf8(`key ${i}`)) } as const;
  const message = utf8('message'.repeat(i % 3));
  return { key: native.publicKeyOf(secret), message, signature: native.sign(secret, message), isCofactored: true };
});

function spyOnSingles() {
  const singles = vi.spyOn(sodium, 'crypto_sign_verify_detached');
  onTestFinished(() => singles.mockRestore());
  return singles;
}

describe('with the WebAssembly', needs('fused multiplication', isFused()), () => {
  const curve = createCurve();

  test('a point is decoded exactly if it is on the curve', async () => {
    const y = fc.oneof(fc.bigInt({ min: 2n, max: Fp.ORDER - 2n }), fc.constantFrom(2n, 3n, Fp.ORDER - 2n));
    await fc.assert(
      fc.property(y, fc.boolean(), (value, isOdd) => {
        const encoded = bytesOf(value + (isOdd ? 2n ** 255n : 0n));
        expect(decompress(curve, encoded, 1, ENTRIES)).toBe(ed25519.utils.isValidPublicKey(encoded, false));
      }),
      { numRuns: 300 },
    );
  });

  test('a sum has small order exactly if it has in the arithmetic of noble, also for digits that all carry', async () => {
    const sum = new Pippenger(curve);
    const below = (limit: bigint) =>
      fc.oneof(fc.constantFrom(0n, 1n, limit - 1n, limit / 2n, limit / 3n), fc.bigInt({ min: 0n, max: limit - 1n }));
    const terms = (limit: bigint) =>
      fc.array(fc.tuple(below(limit), fc.bigInt({ min: 1n, max: 3n }), fc.nat(7)), { maxLength: 12 });
    await fc.assert(
      fc.property(terms(2n ** 253n), terms(2n ** 128n), fc.boolean(), (long, short, isBalanced) => {
        const total = [...long, ...short].reduce((all, [scalar, secret]) => all + scalar * secret, 0n);
        const all = [[Fn.create(-total + (isBalanced ? 0n : 1n)), 1n, 0] as const, ...long, ...short];
        const points = all.map(([, secret, torsion]) => BASE.multiplyUnsafe(secret).add(TORSION[torsion]!).toBytes());
        expect(decompress(curve, concatBytes(...points), all.length, ENTRIES)).toBe(true);
        for (const [i, [scalar]] of all.entries()) sum.scalars.set(bytesOf(scalar), i * SCALAR_STRIDE);
        expect(sum.hasSmallOrder(all.length, 1 + long.length)).toBe(isBalanced);
      }),
      { numRuns: 60 },
    );
  });

  test('two errors that cancel each other do not pass', () => {
    const batch = new SignatureBatch(sodium);
    const holds = (...errors: bigint[]) => {
      batch.begin(errors.length);
      // R = B and A = 2B, with the largest k.
      for (const error of errors)
        batch.add(
          BASE.double().toBytes(),
          concatBytes(BASE.toBytes(), bytesOf(Fn.create(error - 1n))),
          bytesOf(Fn.ORDER - 1n),
        );
      return batch.holds();
    };
    expect([holds(0n, 0n), holds(1n, -1n), holds(...new Array(BATCH_MAX).fill(0n))]).toEqual([true, false, true]);
  });

  test.each([BATCH_MIN, 7, 33, 128, BATCH_MAX, CLAIMS.length])('%i valid signatures need no single check', count => {
    const singles = spyOnSingles();
    expect(native.verifyEach(CLAIMS.slice(0, count))).toEqual(new Array(count).fill(true));
    expect(singles).not.toHaveBeenCalled();
  });
});

test('claims of the strict rule join no batch', () => {
  const singles = spyOnSingles();
  native.verifyEach(CLAIMS.slice(0, 20).map(claim => ({ ...claim, isCofactored: false })));
  expect(singles).toHaveBeenCalledTimes(20);
});

test('one changed bit is found wherever it is in a batch', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: BATCH_MIN, max: 40 }), fc.nat(), fc.nat(511), (count, position, bit) => {
      const [claims, at] = [CLAIMS.slice(0, count), position % count];
      const signature = claims[at]!.signature.slice();
      signature[bit >> 3]! ^= 1 << (bit & 7);
      expect(native.verifyEach(claims.with(at, { ...claims[at]!, signature }))).toEqual(claims.map((_, i) => i !== at));
    }),
    { numRuns: 100 },
  );
});

test('a key and an R with any torsion have one verdict alone, in a batch that holds, and in one that fails', () => {
  const secret = 123_456_789n;
  const claims = TORSION.flatMap((torsion, i) => {
    const a = BASE.multiply(secret).add(torsion).toBytes();
    return TORSION.map((_, j) => {
      const message = Uint8Array.of(i, j);
      return { key: `01${toHex(a)}` as PublicKey, message, signature: signWithTorsion(a, secret, message, j) };
    });
  });
  const cofactored = claims.map(claim => ({ ...claim, isCofactored: true }));
  const forged = { ...CLAIMS[0]!, message: utf8('another') };
  expect(portable.verifyEach(cofactored)).not.toContain(false);
  expect(native.verifyEach(cofactored)).not.toContain(false);
  expect(cofactored.flatMap(claim => native.verifyEach([claim]))).not.toContain(false);
  expect(native.verifyEach([...cofactored, forged])).toEqual([...claims.map(() => true), false]);
  expect(native.verifyEach(claims)).toEqual(portable.verifyEach(claims));
  expect(new Set(native.verifyEach(claims))).toEqual(new Set([true, false]));
});

test('what only the equation would accept is refused in a batch: S + L, and a key of small order or in another form', () => {
  const { key, message, signature } = CLAIMS[0]!;
  const larger = concatBytes(signature.subarray(0, 32), bytesOf(bytesToNumberLE(signature.subarray(32)) + Fn.ORDER));
  const refused = [
    { key, message, signature: larger },
    { key: `01${ZERO.toHex()}` as PublicKey, message, signature: concatBytes(BASE.toBytes(), bytesOf(1n)) },
    ...['01', key.slice(0, -2), `${key}00`, key.toUpperCase()].map(text => ({
      key: text as PublicKey,
      message,
      signature,
    })),
  ];
  for (const claim of refused)
    expect(native.verifyEach([...CLAIMS.slice(0, 9), { ...claim, isCofactored: true }]).indexOf(false)).toBe(9);
});
