/** Builds the module of CONTRIBUTING.md in a copy of the checkout. */
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { examplesOf, runNode } from '../e2e/documented-code.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const ROOT = join(import.meta.dirname, '../..');
/** In the order of the page. */
const FILES = [
  'modules/notes/rules/post.ts',
  'test/modules/notes/rules/post.test.ts',
  'modules/notes/rules/module.ts',
  'modules/notes/api.ts',
];

test('the example of a module compiles, passes its test, and is in the reference', () => {
  const copy = temporaryDirectory();
  for (const path of String(execFileSync('git', ['ls-files'], { cwd: ROOT }))
    .trim()
    .split('\n'))
    cpSync(join(ROOT, path), join(copy, path));
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'));
  const read = (path: string) => readFileSync(join(copy, path), 'utf8');
  for (const [i, code] of examplesOf('CONTRIBUTING.md').entries()) {
    mkdirSync(dirname(join(copy, FILES[i]!)), { recursive: true });
    writeFileSync(join(copy, FILES[i]!), code);
  }
  const list = (path: string, name: string, from: string) =>
    writeFileSync(
      join(copy, path),
      `import { ${name} } from '${from}';\n${read(path).replace(/,?\s*\];/, `, ${name}];`)}`,
    );
  list('app/rules.ts', 'notes', '../modules/notes/rules/module.ts');
  list('app/api.ts', 'notesApi', '../modules/notes/api.ts');

  runNode(copy, ['generate/main.ts']);
  runNode(copy, ['node_modules/typescript/bin/tsc', '--project', 'tsconfig.shipped.json', '--preserveSymlinks']);
  runNode(copy, ['node_modules/vitest/vitest.mjs', 'run', 'test/modules/notes']);
  expect(read('docs/reference/modules/notes.md')).toContain('`SAME_NOTICE`');
  expect(read('client/api.ts')).toContain('notes_get');
});
