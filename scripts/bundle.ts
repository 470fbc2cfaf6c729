/**
 * `npm run program [DIR]` bundles the program into a few files (default: `program/`). The bundle starts in half the
 * time of the 1,600 separate modules, and uses less memory. `cli/quorate.js` runs it unless a source file is newer.
 */

import { existsSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { rolldown } from 'rolldown';
import { type BundlePart, MODULE_PARTS } from '../app/parts.ts';
import { bundleScripts } from './bundle-pages.ts';
import { ROOT } from './manifest.ts';

/** Modules that are started by path: the program itself and its worker threads. */
const ENTRIES = ['app/main.ts', 'node/proposer/mining-worker.ts', 'node/signatures/verification-worker.ts'];

/** Libraries with native code. They look for it relative to their own files, so they cannot be bundled. */
const NATIVE_LIBRARIES = ['level', 'sodium-native'];

/** The usual entry reads its WebAssembly from a file beside it. */
const ALIASES = { '@platformatic/wasm-utils': fileURLToPath(import.meta.resolve('@platformatic/wasm-utils/bundled')) };

/**
 * Has `write` fill a new directory beside `target`, and then puts that in its place, so that a failure leaves `target`
 * as it was. This is not atomic: for a moment there is no `target`.
 */
export async function replaceDirectory<T>(target: string, write: (draft: string) => Promise<T>): Promise<T> {
  const draft = `${target}.${process.pid}`;
  const former = `${draft}.former`;
  try {
    const result = await write(draft);
    if (existsSync(target)) renameSync(target, former);
    renameSync(draft, target);
    rmSync(former, { recursive: true, force: true });
    return result;
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
}

/** Our own modules are imported for what they export. This lets a command leave out the rest of a module's door. */
const hasSideEffects = (id: string): boolean => id.includes('node_modules') || id.endsWith('warm-up.ts');

/** Returns the modules that it has bundled. */
async function bundleEntry(entry: string, dir: string): Promise<string[]> {
  const build = await rolldown({
    cwd: ROOT,
    platform: 'node',
    input: join(ROOT, entry),
    external: NATIVE_LIBRARIES,
    resolve: { alias: ALIASES },
    treeshake: { moduleSideEffects: hasSideEffects },
  });
  // What every start needs goes into one file, as each further one takes half a millisecond.
  const codeSplitting = { groups: [{ name: 'start', tags: ['$initial' as const] }] };
  const { output } = await build.write({
    dir,
    format: 'esm',
    codeSplitting,
    comments: { annotation: false, jsdoc: false },
  });
  return output.flatMap(file => (file.type === 'chunk' ? file.moduleIds : []));
}

async function bundleExplorer(): ReturnType<BundlePart> {
  const { scripts, moduleIds } = await bundleScripts();
  return { file: 'explorer.json', code: JSON.stringify(scripts), moduleIds };
}

/** Writes the bundle into `dir`. Returns the folders of the libraries in it. */
export async function bundle(dir: string): Promise<string[]> {
  const began = new Date();
  const bundled: string[] = [];
  for (const entry of ENTRIES) bundled.push(...(await bundleEntry(entry, dir)));
  for (const bundlePart of [...MODULE_PARTS, bundleExplorer]) {
    const { file, code, moduleIds } = await bundlePart();
    writeFileSync(join(dir, file), code);
    bundled.push(...moduleIds);
  }
  // Date the bundle to the start of the build, so that a source saved during the build counts as newer.
  utimesSync(join(dir, 'main.js'), began, began);
  return librariesOf(bundled);
}

/** Returns the folders of the libraries that the modules belong to. */
export const librariesOf = (modules: readonly string[]): string[] => [
  ...new Set(modules.flatMap(path => /^.*[\\/]node_modules[\\/](?:@[^\\/]+[\\/])?[^\\/]+/.exec(path) ?? [])),
];

if (import.meta.main) await replaceDirectory(resolve(process.argv[2] ?? join(ROOT, 'program')), bundle);
