import { afterAll, expect, test } from 'vitest';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import { membersApi } from '../../../../../modules/members/api.ts';
import { type Json, rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { addressOf, validators } from '../../../../unit/node/rpc/ledger.ts';

const rpc = await rpcServer({}, afterAll);

test('the member methods list members, accounts, prefixes and nodes', async () => {
  const { items } = await rpc.call('member_list');
  expect(items.map((each: Json) => [each.id, each.name, each.nodes])).toEqual([
    ['org', 'The org', 4],
    ['shop', 'The shop', 0],
  ]);
  const accounts = await rpc.call('member_listAccounts', ['org']);
  expect(accounts.items.map((each: Json) => each.address)).toEqual([addressOf('alice'), addressOf('bob')].sort());
  expect(await rpc.call('member_listPrefixes', { member: 'org' })).toEqual({
    items: ['0614141', '9521321'],
    next: null,
  });
  const nodes = await rpc.call('member_listNodes', { limit: 3 });
  expect(nodes.items[0]).toEqual({
    nodeKey: publicKeyText(validators[0]!.key),
    name: validators[0]!.name,
    member: 'org',
    role: 'validator',
  });
  expect((await rpc.call('member_listNodes', { cursor: nodes.next })).items).toHaveLength(1);
  expect((await rpc.call('member_listPrefixes', ['shop'])).items).toEqual([]);
});

test('a member that has sent nothing has its whole budget until midnight', async () => {
  const budget = await rpc.call('member_getBudget', ['shop']);
  expect(budget).toMatchObject({ member: 'shop', bytesPerDay: 50_000_000_000, usedBytes: 0, isSpent: false });
  expect(budget.resetsAt).toMatch(/T00:00:00.000Z$/);
});

test.each(['member_listAccounts', 'member_listPrefixes', 'member_getBudget'])(
  '%s refuses unknown members',
  async name => {
    expect(await rpc.refused(name, { member: 'nobody' })).toMatchObject({
      message: 'there is no member nobody',
      data: { code: 'NOT_FOUND' },
    });
  },
);

test('every method is called successfully by a test above', () => {
  expect(rpc.untested(membersApi.methods!(rpc.ledger as never))).toEqual([]);
});
