/**
 * `npm run build [DIR]` puts the files that `npm pack` packs into a directory (default: `dist/`). They include the
 * dependencies, with native code for every platform, so the program runs there without an installation.
 * The package `quorate-client` goes into DIR-client.
 */

import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { replaceDirectory } from './bundle.ts';
import { writeClientPackage } from './client-package.ts';
import { compile, packedLibraries } from './compile.ts';
import { ROOT } from './manifest.ts';

/** A longer list would be cut off. It has some 1,500 files. */
const LIST_BYTES_MAX = 16 * 2 ** 20;

async function main(target: string): Promise<number> {
  const client = `${target}-client`;
  const taken = [target, client].find(path => !mayReplace(path));
  if (taken !== undefined) {
    process.stderr.write(
      `error: TARGET_EXISTS: ${taken} is not an earlier build; name another directory, or remove it\n`,
    );
    return 1;
  }
  await compile();
  const { status, stdout } = spawnSync('npm pack --dry-run --json --ignore-scripts', {
    cwd: ROOT,
    shell: true,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
    maxBuffer: LIST_BYTES_MAX,
  });
  if (status !== 0) return 1;
  // A list of packages up to npm 11, and from npm 12 on an object with them by name.
  const { files } = Object.values<{ readonly files: readonly { readonly path: string }[] }>(JSON.parse(stdout))[0]!;
  // npm's list lacks indirect dependencies if node_modules is a link.
  const own = files.map(({ path }) => path).filter(path => !path.includes('node_modules/'));
  await replaceDirectory(target, async draft => {
    for (const path of [...own, ...packedLibraries()]) cpSync(join(ROOT, path), join(draft, path), { recursive: true });
  });
  await replaceDirectory(client, writeClientPackage);
  process.stdout.write(`${target}
${client}
`);
  return 0;
}

/** Only a missing or empty directory, or an earlier build, may be replaced. */
function mayReplace(target: string): boolean {
  if (!existsSync(target) || readdirSync(target).length === 0) return true;
  const isBuild = ['cli/quorate.js', 'types/client/api.d.ts'].some(path => existsSync(join(target, path)));
  return isBuild && !existsSync(join(target, 'scripts', 'build.ts'));
}

process.exitCode = await main(resolve(process.argv[2] ?? join(ROOT, 'dist')));
