import { expect, it } from 'vitest';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { put } from '../../ledger/system/kv/put.ts';
import { proposeParameters } from '../../ledger/system/validators/propose-parameters.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { createVoters } from '../support/voters.ts';
import { createTestNetwork, expectSameChain, start, type TestNode, waitPastHeight } from './network.ts';

it('under proof of work, a new node catches up over a vote that has raised a limit', async context => {
  const { moreAccounts, decide } = createVoters(1);
  const { nodes, senders } = await createTestNetwork(context, {
    engine: 'pow',
    validators: 1,
    observers: [1],
    senders: 1,
    moreAccounts,
    // Shorter than the time for which a leader delays an empty block.
    params: { viewTimeoutMs: 100, heartbeatMs: 1_000 },
    own: { finalityDepth: 2, hardnessStartBits: 4, hardnessMinBits: 2 },
  });
  const [miner, late] = nodes as [TestNode, TestNode];
  await start(miner);
  const values = [{ name: 'limits.transactionBytesMax', value: 262_144 }];
  await decide(miner.rpc, operationOf(proposeParameters, { values, from: 0 }));
  const large = Array.from({ length: 35 }, (_, i) =>
    operationOf(put, { key: `large/${i}`, value: new Uint8Array(4_000), ttlMs: null, condition: null }),
  );
  const { succeeded, height } = unwrap(await sendTransaction(miner.rpc, senders[0]!, large));
  expect(succeeded).toBe(true);

  await start(late, 'live');
  await waitPastHeight(late, height);
  await expectSameChain(nodes, height);
});
