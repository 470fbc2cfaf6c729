import { expect, it } from 'vitest';
import { startBenchNetwork } from '../bench/bench-network.ts';
import { binaryClient } from '../bench/binary-client.ts';
import { countTransactions, finalHeight } from '../bench/blocks.ts';
import { packPuts } from '../bench/puts.ts';
import { bytesPerSecond } from '../support/slow-lines.ts';
import { eventually } from '../support/wait-until.ts';

const MEGABITS = 4;
const REQUESTS = 6;
const PER_REQUEST = 200;
/** What the send windows of a node may hold beyond what its line has carried. */
const IN_FLIGHT_MS = 2_000;

it('a validator on a slow line accepts no more than it can pass on, and all of that becomes final', async context => {
  await using network = await startBenchNetwork({ validators: 4, senders: 50, megabits: MEGABITS });
  const { genesis, nodes, senders } = network;
  const client = binaryClient(nodes[0]!.url);
  context.onTestFinished(client.close);
  await eventually('all validators are connected', async () => {
    const peers = await nodes[0]!.rpc.call('node_getPeers', {});
    return peers.ok && peers.value.items.length === nodes.length - 1;
  });
  const puts = packPuts(genesis.chainId, senders, { count: REQUESTS * PER_REQUEST, valueBytes: 3_800, prefix: 'k' });
  const batches = Array.from({ length: REQUESTS }, (_, i) => puts.batch(i * PER_REQUEST, (i + 1) * PER_REQUEST));
  const start = performance.now();
  const answers = await Promise.all(batches.map(({ frames, count }) => client.submit(frames, count)));
  const carried = (bytesPerSecond(MEGABITS) * (performance.now() - start + IN_FLIGHT_MS)) / 1_000;
  const codes = answers.flatMap(({ refusals }) => refusals ?? new Array<null>(PER_REQUEST).fill(null));
  const admitted = codes.filter(code => code === null).length;
  expect(new Set(codes)).toEqual(new Set([null, 'BUSY']));
  // A quorum needs two other validators.
  expect(2 * admitted * puts.bytes(0).length).toBeLessThan(carried);
  for (const node of nodes)
    await eventually(
      `${node.name} has all accepted transactions`,
      async () => (await countTransactions(node, 0, await finalHeight(node))) === admitted,
    );
});
