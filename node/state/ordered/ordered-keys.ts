/**
 * Ordered sets of state keys, in a temporary SQLite database. With them a query of a module can read many keys in one
 * synchronous step, during which the state does not change; LevelDB can list keys only asynchronously.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DatabaseSync, SQLOutputValue } from 'node:sqlite';
import { crc32 } from 'node:zlib';
import type { FaultError } from '../../../ledger/types/errors.ts';
import { diskFault } from '../../home/disk-faults.ts';

/**
 * Keys are ASCII text. Those that only limit a list can be any text. All methods can throw DISK_FULL, SWAP_READ_FAILED
 * or SWAP_WRITE_FAILED.
 */
export interface OrderedKeys {
  /** Adding a key that is there, or deleting one that is not, changes nothing. */
  add(key: string): void;
  delete(key: string): void;
  /** Returns the first `limit` keys (at least 1) that begin with `prefix` and come after `after`, ascending. */
  list(prefix: string, after: string | null, limit: number): string[];
  /** Returns the last `limit` keys (at least 1) that begin with `prefix` and come before `before`, descending. */
  listBack(prefix: string, before: string | null, limit: number): string[];
}

const PAGE_BYTES = 4_096;
const SQLITE_FULL = 13;
/** Comes after every character of a key. */
const BEYOND_ASCII = '\x80';

/**
 * Opens a database in `directory` that keeps at most `bytesMax` in memory. `failed` is called with the first error of
 * the disk.
 */
export function openKeyDatabase(directory: string, bytesMax: number, failed: (error: unknown) => void): KeyDatabase {
  const path = join(directory, 'ordered-keys');
  try {
    writeFileSync(path, '', { mode: 0o600 });
    const database = new KeyDatabase(path, bytesMax, failed);
    // A file without a name disappears with the process. Windows refuses that, and the next start empties the file.
    if (process.platform !== 'win32') rmSync(path);
    return database;
  } catch (error) {
    throw faultOf('SWAP_WRITE_FAILED', path, error);
  }
}

function faultOf(code: string, path: string, error: unknown): FaultError {
  const failure = error as NodeJS.ErrnoException & { readonly errcode?: number };
  return diskFault(code, path, failure.errcode === SQLITE_FULL ? { ...failure, code: 'ENOSPC' } : failure);
}

/** Returns the key of a row. SQLite has no checksums of its own. */
function checkedKey(row: Record<number, SQLOutputValue>): string {
  const key = String(row[0]);
  if (crc32(key) !== row[1]) throw new Error('a key is not as it was written');
  return key;
}

export class KeyDatabase {
  /** The first error. Every later access throws it, because without a journal SQLite cannot undo half a write. */
  fault: FaultError | null = null;
  readonly #database: DatabaseSync;
  readonly #path: string;
  readonly #bytesMax: number;
  readonly #failed: (error: unknown) => void;
  #tables = 0;

  constructor(path: string, bytesMax: number, failed: (error: unknown) => void) {
    // Commands that open no state should not wait for SQLite to load.
    const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
    // In its defensive mode, SQLite ignores the request to keep no journal.
    this.#database = new DatabaseSync(path, { returnArrays: true, defensive: false });
    this.#path = path;
    this.#bytesMax = bytesMax;
    this.#failed = failed;
    // The transaction is never committed, so SQLite writes only the pages that do not fit into its cache.
    this.#database.exec(`
      PRAGMA page_size = ${PAGE_BYTES};
      PRAGMA cache_size = ${Math.ceil(bytesMax / PAGE_BYTES)};
      PRAGMA journal_mode = OFF;
      PRAGMA synchronous = OFF;
      BEGIN EXCLUSIVE`);
  }

  /** An estimate of the memory that the keys take. */
  get bytes(): number {
    if (this.fault !== null || !this.#database.isOpen) return 0;
    const pages = this.#database.prepare('PRAGMA page_count').get()![0] as number;
    return Math.min(pages * PAGE_BYTES, this.#bytesMax);
  }

  /** Creates an empty set. */
  createSet(): OrderedKeys {
    const table = `keys${this.#tables++}`;
    this.#write(() =>
      this.#database.exec(`CREATE TABLE ${table} (key TEXT PRIMARY KEY, checksum INTEGER) WITHOUT ROWID`),
    );
    const insert = this.#database.prepare(`INSERT OR IGNORE INTO ${table} VALUES (?, ?)`);
    const remove = this.#database.prepare(`DELETE FROM ${table} WHERE key = ?`);
    const ascend = this.#rangeReader(table, 'ASC');
    const descend = this.#rangeReader(table, 'DESC');
    return {
      add: key => this.#write(() => insert.run(key, crc32(key))),
      delete: key => this.#write(() => remove.run(key)),
      list(prefix, after, limit) {
        return ascend(after !== null && after >= prefix ? `${after}\0` : prefix, prefix + BEYOND_ASCII, limit);
      },
      listBack(prefix, before, limit) {
        const end = prefix + BEYOND_ASCII;
        return descend(prefix, before !== null && before < end ? before : end, limit);
      },
    };
  }

  close(): void {
    if (this.#database.isOpen) this.#database.close();
  }

  /** Returns a function that lists the keys from `from` on and before `until`. */
  #rangeReader(table: string, order: 'ASC' | 'DESC'): (from: string, until: string, limit: number) => string[] {
    // With a bare parameter as its limit, SQLite would compile the statement again for each call.
    const select = this.#database.prepare(
      `SELECT key, checksum FROM ${table} WHERE key >= ? AND key < ? ORDER BY key ${order} LIMIT ? + 0`,
    );
    return (from, until, limit) =>
      this.#access('SWAP_READ_FAILED', () =>
        select.all(from, until, Math.min(limit, Number.MAX_SAFE_INTEGER)).map(checkedKey),
      );
  }

  #write(write: () => unknown): void {
    this.#access('SWAP_WRITE_FAILED', write);
  }

  #access<T>(code: string, access: () => T): T {
    if (this.fault !== null) throw this.fault;
    try {
      return access();
    } catch (error) {
      this.fault = faultOf(code, this.#path, error);
      this.#failed(this.fault);
      throw this.fault;
    }
  }
}
