import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { logPath, stopNode } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import type { Block } from '../../client/api.ts';
import { LONG } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { expectVerified } from './kill.ts';
import { makePayment } from './load.ts';
import {
  callNode,
  chainOf,
  expectNoEvidence,
  expectSameChain,
  finalHeight,
  isVoting,
  kill,
  type NetworkOptions,
  start,
  startTestNetwork,
  stopAll,
  type TestNetwork,
  type TestNode,
  waitForSameHead,
} from './network.ts';

/** The heights above the reported ones that a validator without a record leaves to the others. */
const HEIGHTS_SKIPPED = 2;

interface Scenario {
  readonly network: TestNetwork;
  readonly others: readonly [TestNode, TestNode, TestNode];
  /** The validator that loses its data. It is stopped at first. */
  readonly wiped: TestNode;
  /** Submits a transfer and waits until it is final, which creates at least one block. */
  pay(): Promise<void>;
}

/** Starts a network of four validators, makes some blocks, and stops the last validator. */
async function startScenario(context: TestContext, params: NetworkOptions['params'] = {}): Promise<Scenario> {
  const network = await startTestNetwork(context, { senders: 2, params });
  const rpc = rpcClient({ urls: network.nodes.map(each => each.url) });
  const pay = async () => void (await makePayment(network, rpc));
  for (let i = 0; i < 5; i++) await pay();
  const [a, b, c, wiped] = network.nodes as [TestNode, TestNode, TestNode, TestNode];
  await waitForSameHead(network.nodes);
  expect(await stopNode(wiped.home)).toBe('stopped');
  await pay();
  return { network, others: [a, b, c], wiped, pay };
}

/** Returns the heights whose certificate contains a vote of `node`. */
async function heightsVoted(node: TestNode, chain: readonly Block[]): Promise<number[]> {
  const { items } = await callNode(node, 'validator_list', {});
  const own = items.findIndex(each => each.key === node.validatorKey);
  expect(own).not.toBe(-1);
  return chain
    .filter(({ certificate }) => certificate!.signatures.some(({ index }) => index === own))
    .map(({ header }) => header.height);
}

/**
 * Stops the network and checks that all chains are equal, no node has evidence of equivocation, and all stores are
 * intact.
 */
async function expectConsistent({ network }: Scenario): Promise<void> {
  const { nodes } = network;
  const chain = await expectSameChain(nodes, await waitForSameHead(nodes));
  await expectNoEvidence(nodes);
  await stopAll(network);
  for (const { home } of nodes) await expectVerified(home, chain);
}

it('a validator that lost its disk does not equivocate', async context => {
  const scenario = await startScenario(context);
  await restartsWithoutData(scenario);
  await waitForSameHead(scenario.network.nodes);
  expect(await stopNode(scenario.wiped.home)).toBe('stopped');
  await scenario.pay();
  await restartsWithoutDatabase(scenario);
  await expectConsistent(scenario);
});

it('a validator restored from an old backup does not vote until it can no longer equivocate', LONG, async context => {
  const scenario = await startScenario(context);
  const { wiped, pay } = scenario;
  const [data, copy] = ['data', 'copy'].map(each => join(wiped.home, each)) as [string, string];
  cpSync(data, copy, { recursive: true });
  const copiedAt = await finalHeight(scenario.others[0]);
  await start(wiped);
  // The copy is only outdated once this validator has voted above it. Nodes store the votes that reach them first, so
  // their certificates differ. The restored validator may ask any of the others, so each must have such a vote.
  const hasNewVote = async (node: TestNode) =>
    (await heightsVoted(wiped, await chainOf(node, await finalHeight(node)))).some(each => each > copiedAt + 1);
  const allHaveNewVote = async () => (await Promise.all(scenario.others.map(hasNewVote))).every(Boolean);
  for (let paid = 0; !(await allHaveNewVote()); paid++) {
    expect(paid, 'heights until its vote counts').toBeLessThan(60);
    await pay();
  }
  await kill(wiped);
  rmSync(data, { recursive: true });
  cpSync(copy, data, { recursive: true });
  await start(wiped, 'live');
  // The node restarts within its process, and does not respond meanwhile.
  const hasRestarted = () =>
    /signed a block that its data does not know[\s\S]+the node is up/.test(readFileSync(logPath(wiped.home), 'utf8'));
  await eventually(`${wiped.name} detects the old data and restarts`, hasRestarted);
  const reasons = async () => (await readiness(wiped.url))?.reasons.join() ?? '';
  await eventually('readiness gives the reason', async () =>
    /no record of its votes.+no other process/.test(await reasons()),
  );
  for (let paid = 0; !(await isVoting(wiped)); paid++) {
    expect(paid, 'heights until it votes').toBeLessThan(30);
    await pay();
  }
  await waitForSameHead(scenario.network.nodes);
  await expectConsistent(scenario);
});

