import { expect, it, onTestFinished, vi } from 'vitest';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { itemsWith } from '../../../../modules/supply/queries/label-numbers.ts';
import { canonicalUri } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { inspect } from './event-builders.ts';
import { BETAS, FOREIGN, PALLET, SERIAL } from './ids.ts';
import { storedEvents } from './stored-events.ts';

async function readerWith(ids: readonly string[]) {
  const ledger = await storedEvents(temporaryDirectory());
  onTestFinished(() => ledger.close());
  expect(await ledger.capture([inspect(1, ids)])).toEqual(['ok']);
  return ledger.supply;
}

it('finds the items of all products with exactly this serial number, page by page', async () => {
  const reader = await readerWith([FOREIGN(7), BETAS(70), BETAS('A%2F(1)'), SERIAL(7), PALLET(7)]);
  const first = runToCompletion(itemsWith(reader, '7', null, 1));
  expect(first.items).toEqual([canonicalUri(SERIAL(7))]);
  expect(runToCompletion(itemsWith(reader, '7', first.next, 5))).toEqual({
    items: [canonicalUri(FOREIGN(7))],
    next: null,
  });
  expect(runToCompletion(itemsWith(reader, 'A/(1)', null, 5)).items).toEqual([canonicalUri(BETAS('A%2F(1)'))]);
  for (const serial of ['8', '..', '%', '~', '7?', '7#'])
    expect(runToCompletion(itemsWith(reader, serial, null, 5))).toEqual({ items: [], next: null });
});

it('does not read the other items of a product', async () => {
  const reader = await readerWith(Array.from({ length: 300 }, (_, i) => SERIAL(i)));
  const list = vi.spyOn(reader, 'list');
  runToCompletion(itemsWith(reader, '299', null, 5));
  expect(list.mock.results.flatMap(({ value }) => value)).toHaveLength(2);
});
