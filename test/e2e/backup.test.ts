/** docs/backup.md, with real processes. */

import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { NODE_MODULES } from '../../app/node.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { withStore } from '../../node/audit/stopped-node.ts';
import { loadHome } from '../../node/home/home.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';
import { runCli, spawnCli } from '../unit/cli/run.ts';
import { makeChain } from '../unit/node/storage/chain.ts';
import { expectRefusal } from './command-line.ts';
import { expectApplied, makePayment, startLoad } from './load.ts';
import {
  callNode,
  expectNoEvidence,
  finalHeight,
  kill,
  start,
  startTestNetwork,
  stopAll,
  waitPastHeight,
} from './network.ts';

const backUp = async (home: string, file: string, ...more: string[]) =>
  (await spawnCli(['node', 'backup', '--home', home, '--out', file, '--json', ...more])).json<{ height: number }>();
const restore = async (file: string, home: string) =>
  (await runCli(['node', 'restore', file, '--home', home, '--json'])).json();
const verify = async (home: string) => (await runCli(['node', 'verify', '--home', home, '--json'])).json();

test('a backup under load restores, passes node verify, catches up and votes again', async context => {
  const network = await startTestNetwork(context, { senders: 6 });
  const [node, other] = [network.nodes[0]!, network.nodes[1]!];
  const file = join(temporaryDirectory(), 'node0.tar');
  const load = startLoad(network, 150);
  await waitPastHeight(node, 10);
  const before = await finalHeight(node);
  const { height } = await backUp(node.home, file, '--with-keys');
  expect(height).toBeGreaterThanOrEqual(before);
  expect(statSync(file).mode & 0o077).toBe(0);
  expect(readdirSync(join(node.home, 'data')).join()).not.toContain('backup');
  await waitPastHeight(node, height + 5);

  await kill(node);
  rmSync(node.home, { recursive: true });
  expect(await restore(file, node.home)).toMatchObject({ height, hasKeys: true, kept: [] });
  expect(await verify(node.home)).toMatchObject({ findings: [], complete: true });
  await start(node);
  // Without it, the others are no quorum.
  await kill(other);
  await waitPastHeight(node, (await finalHeight(node)) + 2);
  await start(other);
  await expectApplied(network, await load.finish());
  await expectNoEvidence(network.nodes);
  await stopAll(network);
});

test('a lone validator comes back with its chain, and votes only with consent', async context => {
  const network = await startTestNetwork(context, { senders: 2, validators: 1 });
  const node = network.nodes[0]!;
  const scratch = temporaryDirectory();
  const file = join(scratch, 'node0.tar');
  const receipt = await makePayment(network, node.rpc);
  await backUp(node.home, file);
  expect(await expectRefusal(['node', 'backup', '--home', node.home, '--out', file])).toBe('BACKUP_EXISTS');
  expect(await expectRefusal(['node', 'restore', file, '--home', node.home])).toBe('NODE_RUNNING');
  await kill(node);
  expect(await expectRefusal(['node', 'restore', file, '--home', node.home])).toBe('DATA_EXISTS');

  renameSync(join(node.home, 'data'), join(scratch, 'lost'));
  expect(await restore(file, node.home)).toMatchObject({ withKeys: false, kept: ['config.toml', 'genesis.json'] });
  await start(node, 'live');
  expect(await callNode(node, 'tx_get', { id: receipt.transaction })).toMatchObject({ status: 'final' });
  await eventually('it waits', async () => (await readiness(node.url))?.codes.includes('VOTES_LOST') === true);
  await kill(node);
  await start(node, 'ready', '--votes-lost');
  expect((await makePayment(network, node.rpc)).height).toBeGreaterThan(receipt.height);
  await stopAll(network);

  const unpacked = join(scratch, 'unpacked');
  mkdirSync(unpacked);
  execFileSync('sh', ['-c', 'tar -xf "$0" && sha256sum --check SHA256SUMS', file], { cwd: unpacked });
  expect(existsSync(join(unpacked, 'keys'))).toBe(false);

  const bytes = readFileSync(file);
  const changed = (text: string, into: string) => Buffer.from(bytes.toString('latin1').replace(text, into), 'latin1');
  const compressed = gzipSync(bytes);
  const cases: [Uint8Array, RegExp][] = [
    [changed('[network]', '[netwerk]'), /BACKUP_DAMAGED: .* config.toml does not match its checksum/],
    [changed('"format": 3', '"format": 9'), /FORMAT_TOO_NEW/],
    [changed('data/level/CURRENT', 'data/level/CURRANT'), /BACKUP_DAMAGED: .* unreadable at data\//],
    [bytes.subarray(0, bytes.lastIndexOf('SHA256SUMS')), /BACKUP_DAMAGED: .* ends after data\//],
    [bytes.subarray(0, bytes.indexOf('[network]')), /BACKUP_DAMAGED: .* config.toml/],
    [compressed.subarray(0, -200), /BACKUP_DAMAGED|NOT_A_BACKUP/],
    [Buffer.from('a text'), /NOT_A_BACKUP/],
    [Buffer.alloc(0), /NOT_A_BACKUP/],
    [execFileSync('tar', ['-c', 'genesis.json'], { cwd: unpacked }), /NOT_A_BACKUP/],
    [
      execFileSync('tar', ['-cP', 'quorate-backup.json', '../unpacked/genesis.json'], { cwd: unpacked }),
      /BACKUP_DAMAGED: .* does not belong to it/,
    ],
  ];
  const [copy, home] = [join(scratch, 'copy'), join(scratch, 'new')];
  for (const [content, error] of cases) {
    writeFileSync(copy, content);
    expect((await runCli(['node', 'restore', copy, '--home', home])).stderr).toMatch(error);
    expect(existsSync(home)).toBe(false);
  }
  writeFileSync(copy, compressed);
  expect(await restore(copy, home)).toMatchObject({ hasKeys: false });
  // A stopped node, and one without keys, can be backed up too.
  expect((await backUp(home, join(scratch, 'again.tar'))).height).toBeGreaterThanOrEqual(receipt.height);
});

test('a lone validator that stopped between its vote and the record of the decision is not backed up', async context => {
  const network = await startTestNetwork(context, { senders: 2, validators: 1 });
  const node = network.nodes[0]!;
  const file = join(temporaryDirectory(), 'node0.tar');
  const payment = await makePayment(network, node.rpc);
  await stopAll(network);
  const { height } = await backUp(node.home, file);
  expect(height).toBeGreaterThanOrEqual(payment.height);
  rmSync(file);
  const undecided = makeChain(height + 2, { transactions: 1 }).blocks.at(-1)!;
  await withStore(loadHome(node.home, {}), NODE_MODULES, store => store.persist([], [undecided]));
  expect(await expectRefusal(['node', 'backup', '--home', node.home, '--out', file])).toBe('BACKUP_FAILED');
  expect(existsSync(file)).toBe(false);
});
