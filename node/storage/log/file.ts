/** An append-only file: what the write-ahead log needs of the disk. Tests replace it to simulate failures. */
import { close, constants, fdatasync, open, writev, writevSync } from 'node:fs';
import { open as openHandle } from 'node:fs/promises';
import { promisify } from 'node:util';
import type { Bytes } from '../../../ledger/types/bytes.ts';

export interface LogFile {
  /** Appends all of `chunks` in order. Returns null if that is already done. Throws or rejects if it fails. */
  write(chunks: readonly Bytes[]): Promise<void> | null;
  /** Resolves when everything written so far is durable. */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export type OpenLogFile = (path: string) => Promise<LogFile>;

/** Linux accepts at most 1024 buffers in one writev. */
const CHUNKS_MAX = 1000;
/**
 * Writes up to this size are synchronous: copying them into the page cache takes less time than handing them to another
 * thread.
 */
const SYNCHRONOUS_BYTES_MAX = 64 * 1024;

const openFile = promisify(open);
const closeFile = promisify(close);

/** Resolves when everything written to the file is durable. */
export const syncData: (fd: number) => Promise<void> = promisify(fdatasync);

function writePieces(fd: number, pieces: readonly Bytes[]): Promise<number> {
  return new Promise((resolve, reject) => {
    writev(fd, pieces, (error, written) => (error ? reject(error) : resolve(written)));
  });
}

/** Writes all of `chunks` in order, in another thread. */
export async function writeInBackground(fd: number, chunks: readonly Bytes[]): Promise<void> {
  for (let i = 0; i < chunks.length; i += CHUNKS_MAX) {
    let left: readonly Bytes[] = chunks.slice(i, i + CHUNKS_MAX);
    while (left.length > 0) left = dropBytes(left, await writePieces(fd, left));
  }
}

/** Returns `pieces` without their first `count` bytes. */
function dropBytes(pieces: readonly Bytes[], count: number): Bytes[] {
  let skip = count;
  let i = 0;
  while (i < pieces.length && skip >= pieces[i]!.length) skip -= pieces[i++]!.length;
  const left = pieces.slice(i);
  if (left.length > 0 && skip > 0) left[0] = left[0]!.subarray(skip);
  return left;
}

/** Creates the file, or truncates an existing one. */
export const createLogFile: OpenLogFile = async path => {
  const fd = await openFile(
    path,
    constants.O_WRONLY | constants.O_CREAT | constants.O_TRUNC | constants.O_APPEND,
    0o600,
  );
  return {
    write(chunks) {
      const isShort =
        chunks.length <= CHUNKS_MAX && chunks.reduce((sum, each) => sum + each.length, 0) <= SYNCHRONOUS_BYTES_MAX;
      if (!isShort) return writeInBackground(fd, chunks);
      for (let left = chunks; left.length > 0;) left = dropBytes(left, writevSync(fd, left));
      return null;
    },
    sync: () => syncData(fd),
    close: () => closeFile(fd),
  };
};

/** Makes a file durable. `rewritten` is its content if that has to be written again first. */
export async function syncFile(path: string, rewritten: Bytes | null): Promise<void> {
  const file = await openHandle(path, 'r+');
  try {
    if (rewritten !== null) await file.writeFile(rewritten);
    await file.sync();
  } finally {
    await file.close();
  }
}
