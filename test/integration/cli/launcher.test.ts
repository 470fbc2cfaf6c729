/** Tests which program `quorate` runs: the bundle or the sources. */
import { execFileSync } from 'node:child_process';
import { chmodSync, copyFileSync, existsSync, mkdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { bundle } from '../../../scripts/bundle.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { PROGRAM } from '../../unit/cli/run.ts';

const root = join(temporaryDirectory(), 'a folder');
beforeAll(() => {
  for (const each of ['app/main.ts', 'program/main.js', 'ledger/types/ids.ts', 'package.json', 'cli/quorate.js'])
    write(each, 10);
  age('program/main.js', 15);
  copyFileSync(PROGRAM, join(root, 'cli/quorate.js'));
  age('cli/quorate.js', 10);
  for (const each of ['app', 'cli', 'ledger', 'ledger/types']) age(each, 10);
});

/** Makes a path look as if it was written so many minutes ago. */
function age(path: string, minutes: number): void {
  const time = Date.now() / 1_000 - 60 * minutes;
  utimesSync(join(root, path), time, time);
}

function write(path: string, minutes: number): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  const text = path.endsWith('.json')
    ? '{"type":"module"}'
    : `export const main = () => process.stdout.write('${path}');`;
  writeFileSync(join(root, path), text);
  age(path, minutes);
}

const run = (args: readonly string[] = [], flags: readonly string[] = [], env: NodeJS.ProcessEnv = {}): string =>
  execFileSync(process.execPath, [...flags, join(root, 'cli/quorate.js'), ...args], {
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });

it('runs the bundle if no source is newer, and the sources for commands and options that need them', () => {
  expect(run()).toBe('app/main.ts');
  age('program/main.js', 5);
  expect(run()).toBe('program/main.js');
  expect(run(['--json', 'bench'])).toBe('app/main.ts');
  expect(run([], ['--inspect-port=0'])).toBe('app/main.ts');
  age('ledger/types/ids.ts', 4);
  expect(run()).toBe('app/main.ts');
  age('ledger/types/ids.ts', 6);
  expect(run()).toBe('program/main.js');
  // Deleting a file changes the time of its folder.
  age('ledger/types', 4);
  expect(run()).toBe('app/main.ts');
  rmSync(join(root, 'app/main.ts'));
  expect(run()).toBe('program/main.js');
});

it('starts and verifies a node with its memory settings, also if options are in front of the command', () => {
  rmSync(join(root, 'app/main.ts'), { force: true });
  writeFileSync(
    join(root, 'program/main.js'),
    'export const main = () => process.stdout.write(String(process.execArgv));',
  );
  for (const options of [[], ['--home', 'node0']])
    expect(run([...options, 'node', 'start'])).toContain('--max-semi-space-size=');
  expect(run(['node', 'verify'])).toContain('--max-semi-space-size=');
  expect(run(['node', 'status'])).toBe('');
});

it('keeps the compile cache only in a folder that no other user can write to', () => {
  const home = join(root, 'home');
  const temporary = join(root, 'temporary');
  for (const each of [home, temporary]) mkdirSync(each);
  const env = { HOME: home, TMPDIR: temporary, XDG_CACHE_HOME: '', NODE_COMPILE_CACHE: undefined };
  const cache = join(home, '.cache/quorate');
  // A folder that others can write to, such as the home of another user under sudo.
  chmodSync(home, 0o777);
  run([], [], env);
  expect(existsSync(cache)).toBe(false);
  chmodSync(home, 0o755);
  run([], [], env);
  expect(statSync(cache).mode & 0o777).toBe(0o700);
  run([], [], { ...env, XDG_CACHE_HOME: home });
  expect(existsSync(join(home, 'quorate'))).toBe(true);
  run([], [], { ...env, HOME: join(root, 'nowhere') });
  expect([join(temporary, 'node-compile-cache'), join(root, 'nowhere')].filter(existsSync)).toEqual([]);
});

it('treats a source that was saved during the build as newer than the bundle', async () => {
  const target = join(root, 'built');
  await bundle(target);
  const writtenMs = (name: string) => statSync(join(target, name)).mtimeMs;
  expect(writtenMs('main.js')).toBeLessThan(writtenMs('mining-worker.js') - 50);
});
