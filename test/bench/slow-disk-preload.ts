/**
 * Loaded into a node before its program: makes every `fdatasync` of JavaScript end later, which are those of the log and
 * of the files beside the database. The delay in ms is read each time from a file in the node's home.
 */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';

export const syncDelayPath = (home: string): string => join(home, 'sync-delay-ms');

// The benchmark imports this module too, and is not slowed down.
if (process.argv.includes('start')) {
  const path = syncDelayPath(process.argv[process.argv.indexOf('--home') + 1]!);
  const { fdatasync } = fs;
  const delayed = (fd: number, done: fs.NoParamCallback): void => {
    if (fs.existsSync(path)) setTimeout(fdatasync, Number(fs.readFileSync(path, 'utf8')), fd, done);
    else fdatasync(fd, done);
  };
  Object.assign(fs, { fdatasync: delayed });
  syncBuiltinESMExports();
}
