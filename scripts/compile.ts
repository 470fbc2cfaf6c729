/**
 * Creates the generated files of the package: the client library as JavaScript with type declarations
 * in `lib/`, and the program with its notices in `program/`. package.json says what else belongs to the package.
 */

import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle, replaceDirectory } from './bundle.ts';
import { bundleLibrary, entryImports } from './bundle-library.ts';
import { LIBRARY, libraryEntries, MANIFEST, ROOT } from './manifest.ts';
import { billOfMaterials, librariesIn, licensesOf } from './notices/notices.ts';

const TSC = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');

async function compileLibrary(draft: string): Promise<void> {
  // npm prints the name of the tarball on stdout, and scripts read it there.
  const { status } = spawnSync(process.execPath, [TSC, '--project', 'tsconfig.build.json', '--outDir', draft], {
    cwd: ROOT,
    stdio: ['ignore', process.stderr, process.stderr],
  });
  if (status !== 0) throw new Error('COMPILE_FAILED: the library does not compile; correct the errors above');
  // The nearest package.json resolves `#crypto`, and lets bundlers leave out what an application does not use.
  const entries = [...libraryEntries().values()];
  // The library never executes blocks.
  const imports = { ...MANIFEST.imports, '#evm': MANIFEST.imports['#evm'].library, ...entryImports(entries) };
  const scope = JSON.stringify({ type: MANIFEST.type, imports, sideEffects: false }, null, 2);
  writeFileSync(join(draft, 'package.json'), `${scope.replaceAll('.ts"', '.js"')}\n`);
  await bundleLibrary(draft, entries);
  // app/testing.ts starts the launcher by its relative path.
  mkdirSync(join(draft, 'cli'));
  writeFileSync(join(draft, 'cli', 'quorate.js'), "import '../../cli/quorate.js';\n");
}

/** Returns the folders of the dependencies that belong to the package, direct and transitive, relative to the root. */
export function packedLibraries(): string[] {
  const packages = Object.entries<{ readonly inBundle?: true; readonly devOptional?: true }>(
    JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')).packages,
  );
  return packages.filter(([, { inBundle, devOptional }]) => inBundle && !devOptional).map(([path]) => path);
}

export async function compile(): Promise<void> {
  await replaceDirectory(LIBRARY, compileLibrary);
  const program = join(ROOT, 'program');
  const libraries = librariesIn([
    ...(await replaceDirectory(program, bundle)),
    ...packedLibraries().map(path => join(ROOT, path)),
  ]);
  writeFileSync(join(program, 'LICENSES.txt'), licensesOf(libraries));
  writeFileSync(join(program, 'sbom.json'), billOfMaterials(libraries));
}

if (import.meta.main) await compile();
