import { expect, test } from 'vitest';
import { assert } from '../../../../ledger/types/assert.ts';
import { storeDamaged } from '../../../../node/home/disk-faults.ts';
import { createLog } from '../../../../node/log/log.ts';
import { createRequestFaults } from '../../../../node/monitoring/request-faults.ts';

test('logs each fault of a kind of request once, however often it is repeated, and counts all damage', () => {
  const lines: string[] = [];
  const faults = createRequestFaults(
    createLog({ level: 'error', destination: { write: line => lines.push(line) } }),
    () => {},
  );
  for (let height = 0; height < 100; height++) {
    faults.record('chain_getBlock', storeDamaged('level', `block ${height}`));
    faults.record('tx_get', storeDamaged('level', `block ${height}`));
    faults.record('tx_get', new Error(`a bug at ${height}`));
    faults.record('tx_get', new Error(`another bug at ${height}`));
  }
  expect(lines.map(line => JSON.parse(line))).toMatchObject([
    { what: 'chain_getBlock', error: { code: 'STORE_DAMAGED' } },
    { what: 'tx_get', error: { code: 'STORE_DAMAGED' } },
    { error: { message: 'a bug at 0' } },
    { error: { message: 'another bug at 0' } },
  ]);
  expect(faults.damageFound()).toBe(200);
});

test('tells failed assertions apart', () => {
  const lines: string[] = [];
  const faults = createRequestFaults(
    createLog({ level: 'error', destination: { write: line => lines.push(line) } }),
    () => {},
  );
  for (const fail of [() => assert(false, 'one'), () => assert(false, 'another')])
    try {
      fail();
    } catch (error) {
      faults.record('tx_get', error);
    }
  expect(lines).toHaveLength(2);
});
