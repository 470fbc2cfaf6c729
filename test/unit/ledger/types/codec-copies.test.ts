import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { fromHex, LONG_LIVED_SLAB_BYTES, longLivedCopy, utf8 } from '../../../../ledger/types/bytes.ts';
import { bytes, decode, decodeInPlace, encode, text } from '../../../../ledger/types/codec.ts';

it('copies what it decodes from a Buffer', () => {
  const frame = Buffer.from([2, 7, 8]);
  const decoded = decode(bytes(8), frame);
  frame.fill(0);
  expect(decoded).toEqual({ ok: true, value: Uint8Array.of(7, 8) });
});

it('long-lived copies that share memory do not overwrite each other', async () => {
  const sources = fc.array(fc.uint8Array({ maxLength: 700 }), { minLength: 20, maxLength: 40 });
  await fc.assert(
    fc.property(sources, all => {
      const expected = all.map(each => Array.from(each));
      const copies = all.map(each => {
        const copy = longLivedCopy(each);
        each.fill(0xee);
        return copy;
      });
      expect(copies.map(each => Array.from(each))).toEqual(expected);
      for (const each of copies)
        expect(each.buffer.byteLength).toBeLessThanOrEqual(Math.max(LONG_LIVED_SLAB_BYTES, each.length));
    }),
  );
});

it('decodes a part of an array in place, and never reads beyond it', () => {
  const memory = Uint8Array.of(9, 2, 7, 8, 9);
  const decoded = decodeInPlace(bytes(8), memory, 1, 4);
  expect(decoded).toEqual({ ok: true, value: Uint8Array.of(7, 8) });
  expect(decoded.ok && decoded.value.buffer).toBe(memory.buffer);
  expect(decodeInPlace(bytes(8), memory, 1, 3)).toMatchObject({ error: { reason: 'unexpected end', offset: 1 } });
  expect(decodeInPlace(bytes(8), memory, 1, 5)).toMatchObject({ error: { reason: 'bytes left over', offset: 3 } });
});

it.each(['é', '€', '😀'])('notices %s at any place of a text whose characters are copied at once', character => {
  for (const length of [38, 62, 126, 200])
    for (let at = 0; at <= length; at++) {
      const value = `${'a'.repeat(at)}${character}${'a'.repeat(length - at)}`;
      expect(encode(text(300), value)).toEqual(encode(bytes(300), utf8(value)));
      expect(fromHex(value.length % 2 === 0 ? value : `${value}a`)).toBeNull();
    }
});
