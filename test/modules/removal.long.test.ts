/** A feature is one folder: without it, those that use it, and their lines in the lists, the rest still type-checks. */
import { cpSync, globSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { runNode } from '../e2e/documented-code.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const ROOT = join(import.meta.dirname, '../..');
const SOURCES = 'cli client consensus explorer gateways generate ledger modules node scripts'.split(' ');
const LISTS = [
  ...globSync('modules/*.ts', { cwd: ROOT }),
  'app/index.ts',
  'app/main.ts',
  'cli/auth/commands.ts',
  'scripts/bundle.ts',
];

/** Removes the lines that import from the folders, and the imported names from the list. */
function withoutLines(list: string, folders: readonly string[]): string {
  const names = folders.map(folder => folder.split('/').at(-1)!.replace('.ts', '')).join('|');
  const lines = new RegExp(`^(import|export) \\{([^}]*)\\} from '[./\\w]*/(?:${names})[/.].*\\n`, 'gm');
  const loads = new RegExp(`^.*\\bimport\\('[./\\w]*/(?:${names})[/.].*\\n`, 'gm');
  const imported = [...list.matchAll(lines)].flatMap(([, how, which]) =>
    how === 'import' ? which!.match(/\w+/g)! : [],
  );
  return imported.reduce(
    (text, name) => text.replace(new RegExp(`\\b${name}(,|(?=\\]))`), ''),
    list.replace(lines, '').replace(loads, ''),
  );
}

const DEMO = ['cli/demo', 'app/demo/command.ts'];
const EVM = ['modules/evm', 'modules/sources', 'generate/outputs/contracts.ts', 'gateways/http', ...DEMO];

test.each([
  ['coordination', ['modules/coordination']],
  ['evm', EVM],
  ['commit', ['modules/commit']],
  ['deals', ['modules/deals', 'modules/commit']],
])('the sources do without %s', (_, removed) => {
  const copy = temporaryDirectory();
  for (const path of [...SOURCES, 'package.json', 'tsconfig.json'])
    cpSync(join(ROOT, path), join(copy, path), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  for (const path of removed) rmSync(join(copy, path), { recursive: true });
  for (const list of LISTS)
    writeFileSync(join(copy, list), withoutLines(readFileSync(join(ROOT, list), 'utf8'), removed));
  runNode(copy, ['node_modules/typescript/bin/tsc']);
  // Nor does anything need the types of the module's RPC methods.
  runNode(copy, ['generate/main.ts', 'api-types']);
  runNode(copy, ['node_modules/typescript/bin/tsc']);
});
