/** The export's adapter for SQLite, which is part of Node. */

import { DatabaseSync } from 'node:sqlite';
import { checkPlace } from '../../cli/output/protected-files.ts';
import type { ColumnType, Table } from '../../client/module-tables.ts';
import { type Cell, rowOf } from './cells.ts';
import {
  CHANGED_TABLE_HINT,
  type Database,
  definitionOf,
  insertion,
  nameList,
  quoted,
  refused,
  type Target,
  unavailable,
} from './database.ts';

const TYPES: Readonly<Record<ColumnType, string>> = {
  integer: 'INTEGER',
  amount: 'NUMERIC',
  decimal: 'NUMERIC',
  boolean: 'INTEGER',
  text: 'TEXT',
  bytes: 'BLOB',
  time: 'TEXT',
  json: 'TEXT',
  'json text': 'TEXT',
};

/** The wait for another writer blocks this process, so longer ones are left to the exporter. */
const BUSY_TIMEOUT_MS = 1_000;
/** SQLITE_BUSY, SQLITE_LOCKED, SQLITE_FULL and SQLITE_PROTOCOL. */
const PASSING = [5, 6, 13, 15];
/** By result code: SQLITE_READONLY, SQLITE_IOERR, SQLITE_CORRUPT, SQLITE_CANTOPEN and SQLITE_NOTADB. */
const HINTS: Readonly<Record<number, string>> = {
  8: 'run this as a user who may write to the file and its directory',
  10: 'check the disk and its free space, and run this again',
  11: 'export into a new file',
  14: 'give a file in a directory that exists, and that you may write to',
  26: 'give a file of SQLite, or a new one',
};

/**
 * SQLite's numbers have 64 bits, so an amount or a decimal has two columns: a number for SQL to compare and sum, and
 * its exact text. A STRICT table cannot have a column that takes both integers and larger numbers.
 */
const exactName = (column: string): string => `${column}_exact`;

const numberColumns = ({ columns }: Table): string[] =>
  Object.keys(columns).filter(name => ['amount', 'decimal'].includes(columns[name]![0]));

/** Selects the declared columns, with the exact text in place of each number. */
export function exactColumns(table: Table): string {
  const numbers = numberColumns(table);
  return Object.keys(table.columns)
    .map(name => `${quoted(numbers.includes(name) ? exactName(name) : name)} AS ${quoted(name)}`)
    .join(', ');
}

export function sqliteAt(path: string): Target {
  // SQLite takes any empty file for a new database, also a log of a node.
  checkPlace(path);
  const name = `sqlite:${path}`;

  async function guarded<T>(work: () => T | Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      const { errcode, message } = error as Error & { readonly errcode?: number };
      if (errcode === undefined) throw error;
      const primary = errcode & 0xff;
      throw PASSING.includes(primary)
        ? unavailable(name, message)
        : refused(name, message, HINTS[primary] ?? CHANGED_TABLE_HINT);
    }
  }

  function open(): Database {
    // Filling a table again must not delete the rows of a user's table that refer to it.
    const db = new DatabaseSync(path, { timeout: BUSY_TIMEOUT_MS, enableForeignKeyConstraints: false });
    try {
      // Readers and the export then never wait for each other. An existing file keeps the mode of its owner.
      if (db.prepare('PRAGMA page_count').get()!.page_count === 0) db.exec('PRAGMA journal_mode = WAL');
    } catch (error) {
      db.close();
      throw error;
    }
    const byKey = (table: Table) =>
      `FROM ${quoted(table.name)} WHERE ${table.key.map(each => `${quoted(each)} = ?`).join(' AND ')}`;
    return {
      definitionsOf: (table, names) => [
        ...names.map(column => definitionOf(table, column, TYPES)),
        ...numberColumns(table)
          .filter(column => names.includes(column))
          .map(column => `${quoted(exactName(column))} TEXT${table.columns[column]![2] ? '' : ' NOT NULL'}`),
      ],
      optionsOf: table => (numberColumns(table).length === 0 ? 'STRICT' : ''),
      convert: async table => convertNumbers(db, table),
      nameOf: table => quoted(table.name),
      transaction: work =>
        guarded(async () => {
          db.exec('BEGIN IMMEDIATE');
          const result = await work();
          db.exec('COMMIT');
          return result;
        }),
      execute: async sql => db.exec(sql),
      async columnsOf(table) {
        const columns = db.prepare('SELECT name FROM pragma_table_info(?)').all(table.name);
        return columns.map(column => column.name as string);
      },
      async select(table, keys) {
        const statement = db.prepare(`SELECT ${exactColumns(table)} ${byKey(table)}`);
        return keys.flatMap(key => statement.all(...key).map(stored => rowOf(table, stored)));
      },
      async insert(table, rows, conflict) {
        const names = Object.keys(table.columns);
        const numbers = numberColumns(table);
        const values = `VALUES (${[...names, ...numbers].map(column => `?${names.indexOf(column) + 1}`).join(', ')})`;
        const stored = [...names, ...numbers.map(exactName)];
        const statement = db.prepare(insertion(quoted(table.name), stored, table.key, values, conflict));
        for (const cells of rows) statement.run(...(cells as Cell[]));
      },
      async delete(table, keys) {
        const statement = db.prepare(`DELETE ${byKey(table)}`);
        for (const key of keys) statement.run(...key);
      },
      close: async () => db.close(),
    };
  }

  return { name, connect: () => guarded(open) };
}

interface StoredColumn {
  readonly name: string;
  readonly type: string;
  readonly notnull: number;
  readonly dflt_value: string | null;
}

const storedDefinition = ({ name, type, notnull, dflt_value }: StoredColumn): string =>
  `${quoted(name)} ${type}${notnull ? ' NOT NULL' : ''}${dflt_value === null ? '' : ` DEFAULT (${dflt_value})`}`;

/**
 * Rebuilds a table that has its amounts only as text, since SQLite cannot change the type of a column. Keeps its rows,
 * indexes and triggers, and what refers to it. Foreign keys must be off.
 */
function convertNumbers(db: DatabaseSync, table: Table): void {
  const numbers = numberColumns(table);
  const isStrict = db.prepare('SELECT strict FROM pragma_table_list(?)').get(table.name)?.strict === 1;
  if (numbers.length === 0 || !isStrict) return;
  const stored = db.prepare('SELECT * FROM pragma_table_info(?)').all(table.name) as unknown as StoredColumn[];
  const texts = stored.filter(({ name }) => numbers.includes(name));
  const columns = [
    ...stored.map(column => (texts.includes(column) ? { ...column, type: 'NUMERIC' } : column)),
    ...texts.map(column => ({ ...column, name: exactName(column.name) })),
  ];
  const attached = db
    .prepare("SELECT sql FROM sqlite_schema WHERE tbl_name = ? COLLATE NOCASE AND type <> 'table' AND sql NOT NULL")
    .all(table.name);
  const name = quoted(table.name);
  const old = quoted(`${table.name} as text`);
  // Without this setting, views would follow the old table to its new name.
  db.exec(`PRAGMA legacy_alter_table = ON;
    ALTER TABLE ${name} RENAME TO ${old};
    PRAGMA legacy_alter_table = OFF;
    CREATE TABLE ${name} (${columns.map(storedDefinition).join(', ')}, PRIMARY KEY (${nameList(table.key)}));
    INSERT INTO ${name} SELECT ${nameList([...stored, ...texts].map(column => column.name))} FROM ${old};
    DROP TABLE ${old}`);
  for (const { sql } of attached) db.exec(sql as string);
}
