/** Bundles, and what an operator does with them and sees of them. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Finding } from '../../../../cli/doctor/finding.ts';
import { logPath, runningPid } from '../../../../cli/network/process.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { installedPayload } from '../../../../ledger/module/installed.ts';
import { proposeModule } from '../../../../ledger/system/validators/propose-module.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { packFolder } from '../../../../modules/installed/bundle/pack.ts';
import { lastFault } from '../../../../node/home/home.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import type { TestNode } from '../../../e2e/network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';

export interface Bundle {
  readonly file: string;
  readonly hash: Hash;
}

type Home = Pick<TestNode, 'home'>;

export const FAILING_COUNT = 4_711;

const sourceOf = (version: number): string => `
import { done, entry, ledgerModule, operation, struct, uint } from 'quorate/module';
const total = entry(uint(), () => 'tally/total');
const add = operation({ kind: 'tally.add', schema: struct({ count: uint() }), refusals: [], apply({ state }, { count }) {
  if (count === ${FAILING_COUNT}) throw new Error('nothing to add ' + 'x'.repeat(2000));
  total.set(state, (total.get(state) ?? 0) + count * ${version});
  return done;
} });
export default ledgerModule({
  name: 'tally', operations: [add], state: { 'tally/total': { entry: total, text: 'The sum.' } }, events: {}, refusals: {},
});
`;

/** Where {@link FAILING_COUNT} fails. */
export const DEFECT = 'module.ts:5';

/** A version of the module `tally`. */
export const pack = (version: number): Bundle => packSource(sourceOf(version));

export function packSource(source: string): Bundle {
  const directory = temporaryDirectory();
  const folder = join(directory, 'tally');
  mkdirSync(folder);
  writeFileSync(join(folder, 'module.ts'), source);
  const { bundle, hash } = packFolder(folder);
  const file = join(directory, 'tally.js');
  writeFileSync(file, bundle);
  return { file, hash };
}

export const adding = (count: number): Operation => ({
  kind: 'tally.add',
  payload: encode(installedPayload, { count }),
});

export const proposing = ({ hash }: Bundle, from = 0): Operation =>
  operationOf(proposeModule, { name: 'tally', hash, from });

export async function install({ file }: Bundle, ...nodes: readonly Home[]): Promise<void> {
  for (const { home } of nodes) (await runCommand(['module', 'install', file, '--home', home, '--json'])).json();
}

export async function findingsOf({ home }: Home, ...options: readonly string[]): Promise<Finding[]> {
  const { stdout } = await runCommand(['doctor', '--home', home, '--json', ...options]);
  return (JSON.parse(stdout).findings as Finding[]).filter(({ check }) => check === 'modules');
}

export const logOf = ({ home }: Home): Record<string, unknown>[] =>
  readFileSync(logPath(home), 'utf8')
    .split('\n')
    .filter(line => line.startsWith('{') && line.endsWith('}'))
    .map(line => JSON.parse(line));

export async function expectStop({ home }: Home, { hash }: Bundle, code = 'MODULE_NOT_INSTALLED'): Promise<void> {
  await eventually(`${home} has stopped`, () => runningPid(home) === null);
  expect(lastFault(home)).toMatchObject({ code, message: expect.stringContaining(hash) });
  // It is printed after the pid file is gone, and lines of the log can follow it.
  const printed = new RegExp(`^error: ${code}: .*${hash}`, 'm');
  await eventually('it has printed the error', () => printed.test(readFileSync(logPath(home), 'utf8')));
}
