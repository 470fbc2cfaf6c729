import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toHex } from '../../../../../ledger/types/bytes.ts';
import { canonicalText, createInterner } from '../../../../../ledger/types/support/interned.ts';

test('returns the same text as without a cache, at any offset and for any table size', async () => {
  // Few different bytes and few slots, so that texts are found and replaced often, and confusing them would be noticed.
  const key = fc.uint8Array({ max: 3, maxLength: 4 });
  await fc.assert(
    fc.property(fc.constantFrom(2, 4, 64), fc.array(fc.tuple(key, key, key), { maxLength: 200 }), (slots, frames) => {
      const texts = createInterner(slots, 3, toHex);
      for (const [before, bytes, after] of frames) {
        const frame = Uint8Array.from([...before, ...bytes, ...after]);
        expect(texts(frame, before.length, bytes.length)).toBe(toHex(bytes));
      }
    }),
  );
});

test('caches exactly the last two texts of a pair of slots', () => {
  const made: string[] = [];
  const texts = createInterner(2, 1, bytes => {
    made.push(toHex(bytes));
    return toHex(bytes);
  });
  for (const byte of [1, 2, 1, 2, 3, 2, 1]) texts(Uint8Array.of(byte), 0, 1);
  expect(made).toEqual(['01', '02', '03', '01']);
});

test('does not change when the caller modifies the bytes', () => {
  const texts = createInterner(2, 2, toHex);
  const bytes = Uint8Array.of(1, 2);
  texts(bytes, 0, 2);
  bytes.fill(9);
  expect(texts(bytes, 0, 2)).toBe('0909');
  expect(texts(Uint8Array.of(1, 2), 0, 2)).toBe('0102');
});

test('does not cache refused bytes, and refuses them again', () => {
  const texts = createInterner(2, 1, bytes => {
    if (bytes[0] === 7) throw new Error('refused');
    return toHex(bytes);
  });
  texts(Uint8Array.of(1), 0, 1);
  for (let i = 0; i < 2; i++) expect(() => texts(Uint8Array.of(7), 0, 1)).toThrow('refused');
});

test.each(['', '0', '-1', '4294967296', '__proto__', 'constructor', '\ud800'])(
  'the canonical form of %j is equal to it',
  text => {
    expect(canonicalText(text)).toBe(text);
  },
);
