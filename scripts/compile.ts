/**
 * Creates the generated files of the package: the client library as JavaScript with type declarations
 * in `lib/`, and the program with its notices in `program/`. package.json says what else belongs to the package.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bundle, replaceDirectory } from './bundle.ts';
import { bundleLibrary, entryImports } from './bundle-library.ts';
import { billOfMaterials, librariesIn, licensesOf } from './notices/notices.ts';

const ROOT = join(import.meta.dirname, '..');
const TSC = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');

const readJson = (path: string) => JSON.parse(readFileSync(join(ROOT, path), 'utf8'));

async function compileLibrary(target: string): Promise<void> {
  const draft = `${target}.${process.pid}`;
  try {
    // npm prints the name of the tarball on stdout, and scripts read it there.
    const { status } = spawnSync(process.execPath, [TSC, '--project', 'tsconfig.build.json', '--outDir', draft], {
      cwd: ROOT,
      stdio: ['ignore', process.stderr, process.stderr],
    });
    if (status !== 0) throw new Error('COMPILE_FAILED: the library does not compile; correct the errors above');
    // The nearest package.json resolves `#crypto`, and lets bundlers leave out what an application does not use.
    const { type, imports, exports } = readJson('package.json');
    // The library never executes blocks.
    imports['#evm'] = imports['#evm'].library;
    const entries = Object.values<string>(exports).flatMap(path => /(?<=^\.\/lib\/).+(?=\.js$)/.exec(path) ?? []);
    const scope = JSON.stringify(
      { type, imports: { ...imports, ...entryImports(entries) }, sideEffects: false },
      null,
      2,
    );
    writeFileSync(join(draft, 'package.json'), `${scope.replaceAll('.ts"', '.js"')}\n`);
    await bundleLibrary(draft, entries);
    // app/testing.ts starts the launcher by its relative path.
    mkdirSync(join(draft, 'cli'));
    writeFileSync(join(draft, 'cli', 'quorate.js'), "import '../../cli/quorate.js';\n");
    replaceDirectory(target, draft);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Returns the folders of the dependencies that belong to the package, direct and transitive, relative to the root. */
export function packedLibraries(): string[] {
  const packages = Object.entries<{ readonly inBundle?: true; readonly devOptional?: true }>(
    readJson('package-lock.json').packages,
  );
  return packages.filter(([, { inBundle, devOptional }]) => inBundle && !devOptional).map(([path]) => path);
}

export async function compile(): Promise<void> {
  await compileLibrary(join(ROOT, 'lib'));
  const program = join(ROOT, 'program');
  const libraries = librariesIn([...(await bundle(program)), ...packedLibraries().map(path => join(ROOT, path))]);
  writeFileSync(join(program, 'LICENSES.txt'), licensesOf(libraries));
  writeFileSync(join(program, 'sbom.json'), billOfMaterials(libraries));
}

if (import.meta.main) await compile();
