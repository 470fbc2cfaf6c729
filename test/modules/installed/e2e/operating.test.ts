/** What an operator needs for installed modules: doctor, the log, backups and a standby, on one network. */
import { execFileSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { stopNode } from '../../../../cli/network/process.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { bundleFile } from '../../../../modules/installed/bundle/folder.ts';
import { FAILURE_LINES_MAX } from '../../../../node/log/failure-log.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import { createTestNetwork, isHealthy, start, startTestNetwork, waitForSameHead } from '../../../e2e/network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { createVoters } from '../../../support/voters.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import {
  adding,
  type Bundle,
  DEFECT,
  expectStop,
  FAILING_COUNT,
  findingsOf,
  install,
  logOf,
  pack,
  proposing,
} from './operating.ts';

const FAR_HEIGHT = 1_000_000;

const about = (state: string, { hash }: Bundle, why: string, code = 'MODULE_NOT_INSTALLED') => ({
  state,
  code,
  message: expect.stringMatching(`${hash}.*${why}`),
  hint: expect.stringContaining('quorate module install'),
});
const namesOf = (...bundles: readonly Bundle[]): string[] => bundles.map(({ hash }) => `modules/${hash}.js`).sort();
const filesIn = (home: string): string[] => readdirSync(join(home, 'modules')).map(file => `modules/${file}`);
const restore = (file: string, home: string, ...options: readonly string[]) =>
  runCommand(['node', 'restore', file, '--home', home, ...options]);

/** Returns a copy of a backup that does not list what its blocks need, like those of release 0.3.0. */
function asOfEarlierRelease(file: string): string {
  const script = `tar -xf "$0" && sed -i 's/"needs"/"other"/' quorate-backup.json &&
    sha256sum $(tar -tf "$0" | grep -v SHA256SUMS) > SHA256SUMS && tar -cf "$0.old" $(tar -tf "$0")`;
  execFileSync('sh', ['-c', script, file], { cwd: temporaryDirectory() });
  return `${file}.old`;
}

function removeLedger(home: string): void {
  for (const name of ['log', 'level']) rmSync(join(home, 'data', name), { recursive: true });
}

