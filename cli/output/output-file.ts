/** Writes the files that the user names for the output of a command. */

import {
  chmodSync,
  chownSync,
  closeSync,
  openSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { open } from 'node:fs/promises';
import { FaultError } from '../../ledger/types/errors.ts';
import { checkContent, checkPlace } from './protected-files.ts';

/**
 * Errors if a file may be written but not replaced: its directory or the file itself belongs to somebody else, or the
 * file is mounted into a container.
 */
const NOT_REPLACEABLE: readonly (string | undefined)[] = ['EACCES', 'EPERM', 'EBUSY', 'EROFS'];

/**
 * Writes the output of a command to a file. Overwrites any existing file that is not protected: completely or not at
 * all, if this user may replace it. Its owner stays the same, and it keeps those of its permissions that `mode` has.
 * Throws FILE_PROTECTED and WALLET_EXISTS.
 */
export function writeOutputFile(path: string, content: string | Uint8Array, mode = 0o666): void {
  const existing = statSync(path, { throwIfNoEntry: false });
  if (existing?.isFile()) checkContent(path);
  if (existing === undefined || existing.isFile()) checkPlace(path);
  if (!existing?.isFile()) return void writeFileSync(path, content, { mode });
  // The system would let this user replace a file that is write-protected.
  closeSync(openSync(path, 'r+'));
  // The file may be the only one with the signatures that were collected so far.
  const target = realpathSync(path);
  const draft = `${target}.${process.pid}.draft`;
  try {
    writeFileSync(draft, content, { flag: 'wx', mode: 0o600 });
    chownSync(draft, existing.uid, existing.gid);
    chmodSync(draft, existing.mode & mode);
    renameSync(draft, target);
  } catch (error) {
    if (!NOT_REPLACEABLE.includes((error as NodeJS.ErrnoException).code)) throw error;
    // A private value must not go into a file that others can read.
    if ((existing.mode & 0o044 & ~mode) !== 0) chmodSync(target, existing.mode & mode);
    writeFileSync(target, content);
  } finally {
    rmSync(draft, { force: true });
  }
}

/**
 * Returns what the same command has written before; null if the file is missing or empty. Throws FILE_EXISTS if `read`
 * returns null or throws a fault: then the file is not `what` it should be.
 */
export function earlierOutput<T>(path: string, read: (path: string) => T | null, what: string, hint: string): T | null {
  if (!statSync(path, { throwIfNoEntry: false })?.size) return null;
  try {
    const earlier = read(path);
    if (earlier !== null) return earlier;
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
  }
  throw new FaultError({ code: 'FILE_EXISTS', message: `${path} exists, and is not ${what}`, hint, data: { path } });
}

/**
 * Returns once a file is on the disk, or the names in a folder: without this, a renamed file may be missing after a
 * power failure.
 */
export async function syncToDisk(path: string): Promise<void> {
  // Windows only syncs what is open for writing.
  await using file = await open(path, process.platform === 'win32' ? 'r+' : 'r');
  await file.sync();
}
