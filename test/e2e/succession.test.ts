/**
 * Two of four organisations are lost, so there is no quorum. The others continue with a succession: a block, defined in
 * genesis.json, that replaces the validator set. Returning nodes can follow, and proofs name the succession.
 */

import { copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { logPath, runningPid, spawnNode, stopNode } from '../../cli/network/process.ts';
import { eventually } from '../support/wait-until.ts';
import { spawnCli } from '../unit/cli/run.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from './command-line.ts';
import { start as startNode } from './network.ts';

let network: UserNetwork;

beforeAll(async () => {
  network = await startUserNetwork(4, ['pbft', 'heartbeatMs=1500']);
});
afterAll(() => network?.close());

const at = (node: number) => ['--rpc', network.urls[node]!, '--home', network.directory, '--json'];
const signing = () => ['--passphrase-file', network.passphraseFile];
/** Arguments of `validators succeed`, which leaves the network to the validators in `keep`. */
const succeed = (keep: string, node = 0, wallets = 'org0', lost = 'node2,node3') => [
  ...['validators', 'succeed', '--node', network.homes[node]!, '--keep', keep, '--lost', lost, '--wallet', wallets],
  ...signing(),
  ...at(0),
];
const pay = async () => {
  const payment = ['wallet', 'send', 'treasury', '--to', 'org1', '--amount', '1', '--token', 'QRT'];
  return (await runCommand([...payment, ...signing(), ...at(0)])).json<{ id: string; height: number }>();
};
const heightOf = async (node: number): Promise<number> =>
  (await runCommand(['node', 'status', ...at(node)])).json<{ chain: { finalHeight: number } }>().chain.finalHeight;

const start = (node: number, health: 'ready' | 'live') =>
  startNode({ name: `node${node}`, home: network.homes[node]!, url: network.urls[node]! }, health);

it('the remaining validators continue without the lost ones, and nodes with the new genesis file follow', async () => {
  const before = await pay();
  const old = join(network.scratch, 'old-genesis.json');
  copyFileSync(network.genesis, old);
  await stopNode(network.homes[0]!);
  const stoppedAt = await heightOf(1);
  await eventually('the others continue without node0', async () => (await heightOf(1)) > stoppedAt + 1);
  // Kill them right after a block, long before the next one. If they had a block that no other node has, they could not
  // follow later.
  for (const home of network.homes.slice(2)) process.kill(runningPid(home)!, 'SIGKILL');
  expect(await expectRefusal(succeed('node0,node1', 1))).toBe('NODE_RUNNING');
  await stopNode(network.homes[1]!);
  // node1 stopped last, so it has the newest block.
  const three = succeed('node0,node1,node2', 1);
  await eventually(
    'the last block is old enough, and the command refuses because three validators still have a quorum',
    async () => (await expectRefusal(three)) === 'QUORUM_LEFT',
  );
  expect(await expectRefusal(succeed('node0,node9'))).toBe('UNKNOWN_VALIDATOR');
  expect(await expectRefusal(succeed('node2,node3'))).toBe('OWN_VALIDATOR_LEFT_OUT');

  for (const lost of ['node3', 'node1,node2,node3']) {
    const { stderr } = await runCommand(succeed('node0,node1', 0, 'org0', lost));
    expect(stderr).toMatch(/^error: LOST_NOT_NAMED: this removes node[23] of org[23], node[23] of org[23] for good, /m);
    expect(stderr).toMatch(/second network.+ --lost node[23],node[23]$/m);
  }
  const withoutLost = succeed('node0,node1').filter(each => each !== '--lost' && each !== 'node2,node3');
  expect(await expectRefusal(withoutLost)).toBe('LOST_NOT_NAMED');

  const early = (await runCommand(succeed('node0,node1'))).json<{ genesis: string; block: string }>();
  copyFileSync(early.genesis, join(network.homes[1]!, 'genesis.json'));
  const starting = ['node', 'start', '--home', network.homes[1]!];
  expect(await expectRefusal(starting, 1, spawnCli)).toBe('SUCCESSION_DIFFERS');

  const created = await runCommand(succeed('node0,node1', 1));
  const succession = created.json<{ height: number; block: string; leftOut: { name: string }[]; genesis: string }>();
  expect(succession.height).toBeGreaterThan(before.height);
  expect(created.json()).toMatchObject({ replaced: [early.block] });
  expect(succession.leftOut.map(each => each.name).sort()).toEqual(['node2', 'node3']);

  // Only node1, which created the succession, has the new genesis file so far.
  for (const home of [network.homes[0]!, network.homes[2]!, network.directory])
    copyFileSync(succession.genesis, join(home, 'genesis.json'));
  spawnNode(network.homes[0]!);
  await start(1, 'ready');
  const payment = await pay();
  expect(payment.height).toBeGreaterThan(succession.height);
  const page = await fetch(`${network.urls[1]}/block/${succession.height}`);
  expect(await page.text()).toContain('nobody: this block is defined in genesis.json');

  const keyOf = async (wallet: string) =>
    (await runCommand(['wallet', 'show', wallet, ...at(0)])).json<{ publicKey: string }>().publicKey;
  const keys = ['--key', await keyOf('org0'), await keyOf('org1'), '--threshold', '2'];
  await runCommand(['members', 'rotate-keys', ...keys, '--wallet', 'org0', ...signing(), ...at(0)]);

  await start(2, 'ready');
  await eventually('a returning node with the file follows', async () => (await heightOf(2)) >= payment.height);
  await start(3, 'live');
  await eventually('a returning node without the file logs the reason', () =>
    readFileSync(logPath(network.homes[3]!), 'utf8').includes(
      `"code":"UNKNOWN_SUCCESSION","height":${succession.height}`,
    ),
  );
  expect(await heightOf(3)).toBeLessThan(succession.height);
  await eventually('its readiness gives the same reason', async () =>
    (await (await fetch(`${network.urls[3]}/health/ready`)).text()).includes('genesis.json does not name'),
  );

  expect(readFileSync(logPath(network.homes[3]!), 'utf8')).not.toContain('"lied"');
  const doctor = await spawnCli(['doctor', '--home', network.homes[3]!, '--rpc', network.urls[1]!]);
  expect(doctor.stdout).toMatch(/SUCCESSIONS_DIFFER: .+ follows the succession at height .+ here names no succession/);

  const proof = join(network.scratch, 'payment.proof');
  await runCommand(['tx', 'proof', payment.id, '--out', proof, ...at(1)]);
  const verify = ['verify', proof, '--genesis', network.genesis];
  expect(await expectRefusal(verify)).toBe('SUCCESSION_NOT_COMPARED');
  const { height, block } = succession;
  const verified = (await runCommand([...verify, '--succession', block, '--json'])).json();
  expect(verified).toMatchObject({ valid: true, succession: { height, block } });
  expect(await expectRefusal(['verify', proof, '--genesis', old])).toBe('UNKNOWN_SUCCESSION');
  await stopNode(network.homes[1]!);
  const checked = await runCommand(['node', 'verify', '--home', network.homes[1]!, '--json']);
  expect(checked.json()).toMatchObject({ findings: [] });

  await stopNode(network.homes[0]!);
  await eventually(
    'one of two required keys is not enough',
    async () => (await expectRefusal(succeed('node0', 0, 'org0', 'node1'))) === 'WRONG_KEYS',
  );
  expect((await runCommand(succeed('node0', 0, 'org0,org1', 'node1'))).code).toBe(0);
  const { successions } = JSON.parse(readFileSync(join(network.homes[0]!, 'genesis.json'), 'utf8'));
  expect(successions).toMatchObject([{ block: succession.block }, { validators: [{ name: 'node0' }] }]);

  copyFileSync(old, join(network.homes[1]!, 'genesis.json'));
  expect(await expectRefusal(['node', 'verify', '--home', network.homes[1]!])).toBe('UNKNOWN_SUCCESSION');
});
