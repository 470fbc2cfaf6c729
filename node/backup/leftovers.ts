/** Removes what a backup or a restore has left when it was killed. */
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { isServiceDirectory } from '../home/directory.ts';
import { isRunning } from '../home/owner.ts';
import { hasFiles, sealedDirectory } from './sealing.ts';

/** Below `data/`. */
export const copyDirectory = (pid: number): string => `backup-${pid}`;
export const RESTORE_DIRECTORY = 'restoring';

const pidOf = (name: string): number => Number(/^backup-(\d+)$/.exec(name)?.[1] ?? 0);
const remove = (...path: string[]): Promise<void> => rm(join(...path), { recursive: true, force: true });

/** Does not check whether their process still runs: its id may be reused, or be that of another container. */
async function removePrivateLeftovers(dataDirectory: string): Promise<void> {
  await remove(dataDirectory, RESTORE_DIRECTORY);
  // Release 0.3.0 linked the databases of services there.
  for (const copy of (await readdir(dataDirectory)).filter(pidOf))
    for (const name of await readdir(join(dataDirectory, copy)).catch(() => []))
      if (isServiceDirectory(name)) await remove(dataDirectory, copy, name);
}

/**
 * The links of a backup would keep old files on the disk for ever. The directory must have a ledger, so no restore
 * runs.
 */
export async function removeLeftovers(dataDirectory: string): Promise<void> {
  await removePrivateLeftovers(dataDirectory);
  for (const copy of (await readdir(dataDirectory)).filter(pidOf))
    if (pidOf(copy) === process.pid || !isRunning(pidOf(copy))) await remove(dataDirectory, copy);
}

/**
 * Returns once the home has no copy of the database `service` that its own key opens. Throws COPY_IN_HOME for one that
 * a restore has left encrypted: it may have what the database lacks, so only the operator can give it up.
 */
export async function removeCopies(dataDirectory: string, service: string, nodeKey: PublicKey): Promise<void> {
  await removePrivateLeftovers(dataDirectory);
  if (!hasFiles(join(dataDirectory, sealedDirectory(nodeKey), service))) return;
  throw new FaultError({
    code: 'COPY_IN_HOME',
    message: `the values are erased from the database, but may be in data/${sealedDirectory(nodeKey)}, which a restore has left`,
    hint: 'the operator of this node moves that directory out of the home, and treats it like a backup',
  });
}
