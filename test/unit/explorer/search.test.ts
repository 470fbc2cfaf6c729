import { expect, test } from 'vitest';
import { publicKeyOf } from '#crypto';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { GAMMA, PALLET } from '../../modules/supply/rules/ids.ts';
import { addressOf, DEAL_IDS, GENESIS_ID, keyOf, transferOf, validators } from '../node/rpc/ledger.ts';
import { item, paidOnce, resultsOf, search } from './searching.ts';
import { changing, createTestLedger, failing } from './test-ledger.ts';

const { ledger, call } = createTestLedger();
const PAYMENT = transferOf('alice', 'bob', 5n).id;
const BLOCK = ledger.chain.header(1)!.id;
/** Ends a value of variable length in a barcode. */
const GS = '\x1d';
const product = (gtin: string) => item(`01/${gtin}`);

test.each([
  ['', '/'],
  [' 0 ', '/block/0'],
  ['#0', '/block/0'],
  ['block 0', '/block/0'],
  [GENESIS_ID, '/'],
  [`0x${PAYMENT}`, `/tx/${PAYMENT}`],
  [PAYMENT, `/tx/${PAYMENT}`],
  [DEAL_IDS[0]!, `/deal/${DEAL_IDS[0]}`],
  [PAYMENT.toUpperCase(), `/tx/${PAYMENT}`],
  [BLOCK, '/block/1'],
  [addressOf('alice'), `/account/${addressOf('alice')}`],
  [`${addressOf('alice').slice(0, 10)}…${addressOf('alice').slice(-4)}`, `/account/${addressOf('alice')}`],
  [`The org ${addressOf('alice')}`, `/account/${addressOf('alice')}`],
  [publicKeyText(validators[0]!.key), '/member/org'],
  [publicKeyText(publicKeyOf(keyOf('alice'))), `/account/${addressOf('alice')}`],
  [PALLET(1), item('00/040123450000000016')],
  ['040123450000000016', item('00/040123450000000016')],
  ['4012345111118', product('04012345111118')],
  ['04012345111118', product('04012345111118')],
  [']E04012345111118', product('04012345111118')],
  ['614141073467', product('00614141073467')],
  ['(01)04012345111118(21)1', item('01/04012345111118/21/1')],
  ['(01) 04012345111118 (10) A/1', item('01/04012345111118/10/A%2F1')],
  ['(17) 270131 (01) 04012345111118 (10) A/1', item('01/04012345111118/10/A%2F1')],
  ['4 012345 111118', product('04012345111118')],
  ['00040123450000000016', item('00/040123450000000016')],
  [']C100040123450000000016', item('00/040123450000000016')],
  ['0104012345111118211', item('01/04012345111118/21/1')],
  [`${GS}010401234511111810A/1${GS}17270131${GS}`, item('01/04012345111118/10/A%2F1')],
  [`]d2172701313103001200377${GS}010401234511111821X-9`, item('01/04012345111118/21/X-9')],
  ['HTTPS://ID.GS1.ORG/01/04012345111118/21/1', item('01/04012345111118/21/1')],
  [']Q1HTTPS://EXAMPLE.COM/01/04012345111118/21/1', item('01/04012345111118/21/1')],
  ['https://example.com/01/04012345111118/21/1?x=1', item('01/04012345111118/21/1')],
  ['SSCC 040123450000000016', item('00/040123450000000016')],
  ['Item 1 GTIN 04012345111118', item('01/04012345111118/21/1')],
  ['Lot A/1 GTIN 04012345111118', item('01/04012345111118/10/A%2F1')],
  ['id.gs1.org/01/04012345111118/21/1', item('01/04012345111118/21/1')],
  ['P-700', '/events?order=P-700'],
  ['p-700', '/events?order=P-700'],
  ['PO P-700', '/events?order=P-700'],
  ['4500017', '/events?order=4500017'],
  ['A-0901', '/events?lot=A-0901'],
  ['Lot A-0901', '/events?lot=A-0901'],
  ['LOT: A-0901', '/events?lot=A-0901'],
  ['260901', '/events?lot=260901'],
  ['https://orders.example/po/P-700', '/events?order=https%3A%2F%2Forders.example%2Fpo%2FP-700'],
  ['4012345000009', '/events?place=4012345000009'],
  ['Party 9521321000056', '/member/org'],
  [GAMMA, '/member/org'],
  ['QRT', '/token/QRT'],
  ['qrt', '/token/QRT'],
  ['token abc', '/token/ABC'],
  ['The Shop', '/member/shop'],
  ['the  sh', '/member/shop'],
  ['v0', '/validators'],
  ['recall', '/events?disposition=recalled'],
  ['Blocks', '/blocks'],
  ['Recalled', '/events?disposition=recalled'],
  ['org/price', '/key?name=org%2Fprice'],
  ['old', '/key?name=old'],
  ['org/', '/keys?in=org%2F'],
  ['invoice-4711', paidOnce('alice', 'invoice-4711')],
  [`${addressOf('alice')}/once/invoice-4711`, paidOnce('alice', 'invoice-4711')],
])('search for %s leads to %s', async (q, to) => {
  expect(await search(call, { q })).toEqual({ ok: true, value: { type: 'redirect', to } });
});

