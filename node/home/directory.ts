/** Directories whose names and entries survive a power failure. */
import { closeSync, fsyncSync, openSync } from 'node:fs';
import { mkdir, open } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

/** Windows only syncs what is open for writing, and other systems do not open a directory for that. */
const SYNC_DIRECTORY_FLAGS = process.platform === 'win32' ? 'r+' : 'r';

/** Makes the names in a directory durable. Without it, a new or renamed file may be missing after a power failure. */
export async function syncDirectory(path: string): Promise<void> {
  await using directory = await open(path, SYNC_DIRECTORY_FLAGS);
  await directory.sync();
}

export function syncDirectoryNow(path: string): void {
  const descriptor = openSync(path, SYNC_DIRECTORY_FLAGS);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

/** Creates the directory if it does not exist, and makes its name durable in its parent directory. */
export async function makeDirectory(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 });
  await syncDirectory(dirname(resolve(path)));
}

/** The database of a module's service, below the data directory. */
export const serviceDirectory = (module: string): string => `module-${module}`;
export const isServiceDirectory = (name: string): boolean => /^module-[a-z]+$/.test(name);
