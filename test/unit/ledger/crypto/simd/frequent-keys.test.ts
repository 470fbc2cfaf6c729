import fc from 'fast-check';
import { expect, test } from 'vitest';
import { createFrequentKeys, createSignatureCounter } from '../../../../../ledger/crypto/simd/frequent-keys.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';

const PLACES = 4;
const keyOf = (number: number) => `key ${number}` as PublicKey;
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/** Keys whose tables are the number of their place. `made` lists the keys for which tables were made. */
function createKeys() {
  const keys = createFrequentKeys<number>(PLACES);
  const made: number[] = [];
  const offer = (number: number): void =>
    keys.offer(keyOf(number), place => {
      made.push(number);
      return place;
    });
  const use = (number: number): number | null => keys.use(keyOf(number));
  return { keys, made, offer, use };
}

test('keys that are in use keep their tables, however many others are offered', () => {
  const { made, offer, use } = createKeys();
  const first = range(0, PLACES);
  for (const each of first) offer(each);
  for (const other of range(PLACES, 100)) {
    offer(other);
    expect(first.map(use)).toEqual(first);
  }
  expect(made).toEqual(first);
});

test('a key that is no longer used gives up its place within two rounds', () => {
  const { offer, use } = createKeys();
  for (const each of range(0, PLACES)) offer(each);
  for (let i = 0; i < 2 * PLACES; i++) {
    offer(9);
    for (const each of [0, 1, 3]) use(each);
  }
  expect([0, 1, 2, 3, 9].map(use)).toEqual([0, 1, null, 3, 2]);
});

test('a key that must not have tables displaces no other', () => {
  const { keys, offer, use } = createKeys();
  for (const each of range(0, PLACES)) offer(each);
  for (let i = 0; i < 3 * PLACES; i++) keys.offer(keyOf(9), () => null);
  expect([0, 1, 2, 3, 9].map(use)).toEqual([0, 1, 2, 3, null]);
});

test('a key never gets the tables that were made for another', () => {
  const step = fc.record({ isOffer: fc.boolean(), number: fc.nat(2 * PLACES) });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 200, size: 'max' }), steps => {
      const keys = createFrequentKeys<number>(PLACES);
      const owners: number[] = [];
      for (const { isOffer, number } of steps) {
        if (isOffer)
          keys.offer(keyOf(number), place => {
            owners[place] = number;
            return place;
          });
        else expect(keys.use(keyOf(number)) ?? -1).toBe(owners.indexOf(number));
      }
    }),
  );
});

const KEYS_MAX = 4;
const THRESHOLD = 3;

/** Returns the signers that have reached the threshold, each time that they did. */
function reported(signers: readonly number[]): number[] {
  const count = createSignatureCounter(KEYS_MAX, THRESHOLD);
  return signers.filter(each => count(`key ${each}` as PublicKey));
}

const inTurn = (keys: number, rounds: number) => Array.from({ length: keys * rounds }, (_, i) => i % keys);

test('counts exactly while all keys fit, and reports none of more keys that take turns', () => {
  expect(reported(inTurn(KEYS_MAX, 2 * THRESHOLD))).toEqual(inTurn(KEYS_MAX, 2));
  expect(reported(inTurn(KEYS_MAX + 1, 100))).toEqual([]);
});

test('never counts too much, and loses a bounded share to other keys', () => {
  const signer = fc.oneof(fc.constant(0), fc.nat(20));
  fc.assert(
    fc.property(fc.array(signer, { maxLength: 300, size: 'max' }), signers => {
      const signed = signers.filter(each => each === 0).length;
      const counted = THRESHOLD * reported(signers).filter(each => each === 0).length;
      expect(counted).toBeLessThanOrEqual(signed);
      expect(counted).toBeGreaterThan(signed - (signers.length - signed) / KEYS_MAX - THRESHOLD);
    }),
  );
});
