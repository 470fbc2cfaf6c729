import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { fromBase64 } from '../../../../ledger/module/json.ts';

/** The simplest implementation that {@link fromBase64} must agree with. */
function reference(text: string): Uint8Array | null {
  const bytes = Buffer.from(text, 'base64');
  return bytes.toString('base64') === text ? new Uint8Array(bytes) : null;
}

test('decodes what toBase64 encoded', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 300 }), bytes => {
      expect(fromBase64(toBase64(bytes))).toEqual(bytes);
    }),
  );
});

test.each([
  'A',
  'AA',
  'AAA',
  'AA=',
  'AB==',
  'AAB=',
  '====',
  '=',
  'AA==AAAA',
  'AA-A',
  'AA_A',
  'A AA',
  'AAA\n',
  'AAAÿ',
  'AAAŁ',
  'A=A=',
])('refuses %j', text => {
  expect(reference(text)).toBeNull();
  expect(fromBase64(text)).toBeNull();
});

test('agrees with the reference implementation for any text', async () => {
  const letter = fc.constantFrom(...'ABZaz059+/=-_ \n!ÿ€');
  const near = fc
    .tuple(fc.base64String({ maxLength: 40 }), fc.nat(40), letter)
    .map(([text, at, put]) => text.slice(0, at) + put + text.slice(at + 1));
  const any = fc.oneof(near, fc.string({ unit: letter, maxLength: 12 }), fc.base64String(), fc.string());
  await fc.assert(
    fc.property(any, text => {
      expect(fromBase64(text)).toEqual(reference(text));
    }),
    { numRuns: 3_000 },
  );
});
