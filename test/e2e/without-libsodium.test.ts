/** Runs a copy of the program whose binary of libsodium the system refuses to load, as one with an old glibc does. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { logPath, stopNode } from '../../cli/network/process.ts';
import { bundle } from '../../scripts/bundle.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { runCommand, startUserNetwork } from './command-line.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Returns the path of the launcher. */
async function programWithoutLibsodium(): Promise<string> {
  const outer = temporaryDirectory();
  symlinkSync(join(ROOT, 'node_modules'), join(outer, 'node_modules'));
  const root = join(outer, 'quorate');
  const addon = 'node_modules/sodium-native';
  for (const path of ['cli/quorate.js', 'package.json', addon])
    cpSync(join(ROOT, path), join(root, path), { recursive: true, filter: file => !file.endsWith('prebuilds') });
  const binaries = join(root, addon, 'prebuilds', `${process.platform}-${process.arch}`);
  mkdirSync(binaries, { recursive: true });
  writeFileSync(join(binaries, 'sodium-native.node'), 'not a library');
  await bundle(join(root, 'program'));
  return join(root, 'cli/quorate.js');
}

it('wallets and proofs work silently, and a node warns once and agrees with one that has libsodium', async () => {
  const program = await programWithoutLibsodium();
  // Each block needs the votes of both.
  const network = await startUserNetwork(2);
  onTestFinished(() => network.close());
  const { directory, homes, urls, genesis, passphraseFile, scratch } = network;
  function portable(...args: readonly string[]): Record<string, string> {
    const result = spawnSync(process.execPath, [program, ...args, '--json'], { encoding: 'utf8' });
    expect(result.status, result.stderr).toBe(0);
    expect(result.stderr).not.toMatch(/sodium/);
    return JSON.parse(result.stdout);
  }
  await stopNode(homes[1]!);
  portable('network', 'up', directory);

  const pay = ['wallet', 'send', 'treasury', '--to', 'org0', '--amount', '1', '--token', 'QRT'];
  const wallets = ['--home', directory, '--passphrase-file', passphraseFile];
  const payments = [
    portable(...pay, ...wallets, '--rpc', urls[0]!),
    (await runCommand([...pay, ...wallets, '--rpc', urls[1]!, '--json'])).json<Record<string, string>>(),
  ];
  for (const [i, { id }] of payments.entries()) {
    const proof = join(scratch, `${i}.proof`);
    portable('tx', 'proof', id!, '--out', proof, '--rpc', urls[i]!);
    portable('verify', proof, '--genesis', genesis);
  }

  const warnings = homes.map(home => readFileSync(logPath(home), 'utf8').match(/^.*PORTABLE_CRYPTO.*$/gm));
  expect(warnings).toEqual([
    null,
    [expect.stringMatching(/libsodium does not load \(.*sodium-native.* times as long/)],
  ]);
});
