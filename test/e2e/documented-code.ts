/** Compiles and runs the examples of the manual. They import the sources instead of the installed package. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { UserNetwork } from './command-line.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Returns the TypeScript and JavaScript examples of a page, in order. */
export const examplesOf = (page: string): string[] =>
  [...withSources(page).matchAll(/^```[jt]s\b[^\n]*\n(.*?)^```$/gms)].map(([, code]) => code!);

/** Returns a file of docs/ that imports the sources. */
export function withSources(file: string): string {
  const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  const source = (_: string, path: string) => {
    const compiled = exports[`.${path}`] ?? expect.fail(`${file} imports quorate${path}, which is no documented entry`);
    return `'${join(ROOT, compiled.replace(/^\.\/lib\/(.*)\.js$/, '$1.ts'))}'`;
  };
  return readFileSync(join(ROOT, file), 'utf8').replace(/'quorate((?:\/[\w/-]+)?)'/g, source);
}

/** Runs Node in `directory`, and returns what it prints. Fails if it fails. */
export function runNode(directory: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): string {
  const result = spawnSync(process.execPath, args, {
    cwd: directory,
    encoding: 'utf8',
    env: { ...process.env, ...env },
  });
  expect(result.status, result.stdout + result.stderr).toBe(0);
  return result.stdout;
}

export function checkTypes(directory: string, files: readonly string[]): void {
  const compilerOptions = { typeRoots: [join(ROOT, 'node_modules/@types')], rewriteRelativeImportExtensions: false };
  const project = { extends: join(ROOT, 'tsconfig.json'), compilerOptions, include: files };
  writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(project));
  runNode(directory, [join(ROOT, 'node_modules/typescript/bin/tsc'), '--project', directory]);
}

/** Compiles and runs the examples of a module's page, which continue the first one of docs/applications.md. */
export function runModuleExamples(module: string, network: UserNetwork, page = 'README.md'): string {
  const { scratch, directory, passphraseFile, urls, addresses, genesis } = network;
  const file = join(scratch, `${module}.mts`);
  writeFileSync(file, [examplesOf('docs/applications.md')[0], ...examplesOf(`modules/${module}/${page}`)].join('\n'));
  checkTypes(scratch, [file]);
  return runNode(scratch, [file], {
    NODES: urls.join(','),
    WALLET: join(directory, 'wallets', 'org0.json'),
    PASSPHRASE: readFileSync(passphraseFile, 'utf8').trim(),
    PAYEE: addresses.treasury!,
    GENESIS: genesis,
  });
}
