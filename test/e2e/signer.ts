/** Signers for the validators of a test network. */
import { type ChildProcess, spawn } from 'node:child_process';
import { appendFileSync, cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { LAUNCHER } from '../../cli/package-paths.ts';
import type { TestNetwork, TestNode } from './network.ts';

/** Takes the key from the home of a node that has never run, and makes a home for its signer with it. */
export function separateKey({ directory }: TestNetwork, { name, home, validatorKey }: TestNode): string {
  const signerHome = join(directory, `${name}-signer`);
  mkdirSync(join(signerHome, 'keys'), { recursive: true });
  cpSync(join(home, 'genesis.json'), join(signerHome, 'genesis.json'));
  renameSync(join(home, 'keys', 'validator.key'), join(signerHome, 'keys', 'validator.key'));
  renameSync(join(home, 'data'), join(signerHome, 'data'));
  appendFileSync(
    join(home, 'config.toml'),
    `\n[validator]\nsigner = "${validatorKey}@${join(signerHome, 'signer.sock')}"\n`,
  );
  return signerHome;
}

export function startSigner(home: string): ChildProcess {
  const child = spawn(process.execPath, [LAUNCHER, 'signer', '--home', home], { stdio: 'ignore' });
  onTestFinished(() => void child.kill('SIGKILL'));
  return child;
}
