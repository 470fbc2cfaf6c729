import { expect, test } from 'vitest';
import { runningPid } from '../../cli/network/process.ts';
import { longCases } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment } from './load.ts';
import { isHealthy, startTestNetwork, waitForSameHead } from './network.ts';

/** Long enough to be noticed, and too short for the peers to close their connections. */
const FROZEN_MS = 1_500;

const post = async (url: string, method: string, params: unknown) =>
  (await fetch(url, { method: 'POST', body: JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }) })).json();

test.for([
  { engine: 'raft', validators: 1 },
  ...longCases(
    { engine: 'raft', validators: 3 },
    { engine: 'pbft', validators: 4 },
    { engine: 'paxos', validators: 3 },
    { engine: 'pow', validators: 2 },
  ),
])('under $engine, nodes that were frozen together answer from no old state', async (plan, context) => {
  const network = await startTestNetwork(context, { ...plan, senders: 2, observers: [plan.validators] });
  const [other] = network.nodes;
  const frozen = network.nodes.slice(Math.max(1, plan.validators - 1));
  await waitForSameHead(network.nodes);
  for (const { home } of frozen) process.kill(runningPid(home)!, 'SIGSTOP');
  const { height } = await makePayment(network, other!.rpc);
  const reads = frozen.map(({ url }) =>
    Promise.all([post(url, 'chain_getBlock', {}), post(url, 'eth_blockNumber', []), post(url, 'chain_getStatus', {})]),
  );
  await new Promise(resolve => setTimeout(resolve, FROZEN_MS));
  for (const { home } of frozen) process.kill(runningPid(home)!, 'SIGCONT');

  for (const [block, number, status] of await Promise.all(reads)) {
    if (block.error) expect(block.error.data.code).toBe('NOT_CURRENT');
    else expect(block.result.header.height).toBeGreaterThanOrEqual(height);
    if (!number.error) expect(Number(number.result)).toBeGreaterThanOrEqual(height);
    if (status.result.current) expect(status.result.finalHeight).toBeGreaterThanOrEqual(height);
  }
  for (const { url } of frozen) await eventually('it is ready again', () => isHealthy(url, 'ready'));
});
