/**
 * Copies the ledger of a node that may be running, without its help. The copy is what the node would find if it had
 * been killed at one moment, so the ordinary recovery opens it.
 *
 * Every file of the database and of the log only grows, or is deleted. So a hard link keeps its content, and its length
 * says how much of it existed at a moment. LevelDB appends to its manifest before it deletes a file: if the manifest has
 * not grown while the links were made, none is missing. What the database points to is written before the pointer: the
 * lengths of blob files and of the log are therefore taken after those of the database.
 */

import { constants, existsSync } from 'node:fs';
import { copyFile, link, mkdir, readdir, readFile, rename, rm, stat, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { levelFiles, sharedTables } from '../storage/temporary-copy.ts';

/** Each attempt only links what is new, so the later ones take a few milliseconds. */
const ATTEMPTS_MAX = 200;

export const isGone = (error: NodeJS.ErrnoException): null | Promise<never> =>
  error.code === 'ENOENT' ? null : Promise.reject(error);

/**
 * Fills the empty directory `to`, which must be on the same file system. Returns the length of each blob file: those
 * are shared with the node and go on growing, so no block may be committed to the copy. Returns null if the database
 * never stood still.
 */
export async function copyLive(from: string, to: string): Promise<ReadonlyMap<string, number> | null> {
  const linked = new Set<string>();
  for (const directory of ['level/blobs', 'log']) await mkdir(join(to, directory), { recursive: true, mode: 0o700 });

  async function linkAll(directory: string, names: readonly string[]): Promise<void> {
    for (const path of names.map(name => `${directory}/${name}`).filter(path => !linked.has(path)))
      if ((await link(join(from, path), join(to, path)).catch(isGone)) !== null) linked.add(path);
  }

  async function linkDependents(): Promise<void> {
    for (const directory of ['level/blobs', 'log'])
      if (existsSync(join(from, directory))) await linkAll(directory, (await readdir(join(from, directory))).sort());
  }

  async function lengthsOf(paths: readonly string[]): Promise<Map<string, number>> {
    const lengths = new Map<string, number>();
    for (const path of paths) lengths.set(path, (await stat(join(to, path))).size);
    return lengths;
  }

  /** Returns the names of the database's files, and the lengths of those that are not shared. */
  async function linkDatabase(): Promise<{ names: string[]; lengths: Map<string, number> }> {
    await linkDependents();
    const names = (await levelFiles(join(from, 'level'))).filter(name => name !== 'blobs').sort();
    await linkAll('level', names);
    const shared = sharedTables(names);
    const own = names.filter(name => !shared.has(name)).map(name => `level/${name}`);
    return { names, lengths: await lengthsOf(own.filter(path => linked.has(path))) };
  }

  const database = await whileStill(join(from, 'level'), linkDatabase);
  if (database === null) return null;
  for (const name of await levelFiles(join(to, 'level')))
    if (name !== 'blobs' && !database.names.includes(name)) await rm(join(to, 'level', name));
  await linkDependents();
  const below = (directory: string): string[] => [...linked].filter(path => path.startsWith(`${directory}/`));
  const blobs = await lengthsOf(below('level/blobs'));
  const log = await lengthsOf(below('log'));
  for (const [path, length] of [...database.lengths, ...log]) await separate(join(to, path), length);
  return blobs;
}

/** Repeats `take` until the database has not changed meanwhile. Returns null if it never stands still. */
export async function whileStill<T>(database: string, take: () => Promise<T>): Promise<T | null> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const before = await manifestOf(database);
    const taken = await take();
    if (before !== null && before === (await manifestOf(database))) return taken;
  }
  return null;
}

/** The name and the length of the manifest; null while it is being replaced. */
async function manifestOf(database: string): Promise<string | null> {
  const name = (await readFile(join(database, 'CURRENT'), 'utf8')).trim();
  const found = await stat(join(database, name)).catch(isGone);
  return found && `${name} ${found.size}`;
}

/** Replaces a link with a copy of the first bytes. Opening the copy must never write to a file of the node. */
async function separate(path: string, length: number): Promise<void> {
  await copyFile(path, `${path}.own`, constants.COPYFILE_FICLONE);
  await truncate(`${path}.own`, length);
  await rename(`${path}.own`, path);
}
