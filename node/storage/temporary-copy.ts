/**
 * Temporary copies of a data directory, which can be opened and modified without changing the original. Only files that
 * could be overwritten are copied, which are some megabytes. Tables, which never change, are linked. So are the files
 * of long values: they only grow when blocks are committed, which users of a copy must not do.
 */
import { constants, existsSync } from 'node:fs';
import { copyFile, cp, mkdir, mkdtemp, readdir, rm, symlink } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import { PINNED } from './level/integrity/guard.ts';

/** Creates a copy, passes its path to `use`, and removes it in any case. Faults name the original directory. */
export async function withTemporaryCopy<T>(dataDirectory: string, use: (path: string) => Promise<T>): Promise<T> {
  const original = resolve(dataDirectory);
  const copy = await mkdtemp(join(tmpdir(), 'quorate-data-'));
  try {
    if (existsSync(join(original, 'log')))
      await cp(join(original, 'log'), join(copy, 'log'), { recursive: true, mode: constants.COPYFILE_FICLONE });
    for (const name of ['level', 'level.ready'])
      if (existsSync(join(original, name))) await copyLevel(join(original, name), join(copy, name));
    return await use(copy);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    const { code, message, hint } = error;
    const withOriginalPath = (text: string): string => text.replaceAll(copy, dataDirectory);
    throw new FaultError({ code, message: withOriginalPath(message), hint: withOriginalPath(hint) });
  } finally {
    await rm(copy, { recursive: true, force: true });
  }
}

/** Windows lets only administrators create symbolic links. */
const share = process.platform === 'win32' ? copyFile : symlink;

/** The names in a LevelDB directory, without its lock file, its text logs and its pins, which a copy does not need. */
export const levelFiles = async (directory: string): Promise<string[]> =>
  (await readdir(directory)).filter(name => !['LOCK', 'LOG', 'LOG.old', PINNED].includes(name));

/**
 * The tables that a copy can share with the original: those with a lower number than the newest log or manifest. LevelDB
 * would write one with a higher number again if it is unfinished.
 */
export function sharedTables(names: readonly string[]): ReadonlySet<string> {
  const numberOf = (name: string): number => Number(/\d+/.exec(name)?.[0] ?? 0);
  const newest = Math.max(0, ...names.filter(name => /^MANIFEST-|\.log$/.test(name)).map(numberOf));
  return new Set(names.filter(name => /\.(ldb|sst)$/.test(name) && numberOf(name) < newest));
}

async function copyLevel(from: string, to: string): Promise<void> {
  await mkdir(to);
  const names = await levelFiles(from);
  const shared = sharedTables(names);
  for (const name of names) {
    const path = join(from, name);
    if (name === 'blobs') {
      await mkdir(join(to, name));
      for (const each of await readdir(path)) await share(join(path, each), join(to, name, each));
    } else if (shared.has(name)) await share(path, join(to, name));
    else await copyFile(path, join(to, name), constants.COPYFILE_FICLONE);
  }
}
