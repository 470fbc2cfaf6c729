/** Opens the networks that releases have stored: test/compat/record-network.ts. */

import { execFileSync } from 'node:child_process';
import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { choosePorts } from '../../cli/network/ports.ts';
import { KEYS_LISTED, RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { call, PASSPHRASE, type Program, runLine, whileUp } from '../compat/program.ts';
import type { Recording } from '../compat/record-network.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { runCli } from '../unit/cli/run.ts';

const ROOT = join(import.meta.dirname, '../..');

/** The recorded ports may be taken on this machine. */
async function moveToFreePorts(config: string): Promise<void> {
  const [{ peer, rpc, metrics } = expect.unreachable()] = await choosePorts(0, 1);
  const ports = [peer, rpc, metrics];
  const settings = readFileSync(config, 'utf8').replace(/(?<=127\.0\.0\.1:)\d+/g, () => String(ports.shift()));
  writeFileSync(config, settings);
}

/** Runs commands within this process, which works in `cwd` until the test ends. */
function programIn(cwd: string): Program {
  process.chdir(cwd);
  onTestFinished(() => process.chdir(ROOT));
  return async (...args) => {
    const { code, stdout, stderr } = await runCli(args, { env: { QUORATE_PASSPHRASE: PASSPHRASE } });
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
}

/** The chain may have grown since the start. */
const lasting = ({ height: _, ...others }) => others;

it.each(globSync('test/compat/network-*.tar.gz', { cwd: ROOT }))('verifies, answers and continues %s', async file => {
  const cwd = temporaryDirectory();
  execFileSync('tar', ['-xzf', join(ROOT, file), '--no-same-owner'], { cwd });
  const { answers, outputs = [], proofs }: Recording = JSON.parse(readFileSync(join(cwd, 'recording.json'), 'utf8'));
  const quorate = programIn(cwd);
  await moveToFreePorts(join(cwd, 'net/node0/config.toml'));

  await quorate('node', 'verify', '--home', 'net/node0');
  await whileUp(quorate, async url => {
    for (const { method, params, result } of answers)
      expect(await call(url, method, params), method).toMatchObject(lasting(result));
    for (const { line, output } of outputs)
      expect(await runLine(quorate, url, line), line).toMatchObject(lasting(output));
    const pay = ['wallet', 'send', 'treasury', '--to', 'org0', '--amount', '1', '--token', 'QRT', '--home', 'net'];
    const { id } = JSON.parse(await quorate(...pay, '--rpc', url, '--json'));
    await quorate('tx', 'proof', id, '--out', 'new.proof', '--rpc', url);

    const asManager = ['--wallet', 'org0', '--home', 'net', '--rpc', url, '--json'];
    const version = async () => (await call<{ rulesVersion: number }>(url, 'chain_getStatus')).rulesVersion;
    const recordedVersion = await version();
    for (let next = recordedVersion + 1; next <= RULES_VERSION_MAX; next++)
      await quorate('validators', 'propose', 'rules', String(next), ...asManager);
    const escrow = [join(ROOT, 'modules/evm/solidity/PayOnDelivery.json'), 'QRT', 'treasury', 'urn:x:1', '0'];
    const { address } = JSON.parse(await quorate('contract', 'deploy', ...escrow, ...asManager));
    expect(await quorate('contract', 'call', address, 'receiver() returns (string)', '--rpc', url)).toBe('org0\n');
    const { keys } = JSON.parse(await quorate('evm', 'index-supply', ...asManager));
    expect(keys > 0).toBe(recordedVersion < KEYS_LISTED);
    expect(await quorate('contract', 'call', 'ledger', 'isRecalled', 'urn:x:1', '--rpc', url)).toBe('false\n');
  });
  for (const proof of [...proofs, 'new.proof']) await quorate('verify', proof, '--genesis', 'net/genesis.json');
  await quorate('node', 'verify', '--home', 'net/node0');
});
