import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import type { TransactionJson } from '../../../../client/api.ts';
import { fetchNames } from '../../../../explorer/names.ts';
import type { RpcCall } from '../../../../explorer/page-handler.ts';
import { transactionWords } from '../../../../explorer/transaction-words.ts';
import { changing, createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { textOf, visit } from '../../../unit/explorer/visit.ts';
import { addressOf, DEAL_IDS, transferOf } from '../../../unit/node/rpc/ledger.ts';

const { call } = createTestLedger();
const PAYMENT = transferOf('alice', 'bob', 5n).id;

test('a deal names the ledgers of its payments only if one is on another ledger', async () => {
  const status = await call('chain_getStatus', {});
  const here = JSON.stringify(status.ok && status.value.chainId);
  const local: RpcCall = async (method, params) =>
    JSON.parse(JSON.stringify(await call(method, params)).replaceAll('"other"', here));
  const query = { id: DEAL_IDS[0]! };
  expect(await visit(call, '/deal/:id', query)).toContain('<small>on ');
  expect(await visit(local, '/deal/:id', query)).not.toContain('<small>on ');
});

test('a deal names the members only for payments on this ledger', async () => {
  const text = (await visit(call, '/deal/:id', { id: DEAL_IDS[0]! })).replace(/<[^>]*>/g, '');
  expect([...text.matchAll(/from (.*?) ?qr1/g)].map(each => each[1])).toEqual(['The org', '']);
});

test('the transaction that opened a deal also shows the current state of the deal', async () => {
  const [open, off] = DEAL_IDS;
  const events = [off, open, off].map(deal => ({ kind: 'deals.opened', attributes: { deal: deal! } }));
  const opening = changing(call, 'tx_get', ({ receipt }) => ({ receipt: { ...receipt, events } }));
  const text = (await visit(opening, '/tx/:id', { id: PAYMENT })).replace(/<[^>]*>/g, '');
  expect(text).toMatch(/Done, final\s+The deal dfdfdfdf… is off: nothing was paid\.\s*The deal dededede… is open, /);
});

test('describes an offer by who gives and gets what', async () => {
  const [alice, bob] = ['alice', 'bob'].map(addressOf);
  const payments = [
    { ledger: 'here', from: alice, to: bob, token: 'QRT', amount: '10000' },
    { ledger: 'other', from: bob, to: alice, token: 'EUR', amount: '30' },
  ];
  const setAside = { kind: 'deals.setAside', payload: { which: { type: 'here', deal: null }, payment: 0 } };
  const wordsOf = async (...of: readonly object[]) => {
    const operations = [{ kind: 'deals.open', payload: { payments: of, until: '2026-01-02T03:04:05.000Z' } }, setAside];
    const offer = { chainId: 'here', sender: alice, operations } as unknown as TransactionJson;
    return textOf(transactionWords(offer, await fetchNames(call, offer), MODULE_PAGES));
  };
  expect(await wordsOf(...payments)).toMatch(/^Offer to The org qr1\w+…\w+: 100\.00 QRT for 30 base units of EUR$/);
  expect(await wordsOf(payments[0]!, payments[0]!)).toMatch(/^Offer of a deal with 2 payments, deadline .* UTC$/);
});

test.each([
  ['ALREADY_OPEN', true],
  ['DEAL_OVER', true],
  ['NOTHING_SET_ASIDE', true],
  ['UNKNOWN_DEAL', true],
  ['UNKNOWN_LEDGER', false],
])('the refusal %s links to a deal: %s', async (code, isLinked) => {
  const refusal = { succeeded: false, code, concerns: DEAL_IDS[0] };
  const refused = changing(call, 'tx_get', ({ receipt }) => ({ receipt: { ...receipt, ...refusal } }));
  expect((await visit(refused, '/tx/:id', { id: PAYMENT })).includes(`/deal/${DEAL_IDS[0]}`)).toBe(isLinked);
});
