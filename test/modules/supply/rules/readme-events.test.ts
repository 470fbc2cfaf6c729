/** Records the events of the module's manual in order, each with the member that its heading names. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { createSupplyLedger, stock } from './harness.ts';

const MODULE = join(import.meta.dirname, '../../../../modules/supply');

/** Returns the ledger, and for each file the outcomes of its events with their alerts. */
function recordPage(page: string, prefixes: Readonly<Record<string, readonly string[]>>) {
  const text = readFileSync(join(MODULE, page), 'utf8');
  const ledger = createSupplyLedger(prefixes);
  const recorded: Record<string, string[]> = {};
  for (const [, member, file, json] of text.matchAll(/^#+ [^\n]*\((\w+)\)\n.*?^```json (\S+)\n(.*?)^```$/gms)) {
    const document = JSON.parse(json!);
    const events: readonly object[] = document.epcisBody?.eventList ?? [document];
    recorded[file!] = events.map(event => {
      const result = ledger.capture(member!, utf8(JSON.stringify({ '@context': document['@context'], ...event })));
      const alerts = result.emitted.filter(({ kind }) => kind === 'supply.alert');
      return [result.ok ? 'OK' : result.code, ...alerts.map(({ attributes }) => attributes.reason)].join(' ');
    });
  }
  return { ledger, recorded };
}

test('the events of the dairy and the shop can be recorded in their order', () => {
  const { ledger, recorded } = recordPage('README.md', { dairy: ['9521010'], shop: ['9521030'] });
  expect(recorded).toEqual({
    'make-cheese.json': ['OK', 'OK'],
    'ship.json': ['OK', 'OK'],
    'receive-cheese.json': ['OK MISSING', 'OK', 'OK'],
    'complain.json': ['OK'],
    'recall.json': ['OK'],
  });
  expect(stock(ledger, 'urn:epc:class:lgtin:9521010.000201.K-77').toSorted()).toEqual([
    '10 decommissioned shop',
    '300 held dairy',
    '90 held shop',
  ]);
});

test('the events of the grower and the processor can be recorded in their order', () => {
  const { ledger, recorded } = recordPage('guide/food.md', { grower: ['9521010'], processor: ['9521030'] });
  expect(recorded).toEqual({
    'harvest.json': ['OK', 'OK', 'OK'],
    'ship-lettuce.json': ['OK', 'OK'],
    'transform.json': ['OK', 'OK', 'OK'],
  });
  expect(stock(ledger, 'urn:epc:class:lgtin:9521010.000302.L-77').toSorted()).toEqual([
    '10 held processor',
    '20 held grower',
    '30 consumed processor',
  ]);
});
