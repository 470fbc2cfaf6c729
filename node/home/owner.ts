/** Checks the owner of a data directory: the user that runs the node could not open files that root creates there. */
import { execFileSync } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';

/**
 * Throws NOT_DATA_OWNER if this process runs as root and the directory, or its nearest existing parent, belongs to
 * another user.
 */
export function checkDirectoryOwner(dataDirectory: string): void {
  if (process.getuid?.() !== 0) return;
  let existing = resolve(dataDirectory);
  while (!existsSync(existing)) existing = dirname(existing);
  const { uid } = statSync(existing);
  if (uid === 0) return;
  const owner = userName(uid);
  throw new FaultError({
    code: 'NOT_DATA_OWNER',
    message: `${existing} belongs to ${owner}, whose node could not open what root writes there`,
    hint: `run the same command as that user: runuser -u ${owner} -- quorate …`,
    data: { path: existing, owner },
  });
}

export function userName(uid: number): string {
  try {
    return execFileSync('id', ['-un', String(uid)], { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
  } catch {
    return String(uid);
  }
}

/** Whether a process with this id exists, whoever owns it. */
export function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}
