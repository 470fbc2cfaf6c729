import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { beforeAll, expect, it, onTestFinished, vi } from 'vitest';
import { runningPid, stopNode } from '../../../cli/network/process.ts';
import { LONG } from '../../support/long.ts';
import { LINUX, needs } from '../../support/needs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { PROGRAM, runCli } from '../../unit/cli/run.ts';

const network = join(temporaryDirectory(), 'net');
const home = join(network, 'node0');
const otherHome = temporaryDirectory();
const started = [process.execPath, PROGRAM, 'node', 'start', '--home', home];

beforeAll(async () => {
  const env = { QUORATE_PASSPHRASE: 'for tests' };
  const size = ['--validators', '1', '--base-port', '0'];
  (await runCli(['network', 'create', ...size, '--out', network, '--json'], { env })).json();
});

function run(
  [program, ...args]: readonly string[],
  stdout: number | 'ignore' = 'ignore',
  env: NodeJS.ProcessEnv = process.env,
): ChildProcess {
  const child = spawn(program!, args, { stdio: ['ignore', stdout, 'pipe'], env });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}

async function isUp(node: ChildProcess): Promise<void> {
  let notes = '';
  node.stderr!.on('data', part => (notes += part));
  await waitUntil(() => notes.includes('answers at http'));
}

it('keeps running and stops normally if its log cannot be written', LINUX, async () => {
  const node = run(started, openSync('/dev/full', 'w'));
  await isUp(node);
  node.kill('SIGTERM');
  expect(await once(node, 'close')).toEqual([0, null]);
});

it('ignores SIGHUP, and removes its pid file when it stops', async () => {
  const node = run(started);
  await isUp(node);
  node.kill('SIGHUP');
  node.kill('SIGTERM');
  expect(await once(node, 'close')).toEqual([0, null]);
  expect(existsSync(join(home, 'node.pid'))).toBe(false);
});

it('stops without being killed even if it was suspended', async () => {
  const node = run(started);
  await isUp(node);
  node.kill('SIGSTOP');
  expect(await stopNode(home)).toBe('stopped');
});

/** Not every machine permits this. */
const ALONE = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'];
const UNSHARE = needs('the right to unshare', spawnSync(ALONE[0]!, [...ALONE.slice(1), 'true']).status === 0);

it('can be stopped while it starts, even as the first process of a container', UNSHARE, async () => {
  const container = run([...ALONE, ...started]);
  await waitUntil(() => existsSync(join(home, 'node.pid')));
  const inner = spawnSync('pgrep', ['--parent', String(container.pid)], { encoding: 'utf8' }).stdout.trim();
  process.kill(Number(inner), 'SIGTERM');
  expect(await once(container, 'close')).toEqual([143, null]);
  expect(existsSync(join(home, 'node.pid'))).toBe(false);
});

it('leaves the pid file to a node that uses the same home in another container', { ...UNSHARE, ...LONG }, async () => {
  const pidFile = join(home, 'node.pid');
  await isUp(run([...ALONE, ...started]));
  const registered = readFileSync(pidFile, 'utf8');
  for (const [code, env] of [
    ['DATA_DIRECTORY_IN_USE', {}],
    ['CONFIG_BAD_VALUE', { QUORATE_RPC_LISTEN: '?' }],
  ] as const) {
    const second = run([...ALONE, ...started], 'ignore', { ...process.env, ...env });
    expect(await text(second.stderr!)).toContain(`error: ${code}: `);
    expect(readFileSync(pidFile, 'utf8')).toBe(registered);
  }
});

it('does not start beyond loopback without tokens', async () => {
  // The node takes this for another address than loopback, and the system does not.
  const env = { QUORATE_RPC_LISTEN: '[::ffff:127.0.0.1]:0' };
  const node = run([process.execPath, PROGRAM, 'node', 'start', '--home', home], 'ignore', { ...process.env, ...env });
  expect(await text(node.stderr!)).toMatch(/^error: RPC_OPEN: .*QUORATE_RPC_OPEN=true/);
});

it('is not taken for the node of another home that had its process id', LINUX, async () => {
  const node = run([process.execPath, PROGRAM, 'node', 'start'], 'ignore', { ...process.env, QUORATE_HOME: home });
  await isUp(node);
  writeFileSync(join(otherHome, 'node.pid'), `${node.pid}\n`);
  expect([runningPid(home), runningPid(otherHome)]).toEqual([node.pid, null]);
});

it('is found by ps, where there is no /proc, even if the path of its home has spaces', async () => {
  const spaced = join(otherHome, 'my net', 'node0');
  cpSync(home, spaced, { recursive: true });
  const node = run([...started.slice(0, -1), spaced]);
  await isUp(node);
  // The width to which ps cuts its lines unless told otherwise.
  vi.stubEnv('COLUMNS', '40');
  vi.stubGlobal('process', { ...process, platform: 'darwin' });
  onTestFinished(() => void vi.unstubAllGlobals().unstubAllEnvs());
  expect(runningPid(spaced)).toBe(node.pid);
});

it('ends if another process of the same home has started at the same moment', LONG, async () => {
  const first = run(started);
  await isUp(first);
  const pidFile = join(home, 'node.pid');
  rmSync(pidFile);
  // With this option it runs the sources, which take long enough to load for the pid file to be replaced meanwhile.
  const second = run([process.execPath, '--inspect=0', ...started.slice(1)]);
  const ended = text(second.stderr!);
  await waitUntil(() => existsSync(pidFile));
  writeFileSync(pidFile, `${first.pid}\n`);
  expect(await ended).toContain('error: NODE_RUNNING: ');
  expect(runningPid(home)).toBe(first.pid);
});
