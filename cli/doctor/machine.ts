/** Checks whether the machine has the resources that the settings of a node require. */

import {
  type Disk,
  measureDisk,
  openFilesFault,
  openFilesNeeded,
  sodiumFault,
  tlsFault,
} from '../../node/composition/preflight.ts';
import type { Config } from '../../node/home/config.ts';
import { freeSpaceText, memoryFault, memoryText, spaceFault } from '../../node/home/resources.ts';
import { openFilesLimit } from '../../server/open-files.ts';
import { type Finding, fine, runCheck, unknown, warning } from './finding.ts';

/**
 * Each block waits for two durable writes on every validator. At this duration they take a tenth of the default
 * `viewTimeoutMs`.
 */
const WRITE_MS_MAX = 50;

/** `pid` is the process id of the node, or null if it is not running. */
export const examineMachine = async (dataPath: string, config: Config, pid: number | null): Promise<Finding[]> => [
  await runCheck('disk', async () => judgeDisk(dataPath, await measureDisk(dataPath))),
  judgeMemory(config),
  judgeOpenFileLimit(config, openFilesLimit(pid ?? process.pid)),
  ...judgeEncryption(config),
];

export function judgeEncryption(config: Config): Finding[] {
  return [tlsFault(config), sodiumFault()].flatMap(fault => (fault ? [warning('encryption', fault)] : []));
}

export function judgeDisk(path: string, disk: Disk): Finding {
  const { writeMs } = disk;
  const full = spaceFault(path, disk);
  if (full) return warning('disk', full);
  const write = `a durable write takes ${writeMs.toFixed(1)} ms`;
  if (writeMs > WRITE_MS_MAX)
    return warning('disk', {
      code: 'DISK_SLOW',
      message: `${write} at ${path}, and each block waits for two`,
      hint: 'put storage.directory on a disk of its own, or a faster one',
    });
  return fine('disk', `${freeSpaceText(disk)}, ${write}`);
}

function judgeMemory(config: Config): Finding {
  const fault = memoryFault(config);
  return fault ? warning('memory', fault) : fine('memory', memoryText(config));
}

export function judgeOpenFileLimit(config: Config, allowed: number | null): Finding {
  const fault = openFilesFault(config, allowed);
  if (fault) return warning('files', fault);
  const needed = `${openFilesNeeded(config)} are needed at most`;
  if (allowed === null) return unknown('files', `the system does not say how many may be open; ${needed}`);
  return fine('files', `${allowed} may be open, sockets included, and ${needed}`);
}
