/** Every way in which a node meets a block whose bundle it lacks. It stops, blames nobody, and continues later. */

import { appendFileSync, cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, type TestContext, test } from 'vitest';
import { publicKeyOf } from '#crypto';
import { NODE_MODULES } from '../../../../app/node.ts';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { spawnNode } from '../../../../cli/network/process.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { createTransactionBody, signTransaction } from '../../../../client/transactions/transaction.ts';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { encodeTransaction } from '../../../../ledger/types/transaction.ts';
import { bundleFile } from '../../../../modules/installed/bundle/folder.ts';
import { withStore } from '../../../../node/audit/stopped-node.ts';
import { makeSuccession } from '../../../../node/audit/succession.ts';
import { loadHome } from '../../../../node/home/home.ts';
import { STALL_HEARTBEATS } from '../../../../node/limits.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import {
  callNode,
  createTestNetwork,
  expectNoEvidence,
  expectSameChain,
  finalHeight,
  isVoting,
  kill,
  type NetworkOptions,
  start,
  startAll,
  startTestNetwork,
  stopAll,
  type TestNetwork,
  type TestNode,
  waitPastHeight,
} from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';
import { withNodeOption } from '../../../support/node-option.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { createVoters } from '../../../support/voters.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import { LATE_SNAPSHOT_OPTION } from './late-snapshot.ts';
import { adding, expectStop, findingsOf, install, logOf, pack, proposing } from './operating.ts';

/** What a node logs if it blames a block or a peer, or has lost its votes. */
const BLAME = /is invalid|peer cut|peer failed|contradict each other|did not stop cleanly|defect|VOTES_LOST/;

async function setUp(context: TestContext, options: Omit<NetworkOptions, 'senders'>) {
  const { moreAccounts, decide } = createVoters(options.validators ?? 4);
  const network = await createTestNetwork(context, { senders: 1, moreAccounts, ...options });
  async function add({ rpc }: TestNode): Promise<number> {
    const receipt = unwrap(await sendTransaction(rpc, network.senders[0]!, [adding(1)]));
    expect(receipt.succeeded).toBe(true);
    return receipt.height;
  }
  return { network, nodes: network.nodes, decide, add };
}

async function expectUnharmed(network: TestNetwork, height: number): Promise<void> {
  const { nodes } = network;
  for (const node of nodes) await waitPastHeight(node, height - 1);
  await expectSameChain(nodes, height);
  await expectNoEvidence(nodes);
  await stopAll(network);
  for (const node of nodes) {
    // A peer that stops while it is asked has failed indeed.
    const lines = logOf(node).filter(({ outcome }) => outcome === undefined || outcome === 'bad');
    expect(lines.map(line => JSON.stringify(line)).filter(line => BLAME.test(line))).toEqual([]);
    const verified = await runCommand(['node', 'verify', '--home', node.home, '--json']);
    expect(verified.json()).toMatchObject({ findings: [], complete: true });
  }
}

const recordsOf = ({ home }: TestNode): Promise<number> =>
  withStore(loadHome(home, {}), NODE_MODULES, async store => store.recovered.records.size);

