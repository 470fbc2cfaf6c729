/**
 * The file of a backup: a tar archive that begins with a description, and ends with the checksums of all before them
 * in the form of `sha256sum`. The only file that imports the library for tar.
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { open } from 'node:fs/promises';
import { PassThrough, Readable, type Writable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { extract, pack } from 'tar-stream';
import { FaultError } from '../../ledger/types/errors.ts';

export const DESCRIPTION = 'quorate-backup.json';
const CHECKSUMS = 'SHA256SUMS';
/** A hundred bytes for each of a million files. */
const CHECKSUMS_BYTES_MAX = 100 * 1024 * 1024;
export const READ_BYTES = 1024 * 1024;

export interface Entry {
  readonly name: string;
  readonly size: number;
  read(): AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
}

export const bytesEntry = (name: string, bytes: Uint8Array): Entry => ({
  name,
  size: bytes.length,
  read: () => [bytes],
});

export const fileEntry = (name: string, path: string, size: number, start = 0): Entry => ({
  name,
  size,
  read: () => (size === 0 ? [] : createReadStream(path, { start, end: start + size - 1, highWaterMark: READ_BYTES })),
});

/** Passes the chunks on, and adds their checksum to `lines` at the end. */
async function* summed(name: string, chunks: ReturnType<Entry['read']>, lines: string[]): AsyncGenerator<Uint8Array> {
  const hash = createHash('sha256');
  for await (const chunk of chunks) {
    hash.update(chunk);
    yield chunk;
  }
  lines.push(`${hash.digest('hex')}  ${name}\n`);
}

/** `onBytes` is told the length of each piece that is written. */
export async function writeArchive(
  entries: readonly Entry[],
  to: Writable,
  onBytes: (count: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const archive = pack();
  const lines: string[] = [];

  async function add({ name, size, read }: Entry): Promise<void> {
    const source = Readable.from(summed(name, read(), lines)).on('data', chunk => onBytes(chunk.length));
    await pipeline(source, archive.entry({ name, size, mode: 0o600 }) as unknown as Writable, { signal });
  }

  async function fill(): Promise<void> {
    for (const entry of entries) await add(entry);
    archive.entry({ name: CHECKSUMS, mode: 0o600 }, lines.join(''));
    archive.finalize();
  }

  const written = pipeline(archive as AsyncIterable<Uint8Array>, to, { signal });
  try {
    await Promise.all([fill(), written]);
  } finally {
    archive.destroy();
    await written.catch(() => {});
  }
}

export const damaged = (file: string, reason: string): FaultError =>
  new FaultError({
    code: 'BACKUP_DAMAGED',
    message: `${file} is damaged: ${reason}`,
    hint: 'copy it again from where it is kept, or use another backup',
    data: { file },
  });

const notBackup = (file: string): FaultError =>
  new FaultError({
    code: 'NOT_A_BACKUP',
    message: `${file} does not begin like a backup`,
    hint: 'give the file that quorate node backup has written, as it is or compressed with gzip',
    data: { file },
  });

/**
 * Passes each entry to `visit`, which must read all of it, and compares the checksums at the end. `onRead` is told how
 * many bytes of the file are read. Throws NOT_A_BACKUP and BACKUP_DAMAGED.
 */
export async function readArchive(
  file: string,
  visit: (entry: Entry) => Promise<void>,
  onRead: (bytes: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const source = await open(file);
  const lines: string[] = [];
  let last: string | null = null;
  let checksums: string | null = null;
  const archive = extract();
  try {
    const { buffer: start } = await source.read(Buffer.alloc(2), 0, 2, 0);
    const raw = source.createReadStream({ start: 0, highWaterMark: READ_BYTES, autoClose: false });
    raw.on('data', () => onRead(raw.bytesRead));
    const unpacked = start.readUInt16BE() === 0x1f8b ? createGunzip() : new PassThrough();
    // Its error ends the loop below.
    pipeline(raw, unpacked, archive as unknown as Writable, { signal }).catch(error => archive.destroy(error));
    for await (const content of archive) {
      const { name, size = 0, type } = content.header;
      if (last === null && name !== DESCRIPTION) throw notBackup(file);
      if (type !== 'file' || checksums !== null) throw damaged(file, `${name} does not belong to it`);
      last = name;
      const chunks = content as AsyncIterable<Uint8Array>;
      if (name !== CHECKSUMS) await visit({ name, size, read: () => summed(name, chunks, lines) });
      else checksums = size > CHECKSUMS_BYTES_MAX ? '' : String(await buffer(chunks));
    }
  } catch (error) {
    // Errors of the system, such as a full disk, name their call.
    if (error instanceof FaultError || signal.aborted || 'syscall' in (error as Error)) throw error;
    throw last === null ? notBackup(file) : damaged(file, `it is cut off or unreadable at ${last}`);
  } finally {
    archive.destroy();
    await source.close();
  }
  if (last === null) throw notBackup(file);
  if (checksums === null) throw damaged(file, `it ends after ${last}`);
  compare(file, lines, checksums.split(/(?<=\n)/));
}

function compare(file: string, found: readonly string[], listed: readonly string[]): void {
  const nameIn = (line: string): string => line.slice(66, -1);
  const isFound = new Set(found);
  const isListed = new Set(listed);
  const changed = found.find(line => !isListed.has(line));
  if (changed !== undefined) throw damaged(file, `${nameIn(changed)} does not match its checksum`);
  const missing = listed.find(line => !isFound.has(line));
  if (missing !== undefined) throw damaged(file, `${nameIn(missing)} is missing`);
}
