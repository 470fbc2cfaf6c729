import { type Abi, encodeDeployData, erc20Abi } from 'viem';
import { expect, it } from 'vitest';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { balanceOf } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { ownArtifact } from '../../../../modules/evm/cli/artifact.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import { bytesOf, keylessAccountOf, tokenAddressOf } from '../../../../modules/evm/rules/addresses.ts';
import { link } from '../../../../modules/evm/rules/link.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import { alice, board, bob, op, type TestAccount } from '../../../unit/ledger/fixtures.ts';
import {
  commission,
  declared,
  decommission,
  pack,
  receive,
  sell,
  ship,
  unpack,
} from '../../supply/rules/event-builders.ts';
import { LOT, PALLET, SERIAL } from '../../supply/rules/ids.ts';
import { calling, createEvmLedger, dataOf } from './harness.ts';

const { abi, bytecode } = ownArtifact('PayOnDelivery') as { abi: Abi; bytecode: Hex };
const QRT = tokenAddressOf('QRT');
const [seller, buyer, third] = [alice, bob, board];
const [GOODS, CASE, OUTER] = [SERIAL(1), PALLET(1), PALLET(2)];

type Story = readonly (readonly [by: TestAccount, event: Bytes])[];

/** The deadline has passed at once. */
const deployment = (goods: string) =>
  calling(null, encodeDeployData({ abi, bytecode, args: [QRT, evmAddressOf(seller.address), goods, 0] }));

const moving = (hour: number, id: string, from: TestAccount, to: TestAccount): Story => [
  [from, ship(hour, [id])],
  [to, receive(hour, [id])],
];
const PACKED: Story = [
  [seller, pack(2, CASE, [GOODS])],
  [seller, pack(2, OUTER, [CASE])],
];
const DELIVERED = moving(3, GOODS, seller, buyer);
const DELIVERED_PACKED = [...PACKED, ...moving(3, OUTER, seller, buyer)];

/** Says who has the price after the buyer has asked for a refund, and then the seller for its payment. */
function paidAfter(story: Story, before: Story = []): string {
  const ledger = createEvmLedger();
  const tell = (steps: Story) => {
    for (const [by, event] of steps)
      expect(ledger.send(by, op(capture, { type: 'event', event, ignoreFields: [] })).verdict).toBe('ok');
  };
  ledger.send(
    seller,
    op(transfer, { token: 'QRT', to: buyer.address, amount: 50n }),
    op(link, { account: seller.address }),
  );
  tell([[seller, commission(1, [GOODS, SERIAL(2)])], ...before]);
  const escrow = ledger.send(buyer, deployment(GOODS)).run.created!;
  ledger.send(
    buyer,
    calling(QRT, dataOf(erc20Abi, 'approve', escrow, 30)),
    calling(escrow, dataOf(abi, 'deposit', 30)),
  );
  ledger.send(buyer, op(transfer, { token: 'QRT', to: keylessAccountOf(escrow), amount: 20n }));
  tell(story);
  ledger.send(buyer, calling(escrow, dataOf(abi, 'refund')));
  ledger.send(seller, calling(escrow, dataOf(abi, 'release')));
  const has = ({ address }: TestAccount) => balanceOf(ledger.state.tree, 'QRT', address);
  return has(seller) === 1_000n ? 'seller' : has(buyer) === 50n ? 'buyer' : 'nobody';
}

it.each<[string, Story]>([
  ['holds', DELIVERED],
  ['has sold', [...DELIVERED, [buyer, sell(4, [GOODS])]]],
  ['has destroyed', [...DELIVERED, [buyer, decommission(4, [GOODS])]]],
  ['has passed on', [...DELIVERED, ...moving(4, GOODS, buyer, third)]],
  ['denies having received', [...DELIVERED, [buyer, declared(DELIVERED[1]![1])]]],
  ['has sold from a pallet', [...DELIVERED_PACKED, [buyer, sell(4, [GOODS])]]],
  ['has passed on in their pallet', [...DELIVERED_PACKED, ...moving(4, OUTER, buyer, third)]],
  [
    'has passed on to a member that unpacked',
    [
      ...DELIVERED_PACKED,
      ...moving(4, OUTER, buyer, third),
      [third, unpack(5, OUTER, [])],
      [third, unpack(5, CASE, [])],
    ],
  ],
])('pays the seller for goods that the buyer %s', (_, story) => {
  expect(paidAfter(story)).toBe('seller');
});

it('pays the seller for goods that the buyer had before the escrow, and sold then', () => {
  expect(paidAfter([[buyer, sell(4, [GOODS])]], DELIVERED)).toBe('seller');
});

it.each<[string, Story]>([
  ['never left', []],
  ['are on the road', DELIVERED.slice(0, 1)],
  ['went to another member', moving(3, GOODS, seller, third)],
  ['were taken off the pallet', [...PACKED, [seller, unpack(3, CASE, [])], ...moving(3, OUTER, seller, buyer)]],
  [
    'were put into a crate that had been there',
    [
      [seller, pack(2, CASE, [SERIAL(2)])],
      ...moving(3, CASE, seller, buyer),
      [buyer, ship(3, [CASE], { readPoint: { id: 'urn:x:back' } })],
      [seller, receive(3, [CASE], { readPoint: { id: 'urn:x:back' } })],
      [seller, pack(3, CASE, [GOODS])],
    ],
  ],
])('refunds goods that %s', (_, story) => {
  expect(paidAfter(story)).toBe('buyer');
});

it('does not count the delivery of an earlier trade', () => {
  expect(paidAfter([], [...DELIVERED, ...moving(4, GOODS, buyer, seller)])).toBe('buyer');
});

it('cannot be deployed where it could not see a delivery', () => {
  const refusalOf = (goods: string, rulesVersion?: number) =>
    revertReasonOf(bytesOf(createEvmLedger(rulesVersion).send(buyer, deployment(goods)).receipt.concerns as Hex));
  expect([refusalOf(LOT('A')), refusalOf(GOODS, 6)]).toEqual([
    'NOT_AN_ITEM',
    'the network needs version 7 of the rules',
  ]);
});
