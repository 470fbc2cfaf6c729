/**
 * Applies each mutant in turn and checks that its test fails. `node test/mutants/table.ts` runs all of them and writes
 * the results to test/mutants/README.md.
 */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CLOCK_MUTANTS } from './clocks.ts';
import { COLLECTION_MUTANTS } from './collections.ts';
import { PAXOS_MUTANTS, RAFT_MUTANTS } from './crash-engines.ts';
import { DEAL_MUTANTS } from './deals.ts';
import { HANDOVER_MUTANTS } from './handover.ts';
import { LOST_DISK_MUTANTS } from './lost-disks.ts';
import { MEMBER_MUTANTS } from './members.ts';
import type { Mutant } from './mutant.ts';
import { PBFT_MUTANTS } from './pbft.ts';
import { POS_MUTANTS } from './pos.ts';
import { POW_MUTANTS } from './pow.ts';
import { READINESS_MUTANTS } from './readiness.ts';
import { ROOT, runTests, type Sandbox, sandbox, withMutant } from './sandbox.ts';
import { SUCCESSION_MUTANTS } from './succession.ts';

export const MUTANTS: readonly Mutant[] = [
  ...PBFT_MUTANTS,
  ...POS_MUTANTS,
  ...POW_MUTANTS,
  ...RAFT_MUTANTS,
  ...PAXOS_MUTANTS,
  ...HANDOVER_MUTANTS,
  ...READINESS_MUTANTS,
  ...LOST_DISK_MUTANTS,
  ...CLOCK_MUTANTS,
  ...SUCCESSION_MUTANTS,
  ...DEAL_MUTANTS,
  ...MEMBER_MUTANTS,
  ...COLLECTION_MUTANTS,
];

export interface Row {
  readonly mutant: Mutant;
  /** Whether the test passes without the mutant. */
  readonly sound: boolean;
  /** Whether the test fails with the mutant. */
  readonly killed: boolean;
}

/** Runs `mutants` one after the other and reports each result to `onRow` as soon as it is known. */
export async function runMutants(mutants: readonly Mutant[], onRow: (row: Row) => void = () => {}): Promise<Row[]> {
  const copy = sandbox();
  try {
    const passing = await passingTests(copy, mutants);
    const rows: Row[] = [];
    for (const mutant of mutants) {
      const { file, test } = mutant.killedBy;
      const { failed } = await withMutant(copy, mutant, () => runTests(copy, file, [test]));
      const row = { mutant, sound: passing.get(file)!.includes(test), killed: failed.includes(test) };
      onRow(row);
      rows.push(row);
    }
    return rows;
  } finally {
    copy.remove();
  }
}

/** For each file, the titles of the mutants' tests that pass without any mutant. */
async function passingTests(copy: Sandbox, mutants: readonly Mutant[]): Promise<Map<string, readonly string[]>> {
  const passing = new Map<string, readonly string[]>();
  for (const [file, same] of Map.groupBy(mutants, each => each.killedBy.file)) {
    const titles = same.map(each => each.killedBy.test);
    passing.set(file, (await runTests(copy, file, titles)).passed);
  }
  return passing;
}

const BEGIN = '<!-- mutants: begin (written by test/mutants/table.ts) -->';
const END = '<!-- mutants: end -->';
const PAGE = join(ROOT, 'test/mutants/README.md');

export const rowText = ({ mutant, sound, killed }: Row): string => {
  const { engine, name, file, killedBy } = mutant;
  const verdict = sound && killed ? 'caught' : sound ? 'NOT CAUGHT' : 'TEST FAILS BY ITSELF';
  return `| ${engine} | ${name} | \`${file}\` | \`${killedBy.file}\`: ${killedBy.test} | ${verdict} |`;
};

/** Returns the page with the table of `rows` between its markers. */
export function withTable(page: string, rows: readonly Row[]): string {
  const begin = page.indexOf(BEGIN);
  const end = page.indexOf(END);
  if (begin < 0 || end < begin) throw new Error('the page has no place for the table');
  const caught = rows.filter(each => each.sound && each.killed).length;
  const lines = [
    `${caught} of ${rows.length} are caught.`,
    '',
    '| engine | what it does wrong | in | the test that fails | |',
    '| --- | --- | --- | --- | --- |',
    ...rows.map(rowText),
  ];
  return `${page.slice(0, begin + BEGIN.length)}\n\n${lines.join('\n')}\n\n${page.slice(end)}`;
}

if (import.meta.main) {
  const rows = await runMutants(MUTANTS, row => process.stdout.write(`${rowText(row)}\n`));
  writeFileSync(PAGE, withTable(readFileSync(PAGE, 'utf8'), rows));
  if (!rows.every(each => each.sound && each.killed)) process.exitCode = 1;
}
