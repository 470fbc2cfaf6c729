import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { UNCERTAIN_MS } from '../../node/agreement/outages.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import { LONG, longCases } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment } from './load.ts';
import {
  callNode,
  expectSameChain,
  finalHeight,
  isHealthy,
  kill,
  type TestNetwork,
  type TestNode,
  waitForSameHead,
} from './network.ts';
import { startProxiedNetwork } from './partition-proxy.ts';

const PAYMENTS = 3;

const peerCounts = (nodes: readonly TestNode[]): Promise<number[]> =>
  Promise.all(nodes.map(async each => (await callNode(each, 'node_getPeers', {})).items.length));

it.for(['pbft', ...longCases('raft')])(
  '%s: validators agree even if they are only connected through others, which forward messages',
  async (engine, context) => {
    const { network, proxy } = await startProxiedNetwork(context, { senders: 2, engine });
    const { nodes } = network;
    proxy.connectNeighbours();
    await eventually('every node has closed its blocked connections', async () =>
      (await peerCounts(nodes)).every((peers, i) => peers === (i === 0 || i === nodes.length - 1 ? 1 : 2)),
    );
    const before = await finalHeight(nodes[0]!);
    for (let i = 0; i < PAYMENTS; i++)
      for (const each of [nodes[0]!, nodes.at(-1)!]) await makePayment(network, each.rpc);
    const height = await waitForSameHead(nodes);
    expect(height).toBeGreaterThan(before);
    await expectSameChain(nodes, height);
    const cutAt = new Date().toISOString();
    await eventually('the ends hear from each other', async () => {
      const { items } = await callNode(nodes[0]!, 'node_getMembers', {});
      return items.every(({ state, lastSeen }) => state === 'alive' && lastSeen! > cutAt);
    });
    await eventually('all are ready', async () =>
      (await Promise.all(nodes.map(({ url }) => isHealthy(url, 'ready')))).every(Boolean),
    );
  },
);

it('validators agree before they notice that each of them has lost a connection', LONG, async context => {
  const { network, proxy } = await startProxiedNetwork(context, { senders: 2 });
  const { nodes } = network;
  await eventually('all nodes are connected', async () => (await peerCounts(nodes)).every(peers => peers === 3));
  proxy.silence([
    [0, 1],
    [2, 3],
  ]);
  await makePayment(network, nodes[0]!.rpc);
  expect(await peerCounts(nodes)).toEqual([3, 3, 3, 3]);
});

/** Makes a payment through each of the nodes. Returns whether each has gossiped meanwhile. */
async function gossipsDuringPayments(network: TestNetwork, nodes: readonly TestNode[]): Promise<boolean[]> {
  const counts = async () =>
    (await allMetrics(nodes)).map(each => each.total('quorate_network_messages_gossiped_total')!);
  const before = await counts();
  for (const { rpc } of nodes) await makePayment(network, rpc);
  return (await counts()).map((count, i) => count > before[i]!);
}

it.for(['pbft', 'raft'])(
  '%s: nodes gossip for a validator that others can reach, but not for one that is down',
  LONG,
  async (engine, context) => {
    const { network, proxy } = await startProxiedNetwork(context, { senders: 2, engine });
    const { nodes } = network;
    await eventually('all nodes are connected', async () => (await peerCounts(nodes)).every(peers => peers === 3));
    proxy.disconnect(0, 1);
    await sleep(UNCERTAIN_MS + 1_000);
    expect(await gossipsDuringPayments(network, nodes.slice(0, 2))).toEqual([true, true]);

    proxy.heal();
    await eventually('they are connected again', async () => (await peerCounts(nodes)).every(peers => peers === 3));
    await kill(nodes[1]!);
    const survivors = nodes.toSpliced(1, 1);
    await eventually(
      'the others do without gossip',
      async () => !(await gossipsDuringPayments(network, survivors)).includes(true),
    );
  },
);
