/** What the export needs from a database. Only names from declarations become SQL; values are always bound. */

import type { ColumnType, Row, Table } from '../../client/module-tables.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Cells } from './cells.ts';

export interface Target {
  /** For people: it has no password. */
  readonly name: string;
  connect(): Promise<Database>;
}

/** Each method throws {@link unavailable} or {@link refused}. After either, the connection can only be closed. */
export interface Database {
  /** The definitions in SQL of the columns that store the declared ones `names`. */
  definitionsOf(table: Table, names: readonly string[]): string[];
  /** What follows the columns in CREATE TABLE. */
  optionsOf(table: Table): string;
  /** The table's name in SQL. */
  nameOf(table: Table): string;
  /** Commits all that `work` does, or nothing. Other exporters wait meanwhile. All calls below belong in one. */
  transaction<T>(work: () => Promise<T>): Promise<T>;
  execute(sql: string): Promise<void>;
  /** Changes how an existing table stores its values, if that is outdated. It keeps its rows. */
  convert(table: Table): Promise<void>;
  /** Empty if there is no such table. */
  columnsOf(table: Table): Promise<string[]>;
  select(table: Table, keys: readonly Cells[]): Promise<Row[]>;
  insert(table: Table, rows: readonly Cells[], conflict: 'fail' | 'replace'): Promise<void>;
  delete(table: Table, keys: readonly Cells[]): Promise<void>;
  close(): Promise<void>;
}

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const nameList = (names: readonly string[]): string => names.map(quoted).join(', ');

export function definitionOf({ columns }: Table, name: string, types: Readonly<Record<ColumnType, string>>): string {
  const [type, , nullable] = columns[name]!;
  return `${quoted(name)} ${types[type]}${nullable ? '' : ' NOT NULL'}`;
}

/** An INSERT of the rows that `source` gives. Both databases spell it alike. */
export function insertion(
  name: string,
  names: readonly string[],
  key: readonly string[],
  source: string,
  conflict: 'fail' | 'replace',
): string {
  const insert = `INSERT INTO ${name} (${nameList(names)}) ${source}`;
  if (conflict === 'fail') return insert;
  const updates = names.filter(each => !key.includes(each)).map(each => `${quoted(each)} = excluded.${quoted(each)}`);
  return `${insert} ON CONFLICT (${nameList(key)}) DO ${updates.length > 0 ? `UPDATE SET ${updates.join(', ')}` : 'NOTHING'}`;
}

export const UNAVAILABLE = 'DATABASE_UNAVAILABLE';

/** For what may pass: the database is down, busy or full. */
export const unavailable = (name: string, reason: string): FaultError =>
  new FaultError({
    code: UNAVAILABLE,
    message: `${name} is not available: ${reason}`,
    hint: 'check --to, and that the database runs; with --follow the export waits for it',
  });

export const refused = (name: string, reason: string, hint: string): FaultError =>
  new FaultError({ code: 'DATABASE_REFUSED', message: `${name}: ${reason}`, hint });

export const CHANGED_TABLE_HINT =
  'if a table of the export was changed by hand, drop it: the export then fills it again';
