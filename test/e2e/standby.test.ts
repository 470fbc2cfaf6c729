import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../app/client.ts';
import { plannedAddress } from '../../cli/network/plan.ts';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { addNode } from '../../ledger/system/members/add-node.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { newKey } from '../support/funded-network.ts';
import { LONG, longCases, sized } from '../support/long.ts';
import { eventually } from '../support/wait-until.ts';
import { expectRefusal, runCommand } from './command-line.ts';
import { expectApplied, makePayment, startLoad } from './load.ts';
import {
  callNode,
  createTestNetwork,
  expectNoEvidence,
  finalHeight,
  isHealthy,
  isVoting,
  kill,
  type NetworkOptions,
  start,
  type TestNode,
  waitPastHeight,
} from './network.ts';
import { startPartitionProxy } from './partition-proxy.ts';

const roleOf = async (node: TestNode) => (await callNode(node, 'node_getInfo', {})).standbyRole;

/** Gives the first validator a standby, and starts their signer. No node has run yet. */
async function createPair(context: TestContext, options: Partial<NetworkOptions>) {
  const key = newKey();
  const manager = { keys: [publicKeyOf(key)], roles: ROLES };
  const created = await createTestNetwork(context, { senders: 6, moreAccounts: [[manager]], ...options });
  const { directory, nodes } = created;
  const [first, name] = [nodes[0]!, `node${nodes.length}`];
  const [home, signerHome] = [join(directory, name), join(directory, 'signer')];
  const args = ['--home', first.home, '--out', home, '--signer-home', signerHome, '--json'];
  const { nodeKey, rpcUrl: url } = (await runCommand(['node', 'standby', 'create', ...args])).json<
    Record<string, string>
  >();
  expect(existsSync(join(first.home, 'keys', 'validator.key'))).toBe(false);
  const second: TestNode = { ...first, name, home, url: url!, rpc: rpcClient({ urls: [url!], retryTimeoutMs: 0 }) };
  const network = { ...created, nodes: [...nodes, second] };
  const proxy = await startPartitionProxy(context, network);

  function startSigner() {
    const child = spawn(process.execPath, [LAUNCHER, 'signer', '--home', signerHome], { stdio: 'ignore' });
    context.onTestFinished(() => void child.kill('SIGKILL'));
    return child;
  }

  const signer = startSigner();
  await Promise.all(nodes.map(node => start(node)));
  const operations = [
    operationOf(addNode, { key: parsePublicKey(nodeKey!)!, name, member: 'org0' as MemberId, role: 'validator' }),
  ];
  const body = { chainId: created.genesis.chainId, sender: plannedAddress(manager), validUntil: Date.now() + 60_000 };
  const admission = signTransaction(createTransactionBody({ ...body, operations }), [key]);
  expect(unwrap(await submitUntilFinal(first.rpc, admission)).succeeded).toBe(true);
  await start(second);
  // If the others have begun without it, the validator first leaves some heights to them.
  const otherIds = [admission.id as string];
  await eventually('the primary has voted', async () => {
    const isVoter = await isVoting(first);
    otherIds.push((await makePayment({ ...created, senders: created.senders.slice(-2) }, first.rpc)).transaction);
    return isVoter;
  });
  return { network, proxy, pair: [first, second] as const, signer, startSigner, otherIds };
}

it.for(['pbft', ...longCases('pos')])(
  '%s: takeovers under load lose nothing, and make no equivocation',
  async (engine, context) => {
    const { network, proxy, pair, otherIds } = await createPair(context, { engine });
    // From here on, every block needs the pair.
    await stopNode(network.nodes[3]!.home);
    const running = { ...network, nodes: network.nodes.toSpliced(3, 1), senders: network.senders.slice(0, -2) };
    const witness = network.nodes[1]!;
    const load = startLoad(running, 20);
    const signal = (node: TestNode, name: string) => void process.kill(runningPid(node.home)!, name);
    const faults = {
      kill: [kill, (node: TestNode) => start(node)],
      freeze: [(node: TestNode) => signal(node, 'SIGSTOP'), (node: TestNode) => signal(node, 'SIGCONT')],
      cut: [(node: TestNode) => proxy.partition(network.nodes.map(other => Number(other === node))), proxy.heal],
    } as const;

    for (let i = 0; i < sized(3, 21); i++) {
      const [name, [inject, repair]] = Object.entries(faults)[i % 3]!;
      const [primary, standby] = (await roleOf(pair[0])) === 'primary' ? pair : ([pair[1], pair[0]] as const);
      const began = performance.now();
      await inject(primary);
      await eventually('the standby takes over', async () => (await roleOf(standby)) === 'primary');
      // One block may have had its votes before.
      await waitPastHeight(witness, (await finalHeight(witness)) + 1);
      await context.annotate(`${name}: blocks again after ${Math.round(performance.now() - began)} ms`);
      await repair(primary);
      await eventually(
        'the former primary is the standby',
        async () => (await roleOf(primary)) === 'standby' && isHealthy(primary.url, 'ready'),
      );
      await waitPastHeight(primary, (await finalHeight(witness)) + 20);
    }

    const standby = (await roleOf(pair[0])) === 'standby' ? pair[0] : pair[1];
    const promote = ['node', 'standby', 'promote', '--home', standby.home];
    expect((await runCommand(promote)).stdout).toContain('is the primary now');
    expect((await runCommand(promote)).stdout).toContain('is the primary already');
    await waitPastHeight(witness, (await finalHeight(witness)) + 1);
    await expectApplied(running, await load.finish(), otherIds);
    await expectNoEvidence(running.nodes);
    expect(await expectRefusal(['node', 'standby', 'promote', '--rpc', witness.url])).toContain('NO_STANDBY');
    for (const { home } of pair)
      expect(readFileSync(join(home, 'node.log'), 'utf8')).not.toMatch(/contradicts|does not know/);
  },
);

it('the votes survive the loss of both the primary and the signer’s process', LONG, async context => {
  const { network, pair, signer, startSigner } = await createPair(context, { validators: 2 });
  const { rpc } = network.nodes[1]!;
  await makePayment(network, rpc);
  expect(await Promise.all(pair.map(roleOf))).toEqual(['primary', 'standby']);
  signer.kill('SIGKILL');
  await kill(pair[0]);
  expect(await expectRefusal(['node', 'standby', 'promote', '--rpc', pair[1].url])).toContain('NOT_PROMOTED');
  startSigner();
  await makePayment(network, rpc);
  await expectNoEvidence(network.nodes.slice(1));
});

it('create refuses an observer, an engine without signers and a used directory, and changes nothing', async context => {
  const raft = await createTestNetwork(context, { senders: 1, validators: 1, engine: 'raft' });
  const pbft = await createTestNetwork(context, { senders: 1, validators: 1, observers: [1] });
  const [validator, observer] = pbft.nodes as [TestNode, TestNode];
  const create = ({ home }: TestNode, ...args: string[]) =>
    expectRefusal(['node', 'standby', 'create', '--home', home, ...args]);
  const config = readFileSync(join(validator.home, 'config.toml'), 'utf8');
  expect(await create(raft.nodes[0]!)).toContain('SIGNER_ENGINE');
  expect(await create(observer)).toContain('NOT_A_VALIDATOR');
  expect(await create(validator, '--signer-home', observer.home)).toContain('HOME_EXISTS');
  expect(existsSync(`${validator.home}-standby`)).toBe(false);
  expect(existsSync(join(validator.home, 'keys', 'validator.key'))).toBe(true);
  expect(readFileSync(join(validator.home, 'config.toml'), 'utf8')).toBe(config);
});
