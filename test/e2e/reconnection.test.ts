/** Nodes under Raft that have lost some or all of their connections, and whose clients have no other node. */
import { expect, it, type TestContext } from 'vitest';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { runLoad, signTransfers } from '../bench/load.ts';
import { packTransfers } from '../bench/packed-transfers.ts';
import { LONG } from '../support/long.ts';
import { WAIT_TIMEOUT_MS } from '../support/timeouts.ts';
import { eventually } from '../support/wait-until.ts';
import { callNode, type TestNode, waitPastHeight } from './network.ts';
import { startProxiedNetwork } from './partition-proxy.ts';

/** Fourteen batches. */
const TRANSFERS = 3_900;

const peerCount = async (node: TestNode) => (await callNode(node, 'node_getPeers', {})).items.length;

/** Starts three validators, and observers behind them. `leader` and `follower` are indexes of `nodes`. */
async function startRaft(context: TestContext, observers: readonly number[] = []) {
  const { network, proxy } = await startProxiedNetwork(context, {
    engine: 'raft',
    validators: 3,
    observers,
    senders: 50,
  });
  const { nodes, genesis, senders } = network;
  const pay = async (node: TestNode) => {
    const [transfer] = signTransfers(genesis.chainId, senders, 1);
    return unwrap(await submitUntilFinal(node.rpc, transfer!, { timeoutMs: WAIT_TIMEOUT_MS }));
  };
  const { height } = await pay(nodes[0]!);
  await Promise.all(nodes.map(each => waitPastHeight(each, height - 1)));
  const { consensus } = await callNode(nodes[0]!, 'node_getInfo', {});
  const leader = nodes.findIndex(each => each.validatorKey === consensus.leader);
  return { ...network, proxy, pay, leader, follower: (leader + 1) % 3 };
}

it('a follower passes on all that it has accepted while it was cut off', LONG, async context => {
  const { nodes, genesis, senders, proxy, follower } = await startRaft(context);
  const node = nodes[follower]!;
  proxy.isolate(follower);
  await eventually('it has no peers', async () => (await peerCount(node)) === 0);
  const transfers = packTransfers(genesis.chainId, senders, { count: TRANSFERS });
  const load = runLoad(nodes, transfers, () => {}, [node]);
  const waiting = async () => (await callNode(node, 'mempool_getStatus', {})).transactions;
  await eventually('it has accepted all', async () => (await waiting()) === TRANSFERS);
  proxy.heal();
  await load;
  expect(await waiting()).toBe(0);
});

it(
  'an observer serves its clients while its connection with the leader is silent but still open',
  LONG,
  async context => {
    const { nodes, proxy, pay, leader } = await startRaft(context, [3]);
    await eventually('it is connected to all', async () => (await peerCount(nodes[3]!)) === 3);
    proxy.silence([[leader, 3]]);
    await pay(nodes[3]!);
    expect(await peerCount(nodes[3]!)).toBe(3);
  },
);

it('an observer that cannot reach the leader serves its clients', async context => {
  const { nodes, proxy, pay, leader } = await startRaft(context, [3]);
  proxy.disconnect(leader, 3);
  await eventually('it has lost the leader', async () => (await peerCount(nodes[3]!)) === 2);
  const { height } = await pay(nodes[leader]!);
  await waitPastHeight(nodes[3]!, height - 1);
  expect((await pay(nodes[3]!)).succeeded).toBe(true);
});
