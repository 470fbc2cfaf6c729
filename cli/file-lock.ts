/** Locks that the system releases however their process ends. Node has no file locks of its own, but SQLite does. */

const SQLITE_BUSY = 5;

/** Locks a file, which it creates if necessary. Returns a function that unlocks it; null if it is locked already. */
export function tryLockFile(path: string): (() => void) | null {
  // Commands that take no lock should not wait for SQLite to load.
  const { DatabaseSync } = process.getBuiltinModule('node:sqlite');
  const lock = new DatabaseSync(path);
  try {
    // A journal on the disk would need space, which a full disk does not have.
    lock.exec('PRAGMA journal_mode = MEMORY; BEGIN EXCLUSIVE');
    return () => lock.close();
  } catch (error) {
    lock.close();
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return null;
    throw error;
  }
}
