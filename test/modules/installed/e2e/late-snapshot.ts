/**
 * Loaded into a node before its program, this module delays its snapshot until it has replayed the blocks up to a module
 * that it lacks, as when a peer needs minutes for a large state. A download begins by measuring the free space.
 */
import { promises, readFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

export const LATE_SNAPSHOT_OPTION = `--import=${import.meta.url}`;

const POLL_MS = 200;

if (process.argv.includes('start')) {
  const log = join(process.argv[process.argv.indexOf('--home') + 1]!, 'node.log');
  const { statfs } = promises;
  promises.statfs = (async (path: string) => {
    while (!readFileSync(log, 'utf8').includes('MODULE_NOT_INSTALLED')) await sleep(POLL_MS);
    return statfs(path);
  }) as typeof statfs;
  syncBuiltinESMExports();
}
