/** Reads exports as their users do: with the drivers of the databases. */

import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { MODULE_TABLES } from '../../../../app/tables.ts';
import type { Row, Table } from '../../../../client/module-tables.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import { decodeEntry } from '../../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { rowOf } from '../../../../gateways/sql/cells.ts';
import type { Target } from '../../../../gateways/sql/database.ts';
import { postgresAt } from '../../../../gateways/sql/postgres.ts';
import { exactColumns, sqliteAt } from '../../../../gateways/sql/sqlite.ts';
import { holdings } from '../../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Postgres } from '../../../support/postgres.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

export interface TestDatabase {
  /** For --to. */
  readonly to: string;
  readonly target: Target;
  query(sql: string): Promise<Record<string, unknown>[]>;
}

export function newSqlite(): TestDatabase {
  const path = join(temporaryDirectory(), 'ledger.db');
  return {
    to: `sqlite:${path}`,
    target: sqliteAt(path),
    async query(sql) {
      using db = new DatabaseSync(path, { timeout: 10_000 });
      return db
        .prepare(sql)
        .all()
        .map(row => ({ ...row }));
    },
  };
}

let count = 0;

export async function newPostgres(postgres: Postgres): Promise<TestDatabase> {
  const name = `ledger${count++}`;
  const to = await postgres.createDatabase(name);
  await postgres.query(name, `ALTER DATABASE ${name} SET search_path = quorate`);
  return { to, target: postgresAt(to, 'quorate'), query: sql => postgres.query(name, sql) };
}

/** The rows in the order of their keys, with the same types for both databases. */
export async function rowsOf(
  db: TestDatabase,
  name: string,
  tables: readonly Table[] = MODULE_TABLES.tables,
): Promise<Row[]> {
  const table = tables.find(each => each.name === name)!;
  const columns = db.to.startsWith('sqlite:') ? exactColumns(table) : '*';
  const rows = await db.query(`SELECT ${columns} FROM ${name} ORDER BY ${table.key.join(', ')}`);
  const plain = (value: unknown) => (value instanceof Uint8Array ? new Uint8Array(value) : value);
  return rows.map(row =>
    rowOf(table, Object.fromEntries(Object.entries(row).map(([key, value]) => [key, plain(value)]))),
  );
}

export async function contentOf(db: TestDatabase): Promise<Record<string, Row[]>> {
  const content: Record<string, Row[]> = {};
  for (const { name } of MODULE_TABLES.tables) content[name] = await rowsOf(db, name);
  return content;
}

/** The rows that `balances` must have, from the state of a node. */
export async function ledgerBalances(rpc: Rpc): Promise<Row[]> {
  const rows = [];
  for (const { key, value } of unwrap(await everyItem(rpc, 'state_list', { prefix: 'tokens/balance/' }))) {
    const [token, account] = key.split('/').slice(2) as [string, Address];
    const { amount, setAside, staked, frozen } = decodeEntry(holdings, value, token, account)!;
    rows.push({ account, token, amount, set_aside: setAside, staked, frozen });
  }
  return rows.sort((a, b) => (`${a.account} ${a.token}` < `${b.account} ${b.token}` ? -1 : 1));
}
