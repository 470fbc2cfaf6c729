import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import { fetchNames } from '../../../../explorer/names.ts';
import { operationWords } from '../../../../explorer/transaction-words.ts';
import { resultsOf, search } from '../../../unit/explorer/searching.ts';
import { changing, createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { textOf } from '../../../unit/explorer/visit.ts';

const { call } = createTestLedger();

test('names a member once if a change gave it its present name', async () => {
  const operation = { kind: 'members.updateMember', payload: { member: 'shop', name: 'The shop', roles: ['submit'] } };
  const words = operationWords(operation, await fetchNames(call, operation), MODULE_PAGES);
  expect(textOf(words)).toBe('Change of the member The shop: submit');
});

test('lists members with the same name together with their ids', async () => {
  const withDouble = changing(call, 'member_list', ({ items }) => {
    const double = { ...items.find(each => each.id === 'shop')!, id: 'evil', name: 'the shop' };
    return { items: [double, ...items] };
  });
  expect(await resultsOf(withDouble, 'The Shop')).toEqual([
    ['/member/evil', 'the shop (evil)'],
    ['/member/shop', 'The shop (shop)'],
  ]);
  expect((await fetchNames(withDouble, [])).members.get('org')).toBe('The org');
  expect(await search(withDouble, { q: 'shop' })).toMatchObject({ value: { to: '/member/shop' } });
});
