/** The export's adapter for PostgreSQL. A statement carries many rows, as one array for each column. */
import pg from 'pg';
import { createPool } from '../../cli/postgres/pool.ts';
import type { ColumnType, Table } from '../../client/module-tables.ts';
import type { FaultError } from '../../ledger/types/errors.ts';
import { type Cells, rowOf } from './cells.ts';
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
  integer: 'bigint',
  amount: 'numeric',
  decimal: 'numeric',
  boolean: 'boolean',
  text: 'text',
  bytes: 'bytea',
  time: 'timestamptz',
  json: 'jsonb',
  'json text': 'text',
};

const CONNECT_TIMEOUT_MS = 10_000;
/** After this silence the system checks that the server still exists. */
const KEEP_ALIVE_MS = 10_000;

/**
 * Reads after the lock must see what its last holder has committed. The timeout frees the lock of an exporter whose
 * machine has vanished. The driver reads times only in ISO style.
 */
const BEGIN = `BEGIN ISOLATION LEVEL READ COMMITTED;
  SET LOCAL idle_in_transaction_session_timeout = '2min'; SET LOCAL DateStyle = 'ISO'`;

/**
 * SQLSTATEs that may pass: a lost connection, a deadlock, lack of resources, a shutdown or cancellation, a lock
 * timeout, a standby that is not promoted yet, the timeout above, and that of a whole transaction.
 */
const PASSING_STATES = /^(08|40|53|57|55P03|25006|25P0[34])/;
const NETWORK_CODES = /^E(CONN\w+|(HOST|NET)(UNREACH|DOWN)|TIMEDOUT|PIPE|NOTFOUND|AI_AGAIN|ADDRNOTAVAIL)$/;
/** The driver's own errors have no code. */
const LOST_CONNECTION = /^Connection terminated|is not queryable$|^timeout (expired|exceeded)/;

const SIGN_IN_HINT =
  'check the user, sslmode and sslrootcert in the URL, and the password, which can also be in PGPASSWORD';
const HINTS: readonly (readonly [state: RegExp, hint: string])[] = [
  [/^28/, SIGN_IN_HINT],
  [/^3D000/, 'create the database first, for example with createdb'],
  [/^42501/, 'let the user create a schema in this database, or create the one of --schema with the user as its owner'],
  [/^42939/, 'choose another --schema'],
];

function faultOf(name: string, error: NodeJS.ErrnoException): FaultError {
  const { code = '', syscall } = error;
  const reason = error.message || code;
  if (error instanceof pg.DatabaseError) {
    if (PASSING_STATES.test(code)) return unavailable(name, reason);
    return refused(name, reason, HINTS.find(([state]) => state.test(code))?.[1] ?? CHANGED_TABLE_HINT);
  }
  const mayPass = syscall === 'connect' || NETWORK_CODES.test(code) || LOST_CONNECTION.test(reason);
  return mayPass ? unavailable(name, reason) : refused(name, reason, SIGN_IN_HINT);
}

/** Throws what the driver finds wrong with the URL. */
export function postgresAt(url: string, schema: string): Target {
  const config: pg.PoolConfig = {
    fallback_application_name: 'quorate export',
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
    keepAlive: true,
    keepAliveInitialDelayMillis: KEEP_ALIVE_MS,
  };
  // The next query fails, too.
  const ignore = (): void => {};
  const pool = createPool(url, config, ignore);
  const { name } = pool;

  async function connect(): Promise<Database> {
    const fail = (error: Error): never => {
      throw faultOf(name, error);
    };
    const client = await pool.connect().catch(fail);
    client.on('error', ignore);
    const query: Query = (sql, values) => client.query(sql, values).then(({ rows }) => rows, fail);
    const db = databaseOf(schema, query, async () => client.release(true));
    try {
      const { rows } = await client.query('SHOW server_encoding').catch(fail);
      const encoding = rows[0].server_encoding;
      // In any other, one character from the ledger could stop the export for good.
      if (encoding === 'UTF8') return db;
      throw refused(
        name,
        `its encoding is ${encoding}`,
        'use a database of createdb --encoding UTF8 --template template0',
      );
    } catch (error) {
      await db.close();
      throw error;
    }
  }

  return { name, connect };
}

type Query = (sql: string, values?: unknown[]) => Promise<Record<string, unknown>[]>;

function databaseOf(schema: string, query: Query, close: () => Promise<void>): Database {
  const nameOf = (table: Table) => `${quoted(schema)}.${quoted(table.name)}`;
  const arrays = (names: readonly string[], rows: readonly Cells[]) => names.map((_, i) => rows.map(row => row[i]));
  const unnest = ({ columns }: Table, names: readonly string[]) =>
    `SELECT ${names.map((each, i) => `unnest($${i + 1}::${TYPES[columns[each]![0]]}[])`).join(', ')}`;
  const byKeys = (table: Table) =>
    `FROM ${nameOf(table)} WHERE (${nameList(table.key)}) IN (${unnest(table, table.key)})`;
  let hasSchema = false;

  /** CREATE SCHEMA IF NOT EXISTS needs the right to create one, even if it exists. */
  async function createSchema(): Promise<void> {
    const found = await query('SELECT FROM pg_namespace WHERE nspname = $1', [schema]);
    if (found.length === 0) await query(`CREATE SCHEMA ${quoted(schema)}`);
    hasSchema = true;
  }

  return {
    definitionsOf: (table, names) => names.map(name => definitionOf(table, name, TYPES)),
    optionsOf: () => '',
    convert: async () => {},
    nameOf,
    async transaction(work) {
      await query(BEGIN);
      await query('SELECT pg_advisory_xact_lock(hashtextextended($1, 0))', [`quorate export ${schema}`]);
      if (!hasSchema) await createSchema();
      const result = await work();
      await query('COMMIT');
      return result;
    },
    execute: async sql => void (await query(sql)),
    async columnsOf(table) {
      const sql =
        'SELECT attname FROM pg_attribute WHERE attrelid = to_regclass($1) AND attnum > 0 AND NOT attisdropped';
      return (await query(sql, [nameOf(table)])).map(column => column.attname as string);
    },
    async select(table, keys) {
      const found = await query(`SELECT * ${byKeys(table)}`, arrays(table.key, keys));
      return found.map(stored => rowOf(table, stored));
    },
    async insert(table, rows, conflict) {
      const names = Object.keys(table.columns);
      await query(insertion(nameOf(table), names, table.key, unnest(table, names), conflict), arrays(names, rows));
    },
    delete: async (table, keys) => void (await query(`DELETE ${byKeys(table)}`, arrays(table.key, keys))),
    close,
  };
}
