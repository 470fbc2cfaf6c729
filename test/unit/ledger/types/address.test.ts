import { bech32, bech32m } from '@scure/base';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { address, addressBytes, addressText, isAddress } from '../../../../ledger/types/address.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';

const hash = fc.uint8Array({ minLength: 32, maxLength: 32 });
const account = hash.map(each => Uint8Array.of(1, 0, ...each));
const reference = (bytes: Uint8Array): string => bech32m.encode('qr', bech32m.toWords(bytes));

test('an address is the bech32m encoding of its bytes, and decodes to them', async () => {
  await fc.assert(
    fc.property(account, bytes => {
      const text = addressText(bytes);
      expect(text).toBe(reference(bytes));
      expect(addressBytes(text)).toEqual(bytes);
      expect(encode(address, text)).toEqual(bytes);
      expect(decode(address, bytes)).toEqual({ ok: true, value: text });
    }),
    { numRuns: 500 },
  );
});

test('the bytes of an address do not change when another is decoded', async () => {
  const [first, second] = (await fc.sample(account, { numRuns: 2 })) as [Uint8Array, Uint8Array];
  const decoded = addressBytes(reference(first));
  addressBytes(reference(second));
  expect(decoded).toEqual(first);
});

test('an address with any one character changed is refused', async () => {
  const text = reference((await fc.sample(account, { numRuns: 1 }))[0]!);
  for (let at = 0; at < text.length; at++) {
    // With codes beyond ASCII whose low bits are those of the right character.
    const codes = [...Array(0x80).keys(), text.charCodeAt(at) + 0x80, text.charCodeAt(at) + 0x100];
    const changed = codes.map(code => text.slice(0, at) + String.fromCharCode(code) + text.slice(at + 1));
    expect(changed.filter(isAddress)).toEqual([text]);
  }
});

test('texts with a valid checksum are refused unless they are the one encoding of a known kind', async () => {
  await fc.assert(
    fc.property(account, fc.integer({ min: 1, max: 7 }), (bytes, other) => {
      const words = bech32m.toWords(bytes);
      const refused = [
        reference(bytes).toUpperCase(),
        bech32.encode('qr', words),
        bech32m.encode('qs', words),
        bech32m.encode('qr', words.with(-1, words.at(-1)! | other)),
        bech32m.encode('qr', [...words, 0]),
        reference(bytes.subarray(0, -1)),
        reference(bytes.with(0, 1 + other)),
        reference(bytes.with(1, other)),
      ];
      expect(refused.filter(isAddress)).toEqual([]);
      expect(decode(address, bytes.with(0, 1 + other)).ok).toBe(false);
      expect(decode(address, bytes.with(1, other)).ok).toBe(false);
    }),
  );
});
