import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it } from 'vitest';
import type { FaultError } from '../../../../ledger/types/errors.ts';
import { openStore } from '../../../../modules/supply/gateway/store.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const ENTRIES = [
  ['erp', { url: 'https://erp.example' }],
  ['shop', { url: 'https://shop.example' }],
] as const;

const fileIn = (folder: string): string => join(folder, 'queries.sqlite');

function read(folder: string): unknown {
  const store = openStore(folder);
  try {
    const table = store.table('webhooks');
    return table.list().map(([key]) => [key, table.get(key)]);
  } finally {
    store.close();
  }
}

it('reports a flipped bit anywhere in its file, or has all its entries', () => {
  const folder = temporaryDirectory();
  const store = openStore(folder);
  const table = store.table('webhooks');
  table.set(['erp', 'replaced'], ['old', 'deleted']);
  table.set(...ENTRIES);
  table.delete('old');
  store.close();
  expect(read(folder)).toEqual(ENTRIES);
  const intact = readFileSync(fileIn(folder));
  const outcomes = new Set<string>();
  for (const [at, byte] of intact.entries()) {
    if (byte === 0) continue;
    writeFileSync(fileIn(folder), intact.with(at, byte ^ (1 << (at % 8))));
    try {
      outcomes.add(JSON.stringify(read(folder)));
    } catch (error) {
      outcomes.add((error as FaultError).code);
    }
  }
  expect(outcomes).toEqual(new Set(['STORE_DAMAGED', JSON.stringify(ENTRIES)]));
});

it('opens a file without a checksum, and gives it one with the next change', () => {
  const folder = temporaryDirectory();
  const released = new DatabaseSync(fileIn(folder));
  released.exec(`CREATE TABLE entries (name TEXT, key TEXT, value TEXT, PRIMARY KEY (name, key)) WITHOUT ROWID;
    INSERT INTO entries VALUES ('webhooks', 'erp', '{"url":"https://erp.example"}')`);
  released.close();
  const store = openStore(folder);
  store.table('webhooks').set(ENTRIES[1]);
  store.close();
  expect(read(folder)).toEqual(ENTRIES);
  writeFileSync(fileIn(folder), readFileSync(fileIn(folder), 'latin1').replace('erp.', 'erq.'), 'latin1');
  expect(() => read(folder)).toThrow(/do not match their checksum/);
});