test('lists everything that a number may mean, whichever existed first', async () => {
  const item2 = [item('01/04012345111118/21/2'), 'Item 2'];
  expect(await resultsOf(call, '2')).toEqual([item2, ['/block/2', 'Block 2']]);
  const invoiced: RpcCall = async (method, params) =>
    call(
      method,
      method === 'supply_findEvents' && 'order' in params && params.order === '2' ? { order: 'P-700' } : params,
    );
  expect(await resultsOf(invoiced, '2')).toEqual([item2, ['/events?order=2', 'Document 2'], ['/block/2', 'Block 2']]);
  expect(await search(invoiced, { q: 'Item 2' })).toMatchObject({ value: { to: item2[0] } });
  const partly = changing(invoiced, 'supply_findItems', () => ({ next: 'MQ' }));
  expect(await resultsOf(partly, 'Item 2')).toEqual([item2]);
  expect(await search(invoiced, { q: 'invoice 2' })).toMatchObject({ value: { to: '/events?order=2' } });
});

test.each(['RATE_LIMITED', 'BUSY', 'STORE_FAILED'])('reports %s instead of an empty result', async code => {
  expect(await search(failing(call, 'supply_findEvents', code), { q: 'A-0901' })).toMatchObject({
    ok: false,
    error: { code },
  });
});

test('does not open a block if the node was too busy to look for an item with that number', async () => {
  expect(await resultsOf(failing(call, 'supply_findItems'), '1')).toEqual([['/block/1', 'Block 1']]);
});

test('finds a key by any name, together with other things of that name', async () => {
  const withKey =
    (key: string): RpcCall =>
    async (method, params) =>
      call(method, method === 'kv_get' && 'key' in params && params.key === key ? { key: 'org/price' } : params);
  const keyPage = (q: string) => `/key?name=${encodeURIComponent(q)}`;
  for (const q of ['lock:dock-3', 'ab'.repeat(32), '4012345999990', '77', 'qr1'])
    expect(await search(withKey(q), { q })).toMatchObject({ value: { to: keyPage(q) } });
  for (const q of [PAYMENT, PALLET(1)]) expect(await search(withKey(q), { q })).toEqual(await search(call, { q }));
  for (const [q, to] of [
    ['QRT', '/token/QRT'],
    ['0', '/block/0'],
    ['P-700', '/events?order=P-700'],
  ] as const)
    expect((await resultsOf(withKey(q), q)).map(([each]) => each)).toEqual([to, keyPage(q)]);
});

test.each([
  ['4', 'enter everything printed below it'],
  ['block 4', 'once it is final'],
  ['9'.repeat(16), 'compare it with the label'],
  ['4012345111119', 'compare them with the label'],
  ['ab'.repeat(32), 'once its block is final'],
  [PAYMENT.slice(0, 8), 'enter all 64 characters'],
  [`${addressOf('alice').slice(0, -1)}q`, 'an address has 64 characters'],
  ['qr1', 'an address has 64 characters'],
  [`ed25519:${'00'.repeat(32)}`, 'once its block is final'],
  ['nobody', 'search for a product, an order'],
  ['constructor', 'search for a product, an order'],
  ['x'.repeat(500), 'search for a product, an order'],
])('does not find %s, and suggests what to enter instead', async (q, hint) => {
  const found = await search(call, { q });
  expect(found).toMatchObject({ ok: false, error: { code: 'NOT_FOUND', hint: expect.stringContaining(hint) } });
});
