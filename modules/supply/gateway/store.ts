/**
 * What a gateway keeps besides documents: named queries, webhooks, and the words and places that it has seen.
 *
 * SQLite has no checksums. So its header field `user_version` has the sum of the checksums of all rows, which changes in
 * the same transaction as they do, and is verified when the file is opened.
 */
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { crc32 } from 'node:zlib';
import { FaultError } from '../../../ledger/types/errors.ts';

/** Values by key, in the order of keys. A change is on the disk when the call returns, or throws DISK_FULL or STORE_…. */
export interface Table<T> {
  get(key: string): T | null;
  list(after?: string | null, limit?: number): readonly (readonly [key: string, value: T])[];
  /** All or nothing. */
  set(...entries: readonly (readonly [key: string, value: T])[]): void;
  delete(key: string): void;
}

export interface Store {
  table<T>(name: string): Table<T>;
  close(): void;
}

/** Up to this size, the verified pages stay in memory, and are not read from the disk again. */
const CACHE_KIB = 128 * 1024;
const SCHEMA = `PRAGMA locking_mode = EXCLUSIVE; PRAGMA synchronous = EXTRA; PRAGMA cache_size = -${CACHE_KIB};
  CREATE TABLE IF NOT EXISTS entries (name TEXT, key TEXT, value TEXT, PRIMARY KEY (name, key)) WITHOUT ROWID`;
const SUM_OF_ALL = 'SELECT coalesce(sum(checksum(json_array(name, key, value))), 0) % 4294967296 AS sum FROM entries';
const SUM_OF_KEYS = `${SUM_OF_ALL} WHERE name = ? AND key IN (SELECT value ->> 0 FROM json_each(?))`;
/** Without `AS`, columns are named as in the stored schema, where a flipped bit can change the case of a letter. */
const ROWS = 'SELECT key AS key, value AS value FROM entries WHERE name = ?';
const GET = `${ROWS} AND key = ?`;
const LIST = `${ROWS} AND key > ? ORDER BY key LIMIT ?`;
const REPLACE = 'REPLACE INTO entries SELECT ?, value ->> 0, value ->> 1 FROM json_each(?)';
const DELETE = 'DELETE FROM entries WHERE name = ? AND key IN (SELECT value ->> 0 FROM json_each(?))';
/** A file without rows has this sum, and so has one of release 0.1.0 until its first change. */
const NO_SUM = 0;

/** SQLITE_ERROR, which these statements get only from a damaged schema, SQLITE_CORRUPT and SQLITE_NOTADB. */
const DAMAGE_CODES = [1, 11, 26];
const SQLITE_FULL = 13;

const damaged = (path: string, what: string): FaultError =>
  new FaultError({
    code: 'STORE_DAMAGED',
    message: `${path} is damaged: ${what}`,
    hint: 'replace that file with a copy; or move only that file away, and create the queries and subscriptions again',
  });

/** Runs `access`, and gives the errors of SQLite a code. */
function withCodes<T>(path: string, access: () => T): T {
  try {
    return access();
  } catch (error) {
    const { errcode, message } = error as Error & { readonly errcode?: number };
    if (errcode === undefined) throw error;
    if (DAMAGE_CODES.includes(errcode & 0xff)) throw damaged(path, message);
    const code = errcode === SQLITE_FULL ? 'DISK_FULL' : 'STORE_FAILED';
    throw new FaultError({ code, message: `${path}: ${message}`, hint: 'check the disk and its free space' });
  }
}

/** Returns the sum of the checksums. Throws STORE_DAMAGED. */
function verify(database: DatabaseSync, path: string): number {
  const finding = database.prepare('PRAGMA integrity_check(1)').get()!.integrity_check;
  if (finding !== 'ok') throw damaged(path, String(finding));
  const sum = Number(database.prepare(SUM_OF_ALL).get()!.sum) | 0;
  const stored = database.prepare('PRAGMA user_version').get()!.user_version;
  if (stored !== sum && stored !== NO_SUM) throw damaged(path, 'its entries do not match their checksum');
  return sum;
}

/** The folder must be locked. The file is created by the first change, because a gateway must start on a full disk. */
export function openStore(folder: string): Store {
  const path = join(folder, 'queries.sqlite');
  let sum = NO_SUM;
  let database = existsSync(path) ? withCodes(path, open) : null;

  function open(): DatabaseSync {
    // It has the secrets of webhooks.
    writeFileSync(path, '', { flag: 'a', mode: 0o600 });
    const opened = new DatabaseSync(path);
    try {
      opened.function('checksum', row => crc32(row as string));
      opened.exec(SCHEMA);
      sum = verify(opened, path);
      return opened;
    } catch (error) {
      opened.close();
      throw error;
    }
  }

  /** Runs a statement on the entries of a table that `rows` name by their first element. */
  function change(statement: string, name: string, rows: readonly (readonly string[])[]): void {
    database ??= open();
    const opened = database;
    const json = JSON.stringify(rows);
    const sumOfRows = (): number => Number(opened.prepare(SUM_OF_KEYS).get(name, json)!.sum);
    opened.exec('BEGIN');
    try {
      const before = sumOfRows();
      opened.prepare(statement).run(name, json);
      const changed = (sum - before + sumOfRows()) | 0;
      opened.exec(`PRAGMA user_version = ${changed}; COMMIT`);
      sum = changed;
    } finally {
      if (opened.isTransaction) opened.exec('ROLLBACK');
    }
  }

  const select = (statement: string, ...parameters: readonly (string | number)[]) =>
    withCodes(path, () => database?.prepare(statement).all(...parameters) ?? []);

  return {
    table: <T>(name: string): Table<T> => ({
      get(key) {
        const [row] = select(GET, name, key);
        return row === undefined ? null : JSON.parse(row.value as string);
      },
      list(after = null, limit = -1) {
        const rows = select(LIST, name, after ?? '', limit);
        return rows.map(({ key, value }) => [key as string, JSON.parse(value as string)]);
      },
      set(...entries) {
        const rows = entries.map(([key, value]) => [key, JSON.stringify(value)]);
        if (rows.length > 0) withCodes(path, () => change(REPLACE, name, rows));
      },
      delete(key) {
        if (database !== null) withCodes(path, () => change(DELETE, name, [[key]]));
      },
    }),
    close: () => database?.close(),
  };
}
