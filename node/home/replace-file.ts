import { renameSync, writeFileSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { syncDirectory } from './directory.ts';

/** Replaces a file at once: a crash leaves either its old or its new content. */
export function replaceFile(path: string, content: string | Uint8Array, mode?: number): void {
  writeFileSync(`${path}.new`, content, { mode, flush: true });
  renameSync(`${path}.new`, path);
}

/** The same for content in pieces. It is durable when this resolves, and a failure leaves no draft to fill the disk. */
export async function replaceLargeFile(
  path: string,
  pieces: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
): Promise<void> {
  try {
    await writeFile(`${path}.new`, pieces, { flush: true });
    await rename(`${path}.new`, path);
  } finally {
    await rm(`${path}.new`, { force: true });
  }
  await syncDirectory(dirname(path));
}
