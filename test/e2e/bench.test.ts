import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { rpcUrlOf } from '../../cli/network/directory.ts';
import { runningPid } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { isRunning } from '../../node/home/owner.ts';
import { longCases } from '../support/long.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';

it.each<readonly [string, readonly NodeJS.Signals[]]>([
  ['it gets Ctrl-C from the terminal and again from npx', ['SIGINT', 'SIGINT']],
  ...longCases(['its terminal is closed', ['SIGHUP']]),
])('a benchmark leaves no node and no file behind if %s', async (_, signals) => {
  const directory = temporaryDirectory();
  const env = { ...process.env, TMPDIR: directory };
  const bench = spawn(process.execPath, [LAUNCHER, 'bench', 'latency', '--validators', '1'], {
    env,
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const errors = text(bench.stderr);
  const ended = once(bench, 'exit');
  onTestFinished(() => void bench.kill());
  const whileRunning = (what: string, condition: () => boolean | Promise<boolean>) =>
    eventually(what, async () => (bench.exitCode === null ? condition() : expect.fail(await errors)));
  const homes = () => globSync(join(directory, '*/net/node0/node.pid')).map(dirname);
  await whileRunning('the node is started', () => homes().length > 0);
  const url = rpcUrlOf(homes()[0]!);
  await whileRunning('the node answers', async () => (await readiness(url)) !== null);
  const pid = runningPid(homes()[0]!)!;
  onTestFinished(() => void (isRunning(pid) && process.kill(pid, 'SIGKILL')));

  for (const signal of signals) {
    bench.kill(signal);
    await sleep(10);
  }

  expect(await ended).toEqual([null, signals[0]]);
  expect(readdirSync(directory)).toEqual([]);
  await expect(fetch(url)).rejects.toThrow('fetch failed');
});
