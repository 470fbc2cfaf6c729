import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { publicKeyOf } from '#crypto';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { loadKey } from '../../../server/key-file.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { PROGRAM, runCli, spawnCli } from '../../unit/cli/run.ts';

const root = temporaryDirectory();
const textOf = (path: string) => publicKeyText(publicKeyOf(loadKey(path)));

it('creates keys that only their owner can read, and prints the public keys', async () => {
  const home = join(root, 'node4');
  const answer = (await runCli(['node', 'create', '--home', home, '--json'])).json<Record<string, string>>();
  expect(answer).toEqual({
    home,
    nodeKey: textOf(join(home, 'keys', 'node.key')),
    validatorKey: textOf(join(home, 'keys', 'validator.key')),
  });
  for (const name of ['node.key', 'validator.key']) expect(statSync(join(home, 'keys', name)).mode & 0o777).toBe(0o600);

  const again = await runCli(['node', 'create', '--home', home]);
  expect([again.code, again.stderr]).toEqual([1, expect.stringMatching(/^error: HOME_EXISTS: /)]);
  expect(textOf(join(home, 'keys', 'node.key'))).toBe(answer.nodeKey);

  const start = await spawnCli(['node', 'start', '--home', home]);
  expect([start.code, start.stderr]).toEqual([
    1,
    expect.stringMatching(/^error: GENESIS_UNREADABLE: .*copy the genesis/),
  ]);
});

it('accepts an empty disk as the home', async () => {
  const home = join(root, 'disk');
  mkdirSync(join(home, 'lost+found'), { recursive: true });
  expect((await runCli(['node', 'create', '--home', home])).code).toBe(0);
  expect(readdirSync(home)).toContain('lost+found');
});

it('creates no validator key for an observer', async () => {
  const home = join(root, 'observer');
  const answer = (await runCli(['node', 'create', '--home', home, '--observer', '--json'])).json();
  expect(answer.validatorKey).toBeNull();
  expect(readdirSync(join(home, 'keys'))).toEqual(['node.key']);
});

it('copies a valid genesis, and creates nothing if the genesis is invalid', async () => {
  const made = join(root, 'net');
  const env = { QUORATE_PASSPHRASE: 'for tests' };
  await runCli(['network', 'create', '--validators', '1', '--out', made, '--base-port', '0'], { env });
  const genesis = join(made, 'genesis.json');
  const home = join(root, 'joined');
  const { code, stdout } = await runCli(['node', 'create', '--home', home, '--genesis', genesis]);
  expect(code).toBe(0);
  // The two keys look alike, so the output has to say which command takes which.
  expect(stdout).toMatch(
    /^nodeKey +ed25519:\w{64} .*members add-node.*\nvalidatorKey +ed25519:\w{64} .*validators propose add/m,
  );
  expect(readFileSync(join(home, 'genesis.json'), 'utf8')).toBe(readFileSync(genesis, 'utf8'));

  const wrong = join(root, 'wrong.json');
  writeFileSync(wrong, '{}');
  const refused = await runCli(['node', 'create', '--home', join(root, 'none'), '--genesis', wrong]);
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringMatching(/^error: GENESIS_MISSING: /)]);
  expect(existsSync(join(root, 'none'))).toBe(false);
});

it('writes only JSON lines to stdout', async () => {
  const made = join(root, 'logged');
  const env = { QUORATE_PASSPHRASE: 'for tests' };
  await runCli(['network', 'create', '--validators', '1', '--out', made, '--base-port', '0'], { env });
  const node = spawn(process.execPath, [PROGRAM, 'node', 'start', '--home', join(made, 'node0')]);
  onTestFinished(() => void node.kill('SIGKILL'));
  let log = '';
  let notes = '';
  node.stdout.on('data', part => (log += part));
  node.stderr.on('data', part => (notes += part));
  await waitUntil(() => `${log}${notes}`.includes('answers at http'));
  node.kill('SIGTERM');
  await once(node, 'close');
  const messages = log
    .trimEnd()
    .split('\n')
    .map(line => JSON.parse(line).msg);
  expect(messages).toContain('the node is up');
});
