/** Runs docker/compose.yaml as its comments say. Requires Docker with compose, and the ports of the default network. */

import { execFileSync, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { needs } from '../support/needs.ts';

const ROOT = join(import.meta.dirname, '../..');
const FILE = join(ROOT, 'docker/compose.yaml');

/** Uses a project name of its own, so that it never touches the volume of somebody's network. */
const compose = (...args: readonly string[]): string =>
  execFileSync('docker', ['compose', '--project-name', 'quorate-test', '--file', FILE, ...args], {
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'pipe'],
  });
const removeAll = () => compose('down', '--volumes');

const DOCKER = needs('a Docker engine', spawnSync('docker', ['info']).status === 0);

it('creates a network of four healthy containers, which continues after one was killed', DOCKER, () => {
  removeAll();
  onTestFinished(() => void removeAll());
  const build = ['build', '--file', 'docker/Dockerfile', '--tag', 'quorate:0.4.0', '.'];
  execFileSync('docker', build, { cwd: ROOT, stdio: 'pipe' });
  const { passphrase } = JSON.parse(compose('run', '--rm', 'create')) as { passphrase: string };
  const wallet = (node: string, ...args: readonly string[]) => {
    const run = ['exec', '--no-TTY', '--env', `QUORATE_PASSPHRASE=${passphrase}`, node, 'quorate', 'wallet'];
    return compose(...run, ...args, '--home', 'net');
  };
  const pay = () => wallet('node0', 'send', 'treasury', '--to', 'org1', '--amount', '1.5', '--token', 'QRT');
  const start = () => compose('up', '--detach', '--wait');
  start();
  pay();
  compose('kill', 'node3');
  pay();
  start();
  expect(wallet('node3', 'balance', 'org1')).toMatch(/^QRT +3\.00$/m);
  compose('stop');
  expect(compose('ps', '--all', '--format', '{{.ExitCode}}').trim().split('\n')).toEqual(['0', '0', '0', '0']);
});
