/**
 * Amounts and decimals in SQLite, whose numbers have 64 bits. Each has two columns: a number for SQL to compare and
 * sum, and its exact text. A STRICT table cannot have a column that takes both integers and larger numbers.
 */
import type { DatabaseSync } from 'node:sqlite';
import type { Table } from '../../client/module-tables.ts';
import { nameList, quoted } from './database.ts';

export const exactName = (column: string): string => `${column}_exact`;

export const numberColumns = ({ columns }: Table): string[] =>
  Object.keys(columns).filter(name => ['amount', 'decimal'].includes(columns[name]![0]));

interface StoredColumn {
  readonly name: string;
  readonly type: string;
  readonly notnull: number;
  readonly dflt_value: string | null;
}

const definitionOf = ({ name, type, notnull, dflt_value }: StoredColumn): string =>
  `${quoted(name)} ${type}${notnull ? ' NOT NULL' : ''}${dflt_value === null ? '' : ` DEFAULT (${dflt_value})`}`;

/**
 * Rebuilds a table that has its amounts only as text, since SQLite cannot change the type of a column. Keeps its rows,
 * indexes and triggers, and what refers to it. Foreign keys must be off.
 */
export function convertNumbers(db: DatabaseSync, table: Table): void {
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
    CREATE TABLE ${name} (${columns.map(definitionOf).join(', ')}, PRIMARY KEY (${nameList(table.key)}));
    INSERT INTO ${name} SELECT ${nameList([...stored, ...texts].map(column => column.name))} FROM ${old};
    DROP TABLE ${old}`);
  for (const { sql } of attached) db.exec(sql as string);
}
