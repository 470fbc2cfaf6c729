/** Validators lose their data while those who know better are down, and meet founders that have never started. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { logPath, stopNode } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { LONG } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { spawnCli } from '../unit/cli/run.ts';
import { makePayment } from './load.ts';
import {
  callNode,
  chainOf,
  createTestNetwork,
  expectNoEvidence,
  expectSameChain,
  finalHeight,
  isVoting,
  start,
  startTestNetwork,
  stopAll,
  type TestNode,
  waitForSameHead,
} from './network.ts';
import { separateKey, startSigner } from './signer.ts';

const params = { heartbeatMs: 500 };
const dataOf = ({ home }: TestNode) => join(home, 'data');
const startEach = (nodes: readonly TestNode[], health: 'ready' | 'live') =>
  Promise.all(nodes.map(node => start(node, health)));
const stopEach = (nodes: readonly TestNode[]) => Promise.all(nodes.map(({ home }) => stopNode(home)));
const hasLostVotes = async ({ url }: TestNode) => (await readiness(url))?.codes.join() === 'VOTES_LOST';

interface Case {
  readonly engine: string;
  readonly validators: number;
  /** How many of them begin the network. The last of these loses its data. */
  readonly founders: number;
  readonly hasSigners?: boolean;
}

async function expectOneHistory({ engine, validators, founders, hasSigners }: Case, context: TestContext) {
  const network = await createTestNetwork(context, { senders: 2, engine, validators, params });
  const { nodes } = network;
  const [early, late] = [nodes.slice(0, founders), nodes.slice(founders)];
  const [away, wiped] = [early.slice(0, -1), early.at(-1)!];
  if (hasSigners) for (const node of nodes) startSigner(separateKey(network, node));
  await startEach(early, 'ready');
  await makePayment(network, wiped.rpc);
  const [first] = await chainOf(wiped, 1);
  await stopEach(early);
  rmSync(dataOf(wiped), { recursive: true });
  // As after a restore of keys that were copied before the first start.
  rmSync(join(wiped.home, 'keys', 'validator.voted'));

  await startEach([wiped, ...late], 'live');
  // Those who are really new take the network for new.
  for (const node of late) await eventually(`${node.name} votes`, () => isVoting(node));
  await eventually('the wiped validator says why it waits', () => hasLostVotes(wiped));
  const { consensus, notReady } = await callNode(wiped, 'node_getInfo', {});
  expect([consensus.voting, notReady![0]!.code, await finalHeight(wiped)]).toEqual([false, 'VOTES_LOST', 0]);
  expect(readFileSync(logPath(wiped.home), 'utf8')).toContain('has no record of its votes');

  // They do not count on the wiped validator, and so do not take their empty ledger for the present.
  for (const node of late)
    await eventually(`${node.name} lacks a quorum`, async () => !(await callNode(node, 'chain_getStatus', {})).current);

  await startEach(away, 'ready');
  await eventually('the wiped validator votes again', () => isVoting(wiped));
  const { height } = await makePayment(network, wiped.rpc);
  for (const node of nodes) await eventually('the payment is final', async () => (await finalHeight(node)) >= height);
  expect((await expectSameChain(nodes, height))[0]!.id).toBe(first!.id);
  await expectNoEvidence(nodes);
}

it('raft: a founder that has lost its data begins no second history with one that starts late', context =>
  expectOneHistory({ engine: 'raft', validators: 3, founders: 2 }, context));

it.for([
  { engine: 'paxos', validators: 5, founders: 3, hasSigners: false },
  { engine: 'raft', validators: 3, founders: 2, hasSigners: true },
])('the same under $engine, with signers: $hasSigners', LONG, expectOneHistory);

it('pbft: a quorum without data waits, and goes on when the data is put back', LONG, async context => {
  const network = await startTestNetwork(context, { senders: 2 });
  const { nodes } = network;
  const [kept, ...unmounted] = nodes as [TestNode, TestNode, TestNode, TestNode];
  const before = await makePayment(network, kept.rpc);
  await stopAll(network);
  for (const node of unmounted) renameSync(dataOf(node), `${dataOf(node)}.away`);
  await startEach(unmounted, 'live');
  for (const node of unmounted) await eventually(`${node.name} says why it waits`, () => hasLostVotes(node));
  await stopEach(unmounted);
  const doctor = await spawnCli(['doctor', '--home', unmounted[0].home]);
  expect(doctor.stdout).toMatch(/VOTES_LOST.+no record.+its key has voted/s);
  for (const node of unmounted) {
    rmSync(dataOf(node), { recursive: true });
    renameSync(`${dataOf(node)}.away`, dataOf(node));
  }
  await startEach(nodes, 'ready');
  expect((await makePayment(network, kept.rpc)).height).toBeGreaterThan(before.height);
  await expectSameChain(nodes, await waitForSameHead(nodes));
});

it('a copy of a home from before its first start finds its votes in the chain, and waits', LONG, async context => {
  const network = await createTestNetwork(context, { senders: 2, engine: 'raft', validators: 2 });
  const [kept, restored] = network.nodes as [TestNode, TestNode];
  const copy = join(network.directory, 'copy');
  cpSync(restored.home, copy, { recursive: true });
  await startEach(network.nodes, 'ready');
  await makePayment(network, kept.rpc);
  await stopNode(restored.home);
  rmSync(restored.home, { recursive: true });
  renameSync(copy, restored.home);
  await start(restored, 'live');
  await eventually('it says why it waits', () => hasLostVotes(restored));
});
