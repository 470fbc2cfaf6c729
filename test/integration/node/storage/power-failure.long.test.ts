/**
 * Recovery on a real file system. What a power failure leaves is a copy of the disk: it lacks everything that the
 * kernel had only in memory.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, globSync, mkdirSync, openSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { syncFile } from '../../../../node/storage/log/file.ts';
import { needs } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { type Acknowledged, acknowledgedBy, COUNT, expectAcknowledged } from './acknowledged.ts';

const DISK_BYTES = 64 * 1024 * 1024;
const ROUNDS = 60;

const run = (command: string, ...args: string[]): string =>
  execFileSync(command, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();

/** Mounts a disk image for the duration of `use`, which gets the directory and the name of the loop device. */
async function withDisk<T>(image: string, use: (directory: string, device: string) => Promise<T>): Promise<T> {
  const directory = `${image}.mounted`;
  mkdirSync(directory, { recursive: true });
  run('mount', '-o', 'loop', image, directory);
  try {
    return await use(directory, run('findmnt', '-no', 'SOURCE', directory).replace('/dev/', ''));
  } finally {
    run('umount', directory);
  }
}

/** Copies the image of a mounted disk as it is at one moment: again if the kernel has written to it meanwhile. */
function copyDisk(image: string, device: string, copy: string): void {
  const written = () => readFileSync(`/sys/block/${device}/stat`, 'utf8').trim().split(/ +/)[4];
  for (let before = null; before !== written();) {
    before = written();
    copyFileSync(image, copy);
  }
}

/** Runs a node on the disk, and copies the disk to `copy` at a random moment. Returns what the node has printed. */
const runUntilPowerFailure = (image: string, copy: string): Promise<string[]> =>
  withDisk(image, async (directory, device) => {
    const output = `${image}.output`;
    const script = join(import.meta.dirname, 'crashing-node.ts');
    const child = spawn(process.execPath, [script, join(directory, 'data'), String(COUNT)], {
      stdio: ['ignore', openSync(output, 'w'), 'inherit'],
    });
    const exited = once(child, 'close');
    while (globSync(`${directory}/data/level/*`).length === 0) await sleep(5);
    // The kernel writes files back in any order.
    for (const until = performance.now() + 1_500 * Math.random() ** 2; performance.now() < until; await sleep(10)) {
      const files = globSync(`${directory}/data/*/*.*`);
      await syncFile(files[Math.floor(files.length * Math.random())]!, null).catch(() => {});
    }
    child.kill('SIGSTOP');
    const printed = readFileSync(output, 'utf8').split('\n').slice(0, -1);
    copyDisk(image, device, copy);
    child.kill('SIGKILL');
    await exited;
    return printed;
  });

function canMount(): boolean {
  try {
    run('mkfs.ext4', '-V');
    run('losetup', '--find');
    return process.getuid?.() === 0;
  } catch {
    return false;
  }
}

const MOUNTING = needs('the right to mount a file system', canMount());
const title =
  'a node loses nothing that it has acknowledged when the power fails at any moment, even during a recovery';

it(title, MOUNTING, async () => {
  const directory = temporaryDirectory();
  const [image, copy] = [join(directory, 'disk'), join(directory, 'copy')];
  let acknowledged: Acknowledged = { voted: -1, final: -1 };
  let replayed = 0;
  for (let round = 0; round < ROUNDS; round++) {
    if (round === 0 || acknowledged.final === COUNT - 1 || round % 5 === 0) {
      writeFileSync(image, '');
      truncateSync(image, DISK_BYTES);
      run('mkfs.ext4', '-qF', image);
      acknowledged = { voted: -1, final: -1 };
    }
    acknowledged = acknowledgedBy(await runUntilPowerFailure(image, copy), acknowledged);
    copyFileSync(copy, image);
    replayed += await withDisk(copy, mounted => expectAcknowledged(join(mounted, 'data'), acknowledged));
  }
  expect(replayed).toBeGreaterThan(0);
});
