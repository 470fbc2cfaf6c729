import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { followAccount } from '../../client/reading/account-stream.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';
import { startTestNetwork } from './network.ts';

it('sends a payment once under its name, returns refusals as faults, and reports the new balance to the payee', async context => {
  const { nodes, senders } = await startTestNetwork(context, { senders: 2, validators: 1 });
  const { rpc, url } = nodes[0]!;
  const [alice, bob] = senders as [Sender, Sender];
  const balance = async () => {
    const { balances } = unwrap(await rpc.call('account_get', { address: bob.address }));
    return BigInt(balances.find(each => each.token === TOKEN)?.amount ?? 0);
  };
  const pay = (amount: bigint, once?: string) =>
    sendOperations(
      rpc,
      alice,
      [operationOf(transfer, { token: TOKEN, to: bob.address, amount })],
      once ? { once } : {},
    );

  const before = await balance();
  const states = followAccount([url], bob.address);
  const nextBalance = async () => (await states.next()).value?.balances.find(each => each.token === TOKEN)?.amount;
  expect(await nextBalance()).toBe(String(before));
  const parallel = await Promise.all([pay(5n, 'invoice-1'), pay(5n, 'invoice-1')]);
  const [first, second] = parallel.map(unwrap);
  expect(second).toEqual(first);
  expect(await pay(5n, 'invoice-1')).toEqual({ ok: true, value: first });
  expect(await balance()).toBe(before + 5n);
  expect(await nextBalance()).toBe(String(before + 5n));

  expect(await pay(6n, 'invoice-1')).toMatchObject({ ok: false, error: { code: 'NAME_TAKEN' } });
  const refused = { code: 'INSUFFICIENT_BALANCE', data: { receipt: { succeeded: false, operation: 1 } } };
  expect(await pay(10n ** 30n, 'invoice-2')).toMatchObject({ ok: false, error: refused });
  expect(await balance()).toBe(before + 5n);
  unwrap(await pay(1n, 'invoice-2'));
  unwrap(await pay(1n));
  expect(await balance()).toBe(before + 7n);

  // A slow reader gets one state for both of these blocks.
  expect(await nextBalance()).toBe(String(before + 7n));
  const next = nextBalance();
  expect(await Promise.race([next, sleep(200, 'waiting')])).toBe('waiting');
  unwrap(await pay(1n));
  expect(await next).toBe(String(before + 8n));
  await states.return();
});