test.for(['pbft', 'raft'])('a follower, a leader, an observer and then all nodes under %s', async (engine, context) => {
  const { network, nodes, decide, add } = await setUp(context, { engine, observers: [4] });
  await startAll(network);
  const validators = nodes.slice(0, -1);
  const observer = nodes.at(-1)!;
  async function leader(): Promise<TestNode> {
    let found: TestNode | undefined;
    await eventually('there is a leader', async () => {
      const { consensus } = await callNode(validators[0]!, 'node_getInfo', {});
      found = validators.find(({ validatorKey }) => validatorKey === consensus.leader);
      return found !== undefined;
    });
    return found!;
  }

  for (const [version, role] of ['follower', 'leader'].entries()) {
    const bundle = pack(version + 1);
    const leading = await leader();
    const lacking = role === 'leader' ? leading : validators.find(each => each !== leading)!;
    const others = validators.filter(each => each !== lacking);
    await install(bundle, ...others);
    await decide(others[0]!.rpc, proposing(bundle));
    const height = await add(others[0]!);
    for (const node of [lacking, observer]) await expectStop(node, bundle);
    expect(await recordsOf(lacking)).toBeGreaterThan(0);
    await install(bundle, lacking, observer);
    for (const node of [lacking, observer]) await start(node);
    await waitPastHeight(lacking, height - 1);
    expect(await isVoting(lacking)).toBe(true);
  }

  // Nobody has the bundle, so the network passes its height with the version that runs.
  const last = pack(3);
  const from = (await finalHeight(validators[0]!)) + 7;
  await decide(validators[0]!.rpc, proposing(last, from));
  while ((await add(validators[0]!)) <= from);
  await stopAll(network);
  await install(last, ...nodes);
  await startAll(network);
  const running = async () => (await callNode(observer, 'module_get', { name: 'tally' })).active!.hash;
  await eventually('it runs', async () => (await running()) === last.hash);
  await expectUnharmed(network, await add(validators[0]!));
});

test('an observer under pow', async context => {
  const own = { finalityDepth: 3, hardnessStartBits: 8, hardnessMinBits: 4 };
  const plan = { engine: 'pow', validators: 2, observers: [2], own, params: { viewTimeoutMs: 800 } };
  const { network, nodes, decide, add } = await setUp(context, plan);
  await startAll(network);
  const [node, miner, ...lacking] = nodes as [TestNode, TestNode, ...TestNode[]];
  const bundle = pack(1);
  await install(bundle, node, miner);
  await decide(node.rpc, proposing(bundle));
  await add(node);
  for (const each of lacking) {
    await expectStop(each, bundle);
    expect(await findingsOf(each)).toMatchObject([{ state: 'fault', code: 'MODULE_NOT_INSTALLED' }]);
    await install(bundle, each);
    await start(each);
  }
  await expectUnharmed(network, await add(node));
});

test('tx_simulate, the replay of the log, node verify and block sync', async context => {
  // No block is made unless the test sends a transaction.
  const plan = { validators: 1, observers: [1], params: { heartbeatMs: 3_600_000 } };
  const { network, nodes, decide, add } = await setUp(context, plan);
  await startAll(network);
  const [node, observer] = nodes as [TestNode, TestNode];
  const [first, second] = [pack(1), pack(2)];
  await install(first, node);
  await install(second, node);
  await decide(node.rpc, proposing(first));
  await waitPastHeight(observer, (await finalHeight(node)) - 1);

  const { key, address: sender } = network.senders[0]!;
  const draft = { chainId: network.genesis.chainId, sender, validUntil: Date.now() + 500_000, operations: [adding(1)] };
  const tx = toBase64(encodeTransaction(signTransaction(createTransactionBody(draft), [key])));
  const simulate = () => observer.rpc.call('tx_simulate', { tx });
  expect(await simulate()).toMatchObject({ error: { code: 'MODULE_NOT_INSTALLED' } });
  await install(first, observer);
  appendFileSync(bundleFile(observer.home, first.hash), '\n');
  expect(await simulate()).toMatchObject({ error: { code: 'MODULE_CHANGED' } });
  expect(JSON.stringify(await simulate())).not.toContain(observer.home);
  await install(first, observer);
  expect(await simulate()).toMatchObject({ value: { succeeded: true } });

  // With an earlier database, the node has to execute the blocks of its log again.
  const level = join(node.home, 'data', 'level');
  const earlier = join(temporaryDirectory(), 'level');
  await stopAll(network);
  cpSync(level, earlier, { recursive: true });
  await start(node);
  await add(node);
  await decide(node.rpc, proposing(second));
  const height = await add(node);
  // Its vote for another block makes the decision of that one durable.
  await add(node);
  await kill(node);
  rmSync(level, { recursive: true });
  cpSync(earlier, level, { recursive: true });
  rmSync(bundleFile(node.home, second.hash));
  const verifying = ['node', 'verify', '--home', node.home];
  expect((await runCommand(verifying, spawnCli)).stderr).toMatch(`error: MODULE_NOT_INSTALLED: `);
  for (let attempt = 0; attempt < 2; attempt++)
    expect(await expectRefusal(['node', 'start', '--home', node.home], 1, spawnCli)).toBe('MODULE_NOT_INSTALLED');
  expect(await findingsOf(node)).toMatchObject([{ state: 'fault', message: expect.stringContaining(second.hash) }]);
  await install(second, node);
  await start(node);
  await waitPastHeight(node, height);

  // The observer has missed a version that is replaced by now.
  const third = pack(3);
  await install(third, node, observer);
  await decide(node.rpc, proposing(third));
  const catchUp = { state: 'fault', message: expect.stringMatching(`${second.hash}.*to catch up`) };
  expect(await findingsOf(observer, '--rpc', node.url)).toMatchObject([catchUp]);
  spawnNode(observer.home);
  await expectStop(observer, second);
  await install(second, observer);
  await start(observer);
  await expectUnharmed(network, await add(node));
});

