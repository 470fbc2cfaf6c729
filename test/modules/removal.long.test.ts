/** A feature is one folder: without it, those that use it, and their lines in app/, the package still builds. */
import { globSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { runNode } from '../e2e/documented-code.ts';
import { npm, packageIn } from '../e2e/installed-package.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

/** Removes the lines that import from the folders, and the imported names from the list. */
function withoutLines(list: string, folders: readonly string[]): string {
  const names = folders.map(folder => folder.split('/').at(-1)!).join('|');
  const lines = new RegExp(`^(import|export) \\{([^}]*)\\} from '[./\\w]*/(?:${names})/.*\\n`, 'gm');
  const loads = new RegExp(`^.*\\bimport\\('[./\\w]*/(?:${names})/.*\\n`, 'gm');
  const imported = [...list.matchAll(lines)].flatMap(([, how, which]) =>
    how === 'import' ? which!.match(/\w+/g)! : [],
  );
  return imported.reduce(
    (text, name) => text.replace(new RegExp(`(\\.\\.\\.|\\w+: )?\\b${name}\\b(\\(\\w*\\))?,?`), ''),
    list.replace(lines, '').replace(loads, ''),
  );
}

const modules = (...names: readonly string[]) => names.map(name => `modules/${name}`);
/** The demo shows supply, collections, evm and sources. */
const SOURCES = [...modules('sources'), 'app/demo'];
const EVM = [...SOURCES, ...modules('evm'), 'generate/outputs/contracts.ts'];

test.each([
  ['coordination', modules('coordination')],
  ['commit', modules('commit')],
  ['deals', modules('deals', 'commit')],
  ['installed', modules('installed')],
  ['sources', SOURCES],
  ['evm', EVM],
  ['collections', [...EVM, ...modules('installed', 'collections')]],
  ['supply', [...EVM, ...modules('installed', 'supply')]],
])('the package builds without %s', (_, removed) => {
  const { checkout, copyCheckout } = packageIn(temporaryDirectory());
  copyCheckout();
  const rewrite = (path: string, change: (text: string) => string) =>
    writeFileSync(join(checkout, path), change(readFileSync(join(checkout, path), 'utf8')));
  for (const path of ['test', ...removed]) rmSync(join(checkout, path), { recursive: true });
  for (const config of globSync('vitest*', { cwd: checkout })) rmSync(join(checkout, config));
  for (const list of globSync('app/*.ts', { cwd: checkout })) rewrite(list, text => withoutLines(text, removed));
  // The entries that applications import.
  rewrite('package.json', text => text.replace(new RegExp(`^.*"\\./lib/(${removed.join('|')})/.*\\n`, 'gm'), ''));

  // The library asks nodes about installed modules, so it keeps the types of those methods.
  const outputs = removed.includes('modules/installed') ? ['declared'] : ['api-types', 'declared'];
  runNode(checkout, ['generate/main.ts', ...outputs]);
  for (const project of ['tsconfig.shipped.json', 'explorer/browser'])
    runNode(checkout, ['node_modules/typescript/bin/tsc', '--project', project]);
  npm(checkout, 'run', 'build');
  expect(runNode(checkout, ['dist/cli/quorate.js', '--help'])).toMatch(/^ {2}network\b/m);
});
