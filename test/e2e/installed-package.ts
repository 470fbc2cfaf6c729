/** The tarball of a plain `npm pack`, installed in an empty folder. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import { packedLibraries } from '../../scripts/compile.ts';

const ROOT = join(import.meta.dirname, '../..');
const { version } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

export const npm = (cwd: string, ...args: readonly string[]): string =>
  execFileSync('npm', args, { cwd, encoding: 'utf8', stdio: 'pipe' });

/** Returns where everything will be, below `work`, once `install` has run. */
export function packageIn(work: string) {
  const checkout = join(work, 'checkout');
  const app = join(work, 'app');
  const tarball = join(checkout, `quorate-${version}.tgz`);
  /** Without a registry and with an empty cache. */
  const offline = ['--offline', '--cache', join(work, 'cache'), '--no-audit', '--no-fund'];

  /** Building replaces program/, from which other tests are running nodes. */
  function copyCheckout(): void {
    const listed = execFileSync('git', ['ls-files', '--cached', '--others', '--exclude-standard'], { cwd: ROOT });
    for (const path of String(listed).trim().split('\n'))
      if (existsSync(join(ROOT, path))) cpSync(join(ROOT, path), join(checkout, path));
    // npm packs only what is really there. For the tools, links will do.
    const packed = packedLibraries();
    for (const path of globSync(['node_modules/.bin', 'node_modules/[!@]*', 'node_modules/@*/*'], { cwd: ROOT })) {
      mkdirSync(dirname(join(checkout, path)), { recursive: true });
      if (packed.includes(path)) cpSync(join(ROOT, path), join(checkout, path), { recursive: true });
      else symlinkSync(join(ROOT, path), join(checkout, path));
    }
  }

  function install(): void {
    copyCheckout();
    expect(join(checkout, npm(checkout, 'pack', '--silent').trim())).toBe(tarball);
    mkdirSync(app);
    npm(app, 'install', '--prefix', app, ...offline, tarball);
  }

  function installClient(): void {
    copyCheckout();
    npm(checkout, 'run', 'build');
    npm(checkout, 'pack', './dist-client');
    mkdirSync(app);
    npm(app, 'install', '--prefix', app, ...offline, join(checkout, `quorate-client-${version}.tgz`));
  }

  return {
    copyCheckout,
    installClient,
    app,
    checkout,
    installed: join(app, 'node_modules', 'quorate'),
    tarball,
    offline,
    install,
  };
}
