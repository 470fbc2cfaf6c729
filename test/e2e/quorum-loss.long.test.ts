import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { runningPid } from '../../cli/network/process.ts';
import { networkStatus } from '../../cli/network/status.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import type { Sender } from '../support/funded-network.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment, signTransfer } from './load.ts';
import {
  callNode,
  expectNoEvidence,
  expectSameChain,
  finalHeight,
  kill,
  start,
  startTestNetwork,
  type TestNode,
  waitForSameHead,
  waitPastHeight,
} from './network.ts';

/** Time for several view changes. The view timeout doubles each time. */
const WITHOUT_QUORUM_MS = 6_000;

it('without a quorum nothing becomes final and nodes keep running; blocks continue with a quorum', async context => {
  const network = await startTestNetwork(context, { senders: 2 });
  const { nodes, senders } = network;
  const [alice, bob] = senders as [Sender, Sender];
  const [first, second, third, fourth] = nodes as [TestNode, TestNode, TestNode, TestNode];
  const before = await makePayment(network, first.rpc);

  await kill(third);
  await kill(fourth);
  // Wait until the last messages of the killed nodes are processed, so that the height no longer changes.
  for (const node of [first, second])
    await eventually(
      `${node.name} reports that it is not ready`,
      async () => (await fetch(`${node.url}/health/ready`)).status === 503,
    );
  await sleep(1_000);
  const height = await waitForSameHead([first, second]);

  const transaction = signTransfer(network, alice, bob, 2n);
  const tx = toBase64(encodeTransaction(transaction));
  expect(await callNode(first, 'tx_submit', { tx })).toBe(transaction.id);
  expect(await callNode(first, 'tx_submit', { tx }), 'submitted again').toBe(transaction.id);
  expect(await callNode(second, 'tx_submit', { tx }), 'submitted to another node').toBe(transaction.id);
  const waited = await first.rpc.call('tx_wait', { id: transaction.id, timeoutMs: WITHOUT_QUORUM_MS });
  expect(waited).toMatchObject({ ok: false, error: { code: 'NOT_FINAL_YET' } });
  for (const node of [first, second]) {
    expect(await finalHeight(node)).toBe(height);
    expect(await callNode(node, 'tx_get', { id: transaction.id })).toMatchObject({ status: 'pending', receipt: null });
    expect(runningPid(node.home), `${node.name} runs`).not.toBeNull();
    const ready = await fetch(`${node.url}/health/ready`);
    expect(ready.status, `readiness of ${node.name}`).toBe(503);
    expect(await ready.json()).toMatchObject({
      reasons: [
        {
          code: 'NO_QUORUM',
          message: expect.stringMatching(
            /of power 2.* needs 3;(?=.* of org2)(?=.* of org3).* the node continues by itself/,
          ),
        },
      ],
    });
  }
  const states = await networkStatus(network.directory);
  const needs = [expect.stringMatching(/needs 3;.* the node continues by itself/)];
  expect(states.map(each => each.reasons)).toEqual([needs, needs, null, null]);
  const { consensus } = await callNode(first, 'node_getInfo', {});
  expect(consensus.view, 'it changes the view to try other leaders').toBeGreaterThan(0);

  await start(third);
  await waitPastHeight(first, height);
  const running = [first, second, third];
  const receipt = unwrap(await submitUntilFinal(rpcClient({ urls: running.map(each => each.url) }), transaction));
  expect(receipt).toMatchObject({ transaction: transaction.id, succeeded: true });
  expect(receipt.height).toBeGreaterThan(height);

  await start(fourth);
  const chain = await expectSameChain(nodes, await waitForSameHead(nodes));
  expect(chain.flatMap(block => block.transactions)).toEqual([before.transaction, transaction.id]);
  await expectNoEvidence(nodes);
});
