import type { Millis } from '../../../../ledger/types/ids.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import { alice, bob, op } from '../../../unit/ledger/fixtures.ts';
import { provingLedger } from '../../../unit/ledger/proving-ledger.ts';

/** Alice offers Bob 100 on `here` for 30 on `there`, and sets hers aside. The deal expires at `until`. */
export function offerDeal(until: Millis, rulesVersion?: number) {
  const [here, there] = [provingLedger('here', rulesVersion), provingLedger('there', rulesVersion)];
  here.record(alice, [op(trust, { ledger: there.chainId, genesis: there.remoteGenesis })]);
  there.record(alice, [op(trust, { ledger: here.chainId, genesis: here.remoteGenesis })]);
  const payments = [
    { ledger: here.chainId, from: alice.address, to: bob.address, token: 'QRT', amount: 100n },
    { ledger: there.chainId, from: bob.address, to: alice.address, token: 'QRT', amount: 30n },
  ];
  const offer = () =>
    here.record(alice, [
      op(open, { payments, until }),
      op(setAside, { which: { type: 'here', deal: null }, payment: 0 }),
    ]);
  return { here, there, payments, opened: offer(), offerAgain: offer };
}