test('a node that joins by snapshot needs only the running version, even if it has begun to replay', async context => {
  const { network, nodes, decide, add } = await setUp(context, {
    validators: 1,
    observers: [1],
    params: { heartbeatMs: 200 },
  });
  const [node, fresh] = nodes as [TestNode, TestNode];
  const [first, second] = [pack(1), pack(2)];
  await install(first, node);
  await install(second, node);
  await start(node);
  await decide(node.rpc, proposing(first));
  await add(node);
  await decide(node.rpc, proposing(second));
  await waitPastHeight(node, (await finalHeight(node)) + 30);
  appendFileSync(join(fresh.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 4\n');
  expect(await findingsOf(fresh, '--rpc', node.url)).toMatchObject([{ state: 'fault' }, { state: 'warning' }]);

  await withNodeOption(LATE_SNAPSHOT_OPTION, async () => spawnNode(fresh.home));
  await expectStop(fresh, second);
  expect(logOf(fresh)).toContainEqual(expect.objectContaining({ code: 'MODULE_NOT_INSTALLED', hash: first.hash }));
  await install(second, fresh);
  await start(fresh);
  await waitPastHeight(fresh, await add(node));
  expect(await fresh.rpc.call('chain_getBlock', { height: 1 })).toMatchObject({ error: { code: 'PRUNED' } });
  expect(await findingsOf(fresh)).toMatchObject([{ state: 'warning', message: expect.stringContaining(first.hash) }]);
  await stopAll(network);
});

test('a succession needs the running version, and the network continues with it', async context => {
  const key = newKey();
  const account = { keys: [publicKeyOf(key)], roles: ['submit', 'validate'] } as const;
  const { moreAccounts, decide } = createVoters(2);
  const accounts = moreAccounts.with(0, [...moreAccounts[0]!, account]);
  const plan = { senders: 1, validators: 2, moreAccounts: accounts, params: { heartbeatMs: 200 } };
  const network = await startTestNetwork(context, plan);
  const [node, lost] = network.nodes as [TestNode, TestNode];
  const bundle = pack(1);
  await install(bundle, node, lost);
  await decide(node.rpc, proposing(bundle));
  await stopAll(network);
  await sleep(STALL_HEARTBEATS * plan.params.heartbeatMs + 1_000);
  const sender = plannedAddress(account);
  const succeed = () =>
    makeSuccession({
      modules: NODE_MODULES,
      home: node.home,
      keep: [node.name],
      lost: [lost.name],
      sign: (chainId, validUntil, operation) =>
        signTransaction(createTransactionBody({ chainId, sender, validUntil, operations: [operation] }), [key]),
    });
  rmSync(bundleFile(node.home, bundle.hash));
  await expect(succeed()).rejects.toMatchObject({ code: 'MODULE_NOT_INSTALLED' });
  await install(bundle, node);
  await succeed();
  await start(node);
  expect(unwrap(await sendTransaction(node.rpc, network.senders[0]!, [adding(1)])).succeeded).toBe(true);
  await stopAll(network);
});
