import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { temporaryDirectory } from './support/temporary-directory.ts';

describe('the type declarations of the package', () => {
  it('have the type of every field: in deeply nested inferred types, the compiler writes any instead', () => {
    const cwd = temporaryDirectory();
    const options = ['--project', 'tsconfig.build.json', '--emitDeclarationOnly', '--outDir', cwd];
    execFileSync(process.execPath, ['node_modules/typescript/bin/tsc', ...options], {
      cwd: join(import.meta.dirname, '..'),
    });
    const files = globSync('**/*.d.ts', { cwd });
    expect(files).toContain(join('app', 'index.d.ts'));
    expect(files.filter(file => readFileSync(join(cwd, file), 'utf8').includes('/*elided*/'))).toEqual([]);
  });
});
