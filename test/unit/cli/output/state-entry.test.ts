import { expect, it } from 'vitest';
import { CLI_MODULES } from '../../../../app/cli.ts';
import { stateEntry } from '../../../../cli/ledger/proof.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import { endedDeal } from '../../../../modules/deals/rules/deal.ts';
import { item } from '../../../../modules/supply/rules/items/item.ts';

it('shows a time that is later than any date as the latest one', () => {
  const value = encode(item, {
    origin: 'external',
    place: { type: 'held', holder: 'org0' as MemberId },
    lot: null,
    changed: 'ab'.repeat(32) as Hash,
    changedAt: Number.MAX_SAFE_INTEGER,
  });
  expect(stateEntry('supply/item/urn:sensor:7', value, 0, CLI_MODULES)).toMatchObject({
    changedAt: '9999-12-31T23:59:59.999Z',
  });
});

it('shows how a deal ended', () => {
  const [deal, transaction] = ['ab', 'cd'].map(each => each.repeat(32) as Hash) as [Hash, Hash];
  const value = encode(endedDeal, { outcome: 'made', transaction });
  expect(stateEntry(`deals/ended/${deal}`, value, 0, CLI_MODULES)).toMatchObject({
    deal,
    outcome: 'made',
    transaction,
  });
});

it('shows the bytes of a value in a form of later rules', () => {
  const value = Uint8Array.of(...encode(endedDeal, { outcome: 'made', transaction: 'cd'.repeat(32) as Hash }), 7);
  expect(stateEntry(`deals/ended/${'ab'.repeat(32)}`, value, 0, CLI_MODULES)).toEqual({
    key: `deals/ended/${'ab'.repeat(32)}`,
    present: true,
    deal: 'ab'.repeat(32),
    value: Buffer.from(value).toString('base64'),
  });
});
