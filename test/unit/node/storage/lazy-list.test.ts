import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toHex } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted, encode, list } from '../../../../ledger/types/codec.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import { type Receipt, receipt, skipReceipt } from '../../../../ledger/types/receipt.ts';
import { lazyList } from '../../../../node/storage/block-store.ts';

/** With lengths of one and two bytes. */
const text = fc.string({ unit: 'grapheme', maxLength: 50, size: 'max' });
const name = fc.stringMatching(/^[a-z][A-Za-z0-9]{0,20}$/);
const receipts: fc.Arbitrary<Receipt[]> = fc.array(
  fc.record({
    transaction: fc.uint8Array({ minLength: 32, maxLength: 32 }).map(each => toHex(each) as TransactionId),
    succeeded: fc.boolean(),
    operation: fc.nat(1_000),
    code: fc.constantFrom('', 'UNKNOWN_TOKEN'),
    concerns: text,
    events: fc.array(fc.record({ kind: name, attributes: fc.dictionary(name, text, { maxKeys: 4 }) }), {
      maxLength: 3,
    }),
  }),
);

const codec = list(receipt, 100);
const split = (bytes: Uint8Array) => lazyList(bytes, skipReceipt, item => decodeTrusted(receipt, item));

test('each receipt of an encoded list is found, and none after the last', async () => {
  await fc.assert(
    fc.property(receipts, all => {
      const found = split(encode(codec, all));
      if (!found.ok) throw new Error(found.error.reason);
      expect(found.value.length).toBe(all.length);
      expect([...all, null].map((_, index) => found.value.at(index))).toEqual([...all, undefined]);
    }),
  );
});

test('a list that is cut off, or followed by more bytes, is refused', async () => {
  await fc.assert(
    fc.property(receipts, fc.nat(), (all, at) => {
      const bytes = encode(codec, all);
      expect(split(bytes.subarray(0, at % bytes.length)).ok).toBe(false);
      expect(split(Uint8Array.of(...bytes, 0)).ok).toBe(false);
    }),
  );
});
