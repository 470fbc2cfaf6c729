/** A list is whole, or says how much is missing and links to it. */
import { expect, test } from 'vitest';
import { DEAL_IDS, transferOf } from '../node/rpc/ledger.ts';
import { changing, createTestLedger } from './test-ledger.ts';
import { pages, visit } from './visit.ts';

const { call } = createTestLedger();
const { id } = transferOf('alice', 'bob', 5n);
const WHOLE = `<a href="/tx/${id}?as=json">`;

const withEvents = (events: readonly object[]) =>
  changing(call, 'tx_get', ({ receipt }) => ({ receipt: { ...receipt, events } }));

test('the events of a receipt', async () => {
  const long = withEvents(
    Array.from({ length: 130 }, (_, i) => ({ kind: 'kv.changed', attributes: { key: `k${i}` } })),
  );
  expect(await visit(long, '/tx/:id', { id })).toContain(`the first 100 of 130 events. ${WHOLE}`);
  expect(await visit(call, '/tx/:id', { id })).not.toContain(WHOLE);
  const file = await pages['/tx/:id']!(long, { id, as: 'json' });
  const bytes = file.ok && file.value.type === 'file' ? file.value.bytes : expect.unreachable();
  expect(JSON.parse(Buffer.from(bytes).toString()).receipt.events).toHaveLength(130);
});

test('an operation as it was sent', async () => {
  const operations = [{ kind: 'later.operation', payload: { text: 'x'.repeat(30_000) } }];
  const long = changing(call, 'tx_get', ({ transaction }) => ({ transaction: { ...transaction, operations } }));
  expect(await visit(long, '/tx/:id', { id })).toContain(`only the first 20000 characters. ${WHOLE}`);
});

test('the deals and proposals of a transaction', async () => {
  const ids = [...DEAL_IDS, ...[1, 2, 3, 4, 5].map(digit => String(digit).repeat(64))];
  const deals = withEvents(ids.map(deal => ({ kind: 'deals.opened', attributes: { deal } })));
  expect(await visit(deals, '/tx/:id', { id })).toContain(`And 2 more: <a href="/deal/${ids[5]}">`);
  const votes = withEvents(ids.map(proposal => ({ kind: 'validators.voted', attributes: { proposal } })));
  expect((await visit(votes, '/tx/:id', { id })).match(/The proposal /g)).toHaveLength(ids.length);
});

test('the holders of a token', async () => {
  const many = changing(call, 'token_listHolders', ({ items }) => ({
    items: Array.from({ length: 30 }, () => ({ ...items[0], amount: '300' })),
  }));
  const small = changing(many, 'token_get', () => ({ supply: '10000', rewardPool: '1000' }));
  const first = await visit(small, '/token/:symbol', { symbol: 'QRT' });
  expect(first).toContain('30 accounts and the reward pool');
  expect(first).toContain('25 are shown here. The others have 18.00 QRT (18.00 %).');
  expect(first).toContain('href="/token/QRT?from=25#holders"');
  expect(await visit(small, '/token/:symbol', { symbol: 'QRT', from: '25' })).toContain('6 are shown here.');
});

test('the members and nodes beyond the first page of their lists', async () => {
  const paged = (caller: typeof call, method: 'member_list' | 'member_listNodes'): typeof call =>
    changing(caller, method, (_, { cursor }) => (cursor === undefined ? { items: [], next: 'MA' } : {}));
  const text = await visit(paged(paged(call, 'member_list'), 'member_listNodes'), '/member/:id', { id: 'org' });
  expect(text).toContain('<h1>The org');
  expect(/id="nodes".*?<\/section>/s.exec(text)![0].match(/<th scope="row">/g)).toHaveLength(4);
});
