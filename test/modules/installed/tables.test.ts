import { expect, test } from 'vitest';
import { columnName, tableName } from '../../../modules/installed/tables/names.ts';

test('gives different attributes different columns that both databases can have', () => {
  const long = `a${'B'.repeat(62)}`;
  const names = ['dueAt', 'dueAT', 'amountExact', 'ctid', `${long}C`, `${long}D`].map(columnName);
  expect(names.slice(0, 4)).toEqual(['due_at', 'due_a_t', 'amount_exact_', 'ctid_']);
  expect(names.slice(4).map(name => name.length)).toEqual([63, 63]);
  expect(new Set(names).size).toBe(names.length);
});

test.each([
  ['counter', 'additions', 'counter_additions'],
  ['export', 'cursors', 'installed_export_cursors'],
  ['sqlite', 'master', 'installed_sqlite_master'],
  ['blocks', 'pkey', 'installed_blocks_pkey'],
])('names the table of %s called %s', (module, table, name) => {
  expect(tableName(module, table, new Set(['export_cursors']))).toBe(name);
});
