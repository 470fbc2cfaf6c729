import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { compareText } from '../../../../../ledger/types/bytes.ts';
import { CODE_BYTES_MAX, decodeKey, encodeKey } from '../../../../../node/state/ordered/key-code.ts';

const codeOf = (key: string): Uint8Array => {
  const code = new Uint8Array(CODE_BYTES_MAX).fill(0xff);
  return code.slice(0, encodeKey(key, code));
};
const ascii = fc.oneof(fc.string({ unit: 'binary-ascii' }), fc.stringMatching(/^[0-9a-f/]*$/));

test('a key can be read from its code', async () => {
  const key = fc.oneof(ascii, fc.constant('~'.repeat(1_024)));
  await fc.assert(
    fc.property(key, each => {
      const code = new Uint8Array(CODE_BYTES_MAX).fill(0xff);
      expect(decodeKey(code, encodeKey(each, code))).toBe(each);
    }),
  );
});

test('codes have the order of the keys, also of one that is not ASCII', async () => {
  await fc.assert(
    fc.property(
      ascii,
      ascii,
      fc.constantFrom('', '\0', '\x7f', 'é', '0', '\u0130', '\uffff', '\ud800'),
      (a, b, end) => {
        for (const other of [a + end, b + end, a + end + b])
          expect(Math.sign(Buffer.compare(codeOf(a), codeOf(other)))).toBe(compareText(a, other));
      },
    ),
  );
});

test('a hash takes little more than its bytes', () => {
  expect(codeOf('0123456789abcdef'.repeat(4)).length).toBe(35);
});
