/**
 * `node build.ts [DIR]` builds the npm package into a directory (default: `dist/`). The package contains the program as
 * bundled by `bundle.ts`, the client library compiled by tsc to JavaScript and type declarations, the assets, and a
 * package.json without sources or development tools. It also contains the production dependencies as installed here,
 * with native code for every platform, so it installs without access to a registry.
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { extname, join, relative, resolve } from 'node:path';
import { bundle, productionLibraries, replaceDirectory } from './bundle.ts';

const ROOT = import.meta.dirname;
/** Files that the program runs or reads, and files that the documentation links to. */
const ASSETS = [
  ...['README.md', 'CHANGELOG.md', 'CONTRIBUTING.md', 'LICENSE', 'test/simulation/README.md'],
  ...['docs', 'docker', 'consensus', 'cli/quorate.js', 'cli/demo/events'],
];
const PROJECT = join(ROOT, 'tsconfig.build.json');
const TSC = join(ROOT, 'node_modules', 'typescript', 'bin', 'tsc');

/** Fields that the published package.json copies from the one of this repository. */
const FIELDS = ['name', 'version', 'description', 'license', 'type', 'engines', 'bin', 'dependencies'] as const;

type Manifest = { readonly [Field in (typeof FIELDS)[number]]: unknown } & {
  readonly imports: Readonly<Record<string, Readonly<Record<string, string>>>>;
};

async function main(target: string): Promise<number> {
  if (!mayReplace(target)) {
    process.stderr.write(
      `error: TARGET_EXISTS: ${target} is not an earlier build; name another directory, or remove it\n`,
    );
    return 1;
  }
  // Build beside the target and replace it at the end, so that a failed build leaves it unchanged.
  const draft = `${target}.${process.pid}`;
  try {
    const compiled = spawnSync(process.execPath, [TSC, '--project', PROJECT, '--outDir', draft], { stdio: 'inherit' });
    if (compiled.status !== 0) return 1;
    await bundle(join(draft, 'program'));
    for (const each of ASSETS)
      cpSync(join(ROOT, each), join(draft, each), { recursive: true, filter: path => extname(path) !== '.ts' });
    for (const each of productionLibraries()) cpSync(each, join(draft, relative(ROOT, each)), { recursive: true });
    const manifest = publishedManifest(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as Manifest);
    writeFileSync(join(draft, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
    replaceDirectory(target, draft);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  process.stdout.write(`${target}\n`);
  return 0;
}

/** Only a missing or empty directory, or an earlier build, may be replaced. */
function mayReplace(target: string): boolean {
  if (!existsSync(target) || readdirSync(target).length === 0) return true;
  return existsSync(join(target, 'cli', 'quorate.js')) && !existsSync(join(target, 'build.ts'));
}

/**
 * Creates the published package.json. It exports the client library as `quorate`, and its modules by their paths
 * (`quorate/client/rpc`, `quorate/ledger/proof` …). The node and its engines can only be used through the command line.
 */
function publishedManifest(manifest: Manifest): object {
  const compiled = (conditions: Manifest['imports'][string]) =>
    Object.fromEntries(Object.entries(conditions).map(([name, path]) => [name, path.replace(/\.ts$/, '.js')]));
  return {
    ...Object.fromEntries(FIELDS.map(field => [field, manifest[field]])),
    bundleDependencies: Object.keys(manifest.dependencies as object),
    imports: Object.fromEntries(Object.entries(manifest.imports).map(([name, each]) => [name, compiled(each)])),
    // Lets bundlers leave out what an application does not use of `quorate`.
    sideEffects: false,
    exports: {
      '.': { types: './client/index.d.ts', default: './client/index.js' },
      './client/*': { types: './client/*.d.ts', default: './client/*.js' },
      './ledger/*': { types: './ledger/*.d.ts', default: './ledger/*.js' },
      './package.json': './package.json',
    },
  };
}

process.exitCode = await main(resolve(process.argv[2] ?? join(ROOT, 'dist')));
