import { it } from 'vitest';
import { makePayment } from './load.ts';
import { callNode, expectSameChain, kill, startTestNetwork, waitForSameHead } from './network.ts';

/** Longer than a payment is waited for. */
const TIMEOUT_MS = 600_000;

it('a leader whose process has ended is replaced without a timeout', async context => {
  const params = { viewTimeoutMs: TIMEOUT_MS, viewTimeoutMsMax: TIMEOUT_MS };
  const network = await startTestNetwork(context, { senders: 2, params });
  const { nodes } = network;
  await makePayment(network, nodes[0]!.rpc);
  await waitForSameHead(nodes);
  const { leader } = (await callNode(nodes[0]!, 'node_getInfo', {})).consensus;
  await kill(nodes.find(each => each.validatorKey === leader)!);
  const survivors = nodes.filter(each => each.validatorKey !== leader);
  for (const { rpc } of [...survivors, ...survivors]) await makePayment(network, rpc);
  await expectSameChain(survivors, await waitForSameHead(survivors));
});