test('doctor and the log say which bundles a node lacks, and backups and a standby have them', async context => {
  const voters = createVoters(2);
  const plan = { senders: 1, validators: 2, observers: [2], moreAccounts: voters.moreAccounts };
  const network = await startTestNetwork(context, plan);
  const [node, other, observer] = [network.nodes[0]!, network.nodes[1]!, network.nodes[2]!];
  const [first, second, third] = [pack(1), pack(2), pack(3)];
  const scratch = temporaryDirectory();
  expect(await findingsOf(node)).toMatchObject([{ state: 'ok' }]);

  // The observer stops at the first version, and stays behind.
  await install(first, node, other);
  await install(second, node, other);
  await voters.decide(node.rpc, proposing(first));
  await voters.decide(node.rpc, proposing(second));
  await expectStop(observer, first);
  const inForce = () => logOf(node).filter(({ msg }) => msg === 'a version of a module comes into force');
  await eventually('it has logged both versions', () => inForce().length === 2);
  expect(inForce()).toMatchObject([first, second].map(({ hash }) => ({ module: 'tally', hash })));
  expect(await findingsOf(observer)).toMatchObject([about('fault', first, 'the network runs it')]);
  expect(await findingsOf(observer, '--rpc', node.url)).toHaveLength(2);

  const failures = () => logOf(node).filter(({ code }) => code === 'MODULE_FAILED');
  const sending = Array.from({ length: 3 * FAILURE_LINES_MAX }, () =>
    sendTransaction(node.rpc, network.senders[0]!, [adding(FAILING_COUNT)]),
  );
  for (const sent of await Promise.all(sending)) expect(JSON.stringify(sent)).toContain('MODULE_FAILED');

  // A proposal, and then the decision for a later height.
  await voters.decide(node.rpc, proposing(third, FAR_HEIGHT), async () => {
    expect(await findingsOf(node)).toMatchObject([about('warning', third, 'is proposed')]);
    await stopNode(node.home);
    expect(await findingsOf(node)).toMatchObject([about('warning', third, 'is proposed')]);
    await start(node);
  });
  await waitForSameHead([node, other]);
  expect(failures()).toHaveLength(FAILURE_LINES_MAX);
  expect(failures()[0]).toMatchObject({
    kind: 'tally.add',
    reason: expect.stringMatching(`^${DEFECT}: nothing to add`),
  });
  expect(JSON.stringify(failures()[0]).length).toBeLessThan(1_000);
  const warnings = () => logOf(node).filter(({ code }) => code === 'MODULE_NOT_INSTALLED');
  await eventually('it warns', () => warnings().length > 0);
  expect(warnings()).toMatchObject([{ level: 'warn', hash: third.hash, from: FAR_HEIGHT }]);

  appendFileSync(bundleFile(node.home, second.hash), '\n');
  rmSync(bundleFile(node.home, first.hash));
  const problems = [
    about('fault', second, 'the network runs it', 'MODULE_CHANGED'),
    about('fault', third, `before height ${FAR_HEIGHT}`),
    about('warning', first, 'node verify'),
  ];
  expect(await findingsOf(node)).toMatchObject(problems);
  await stopNode(node.home);
  expect(await findingsOf(node)).toMatchObject(problems);
  expect(await expectRefusal(['node', 'start', '--home', node.home], 1, spawnCli)).toBe('MODULE_CHANGED');
  const incomplete = await runCommand([
    'node',
    'backup',
    '--home',
    node.home,
    '--out',
    join(scratch, 'incomplete.tar'),
  ]);
  expect(incomplete.stderr).toMatch(new RegExp(`BACKUP_INCOMPLETE: .*${first.hash}.*${second.hash}`));
  const lacking = join(scratch, 'incomplete.tar.incomplete');
  expect((await restore(lacking, join(scratch, 'lacking'))).stderr).toContain(`${first.hash}.js is not in the backup`);
  for (const each of [lacking, asOfEarlierRelease(lacking)])
    expect((await restore(each, scratch, '--check')).stderr).toMatch(new RegExp(`BACKUP_INCOMPLETE: .*${first.hash}`));
  await eventually('the other node has no quorum', async () => !(await isHealthy(other.url, 'ready')));
  const fetched = { ...second, file: join(scratch, 'fetched.js') };
  (await runCommand(['module', 'get', second.hash, '--out', fetched.file, '--rpc', other.url, '--json'])).json();
  for (const bundle of [first, fetched, third]) await install(bundle, node);
  expect(await findingsOf(node)).toMatchObject([{ state: 'ok' }]);

  const all = namesOf(first, second, third);
  const file = join(scratch, 'node0.tar');
  const written = await runCommand(['node', 'backup', '--home', node.home, '--out', file, '--json']);
  expect(written.json()).toMatchObject({ format: 3, modules: { saved: all } });
  expect(await restore(asOfEarlierRelease(file), scratch, '--check')).toMatchObject({ code: 0 });
  const standby = await runCommand(['node', 'standby', 'create', '--home', node.home, '--json']);
  expect(filesIn(standby.json<{ standby: string }>().standby)).toEqual(all);

  // Its own backup, into a home that has one bundle whole and one changed.
  removeLedger(node.home);
  rmSync(bundleFile(node.home, first.hash));
  appendFileSync(bundleFile(node.home, second.hash), '\n');
  const own = { restored: namesOf(first, second), kept: namesOf(third), withheld: [] };
  expect((await restore(file, node.home, '--json')).json()).toMatchObject({ modules: own });
  expect((await runCommand(['node', 'verify', '--home', node.home, '--json'])).json()).toMatchObject({ findings: [] });
  const empty = join(scratch, 'empty');
  expect((await restore(file, empty)).stdout).toMatch(`modules installed  ${all[0]}`);
  expect(filesIn(empty)).toEqual(all);

  // The backup of another node installs nothing.
  await install(third, observer);
  removeLedger(observer.home);
  const { stdout } = await restore(file, observer.home);
  expect(filesIn(observer.home)).toEqual(namesOf(third));
  expect(stdout).toContain(`modules left out  ${namesOf(first, second)[0]}`);
  const advice = /^ {2}(tar .*)$/m.exec(stdout)![1]!;
  execFileSync('sh', ['-c', advice], { cwd: scratch });
  const extracted = readFileSync(join(scratch, 'bundle.js'));
  expect(extracted).toEqual(readFileSync(join(empty, namesOf(first, second)[0]!)));
  expect((await findingsOf(observer))[0]).toMatchObject(about('fault', second, 'the network runs it'));
});

test('an installation can be repeated, interrupted and refused by a full disk', async context => {
  const { home } = (await createTestNetwork(context, { senders: 1, validators: 1 })).nodes[0]!;
  const bundle = pack(1);
  const installed = bundleFile(home, bundle.hash);
  const command = ['module', 'install', bundle.file, '--home', home, '--json'];
  expect((await spawnCli(command, { isDiskFull: true })).stderr).toMatch(/^error: DISK_FULL: .*run this again$/m);
  expect(filesIn(home)).toEqual([]);

  // What a command leaves that is killed while it writes.
  writeFileSync(`${installed}.1.new`, readFileSync(bundle.file).subarray(0, 100));
  for (const result of await Promise.all([spawnCli(command), spawnCli(command)])) result.json();
  expect(readFileSync(installed)).toEqual(readFileSync(bundle.file));
  expect((await spawnCli(command, { isDiskFull: true })).json()).toMatchObject({ isNew: false });

  const packing = ['module', 'pack', join(dirname(bundle.file), 'tally'), '--out', installed];
  expect(await expectRefusal(packing)).toBe('FILE_PROTECTED');
  const helper = join(dirname(bundle.file), 'helper.js');
  writeFileSync(helper, 'export const rate = 2;');
  expect(await expectRefusal(packing.with(-1, helper), 2)).toBe('USAGE');
  expect(readFileSync(helper, 'utf8')).toBe('export const rate = 2;');
});
