/** Reads files and directories that the user names. Errors always include the path. */
import { closeSync, type OpenMode, openSync, readdirSync, readSync } from 'node:fs';
import { decodeText, normaliseUtf8 } from '../../client/text/decode-text.ts';
import { type Bytes, fromUtf8 } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';

/** The maximum size of a genesis.json, the largest file that commands read. */
const FILE_BYTES_MAX = 256 * 1024 * 1024;
const PART_BYTES = 64 * 1024;

/** Opens a file for a `using` declaration, which closes it. */
export function openFile(path: string, flags: OpenMode, mode?: number): Disposable & { readonly fd: number } {
  const fd = openSync(path, flags, mode);
  return { fd, [Symbol.dispose]: () => closeSync(fd) };
}

/** Reads a file. Throws FILE_TOO_LARGE. */
export function readBytes(path: string): Bytes {
  const bytes = readAtMost(path, FILE_BYTES_MAX);
  if (bytes !== null) return bytes;
  throw new FaultError({
    code: 'FILE_TOO_LARGE',
    message: `${path} has more than ${FILE_BYTES_MAX / 1024 / 1024} MiB`,
    hint: 'check that this is the file you mean',
  });
}

/**
 * Reads a file; null if it is longer than `bytesMax`. Counts the bytes while reading, because a device or a pipe
 * reports no size and may never end.
 */
export function readAtMost(path: string, bytesMax: number): Bytes | null {
  try {
    using file = openFile(path, 'r');
    const parts: Bytes[] = [];
    const part = new Uint8Array(PART_BYTES);
    for (let length = 0; length <= bytesMax;) {
      const read = readSync(file.fd, part);
      if (read === 0) return Buffer.concat(parts);
      parts.push(part.slice(0, read));
      length += read;
    }
    return null;
  } catch (error) {
    // If a file can be opened but not read, as with a directory, the system error does not include the path.
    const fault = error as NodeJS.ErrnoException;
    throw Object.assign(fault, { path: fault.path ?? path });
  }
}

/** Reads a text file as UTF-8 without a byte order mark, in whichever Unicode encoding an editor saved it. */
export const readTextBytes = (path: string): Bytes => normaliseUtf8(readBytes(path));

/** Reads a text file. Throws NOT_UTF8 if it is in a code page: it does not say which, and a guess garbles text. */
export function readText(path: string): string {
  const bytes = readTextBytes(path);
  const text = fromUtf8(bytes);
  if (text !== null) return text;
  const lines = decodeText(bytes).split('\n');
  throw new FaultError({
    code: 'NOT_UTF8',
    message: `${path}: line ${lines.findIndex(line => line.includes('\ufffd')) + 1} has a character that is not UTF-8`,
    hint: 'save the file in UTF-8',
  });
}

/** Reads a text file with U+FFFD for what is not UTF-8. The caller must refuse that in the parts that it uses. */
export const readLossyText = (path: string): string => decodeText(readBytes(path));

/** Lists a directory; empty if it does not exist. A directory that cannot be read is an error. */
export function listDirectory(directory: string): string[] {
  try {
    return readdirSync(directory);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
