import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { it, type TestContext } from 'vitest';
import { stopNode } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { HEIGHT_POLL_MS } from '../../node/sync/height-polling.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import { TOKEN } from '../support/funded-network.ts';
import { LONG, longCases } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment, signTransfer } from './load.ts';
import {
  callNode,
  createTestNetwork,
  expectSameChain,
  finalHeight,
  type NetworkOptions,
  startAll,
  type TestNode,
  waitPastHeight,
} from './network.ts';
import { startPartitionProxy } from './partition-proxy.ts';

const RECEIVED = 'quorate_network_gossip_received_total';
const PUBLISHED = 'quorate_network_messages_gossiped_total';
const POLLS = 'quorate_sync_polls_total';

/** Returns by how much each of these counters has grown on each node during `work`. */
async function growthDuring(nodes: readonly TestNode[], work: () => Promise<unknown>) {
  const before = await allMetrics(nodes);
  await work();
  const after = await allMetrics(nodes);
  return (name: string) => after.map((metrics, i) => metrics.total(name)! - before[i]!.total(name)!);
}

/** Two validators, an observer that is connected to both, and behind it two more observers in a line. */
async function startChain(context: TestContext, options: Partial<NetworkOptions> = {}) {
  const network = await createTestNetwork(context, { senders: 2, validators: 2, observers: [2, 3, 4], ...options });
  const proxy = await startPartitionProxy(context, network);
  proxy.connectOnly((a, b) => Math.max(a, b) <= 2 || Math.abs(a - b) === 1);
  await startAll(network);
  const [validator, , ...observers] = network.nodes as [TestNode, TestNode, TestNode, TestNode, TestNode];
  return { network, validator, observers, last: observers[2] };
}

it.for(['pbft', ...longCases('raft')])(
  '%s: a chain of observers gets blocks by gossip, without polling',
  async (engine, context) => {
    const { network, validator, observers, last } = await startChain(context, { engine });
    const pay = async () => waitPastHeight(last, (await makePayment(network, validator.rpc)).height - 1);
    const payOften = async () => {
      for (let i = 0; i < 10; i++) await pay();
      // No node polls while blocks keep arriving.
      await sleep(3 * HEIGHT_POLL_MS);
    };
    // A node polls for a while after each new connection.
    await eventually('the observers get each block by gossip, and do not poll', async () => {
      const growth = await growthDuring(observers, payOften);
      const messages = [growth(PUBLISHED)[0]!, ...growth(RECEIVED).slice(1)];
      return growth(POLLS).every(polls => polls === 0) && messages.every(count => count >= 10);
    });
    await makePayment(network, last.rpc);

    // A block that is too large for the feed.
    const [from, to] = network.senders;
    const operations = Array(100).fill(operationOf(transfer, { token: TOKEN, to: to!.address, amount: 1n }));
    const large = Array.from({ length: 90 }, (_, i) => {
      const body = { chainId: network.genesis.chainId, sender: from!.address, validUntil: Date.now() + 60_000 + i };
      return signTransaction(createTransactionBody({ ...body, operations }), [from!.key]);
    });
    for (const final of await Promise.all(large.map(transaction => submitUntilFinal(validator.rpc, transaction))))
      unwrap(final);
    const height = await finalHeight(validator);
    await waitPastHeight(last, height - 1);
    await expectSameChain(network.nodes, height);

    // Without a quorum, a transaction stays in the pools.
    await stopNode(network.nodes[1]!.home);
    void submitUntilFinal(validator.rpc, signTransfer(network, from!, to!, 1n), { timeoutMs: 1_000 });
    await eventually(
      'it has reached the last observer',
      async () => (await callNode(last, 'mempool_getStatus', {})).transactions === 1,
    );
  },
);

it('under pow, a chain of observers follows the miners', LONG, async context => {
  const { validator, last } = await startChain(context, {
    engine: 'pow',
    own: { finalityDepth: 2, hardnessStartBits: 8, hardnessMinBits: 4 },
  });
  await waitPastHeight(last, (await finalHeight(validator)) + 3);
});

it('validators send no gossip message, unless network.dissemination says so', async context => {
  const network = await createTestNetwork(context, { senders: 2, validators: 3 });
  const { nodes } = network;
  const path = join(nodes[0]!.home, 'config.toml');
  writeFileSync(path, readFileSync(path, 'utf8').replace('[network]', '[network]\ndissemination = "gossip"'));
  await startAll(network);
  await eventually('only the first one gossips: its transactions, and its proposal', async () => {
    const growth = await growthDuring(nodes, async () => {
      for (const { rpc } of nodes) await makePayment(network, rpc);
    });
    const [first, ...others] = growth(PUBLISHED);
    return first! >= 2 && others.every(published => published === 0) && growth(RECEIVED)[1]! >= 2;
  });
});
