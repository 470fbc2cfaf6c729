import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Receipt } from '../../../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../../../ledger/types/support/coroutine.ts';
import { transactionsWithText } from '../../../../../node/rpc/subscriptions/event-texts.ts';
import { memoryLedger } from '../ledger.ts';

const [template] = memoryLedger().chain.receipts(1)!;
const receiptWith = (keys: readonly string[]): Receipt => ({
  ...template!,
  events: keys.map(key => ({ kind: 'kv.changed', attributes: { key } })),
});

test('a search finds the same transactions as comparing every text, also across runs', async () => {
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '/', '\uffff', '😀'), maxLength: 6 });
  const block = fc.array(fc.array(text, { maxLength: 60, size: 'max' }), { maxLength: 60, size: 'max' });
  await fc.assert(
    fc.property(block, fc.array(text, { maxLength: 4 }), (keys, prefixes) => {
      const matches = (key: string) => prefixes.some(each => key.startsWith(each));
      const expected = keys.flatMap((each, at) => (each.some(matches) ? at : []));
      expect(runToCompletion(transactionsWithText(keys.map(receiptWith), prefixes))).toEqual(new Set(expected));
    }),
  );
});

test('a further search of a block costs by its matches, and may overtake one that is sorting', () => {
  const receipts = Array.from({ length: 2_000 }, (_, i) => receiptWith([`k/${i}/`]));
  const paused = transactionsWithText(receipts, ['k/1000/']);
  for (let step = 0; step <= receipts.length; step++) paused.next();
  expect(runToCompletion(transactionsWithText(receipts, ['k/999/']))).toEqual(new Set([999]));
  expect(runToCompletion(paused)).toEqual(new Set([1_000]));
  const steps = (prefix: string) => [...transactionsWithText(receipts, [prefix])].length;
  expect([steps('k/7/'), steps('k/')]).toEqual([0, 7]);
});
