import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import type { RpcCall } from '../../../../explorer/page-handler.ts';
import { routes } from '../../../../explorer/routes.ts';
import { ok, unwrap } from '../../../../ledger/types/errors.ts';
import { createTestLedger, failing } from '../../../unit/explorer/test-ledger.ts';
import { LOT, SERIAL } from '../rules/ids.ts';

const { call } = createTestLedger();
const { '/item': item } = routes(() => ({ ready: true, reasons: [] }), MODULE_PAGES);

const capture = (place: string) => {
  const event = { type: 'ObjectEvent', readPoint: { id: place }, bizTransactionList: [{ bizTransaction: 'P-700' }] };
  return { kind: 'supply.capture', payload: { event: Buffer.from(JSON.stringify(event)).toString('base64') } };
};

test('a history shows where each event happened, also if its transaction records several', async () => {
  const [event] = unwrap(await call('supply_getEvents', { epc: SERIAL(3), limit: 1 })).items;
  const operations = ['9521321000001', '9521321000018'].map(each => capture(`https://id.gs1.org/414/${each}`));
  const events = [
    { kind: 'supply.recorded', attributes: { hash: 'other' } },
    { kind: 'supply.alert', attributes: { hash: event!.hash } },
    { kind: 'supply.attested', attributes: { hash: event!.hash } },
  ];
  const changedCall: RpcCall = async (method, params) =>
    method === 'tx_get' ? (ok({ transaction: { operations }, receipt: { events } }) as never) : call(method, params);
  const answer = await item!(changedCall, { id: SERIAL(3) });
  const page = answer.ok && answer.value.type === 'page' ? answer.value.body.markup : '';
  const history = page.slice(page.indexOf('<h2>History')).replace(/<[^>]*>/g, '');
  expect(history).toMatch(/at Location 9521321000018 .*document P-700/);
  expect(history).not.toContain('9521321000001');
});

test('the page of an item is shown even if the node is too busy for the details of its events', async () => {
  const busy = failing(call, 'tx_get', 'BUSY', { retryAfterMs: 100 });
  expect(await item!(busy, { id: SERIAL(3) })).toMatchObject({ value: { type: 'page' } });
});

test('the page of a lot says how its events can be proved', async () => {
  const lot = { id: LOT('A'), type: 'lot', origin: 'commissioned', stock: [], stockIncomplete: false, alerts: [] };
  const changedCall: RpcCall = async (method, params) =>
    method === 'supply_getItem' ? (ok(lot) as never) : call(method, params);
  const answer = await item!(changedCall, { id: SERIAL(3) });
  expect(answer).toMatchObject({ value: { body: { markup: expect.stringContaining('a file that proves it') } } });
});