it(
  'validators that lost their disks vote at once if their operators start them with --votes-lost',
  LONG,
  async context => {
    // For this long they wait for blocks that others may have.
    const scenario = await startScenario(context, { viewTimeoutMsMax: 3_000 });
    const { others, wiped, pay } = scenario;
    const both = [others[2], wiped];
    expect(await stopNode(others[2].home)).toBe('stopped');
    for (const { home } of both) rmSync(join(home, 'data'), { recursive: true });
    await Promise.all(both.map(node => start(node, 'ready', '--votes-lost')));
    for (let i = 0; i < 3; i++) await pay();
    await expectConsistent(scenario);
  },
);

/** Without data/, the validator downloads the chain, and votes only at heights where it cannot have voted before. */
async function restartsWithoutData({ others, wiped, pay }: Scenario): Promise<void> {
  const [first, second] = others;
  const stoppedAt = await finalHeight(first);
  rmSync(join(wiped.home, 'data'), { recursive: true });
  // The lowest height that the other nodes can report to the validator when it starts.
  const reported = await finalHeight(first);
  // Not 'ready': a validator is ready only when it votes.
  await start(wiped, 'live');
  await eventually(`${wiped.name} has caught up`, async () => (await finalHeight(wiped)) >= reported);

  for (let paid = 0; !(await isVoting(wiped)); paid++) {
    expect(paid, 'heights until it votes').toBeLessThan(30);
    await pay();
  }
  const early = (await heightsVoted(wiped, await chainOf(wiped, await finalHeight(wiped)))).filter(
    each => each > stoppedAt,
  );
  expect(early.filter(each => each <= reported + HEIGHTS_SKIPPED)).toEqual([]);

  // Without the killed node, every quorum needs the vote of the wiped validator.
  await kill(first);
  await waitForSameHead([...others.slice(1), wiped]);
  const killedAt = await finalHeight(second);
  for (let i = 0; i < 3; i++) await pay();
  const chain = await chainOf(second, await finalHeight(second));
  const needed = chain.map(({ header }) => header.height).filter(each => each > killedAt + 1);
  expect(needed.length).toBeGreaterThan(0);
  expect(await heightsVoted(wiped, chain)).toEqual(expect.arrayContaining(needed));
  await start(first);
}

/** Without data/level, the validator still has its votes in the log. It downloads the blocks and votes at once. */
async function restartsWithoutDatabase({ others, wiped, pay }: Scenario): Promise<void> {
  rmSync(join(wiped.home, 'data', 'level'), { recursive: true });
  await start(wiped, 'live');
  await eventually(
    `${wiped.name} has caught up`,
    async () => (await finalHeight(wiped)) >= (await finalHeight(others[0])),
  );
  const caughtUpAt = await finalHeight(wiped);
  await eventually(`${wiped.name} votes`, () => isVoting(wiped));
  // A validator without a record of its votes would have waited for this many blocks.
  expect(await finalHeight(wiped)).toBeLessThan(caughtUpAt + HEIGHTS_SKIPPED);
  await kill(others[1]);
  for (let i = 0; i < 2; i++) await pay();
  await start(others[1]);
}
