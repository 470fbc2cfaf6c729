/** Tests when npm has prepare.js compile, in a tiny repository that needs no registry. */
import { execFileSync, type SpawnSyncReturns, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const FILES = {
  'package.json': JSON.stringify({
    name: 'tiny',
    version: '1.0.0',
    type: 'module',
    bin: 'bin.js',
    files: ['compiled', 'scripts/prepare.js'],
    scripts: { prepare: 'node scripts/prepare.js' },
    devDependencies: { rolldown: 'file:tool' },
  }),
  '.gitignore': 'node_modules\n',
  'scripts/prepare.js': readFileSync(join(import.meta.dirname, '../../scripts/prepare.js'), 'utf8'),
  'scripts/compile.ts': "import 'rolldown'; import fs from 'node:fs'; fs.writeFileSync('compiled', '');",
  'bin.js': '#!/usr/bin/env node\n',
  'tool/package.json': '{"name":"rolldown","version":"1.0.0"}',
  'tool/index.js': '',
};

let work: string;
let checkout: string;

function npm(cwd: string, ...args: readonly string[]): SpawnSyncReturns<string> {
  const env = { ...process.env, npm_config_offline: 'true', npm_config_cache: join(work, 'cache') };
  return spawnSync('npm', args, { cwd, env, encoding: 'utf8' });
}

function succeed(cwd: string, ...args: readonly string[]): void {
  const { status, stderr } = npm(cwd, ...args);
  expect(status, stderr).toBe(0);
}

beforeEach(() => {
  work = temporaryDirectory();
  checkout = join(work, 'checkout');
  for (const [path, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    writeFileSync(join(checkout, path), text);
  }
  succeed(checkout, 'install', '--package-lock-only');
  const commit = '-c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit --message all';
  for (const command of ['init', 'add .', commit])
    execFileSync('git', command.split(' '), { cwd: checkout, stdio: 'pipe' });
});

it('compiles for npm pack, even before npm ci, but not for npm ci or npx', () => {
  succeed(checkout, 'ci');
  succeed(checkout, 'exec', 'tiny');
  expect(existsSync(join(checkout, 'compiled'))).toBe(false);
  rmSync(join(checkout, 'node_modules'), { recursive: true });
  succeed(checkout, 'pack');
  expect(existsSync(join(checkout, 'compiled'))).toBe(true);
});

it.each([
  [[], 'node_modules'],
  [['--global', '--install-links'], 'lib/node_modules'],
])('compiles for an installation from git with the options %j', (options, modules) => {
  succeed(work, 'install', ...options, '--prefix', join(work, 'target'), `git+file://${checkout}`);
  expect(existsSync(join(work, 'target', modules, 'tiny/compiled'))).toBe(true);
});

it('refuses where npm would silently make something broken', () => {
  const global = npm(work, 'install', '--global', '--prefix', join(work, 'target'), `git+file://${checkout}`);
  expect([global.status, global.stderr]).toEqual([1, expect.stringContaining('error: INSTALL_LINKS_NEEDED: ')]);
  symlinkSync(temporaryDirectory(), join(checkout, 'node_modules'));
  expect(npm(checkout, 'pack').stderr).toContain('error: MODULES_LINKED: ');
});
