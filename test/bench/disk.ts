import { lstatSync, readdirSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { createBenchDirectory } from './cleanup.ts';
import { percentile } from './result.ts';

/** The unit of `st_blocks`: see stat(2). */
const BLOCK_BYTES = 512;
const ROUNDS = 200;
const RECORD_BYTES = 2_048;
/** A block needs two sequential syncs: one for body and prepare vote, one for prepared certificate and commit vote. */
const SYNCS_PER_BLOCK = 2;

/**
 * Measures an append with fdatasync (`syncMs`), and from it the minimum time that the disk adds to a block (`blockMs`).
 */
export async function fdatasyncLimit(): Promise<{ readonly syncMs: number; readonly blockMs: number }> {
  const directory = createBenchDirectory();
  const file = await open(join(directory.path, 'log'), 'a');
  try {
    const samples: number[] = [];
    for (let i = 0; i < ROUNDS; i++) {
      const start = performance.now();
      await file.write(new Uint8Array(RECORD_BYTES));
      await file.datasync();
      samples.push(performance.now() - start);
    }
    const syncMs = percentile(samples, 0.5);
    return { syncMs, blockMs: SYNCS_PER_BLOCK * syncMs };
  } finally {
    await file.close();
    directory.remove();
  }
}

/** Returns the disk usage of a file, or of a directory with all that it contains. */
export function diskBytes(path: string): number {
  // The database may delete a file after the directory was read.
  const status = lstatSync(path, { throwIfNoEntry: false });
  if (status === undefined) return 0;
  const own = status.blocks * BLOCK_BYTES;
  return status.isDirectory() ? readdirSync(path).reduce((sum, name) => sum + diskBytes(join(path, name)), own) : own;
}

/** Returns the disk usage of the files that a process has open and that no directory lists. */
export function unnamedFileBytes(pid: number): number {
  const files = readdirSync(`/proc/${pid}/fd`).map(fd => statSync(`/proc/${pid}/fd/${fd}`, { throwIfNoEntry: false }));
  return files.reduce((sum, each) => sum + (each?.nlink === 0 ? each.blocks * BLOCK_BYTES : 0), 0);
}
