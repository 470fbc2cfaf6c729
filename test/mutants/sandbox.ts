/** A copy of this checkout to apply mutants to and run single tests in. */
import { execFile } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TEST_TIMEOUT_MS } from '../support/timeouts.ts';
import type { Mutant } from './mutant.ts';

export const ROOT = join(import.meta.dirname, '../..');

const COPIED = [
  'app',
  'consensus',
  'server',
  'ledger',
  'modules',
  'node',
  'client',
  'test',
  'package.json',
  'tsconfig.json',
  'vitest.config.ts',
];
/** Longer than the limit of a test, so it ends only a run that never yields. */
const RUN_MS_MAX = 2 * TEST_TIMEOUT_MS;

export interface Sandbox {
  readonly folder: string;
  remove(): void;
}

export function sandbox(): Sandbox {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-mutants-'));
  for (const each of COPIED) cpSync(join(ROOT, each), join(folder, each), { recursive: true });
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return { folder, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

/** Runs `work` while the mutant is applied to the copy. */
export async function withMutant<T>(
  { folder }: Sandbox,
  { file, find, replace }: Mutant,
  work: () => Promise<T>,
): Promise<T> {
  const path = join(folder, file);
  const source = readFileSync(path, 'utf8');
  if (source.split(find).length !== 2) throw new Error(`does not occur exactly once in ${file}: ${find}`);
  writeFileSync(
    path,
    source.replace(find, () => replace),
  );
  try {
    return await work();
  } finally {
    writeFileSync(path, source);
  }
}

export interface Verdict {
  readonly passed: readonly string[];
  readonly failed: readonly string[];
}

/** Runs the tests of `file` in the copy whose title contains one of `wanted`, and returns which passed and failed. */
export async function runTests({ folder }: Sandbox, file: string, wanted: readonly string[]): Promise<Verdict> {
  const output = join(folder, 'verdict.json');
  const only = ['-t', wanted.map(RegExp.escape).join('|')];
  const vitest = join(folder, 'node_modules/vitest/vitest.mjs');
  rmSync(output, { force: true });
  const cause = await new Promise(done => {
    const args = [vitest, 'run', file, ...only, '--root', folder, '--reporter=json', `--outputFile=${output}`];
    // Some mutants are caught only by tests that `npm test` skips.
    const env = { ...process.env, TEST_LONG: 'true' };
    execFile(process.execPath, args, { cwd: folder, env, timeout: RUN_MS_MAX }, done);
  });
  if (!existsSync(output)) throw new Error(`${file} gave no verdict`, { cause });
  const { testResults } = JSON.parse(readFileSync(output, 'utf8')) as {
    testResults: { assertionResults: { title: string; fullName: string; status: string }[] }[];
  };
  const all = testResults.flatMap(each => each.assertionResults);
  const titles = (status: string) => all.filter(each => each.status === status).map(each => each.title);
  return { passed: titles('passed'), failed: titles('failed') };
}
