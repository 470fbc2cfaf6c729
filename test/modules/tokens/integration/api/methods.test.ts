import { afterAll, expect, test, vi } from 'vitest';
import { tokensApi } from '../../../../../modules/tokens/api/index.ts';
import { type Json, rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { addressOf } from '../../../../unit/node/rpc/ledger.ts';

const rpc = await rpcServer({}, afterAll);

test('token_list does not look up the entries that it has listed', async () => {
  const { ledger, call } = await rpcServer();
  const get = vi.fn(ledger.state.newest().get);
  vi.spyOn(ledger.state, 'newest').mockReturnValue({ get });
  expect((await call('token_list')).items).not.toEqual([]);
  expect(get).not.toHaveBeenCalledWith(expect.stringContaining('tokens/token/'));
});

test('token_get and token_list return tokens', async () => {
  const token = await rpc.call('token_get', ['QRT']);
  expect(token).toMatchObject({
    token: 'QRT',
    decimals: 2,
    supply: (2n ** 100n).toString(),
    admins: [addressOf('alice')],
    creator: null,
    terms: [],
    members: [],
  });
  expect((await rpc.refused('token_get', ['qrt'])).message).toContain('case-sensitive');
  expect((await rpc.call('token_list')).items.map((each: Json) => each.token)).toEqual(['ABC', 'QRT']);
});

test('token_listHolders lists who has a token', async () => {
  const { items } = await rpc.call('token_listHolders', { token: 'QRT' });
  expect(items).toContainEqual(expect.objectContaining({ address: addressOf('alice'), amount: `${2n ** 100n}` }));
  for (const method of ['token_listHolders', 'token_listTransfers'])
    expect((await rpc.refused(method, { token: 'QR' })).data.code).toBe('NOT_FOUND');
});

test('token_listTransfers returns each movement once, newest first, whatever the size of a page', async () => {
  const { ledger, call } = await rpcServer();
  const [from, to] = [addressOf('alice'), addressOf('bob')];
  const [receipt] = ledger.chain.receipts(1)!;
  const eventsAt = (height: number) => [
    { kind: 'tokens.minted', attributes: { token: 'QRT', to, amount: `${height}1` } },
    { kind: 'tokens.transferred', attributes: { token: 'ABC', from, to, amount: '9' } },
    { kind: 'tokens.transferForced', attributes: { token: 'QRT', from, to, amount: `${height}2` } },
    { kind: 'tokens.burnt', attributes: { token: 'QRT', from, amount: `${height}3` } },
  ];
  vi.spyOn(ledger.chain, 'nonEmptyHeights').mockImplementation(async to => ({
    heights: [2, 1].filter(height => height <= to),
    next: null,
    headersRead: 0,
  }));
  vi.spyOn(ledger.chain, 'receipts').mockImplementation(height => [{ ...receipt!, events: eventsAt(height) }]);
  for (const limit of [1, 2, 3, 50]) {
    const all: Json[] = [];
    for (let cursor: string | null | undefined; cursor !== null;) {
      const page: Json = await call('token_listTransfers', { token: 'QRT', limit, cursor });
      all.push(...page.items);
      cursor = page.next;
    }
    expect(all.map(({ amount }) => amount)).toEqual(['23', '22', '21', '13', '12', '11']);
    expect(all.slice(0, 3)).toMatchObject([{ from, to: null }, { forced: true }, { from: null, to, forced: false }]);
  }
  expect((await rpc.call('token_listTransfers', { token: 'ABC' })).items).toEqual([]);
});

test('every method is called successfully by a test above', () => {
  expect(rpc.untested(tokensApi.methods!(rpc.ledger as never))).toEqual([]);
});
