import { expect, it } from 'vitest';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { TOKEN } from '../support/funded-network.ts';
import { kill, start, startTestNetwork, waitPastHeight } from './network.ts';

it('the first view after a crash has the last transaction, behind more than a thousand empty blocks', async context => {
  const { nodes, senders } = await startTestNetwork(context, {
    senders: 2,
    validators: 1,
    params: { heartbeatMs: 20 },
  });
  const node = nodes[0]!;
  const payment = operationOf(transfer, { token: TOKEN, to: senders[1]!.address, amount: 5n });
  const { transaction, height } = unwrap(await sendTransaction(node.rpc, senders[0]!, [payment]));
  for (let empty = 100; empty <= 1_100; empty += 100) await waitPastHeight(node, height + empty);
  await kill(node);
  await start(node);
  const pageAt = async (path: string): Promise<string> => (await fetch(node.url + path)).text();
  expect(await pageAt('/')).toContain(`/tx/${transaction}`);
  expect(await pageAt(`/token/${TOKEN}`)).toContain(`/tx/${transaction}`);
  expect(await pageAt('/blocks')).toContain(`/block/${height}"`);
});
