import { expect, it } from 'vitest';
import { runLoad } from '../bench/load.ts';
import { packTransfers } from '../bench/packed-transfers.ts';
import { eventually } from '../wait-until.ts';
import { callNode, createTestNetwork, startAll, waitPastHeight } from './network.ts';
import { startPartitionProxy } from './partition-proxy.ts';

/** Fourteen batches. One at a time, they would take longer than the timeout. */
const TRANSFERS = 3_900;
const TIMEOUT_MS = 120_000;

it('a Raft follower passes on all that it has accepted while it was cut off', async context => {
  const network = await createTestNetwork(context, { engine: 'raft', validators: 3, senders: 50 });
  const { nodes, genesis, senders } = network;
  const proxy = await startPartitionProxy(context, network);
  await startAll(network);
  await Promise.all(nodes.map(each => waitPastHeight(each, 0)));
  const { leader } = (await callNode(nodes[0]!, 'node_getInfo', {})).consensus;
  const index = nodes.findIndex(each => each.validatorKey !== leader);
  const follower = nodes[index]!;
  proxy.isolate(index);
  await eventually('it has no peers', async () => (await callNode(follower, 'node_getPeers', {})).items.length === 0);

  const transfers = packTransfers(genesis.chainId, senders, { count: TRANSFERS });
  const load = runLoad(nodes, transfers, () => {}, TIMEOUT_MS, [follower]);
  const waiting = async () => (await callNode(follower, 'mempool_getStatus', {})).transactions;
  await eventually('it has accepted all', async () => (await waiting()) === TRANSFERS);
  proxy.heal();
  await load;
  expect(await waiting()).toBe(0);
});
