import { expect, it, vi } from 'vitest';
import { contentsPage } from '../../../../ledger/modules/supply/queries/inventory.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import { encodeCursor } from '../../../../node/rpc/pagination.ts';
import { supplyMethods } from '../../../../node/rpc/supply.ts';
import { clientScheduler } from '../../../../node/scheduler.ts';
import { commission, pack } from '../../ledger/modules/supply/event-builders.ts';
import { uriOf } from '../../ledger/modules/supply/harness.ts';
import { PALLET, SERIAL } from '../../ledger/modules/supply/ids.ts';
import { ledgerWith, range } from '../../ledger/modules/supply/recall-searches.ts';
import { unlimited } from './context.ts';

it.for([
  [16, 0],
  [17, 1],
  [48, 2],
  [500, 2],
] as const)('a page of up to %i of 48 items is complete, with %i chances to yield', async ([limit, pauses], test) => {
  const bottles = range(48).map(SERIAL);
  const { reader } = ledgerWith(commission(0, bottles), pack(1, PALLET(1), bottles));
  const list = supplyMethods({ newest: () => reader }).find(each => each.name === 'supply_listItems')!;
  const shouldYield = vi.spyOn(clientScheduler, 'shouldYield').mockReturnValue(false);
  test.onTestFinished(() => shouldYield.mockRestore());
  const answer = list.call({ container: PALLET(1), limit }, unlimited);
  expect(shouldYield).toHaveBeenCalledTimes(pauses);
  const { items, next } = contentsPage(reader, uriOf(PALLET(1)), null, limit);
  expect(await answer).toEqual(ok({ items, next: next && encodeCursor(next) }));
});
