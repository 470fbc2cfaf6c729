/** Each table has a cursor: the last block that it contains. It changes in the same transaction as the rows. */

import { type Row, type Table, table } from '../../client/module-tables.ts';
import { cellsOf } from './cells.ts';
import type { Database } from './database.ts';

const columns = {
  table_name: ['text', ''],
  version: ['integer', 'Of the table’s layout.'],
  genesis_id: ['text', 'Of the ledger that it is filled from.'],
  height: ['integer', 'Of the last block that it contains; -1 before block 0.'],
  block_id: ['text', 'Of that block; the genesis id before block 0, which has it as its parent.'],
} as const;

export type Cursor = Row<typeof columns>;
/** By the name of the table. */
export type Cursors = ReadonlyMap<string, Cursor>;

export const cursorTable = table({
  name: 'export_cursors',
  version: 1,
  text: 'How far each table is. All have the same height, unless one is being filled again.',
  columns,
  key: ['table_name'],
});

export async function readCursors(db: Database, tables: readonly Table[]): Promise<Cursors> {
  const keys = tables.map(({ name }) => [name]);
  const rows = (await db.select(cursorTable, keys)) as Cursor[];
  return new Map(rows.map(row => [row.table_name, row]));
}

export function writeCursors(db: Database, cursors: Cursors): Promise<void> {
  const rows = [...cursors.values()].map(cursor => cellsOf(cursorTable, cursor));
  return db.insert(cursorTable, rows, 'replace');
}

/** The last block that all tables contain. */
export const heightOf = (cursors: Cursors): number => Math.min(...cursors.values().map(({ height }) => height));
