import { expect, test } from 'vitest';
import * as native from '../../../../ledger/crypto/native.ts';
import * as portable from '../../../../ledger/crypto/portable.ts';
import { fromBinaryString, toHex, utf8 } from '../../../../ledger/types/bytes.ts';

test.each([0, 1, 64, 65, 20_000])('%i bytes become a binary string and back, in both adapters', length => {
  const bytes = Uint8Array.from({ length: length + 2 }, (_, i) => (i * 7) % 256).subarray(1, -1);
  const text = Array.from(bytes, byte => String.fromCharCode(byte)).join('');
  for (const { binaryStrings } of [native, portable]) {
    expect(binaryStrings(bytes, [0, length])).toEqual([text]);
    expect(binaryStrings(bytes, [0, 0, 0, length >> 1, length >> 1, length])).toEqual([
      '',
      text.slice(0, length >> 1),
      text.slice(length >> 1),
    ]);
    expect(fromBinaryString(`${text}c`, length)).toEqual(bytes);
  }
});

test.each([0, 1, 55, 64, 515, 4096, 4097, 20_000])(
  'binary strings have the same hash as %i bytes, in both adapters',
  length => {
    const bytes = Uint8Array.from({ length }, (_, i) => (i * 7) % 256);
    const text = Array.from(bytes, byte => String.fromCharCode(byte)).join('');
    for (const { sha256Binary } of [native, portable])
      for (const data of [bytes, text])
        expect(toHex(Uint8Array.from(sha256Binary(data), each => each.charCodeAt(0)))).toBe(native.sha256Hex(bytes));
  },
);

test('texts have the same hash as their UTF-8 encoding, in both adapters', () => {
  for (const text of ['', 'tokens/balance/QRT/1', 'ключ/ü', '\u{1f511}', 'half \ud83d of a pair', 'k'.repeat(5_000)])
    for (const { sha256Binary, sha256Text } of [native, portable])
      expect(sha256Text(text)).toBe(sha256Binary(utf8(text)));
});

test.each([0, 1, 4095, 4096, 4097, 20_000])(
  'parts have the same hash as the concatenation of %i bytes, in both adapters',
  length => {
    const bytes = Uint8Array.from({ length }, (_, i) => (i * 11) % 256);
    for (const { sha256Hex } of [native, portable])
      for (const at of [0, length >> 1, length])
        expect(sha256Hex(bytes.subarray(0, at), bytes.subarray(at))).toBe(native.sha256Hex(bytes));
  },
);
