import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import type { Evidence } from '../../../../consensus/core.ts';
import { openEvidence } from '../../../../node/agreement/evidence.ts';
import { createLog } from '../../../../node/log/log.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { key } from '../../ledger/fixtures.ts';

const folder = temporaryDirectory();

const lines: string[] = [];
const open = () => openEvidence(folder, createLog({ level: 'warn', destination: { write: line => lines.push(line) } }));

const evidence = (i: number, phase: string, height: number): Evidence => {
  const [first, second] = [1, 2].map(byte => ({ signed: Uint8Array.of(byte), signature: new Uint8Array(64) }));
  return { offender: key(i), height, view: 0, phase, first: first!, second: second! };
};

it('evidence survives a restart, and an offender cannot displace it with more of the same', () => {
  const found = [evidence(1, 'commit', 5), evidence(1, 'round-change', 6), evidence(2, 'commit', 7)];
  const before = open();
  for (const each of found) before.add(each);
  for (let height = 8; height < 1_100; height++) before.add(evidence(1, 'round-change', height));
  expect(open().all).toEqual(found);
});

it('a node starts without its evidence if the file is damaged, and says so', () => {
  writeFileSync(join(folder, 'evidence'), 'x');
  expect(open().all).toEqual([]);
  expect(lines.join()).toContain('the file with the evidence of equivocation is damaged');
});
