/**
 * A network is upgraded node by node while it is in use, and then votes for the rules that only the new release knows.
 * A node that was not upgraded stops, and follows once it is.
 */
import { execFileSync, spawn } from 'node:child_process';
import { cpSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { openWallet } from '../../cli/wallet/store.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { check } from '../../ledger/system/kv/check.ts';
import { ABSENT } from '../../ledger/system/kv/key-value.ts';
import { eventually } from '../support/wait-until.ts';
import { runCommand, startUserNetwork, type UserNetwork } from './command-line.ts';
import { isHealthy } from './network.ts';

const ROOT = join(import.meta.dirname, '../..');
const NEXT = RULES_VERSION_MAX + 1;

let network: UserNetwork;
let nextRelease: string;

/**
 * The next release is this one, except that it also knows the next version of the rules. That version has one more
 * operation, `kv.assert`, which is `kv.check` under another name.
 */
beforeAll(async () => {
  network = await startUserNetwork(4, ['pbft', 'heartbeatMs=1000']);
  nextRelease = join(network.scratch, 'next-release');
  for (const each of [
    'app',
    'cli',
    'client',
    'consensus',
    'explorer',
    'gateways',
    'ledger',
    'modules',
    'node',
    'package.json',
    'tsconfig.json',
    'scripts',
    'server',
  ])
    cpSync(join(ROOT, each), join(nextRelease, each), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(nextRelease, 'node_modules'));
  change('ledger/rules-version.ts', `RULES_VERSION_MAX = ${RULES_VERSION_MAX}`, `RULES_VERSION_MAX = ${NEXT}`);
  change('ledger/system/kv/module.ts', 'check]', `check, { ...check, kind: 'kv.assert', since: ${NEXT} }]`);
  execFileSync(process.execPath, ['scripts/bundle.ts'], { cwd: nextRelease });
});

function change(file: string, from: string, to: string): void {
  const path = join(nextRelease, file);
  const source = readFileSync(path, 'utf8');
  expect(source).toContain(from);
  writeFileSync(path, source.replace(from, to));
}
afterAll(() => network?.close());

const at = (node: number) => ['--rpc', network.urls[node]!, '--home', network.directory, '--json'];
const signing = () => ['--passphrase-file', network.passphraseFile];
const pay = (node: number) =>
  runCommand([
    ...['wallet', 'send', 'treasury', '--to', 'org1', '--amount', '1', '--token', 'QRT'],
    ...[...signing(), ...at(node)],
  ]).then(result => result.json<{ height: number }>());
const status = async (node: number) =>
  (await runCommand(['node', 'status', ...at(node)])).json<{ chain: { rulesVersion: number; finalHeight: number } }>()
    .chain;

/** Sends a transaction with the operation that only the next version has. Returns the code of the error, or `final`. */
async function useNewOperation(node: number): Promise<string> {
  const wallet = await openWallet(network.directory, 'org1', { passphraseFile: network.passphraseFile });
  const rpc = rpcClient({ urls: [network.urls[node]!] });
  const operation = operationOf({ ...check, kind: 'kv.assert' }, { key: 'none', condition: ABSENT });
  const sent = await sendOperations(rpc, wallet, [operation]);
  return sent.ok ? 'final' : sent.error.code;
}

async function upgrade(node: number): Promise<void> {
  await stopNode(network.homes[node]!);
  const start = [join(nextRelease, 'cli/quorate.js'), 'node', 'start', '--home', network.homes[node]!];
  spawn(process.execPath, start, { detached: true, stdio: 'ignore' }).unref();
  await eventually(`node${node} is ready after the upgrade`, () => isHealthy(network.urls[node]!, 'ready'));
}

const proposing = (version: number) => [
  ...['validators', 'propose', 'rules', String(version), '--wallet', 'org0'],
  ...[...signing(), ...at(0)],
];

const voting = (id: string, wallet: string) =>
  runCommand(['validators', 'vote', id, '--wallet', wallet, ...signing(), ...at(1)]);

it('new rules apply once a quorum has voted and upgraded, and stop only the node that was not upgraded', async () => {
  const { id } = (await runCommand(proposing(NEXT))).json<{ id: string }>();
  await voting(id, 'org1');
  expect((await voting(id, 'org2')).stderr).toMatch(/has passed, and waits for .+node3 of org3 lacks version/s);
  for (const node of [1, 2]) {
    await upgrade(node);
    await pay(0);
  }
  expect(await useNewOperation(1)).toBe('UNKNOWN_OPERATION');
  await upgrade(3);
  await eventually('the rules change', async () => (await status(1)).rulesVersion === NEXT);
  expect((await voting(id, 'org3')).stderr).toMatch(/^error: UNKNOWN_PROPOSAL: .+ quorate node status .+ decided it/m);
  expect(await useNewOperation(1)).toBe('final');
  const { height } = await pay(1);
  await eventually('node0 stops', () => runningPid(network.homes[0]!) === null);
  const { stdout } = await runCommand(['doctor', '--home', network.homes[0]!]);
  expect(stdout).toMatch(/^fault +data +RULES_TOO_NEW: .+ version \d+ .+; install a newer release/m);
  await upgrade(0);
  await eventually('node0 has the payment', async () => (await status(0)).finalHeight >= height);
  expect((await status(0)).rulesVersion).toBe(NEXT);
});
