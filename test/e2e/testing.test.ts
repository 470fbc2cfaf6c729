import { spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LONG } from '../support/long.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { waitUntil } from '../support/wait-until.ts';
import { checkTypes, examplesOf, runNode } from './documented-code.ts';

const ROOT = join(import.meta.dirname, '../..');
const PROGRAM = join(ROOT, 'cli/quorate.js');

it('the example in docs/testing.md compiles and succeeds, and leaves nothing behind', async () => {
  const application = temporaryDirectory();
  const networks = join(application, 'tmp');
  mkdirSync(networks);
  writeFileSync(join(application, 'shop.test.mts'), examplesOf('docs/testing.md').join('\n'));

  checkTypes(application, [application]);
  const output = runNode(application, ['--test', '--test-reporter=tap'], { TMPDIR: networks });
  expect(output).toMatch(/^# pass 4$/m);
  await waitUntil(() => readdirSync(networks).length === 0);
});

/** Waits until no process of the networks in a folder is left. */
const untilEnded = (networks: string) => waitUntil(() => spawnSync('pgrep', ['-f', networks]).status === 1);

/** Runs a script that has `startTestNetwork`, with a temporary folder of its own. */
function runScript(code: string): { readonly output: string; readonly networks: string } {
  const networks = temporaryDirectory();
  onTestFinished(async () => void (await untilEnded(networks)));
  const script = `import { startTestNetwork } from ${JSON.stringify(join(ROOT, 'app/testing.ts'))};\n${code}`;
  const env = { ...process.env, TMPDIR: networks };
  const { stdout } = spawnSync(process.execPath, ['--input-type=module', '--eval', script], { encoding: 'utf8', env });
  return { output: stdout, networks };
}

it('leaves nothing behind if the tests are killed while the network is created', LONG, async () => {
  const { output, networks } = runScript(`
    import { execFileSync } from 'node:child_process';
    startTestNetwork();
    const command = execFileSync('pgrep', ['-P', process.pid, '-f', 'network create'], { encoding: 'utf8' });
    process.kill(Number(command), 'SIGSTOP');
    console.log(command);
    process.kill(process.pid, 'SIGKILL');`);
  // Takes longer than a clean-up that does not wait for the command, and would delete files while it writes others.
  for (let i = 0; i < 2; i++) spawnSync(process.execPath, [PROGRAM, 'network', 'down', 'none']);
  expect(readdirSync(networks)).toHaveLength(1);
  process.kill(Number(output), 'SIGCONT');
  await untilEnded(networks);
  expect(readdirSync(networks)).toEqual([]);
});

it('restarts nodes while the application continues, and then knows their new processes', LONG, () => {
  const { output } = runScript(`
    const { nodes, stopNodes, startNodes } = await startTestNetwork();
    const [{ pid, rpcUrl }] = nodes;
    let ticks = 0;
    const timer = setInterval(() => ticks++, 1);
    await stopNodes();
    await startNodes();
    clearInterval(timer);
    process.kill(nodes[0].pid, 0);
    console.log(ticks > 0, nodes[0].pid !== pid, nodes[0].rpcUrl === rpcUrl);`);
  expect(output).toBe('true true true\n');
});
