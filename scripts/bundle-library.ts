/**
 * Node.js takes longer to load the 200 modules of the client library than to run them, so it gets them as a few files.
 * The bundlers of browser applications keep the separate modules, of which they leave out the unused ones.
 */
import { globSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rolldown } from 'rolldown';

/** It runs only under Node, so it has no separate modules, and the libraries that only it needs are bundled with it. */
const TEST_LEDGER = 'modules/installed/testing/index';
const TEST_LEDGER_MODULES = 'modules/installed/{bundle,realm,testing}/*.js';
const COMPILER = /^(acorn|sucrase|@jridgewell\/|lines-and-columns|ts-interface-checker)/;

/** For the `imports` of the library's package.json. It chooses as `#crypto` does. */
export const entryImports = (entries: readonly string[]): Record<string, Record<string, string>> =>
  Object.fromEntries(
    entries.map(entry => {
      const bundled = `./bundle/${nameOf(entry)}.js`;
      const modules = entry === TEST_LEDGER ? bundled : `./${entry}.modules.js`;
      return [`#${nameOf(entry)}`, { portable: modules, node: bundled, default: modules }];
    }),
  );

const nameOf = (entry: string): string => entry.replaceAll('/', '-');

/** `entries` are paths in `library` without their extension. They share chunks, so that each class exists once. */
export async function bundleLibrary(library: string, entries: readonly string[]): Promise<void> {
  const build = await rolldown({
    platform: 'node',
    input: Object.fromEntries(entries.map(entry => [nameOf(entry), join(library, `${entry}.js`)])),
    external: id => /^[@a-z](?!:)/.test(id) && !COMPILER.test(id),
  });
  // As deep as client/testing.js, which finds the launcher by a relative path.
  await build.write({ dir: join(library, 'bundle'), format: 'esm', keepNames: true, comments: { jsdoc: false } });
  for (const entry of entries) renameSync(join(library, `${entry}.js`), join(library, `${entry}.modules.js`));
  for (const file of globSync(TEST_LEDGER_MODULES, { cwd: library })) rmSync(join(library, file));
  for (const entry of entries) writeFileSync(join(library, `${entry}.js`), `export * from '#${nameOf(entry)}';\n`);
}
