import { expect, test } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { admit, admitMore, retract } from '../../../../modules/supply/rules/admit.ts';
import { startTestNetwork } from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';
import { createVoters } from '../../../support/voters.ts';

test('a lot that was admitted before version 7 is not admitted again', async context => {
  const voters = createVoters(1);
  const key = newKey();
  const account = { keys: [publicKeyOf(key)], roles: ['submit', 'commission'] };
  const moreAccounts = [[...voters.moreAccounts[0], account]];
  const { nodes } = await startTestNetwork(context, { senders: 1, validators: 1, rulesVersion: 6, moreAccounts });
  const send = operation => sendTransaction(nodes[0].rpc, { key, address: plannedAddress(account) }, [operation]);
  const stockOf = (lot: string) => ({
    heldSince: 0,
    ids: [],
    amounts: [{ lot: `urn:epc:class:lgtin:9521001.000101.${lot}`, quantity: '5', unit: 'KGM' }],
  });
  async function outcome(operation, lot: string) {
    const sent = await send(operationOf(operation, stockOf(lot)));
    return sent.ok ? sent.value.succeeded : sent.error.code;
  }

  expect([await outcome(admit, 'A'), await outcome(admit, 'A')]).toEqual([true, true]);
  const mistake = await send(operationOf(admit, stockOf('B')));
  await voters.decide(nodes[0].rpc, operationOf(propose, { change: { type: 'rules', version: 7 } }));
  expect([await outcome(admit, 'A'), await outcome(admit, 'B')]).toEqual(['LOT_ADMITTED', 'LOT_ADMITTED']);
  await send(operationOf(retract, { admission: mistake.value.transaction }));
  expect([await outcome(admitMore, 'A'), await outcome(admit, 'B'), await outcome(admit, 'C')]).toEqual([
    true,
    true,
    true,
  ]);
});
