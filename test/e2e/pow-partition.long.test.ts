/**
 * Splits four miners into two halves, for less time than blocks need to become final. The fork must end on one chain.
 */
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { TOKEN } from '../support/funded-network.ts';
import { eventually } from '../support/wait-until.ts';
import { expectApplied, type Sent, signTransfer } from './load.ts';
import { callNode, SENDER_BASE_UNITS, type TestNetwork, type TestNode } from './network.ts';
import { startProxiedNetwork } from './partition-proxy.ts';

const SENDERS = 4;
const AMOUNT = 5n;

it('after a partition, miners agree on one chain again, and every payment is applied exactly once', async context => {
  const { network, proxy } = await startProxiedNetwork(context, { senders: SENDERS, engine: 'pow' });
  const { nodes } = network;
  const [first, , last] = nodes as [TestNode, TestNode, TestNode, TestNode];

  const before = pay(network, 0, [first]);
  await before.sent;

  proxy.partition([0, 0, 1, 1]);
  const left = pay(network, 1, nodes.slice(0, 2));
  const right = pay(network, 2, nodes.slice(2));
  await eventually('both sides have mined blocks', async () =>
    [await positionOf(first, left.transaction), await positionOf(last, right.transaction)].every(
      each => (each?.depth ?? 0) > 0,
    ),
  );
  expect(await positionOf(last, left.transaction), 'nothing passes from the left').toBeNull();
  expect(await positionOf(first, right.transaction), 'nothing passes from the right').toBeNull();
  const forks = [await positionOf(first, left.transaction), await positionOf(last, right.transaction)];
  proxy.heal();

  const after = pay(network, 3, [last]);
  const sent = await Promise.all([before, left, right, after].map(each => each.sent));
  const chain = await expectApplied(network, sent);
  process.stdout.write(`${JSON.stringify({ forks, blocks: chain.length })}\n`);
  const supply = String(BigInt(SENDERS) * SENDER_BASE_UNITS);
  for (const node of nodes) expect((await callNode(node, 'token_get', { token: TOKEN })).supply).toBe(supply);
}, 600_000);

interface Payment {
  readonly transaction: IdentifiedTransaction;
  readonly sent: Promise<Sent>;
}

/**
 * Submits a transfer from sender number `from` to the next sender, through the given nodes only, and follows it until
 * it is final.
 */
function pay(network: TestNetwork, from: number, nodes: readonly TestNode[]): Payment {
  const { senders } = network;
  const to = (from + 1) % SENDERS;
  const transaction = signTransfer(network, senders[from]!, senders[to]!, AMOUNT);
  const submitted = submitUntilFinal(rpcClient({ urls: nodes.map(each => each.url) }), transaction);
  return { transaction, sent: submitted.then(outcome => ({ transaction, from, to, amount: AMOUNT, outcome })) };
}

/** Returns the position of a transaction in the chain that a node follows, or null if it is not in the chain. */
async function positionOf({ rpc }: TestNode, { id }: IdentifiedTransaction) {
  const found = await rpc.call('tx_get', { id });
  if (!found.ok || found.value.status === 'pending') return null;
  const { status, height, depth } = found.value;
  return { status, height, depth };
}
