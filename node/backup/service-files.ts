/**
 * Holds the databases of services open for a backup, as they were at one moment. They have private data in clear, so
 * they get no second name: a purge would not reach that, and a killed backup would leave it. `live-copy.ts` says why
 * the length of each file is enough.
 */
import { type FileHandle, open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isServiceDirectory } from '../home/directory.ts';
import { hasDatabase } from '../storage/level/level.ts';
import { levelFiles } from '../storage/temporary-copy.ts';
import { type Entry, READ_BYTES } from './archive.ts';
import { isGone, whileStill } from './live-copy.ts';

/** `files` keeps what an earlier attempt has opened. */
async function openDatabase(directory: string, service: string, files: Map<string, FileHandle>): Promise<Entry[]> {
  const entries: Entry[] = [];
  for (const name of await levelFiles(directory)) {
    const path = `${service}/${name}`;
    // Of all files, only this one is replaced under its name.
    if (name === 'CURRENT') await files.get(path)?.close();
    const file = (name !== 'CURRENT' && files.get(path)) || (await open(join(directory, name)).catch(isGone));
    if (file === null) continue;
    files.set(path, file);
    const stats = await file.stat();
    const { size } = stats;
    const range = { start: 0, end: size - 1, highWaterMark: READ_BYTES, autoClose: false };
    if (stats.isFile())
      entries.push({ name: path, size, read: () => (size === 0 ? [] : file.createReadStream(range)) });
  }
  return entries;
}

/**
 * Returns entries whose names are relative to `data/`, and which can be read until `closing` is disposed of. Returns
 * null if a database never stood still.
 */
export async function openServiceFiles(dataDirectory: string, closing: AsyncDisposableStack): Promise<Entry[] | null> {
  const files = new Map<string, FileHandle>();
  closing.defer(async () => void (await Promise.all(files.values().map(file => file.close()))));
  const all: Entry[] = [];
  for (const service of (await readdir(dataDirectory)).filter(isServiceDirectory)) {
    const directory = join(dataDirectory, service);
    if (!hasDatabase(directory)) continue;
    const entries = await whileStill(directory, () => openDatabase(directory, service, files));
    if (entries === null) return null;
    all.push(...entries);
  }
  return all;
}
