/**
 * Asks again what the recorded histories have asked about recalls. The order of the search decides its weight, and near
 * a limit its verdict, so it is a rule of the ledger: modules/supply/spec/recall.md.
 */
import { readFileSync } from 'node:fs';
import { brotliDecompressSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { startLedger } from '../step.ts';
import { afterBlock, ask, type History, RECORDING, upgraded } from './history.ts';

const histories: readonly History[] = JSON.parse(brotliDecompressSync(readFileSync(RECORDING)).toString());
const CHANGED = `the ledger's rules have changed: see "Changing the ledger's rules" in CONTRIBUTING.md`;

it.each(histories)('searches as before: $name, from version $rulesVersion', history => {
  let ledger = startLedger(history);
  for (const step of history.steps) {
    if ('rulesVersion' in step) ledger = upgraded(ledger, step.rulesVersion);
    else if ('id' in step) expect(ask(ledger, step.id, step.member), CHANGED).toEqual(step);
    else {
      const after = afterBlock(ledger, step.transaction);
      expect(after.block.result, CHANGED).toBe(step.result);
      ledger = after.ledger;
    }
  }
});

it('has every verdict', () => {
  const steps = histories.flatMap(history => history.steps);
  const verdicts = new Set(steps.flatMap(step => ('id' in step && step.module?.verdict) ?? []));
  expect(verdicts).toEqual(
    new Set([true, false, 'BAD_ID', 'RECALL_UNCERTAIN', 'SUPPLY_NOT_INDEXED', 'TOO_MUCH_HISTORY']),
  );
});
