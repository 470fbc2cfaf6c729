/** Finds out whether the stores of a running node can be written, and notices when they can again. */

import { readdir, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import type { FaultError } from '../../ledger/types/errors.ts';
import { isDatabaseFault } from '../../server/errors.ts';
import type { Unwritable } from '../agreement/readiness.ts';
import { isServiceDirectory } from '../home/directory.ts';
import { diskFault, isDamage } from '../home/disk-faults.ts';
import { type DiskSpace, diskSpace } from '../home/resources.ts';
import { MIB } from '../limits.ts';
import { isLogFile } from '../storage/level/integrity/synced-log.ts';
import { openTemporaryFile } from '../storage/temporary-file.ts';

const INTERVAL_MS = 1_000;
/** A disk with less is full: the next ordinary write may fail. */
const FREE_BYTES_MIN = MIB;

export interface WriteWatch {
  unwritable(): Unwritable | null;
  /** Must be told the errors that the node goes on after. Free space does not show quotas and permissions. */
  note(error: unknown): void;
  stop(): void;
}

/** Each of them can be a disk of its own. */
const isStore = (name: string): boolean => name === 'log' || name === 'level' || isServiceDirectory(name);

const codeOf = ({ code }: FaultError): Unwritable['code'] => (code === 'DISK_FULL' ? code : 'STORE_FAILED');

/** LevelDB has to be opened again after a failed write, and then writes its logs to a table. */
async function bytesToReopen(directory: string): Promise<number> {
  const logs = (await readdir(directory)).filter(isLogFile);
  const sizes = await Promise.all(logs.map(async name => (await stat(join(directory, name))).size));
  return sizes.reduce((sum, size) => sum + size, 0);
}

async function tryWrite(directory: string, bytes: number): Promise<void> {
  await using file = await openTemporaryFile(directory, 'probe');
  await file.writeFile(new Uint8Array(bytes));
  await file.sync();
}

export function watchWrites(
  dataDirectory: string,
  measure: (directory: string) => Promise<DiskSpace> = diskSpace,
): WriteWatch {
  /** By store. A failed write counts until a later one has worked. */
  const failed = new Map<string, Unwritable['code']>();
  let full: string | undefined;
  let timer: NodeJS.Timeout | undefined;
  let isStopped = false;

  async function hasRoom(directory: string, bytes: number): Promise<boolean> {
    const space = await measure(directory).catch(() => null);
    // Some file systems report no size.
    return space === null || space.totalBytes === 0 || space.freeBytes >= bytes;
  }

  async function retry(store: string): Promise<void> {
    const directory = join(dataDirectory, store);
    try {
      const bytes = FREE_BYTES_MIN + (await bytesToReopen(directory).catch(() => 0));
      // The trial must not take the last bytes from the ledger.
      if (!(await hasRoom(directory, bytes + FREE_BYTES_MIN))) return;
      await tryWrite(directory, bytes);
      failed.delete(store);
    } catch (error) {
      failed.set(store, codeOf(diskFault('STORE_FAILED', directory, error as NodeJS.ErrnoException)));
    }
  }

  async function check(): Promise<void> {
    const stores = (await readdir(dataDirectory).catch(() => [])).filter(isStore);
    const rooms = await Promise.all(stores.map(store => hasRoom(join(dataDirectory, store), FREE_BYTES_MIN)));
    full = stores[rooms.indexOf(false)];
    for (const store of [...failed.keys()]) if (!isStopped) await retry(store);
    if (!isStopped) timer = setTimeout(check, INTERVAL_MS).unref();
  }

  void check();
  return {
    unwritable() {
      const [first] = failed;
      if (first) return { store: first[0], code: first[1] };
      return full === undefined ? null : { store: full, code: 'DISK_FULL' };
    },
    note(error) {
      if (!isDatabaseFault(error) || isDamage(error)) return;
      const path = String((error as FaultError).data?.path);
      const store = path.startsWith(dataDirectory + sep) ? path.slice(dataDirectory.length + 1).split(sep)[0]! : '';
      if (isStore(store)) failed.set(store, codeOf(error));
    },
    stop() {
      isStopped = true;
      clearTimeout(timer);
    },
  };
}
