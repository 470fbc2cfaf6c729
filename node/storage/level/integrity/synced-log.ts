/**
 * LevelDB skips whatever it cannot read in its log files, because a crash can leave an unfinished record. To tell that
 * from damage, the name of an empty file states up to which byte a log file was synced.
 */
import { existsSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { storeDamaged } from '../../../home/disk-faults.ts';
import { readRecords } from './encoding.ts';
import { fileName } from './manifest.ts';

const MARK = /^synced-(\d+)-(\d+)$/;

export const isLogFile = (name: string): boolean => /^\d+\.log$/.test(name);

/** Must be called after a synced write, and before the next write begins. */
export function markSynced(directory: string): void {
  const names = readdirSync(directory);
  const newest = Math.max(...names.filter(isLogFile).map(name => Number.parseInt(name, 10)));
  const log = statSync(join(directory, fileName(newest, 'log')), { throwIfNoEntry: false });
  // A flush may have moved its content to a table meanwhile.
  if (log === undefined) return;
  const mark = join(directory, `synced-${newest}-${log.size}`);
  const former = names.find(name => MARK.test(name));
  if (former === undefined) writeFileSync(mark, '', { mode: 0o600 });
  else renameSync(join(directory, former), mark);
}

/** Throws STORE_DAMAGED if opening the database would drop synced writes, or tables. */
export function checkLogs(directory: string, oldestLog: number): void {
  // The same shows if the manifest has lost its last edits, whose tables LevelDB would then delete.
  const oldest = fileName(oldestLog, 'log');
  if (!existsSync(join(directory, oldest)))
    throw storeDamaged(directory, `its manifest is incomplete, or its file ${oldest} is missing`);
  for (const name of readdirSync(directory)) {
    const [, number, synced] = MARK.exec(name) ?? [];
    if (number === undefined || Number(number) < oldestLog) continue;
    const log = fileName(Number(number), 'log');
    const { end } = readRecords(readFileSync(join(directory, log)));
    if (end < Number(synced))
      throw storeDamaged(directory, `the record at byte ${end} of ${log} is not as it was written`);
  }
}
