import { expect, it } from 'vitest';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { inbound } from '../../../../modules/supply/queries/inventory.ts';
import { declared } from './event-builders.ts';
import { captureAll, createSupplyLedger, event } from './harness.ts';
import { FOREIGN_LOT, PREFIXES } from './ids.ts';

it('ends a page of inbound lots early if they have many void receipts, and leaves none out', () => {
  const ledger = createSupplyLedger(PREFIXES);
  const quantityList = Array.from({ length: 80 }, (_, i) => ({ epcClass: FOREIGN_LOT(`F${i}`) }));
  const page = (cursor: string | null) => inbound(ledger.reader, 'beta' as MemberId, cursor, 500);
  captureAll(ledger, [['acme', event(1, { bizStep: 'shipping', quantityList })]]);
  const { items } = page(null);
  for (let hour = 2; hour < 12; hour++) {
    const receipt = event(hour, { bizStep: 'receiving', quantityList });
    captureAll(ledger, [
      ['beta', receipt],
      ['beta', declared(receipt)],
    ]);
  }
  const first = page(null);
  const second = page(first.next);
  expect([first.items.length, second.items.length, second.next]).toEqual([50, 30, null]);
  expect([...first.items, ...second.items]).toEqual(items);
});
