import { execFileSync } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { logPath, runningPid } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { startCollection } from '../modules/collections/e2e/network.ts';
import { needs } from '../support/needs.ts';
import { eventually } from '../support/wait-until.ts';
import { expectVerified } from './kill.ts';
import { makePayment } from './load.ts';
import {
  createTestNetwork,
  expectSameChain,
  isHealthy,
  start,
  startAll,
  stopAll,
  type TestNode,
  waitForSameHead,
} from './network.ts';

/** Mounts a small file system. Returns false if the machine does not permit it. */
function mount(directory: string): boolean {
  try {
    mkdirSync(directory, { recursive: true });
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=24m', 'tmpfs', directory], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
}

const unmount = (directory: string) => execFileSync('umount', ['--lazy', directory], { stdio: 'ignore' });

function canMount(): boolean {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-mount-'));
  try {
    if (!mount(directory)) return false;
    unmount(directory);
    return true;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Writes a file until the disk is full, to the last byte. */
function fill(path: string): void {
  const file = openSync(path, 'w');
  try {
    for (let bytes = 1024 * 1024; bytes >= 1; bytes = Math.floor(bytes / 2)) {
      const chunk = Buffer.alloc(bytes);
      while (tryWrite(file, chunk));
    }
  } finally {
    closeSync(file);
  }
}

/** Returns false if the disk is full. */
function tryWrite(file: number, chunk: Buffer): boolean {
  try {
    return writeSync(file, chunk) > 0;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') return false;
    throw error;
  }
}

const MOUNTING = needs('the right to mount a file system', canMount());
const title =
  'a node with a full disk reports DISK_FULL and exits; once there is space, it starts again and catches up';

it(
  title,
  MOUNTING,
  async context => {
    const network = await createTestNetwork(context, { senders: 2 });
    const { nodes } = network;
    const [full, ...others] = nodes as [TestNode, ...TestNode[]];
    const data = join(full.home, 'data');
    expect(mount(data)).toBe(true);
    context.onTestFinished(() => void unmount(data));
    await startAll(network);
    const rpc = rpcClient({ urls: others.map(each => each.url) });
    const pay = () => makePayment(network, rpc);
    for (let i = 0; i < 3; i++) await pay();

    const filler = join(data, 'filler');
    fill(filler);
    await eventually(`${full.name} has stopped`, async () => {
      await pay();
      return runningPid(full.home) === null;
    });
    const log = readFileSync(logPath(full.home), 'utf8');
    expect(log).toMatch(/^error: DISK_FULL: no space left to write .*; free space /m);
    expect(log).not.toContain('\n    at ');
    for (let i = 0; i < 3; i++) await pay();

    rmSync(filler);
    await start(full);
    await pay();
    const chain = await expectSameChain(nodes, await waitForSameHead(nodes));
    await stopAll(network);
    for (const { home } of nodes) await expectVerified(home, chain);
  },
  300_000,
);

it('a node whose collections have no space is not ready, until there is some', MOUNTING, async context => {
  const network = await startCollection(context, 2);
  const node = network.nodes[0]!;
  const database = join(node.home, 'data', 'module-collections');
  await stopAll(network);
  rmSync(database, { recursive: true, force: true });
  expect(mount(database)).toBe(true);
  context.onTestFinished(() => void unmount(database));
  await startAll(network);
  const client = network.clientOf(0);
  unwrap(await client.put('before', '1'));

  const filler = join(database, 'filler');
  fill(filler);
  await eventually('it names the disk', async () => (await readiness(node.url))?.codes.join() === 'DISK_FULL');
  expect(await client.put('large', new Uint8Array(50_000))).toMatchObject({ error: { code: 'DISK_FULL' } });
  unwrap(await client.get('before'));

  rmSync(filler);
  await eventually('it is ready without a write', () => isHealthy(node.url, 'ready'));
  unwrap(await client.put('large', new Uint8Array(50_000)));
});
