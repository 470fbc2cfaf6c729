import { expect, test } from 'vitest';
import type { RpcCall } from '../../../../explorer/page-handler.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import { canonicalUri } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { item, resultsOf, search } from '../../../unit/explorer/searching.ts';
import { changing, createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { commission } from '../rules/event-builders.ts';
import { captureAll, createSupplyLedger } from '../rules/harness.ts';
import { amount, LOT, PALLET, PREFIXES } from '../rules/ids.ts';

const { call } = createTestLedger();

test('finds an item by its serial number, although no recent event names its product', async () => {
  const later = changing(call, 'supply_findEvents', () => ({ items: [] }));
  expect(await search(later, { q: 'serial 2' })).toMatchObject({ value: { to: item('01/04012345111118/21/2') } });
});

test('finds the page of a lot by its number, or lists the lots of all products with that number', async () => {
  // Neither the events are needed, which a node may have deleted, nor do similar numbers get in the way.
  const similar = Array.from({ length: 30 }, (_, i) => LOT(`${i}7`));
  const withLots = (...lots: readonly string[]): RpcCall => {
    const goods = createSupplyLedger(PREFIXES);
    captureAll(goods, [['acme', commission(1, [], { quantityList: [...similar, ...lots].map(id => amount(id, 5)) })]]);
    return createTestLedger({ supply: goods.reader }).call;
  };
  for (const q of ['ü'.repeat(20), '😀'.repeat(20), '\ud800', '7/21/1', '..', '%'])
    expect(await search(withLots(), { q }), q).toMatchObject({ error: { code: 'NOT_FOUND' } });
  const [own, other] = [item('01/04012345222227/10/7'), item('01/04012345333336/10/7')];
  for (const q of ['7', 'lot 7']) expect(await search(withLots(LOT('7')), { q })).toMatchObject({ value: { to: own } });
  expect((await resultsOf(withLots(LOT('7'), 'urn:epc:class:lgtin:4012345.033333.7'), '7')).map(([to]) => to)).toEqual([
    own,
    other,
  ]);
});

test('lists the lots whose number contains a text, and opens the page of one that differs only in case', async () => {
  const lots = ['A-0901', 'A-0903'].map(lot => canonicalUri(LOT(lot)));
  const withLots: RpcCall = async (method, params) => {
    if (method !== 'supply_findLots' || 'exact' in params) return call(method, params);
    const { number, cursor } = params as { readonly number: string; readonly cursor?: string };
    // The first page is empty.
    const items = cursor === undefined ? [] : lots.filter(id => id.includes(number));
    return ok({ items, next: cursor === undefined ? 'second page' : null }) as never;
  };
  const pages = lots.map(id => item(id.slice('https://id.gs1.org/'.length)));
  expect((await resultsOf(withLots, '-090')).map(([to]) => to)).toEqual(pages);
  expect((await resultsOf(withLots, 'lot 0903')).map(([to]) => to)).toEqual([pages[1]]);
  const anyCase: RpcCall = async (method, params) =>
    withLots(method, method === 'supply_findLots' ? { ...params, number: 'A-0901' } : params);
  expect(await search(anyCase, { q: 'a-0901' })).toMatchObject({ value: { to: pages[0] } });
});

test.each([
  ['lots', 'supply_findLots'],
  ['products', 'supply_findItems'],
])('gives up if there are too many %s, and says so', async (things, scanning) => {
  let pages = 0;
  const huge: RpcCall = async (method, params) =>
    method === scanning && !('exact' in params)
      ? (ok({ items: [], next: ++pages < 100 ? `${pages}` : null }) as never)
      : call(method, params);
  expect(await search(huge, { q: 'X-77' })).toMatchObject({
    error: {
      message: expect.stringContaining(`too many ${things}`),
      hint: expect.stringContaining('scan the barcode'),
    },
  });
  // A product's lots and serials are looked up in two spellings.
  expect(pages).toBe(things === 'products' ? 10 : 5);
});

test('finds a thing by its id, even if an order has the same name', async () => {
  const named: RpcCall = async (method, params) =>
    call(method, method === 'supply_findEvents' ? { ...params, order: 'P-700' } : params);
  for (const q of ['040123450000000016', PALLET(1)])
    expect(await search(named, { q })).toMatchObject({ value: { to: item('00/040123450000000016') } });
});
