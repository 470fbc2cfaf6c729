import { randomUUID } from 'node:crypto';
import { renameSync, writeFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import { makeDirectory, syncDirectory } from './directory.ts';
import { diskFault } from './disk-faults.ts';

/** Replaces a file at once: a crash leaves either its old or its new content. */
export function replaceFile(path: string, content: string | Uint8Array, mode?: number): void {
  writeFileSync(`${path}.new`, content, { mode, flush: true });
  renameSync(`${path}.new`, path);
}

/** The same for content in pieces. It is durable when this resolves, and a failure leaves no draft to fill the disk. */
export async function replaceLargeFile(
  path: string,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
  draft = `${path}.new`,
): Promise<void> {
  try {
    await writeFile(draft, pieces, { flush: true });
    await rename(draft, path);
  } finally {
    await rm(draft, { force: true });
  }
  await syncDirectory(dirname(path));
}

/** Replaces or creates a file with its directory, while others may read it or do the same. Throws DISK_FULL. */
export async function installFile(path: string, bytes: Uint8Array): Promise<void> {
  try {
    await makeDirectory(dirname(path));
    // With one name for all drafts, a process could rename what another is still writing.
    await replaceLargeFile(path, [bytes], `${path}.${randomUUID()}.new`);
  } catch (error) {
    const fault = diskFault('WRITE_FAILED', path, error as NodeJS.ErrnoException);
    if (fault.code !== 'DISK_FULL') throw error;
    throw new FaultError({ ...fault.toJSON(), hint: 'free space on that disk, and run this again' });
  }
}
