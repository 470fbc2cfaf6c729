import { statfs } from 'node:fs/promises';
import { getHeapStatistics } from 'node:v8';
import type { Fault } from '../../ledger/types/errors.ts';
import { MIB } from '../limits.ts';
import type { Config } from './settings.ts';

const STATE_CACHE_MB_MAX = 1_024;
/** The heap has to hold the cache, and about twice as much garbage before it is collected. */
const HEAP_PER_CACHE = 3;

/** The memory that V8 lets this process use for objects, in MiB. It respects the limit of a container. */
const heapMb = (): number => Math.floor(getHeapStatistics().heap_size_limit / MIB);

/** Returns the size of the state cache in MiB. */
export function stateCacheMb({ storage }: Config): number {
  if (storage.stateCacheMb !== 'auto') return storage.stateCacheMb;
  return Math.max(1, Math.min(STATE_CACHE_MB_MAX, Math.floor(heapMb() / HEAP_PER_CACHE)));
}

export const memoryText = (config: Config): string => `${heapMb()} MB for a cache of ${stateCacheMb(config)} MB`;

/** Returns a fault if the state cache, once it is full, would not fit into the memory of this process. */
export function memoryFault(config: Config): Fault | null {
  const cache = stateCacheMb(config);
  const heap = heapMb();
  const needed = HEAP_PER_CACHE * cache;
  if (needed <= heap) return null;
  return {
    code: 'MEMORY_SHORT',
    message: `a full cache of ${cache} MB needs ${needed} MB, and Node gives this process ${heap}`,
    hint:
      `remove storage.stateCacheMb from the settings, or set it to ${Math.floor(heap / HEAP_PER_CACHE)}; ` +
      `or, if the machine has that much memory, set NODE_OPTIONS=--max-old-space-size=${needed}`,
  };
}

export interface DiskSpace {
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/** The same threshold as the alert in docker/alerts.yml. */
const FREE_SHARE_MIN = 1 / 10;
const GIB = 1024 * MIB;

/** Measures the disk that holds `directory`. Free space is what an unprivileged process may still write. */
export async function diskSpace(directory: string): Promise<DiskSpace> {
  const { bavail, blocks, bsize } = await statfs(directory);
  return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
}

export const freeSpaceText = ({ freeBytes }: DiskSpace): string =>
  freeBytes < GIB ? `${Math.floor(freeBytes / MIB)} MB free` : `${(freeBytes / GIB).toFixed(1)} GB free`;

/**
 * Returns a fault if the disk that holds `directory` is nearly full, so that a node with its data there may soon stop.
 */
export function spaceFault(directory: string, space: DiskSpace): Fault | null {
  if (!(space.freeBytes < space.totalBytes * FREE_SHARE_MIN)) return null;
  return {
    code: 'DISK_NEARLY_FULL',
    message: `${freeSpaceText(space)} at ${directory}, less than a tenth of the disk`,
    hint: 'free some space, or keep old blocks for less long with storage.retention: a node stops on a full disk',
  };
}
