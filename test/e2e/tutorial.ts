import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { runCommand } from './command-line.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Stands for `npx` in a checkout. The network gets free ports, because other tests run at the same time. */
const NPX = `npx() {
  if [ "$1" = node ]; then "$NODE" "\${@:2}"
  elif [ "$2 $3" = 'network create' ]; then
    "$NODE" "$PROGRAM" "\${@:2}" --base-port 0 > created.txt
    export QUORATE_RPC=$(grep -om1 'http://127.0.0.1:[0-9]*' created.txt)
  else "$NODE" "$PROGRAM" "\${@:2}"
  fi
}`;

/** Runs the commands of docs/tutorial.md in a directory, and `program` as its pay.mjs. */
export function expectTutorialToRun(directory: string, program: string): void {
  onTestFinished(async () => void (await runCommand(['network', 'down', join(directory, 'net')])));
  writeFileSync(join(directory, 'pay.mjs'), program);
  const page = readFileSync(join(ROOT, 'docs/tutorial.md'), 'utf8');
  const commands = [...page.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, block]) => block);

  const env = { ...process.env, NODE: process.execPath, PROGRAM: join(ROOT, 'cli/quorate.js') };
  const script = [NPX, ...commands].join('\n');
  const { status, stdout, stderr } = spawnSync('bash', ['-ec', script], { cwd: directory, env, encoding: 'utf8' });
  expect(status, stdout + stderr).toBe(0);
  expect(stdout).toMatch(/^EUR +12\.50$/m);
  expect(stdout).toMatch(/^paid in block \d+$/m);
  expect(stdout).toMatch(/\+5\.00 EUR .* for invoice-2 /);
  const [, payment, balance] = stdout.split(/^valid$/m);
  expect(payment).toMatch(/amount +500 base units/);
  expect(balance).toMatch(/1850 base units/);
}
