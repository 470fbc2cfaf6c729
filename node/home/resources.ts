import { statfs } from 'node:fs/promises';
import { totalmem } from 'node:os';
import type { Fault } from '../../ledger/types/errors.ts';
import { MIB } from '../limits.ts';
import type { Config } from './settings.ts';

const STATE_CACHE_MB_MAX = 1_024;
const AUTOMATIC_SHARE = 1 / 6;
/** The ordered keys, the heap and the page cache need the rest. */
const CACHE_SHARE_MAX = 1 / 2;

/** The memory of this machine or container, in MiB. */
const memoryMb = (): number => Math.floor(Math.min(totalmem(), process.constrainedMemory() || totalmem()) / MIB);

/** Returns the size of the state cache in MiB. */
export function stateCacheMb({ storage }: Config): number {
  if (storage.stateCacheMb !== 'auto') return storage.stateCacheMb;
  return Math.max(1, Math.min(STATE_CACHE_MB_MAX, Math.floor(AUTOMATIC_SHARE * memoryMb())));
}

export const memoryText = (config: Config): string => `${memoryMb()} MB for a cache of ${stateCacheMb(config)} MB`;

/** Returns a fault if the state cache, once it is full, would leave too little memory for the rest. */
export function memoryFault(config: Config): Fault | null {
  const cache = stateCacheMb(config);
  const cacheMax = Math.floor(CACHE_SHARE_MAX * memoryMb());
  if (cache <= cacheMax) return null;
  return {
    code: 'MEMORY_SHORT',
    message: `a full cache of ${cache} MB would take more than half of the ${memoryMb()} MB that this node can use`,
    hint: `remove storage.stateCacheMb from the settings, or set it to at most ${cacheMax}`,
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
